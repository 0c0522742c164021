using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Faults.Tests.Shards;

/// <summary>Counts the hashes of the <see cref="SeedData"/> through an index, again and again. Every reply must be the same.</summary>
internal sealed class SearchingClient : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private static readonly string[][] Queries =
    [
        ["FT.SEARCH", "hashes", "@b:[2 2]", "SORTBY", "a", "LIMIT", "0", "2", "NOCONTENT"],
        ["FT.AGGREGATE", "hashes", "*", "GROUPBY", "0", "REDUCE", "SUM", "1", "@b"],
    ];

    private readonly CancellationTokenSource _stop = new();
    private readonly List<string> _expected;
    private readonly Task _loop;

    /// <summary>Creates the index in a store that is no shard yet.</summary>
    public SearchingClient(ProcessShard first)
    {
        using var connection = first.Connect();
        string[] create = ["FT.CREATE", "hashes", "PREFIX", "1", SeedData.Prefix, "SCHEMA", "a", "TAG", "SORTABLE", "b", "NUMERIC"];
        _expected = [.. SeedData.ExecuteAll(connection, [create, .. Queries]).Skip(1).Select(Summarize)];
        Assert.Matches(@"^\d{3,} seed:hash:", _expected[0]);
        _loop = Task.Run(() => RunAsync(first.ReadSlots()));
    }

    /// <summary>Asserts that a shard answers the queries, and that no earlier reply was wrong.</summary>
    public async Task CheckAsync(ProcessShard shard)
    {
        if (_loop.IsCompleted)
            await _loop;
        using var connection = shard.Connect();
        Assert.Equal(_expected, SeedData.ExecuteAll(connection, Queries).Select(Summarize));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    /// <summary>Returns the numbers and keys of a reply, which are the same in RESP2 and RESP3.</summary>
    private static string Summarize(RespValue reply) => string.Join(
        ' ', reply.ToString().Split(['[', ']', ',', ' ']).Where(static word => word.Any(char.IsAsciiDigit)).Order(StringComparer.Ordinal));

    private async Task RunAsync(SlotTable slots)
    {
        using var client = new ClusterClient(slots, rank: 1, ShardJourney.Timeout);
        for (var turn = 0; !_stop.IsCancellationRequested; turn = (turn + 1) % Queries.Length)
        {
            if (await client.ExecuteAsync(Queries[turn]) is { IsDone: true } outcome)
                Assert.Equal(_expected[turn], Summarize(outcome.Reply!));
            await Task.Delay(Interval, CancellationToken.None);
        }
    }
}
