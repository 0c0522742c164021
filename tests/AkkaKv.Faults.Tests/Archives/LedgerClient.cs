using AkkaKv.RespClient;

namespace AkkaKv.Faults.Tests.Archives;

/// <summary>Appends consecutive numbers to keys in all shards, and records when each was sent and acknowledged.</summary>
internal sealed class LedgerClient : IAsyncDisposable
{
    /// <summary>How far the store's clock may be from the machine's (invariant I10).</summary>
    public const long ClockErrorMax = 2000;

    private const int Keys = 16;

    /// <summary>Returns the timestamp of its entry, by which recovery decides.</summary>
    private const string Script = """
        redis.call('APPEND', KEYS[1], ARGV[1] .. ' ')
        local time = redis.call('TIME')
        return time[1] * 1000 + math.floor(time[2] / 1000)
        """;

    private readonly List<Write> _writes = [];
    private readonly int _rank;
    private readonly Task _run;
    private volatile bool _isStopping;

    public LedgerClient(SlotTable slots, int rank)
    {
        _rank = rank;
        _run = Task.Run(() => RunAsync(slots));
    }

    public static long Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    /// <summary>The time of the last acknowledgement.</summary>
    public long LastAcknowledged { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Reads the keys of all such clients from a store without shards.</summary>
    public static Dictionary<string, string> ReadAll(ServerUnderTest server)
    {
        using var client = server.Connect();
        var keys = client.Require("KEYS", "ledger:*").Items.Select(static key => key.Text).ToList();
        return keys.Zip(client.RequireAll(keys.ConvertAll(static key => new[] { "GET", key })))
            .ToDictionary(static pair => pair.First, static pair => pair.Second.Text);
    }

    /// <summary>Compares recovered data with the record. The client must have stopped.</summary>
    /// <param name="complete">Every acknowledged write up to this time of the store must be there.</param>
    /// <param name="end">No write after this time of the store may be there.</param>
    /// <param name="undone">The time between a backup and its restore, if the data is from after that.</param>
    public IEnumerable<string> FindViolations(Dictionary<string, string> data, long complete, long end, UndoneTime? undone)
    {
        var counts = Enumerable.Range(0, Keys).SelectMany(key => data.GetValueOrDefault(KeyOf(key), "").Split(' ')).CountBy(static n => n)
            .ToDictionary();
        foreach (var (number, write) in _writes.Index())
        {
            var isRequired = write.Timestamp <= complete && undone?.MayCover(write.Sent, write.Acknowledged) != true;
            var earliest = write.Timestamp ?? write.Sent - ClockErrorMax;
            var isAllowed = earliest <= end && undone?.Covers(write.Sent, write.Acknowledged) != true;
            var count = counts.GetValueOrDefault($"{number}");
            if (count < (isRequired ? 1 : 0) || count > (isAllowed ? 1 : 0))
                yield return $"The data of {end} has write {number} of client {_rank} {count} times: {write}";
        }
    }

    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        await _run;
    }

    private string KeyOf(int number) => $"ledger:{_rank}:{number % Keys}";

    private async Task RunAsync(SlotTable slots)
    {
        using var client = new ClusterClient(slots, _rank, TimeSpan.FromSeconds(5));
        while (!_isStopping)
        {
            var sent = Now;
            var outcome = await client.ExecuteAsync("EVAL", Script, "1", KeyOf(_writes.Count), $"{_writes.Count}");
            _writes.Add(outcome.IsDone ? new(sent, LastAcknowledged = Now, outcome.Reply!.Integer) : new(sent, long.MaxValue, null));
            await Task.Delay(outcome.IsDone ? 10 : 100);
        }
    }

    private sealed record Write(long Sent, long Acknowledged, long? Timestamp);
}

/// <summary>When a backup and its later restore began and ended. The writes between their instants are undone.</summary>
internal sealed record UndoneTime(long BackupBegan, long BackupEnded, long RestoreBegan, long RestoreEnded)
{
    public bool Covers(long sent, long acknowledged) => sent > BackupEnded && acknowledged < RestoreBegan;

    public bool MayCover(long sent, long acknowledged) => acknowledged >= BackupBegan && sent <= RestoreEnded;
}
