using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>
/// Applying a command blocks other clients, so a command with many elements must cost much less than one command per element.
/// </summary>
[Trait("Speed", "Slow")]
public sealed class BulkCommandTests
{
    private readonly TestLog _log = new();

    /// <summary>
    /// Allocation measures how much of a tree is copied. A single-element write copies 2 KB, and a bulk write shares that cost.
    /// </summary>
    [Theory]
    [InlineData("SADD s", "new", 1)]
    [InlineData("SREM s", "m", 1)]
    [InlineData("ZREM z", "m", 1)]
    [InlineData("ZADD z 1", "new", 2)]
    [InlineData("ZADD z GT CH 1", "m", 2)]
    [InlineData("HSET h", "new", 2)]
    [InlineData("HSET h", "m", 2)]
    [InlineData("HDEL h", "m", 1)]
    [InlineData("HEXPIRE h 100 FIELDS 16000", "m", 1)]
    [InlineData("HGETEX h EX 100 FIELDS 16000", "m", 1)]
    [InlineData("HGETDEL h FIELDS 16000", "m", 1)]
    [InlineData("HSETEX h EX 100 FIELDS 16000", "m", 2)]
    public void Bulk_commands_allocate_little_per_element(string command, string name, int step)
    {
        const int Count = 16_000;
        for (var from = 0; from < 100_000; from += 10_000)
        {
            var numbers = Enumerable.Range(from, 10_000).ToArray();
            _log.Do(command.Split(' ')[1] switch
            {
                "s" => ["SADD", "s", .. numbers.Select(i => $"m{i}")],
                "h" => ["HSET", "h", .. numbers.SelectMany(i => new[] { $"m{i}", "" })],
                _ => ["ZADD", "z", .. numbers.SelectMany(i => new[] { $"{i % 1000 / 1e6}", $"m{i}" })],
            });
        }

        var elements = Enumerable.Range(0, Count * step).Select(i => i % step == 0 ? $"{name}{i / step * 5}" : "1");
        // In ZADD, the score precedes its member.
        if (command.StartsWith("ZADD", StringComparison.Ordinal)) elements = elements.SkipLast(1);
        string[] arguments = [.. command.Split(' '), .. elements];
        var entry = _log.NextEntry(_log.RequestBytes(_log.Session, 1_000, 1_000, writer => writer.Add(arguments)));
        _log.State.MarkPending(entry);
        var before = GC.GetAllocatedBytesForCurrentThread();
        _log.State.Apply(entry, new DiscardingSink());
        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / Count, 0, 1024);
    }

    [Theory]
    [InlineData("DEL", " k", 1)]
    [InlineData("UNLINK", " k", 1)]
    [InlineData("MSET", " k v", 2)]
    [InlineData("MSETNX", " k v", 2)]
    public void Too_many_keys_are_rejected_below_level_3(string command, string key, int step)
    {
        var keys = string.Concat(Enumerable.Repeat(key, Limits.KeyArgumentsMax / step));
        Assert.Null(Transcript.ValidateLegacy(command + keys));
        Assert.StartsWith("ERR more than the 131072 arguments", Transcript.ValidateLegacy(command + keys + key), StringComparison.Ordinal);
    }

    private sealed class DiscardingSink : IResultSink
    {
        public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work)
        {
        }
    }
}
