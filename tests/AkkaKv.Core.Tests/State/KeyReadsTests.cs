using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.State;

/// <summary>Tests that every kind of read counts as an access, here and at the server that gets the hints.</summary>
public sealed class KeyReadsTests
{
    private const string Script = "return redis.call(ARGV[1], KEYS[1])";

    private static readonly TimeSpan Later = TimeSpan.FromMinutes(1);

    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);

    public static TheoryData<string, string[], bool> Reads => new()
    {
        { "text", ["GET", "text"], true },
        { "text", ["MGET", "text", .. Enumerable.Range(0, ReadSet.InlineKeysMax).Select(static i => $"k{i}")], true },
        { "hash", ["HGETALL", "hash"], true },
        { "text", ["EVAL_RO", Script, "1", "text", "GET"], true },
        { "text", ["EVAL_RO", Script, "1", "text", "TTL"], false },
        { "text", ["EXISTS", "text"], false },
    };

    [Theory]
    [MemberData(nameof(Reads))]
    public void Read_counts_for_its_key_in_its_database_at_all_servers(string key, string[] command, bool counts)
    {
        _log.Do("SCRIPT", "LOAD", Script);
        for (var copy = 0; copy < 2; copy++)
        {
            _log.Do("SWAPDB", "0", "5");
            _log.Do("SET", "text", "1");
            _log.Do("HSET", "hash", "a", "1", "b", "2");
            _log.Do("HPEXPIRE", "hash", "1", "FIELDS", "1", "a"); // A reader gets a copy without this field.
        }

        _log.Timestamp += 10;
        _log.Do("DEL", "none");
        var (here, there) = (Aged(_log.State), Aged(_log.Copy().State));
        var writer = new OperationWriter();
        writer.Add(command);
        var encoded = writer.Written;
        Assert.True(new OperationReader().TryRead(ref encoded, out var read));

        using var readSet = ReadSet.Of(read.Operation, read.Arguments, here, database: 5);
        using var reply = new ReplyWriter();
        var environment = new ReadEnvironment(10_000, UsageClock: here.UsageClock) { Reads = here.Reads };
        read.Operation.Read(read.Arguments, readSet, reply, environment);
        there.Reads.Apply(here.Reads.TakeHints(continues: true), seed: 1);

        Assert.All([here, there], state => Assert.Equal((counts, false), (WasRead(state, key, 5), WasRead(state, key))));
    }

    [Fact]
    public void Hints_are_bounded_and_sample_early_and_late_reads_alike()
    {
        var keys = Enumerable.Range(0, 4 * KeyReads.HintsMax).Select(static i => $"k{i}").ToList();
        foreach (var chunk in keys.Chunk(4096)) _log.Do(["MSET", .. chunk.SelectMany(static key => (string[])[key, "1"])]);
        var (here, there) = (Aged(_log.State), Aged(_log.Copy().State));

        foreach (var key in keys) here.Reads.Record(here.Find(TestLog.Bytes(key))!, database: 0, here.UsageClock, random: 7);
        there.Reads.Apply(here.Reads.TakeHints(continues: true), seed: 1);

        Assert.All(keys.Chunk(KeyReads.HintsMax), quarter => Assert.InRange(quarter.Count(key => WasRead(there, key)), 1_800, 2_300));
        Assert.Empty(here.Reads.TakeHints(continues: true));
    }

    [Fact]
    public void Malformed_hints_are_ignored()
    {
        _log.Do("SET", "text", "1");
        var state = Aged(_log.State);

        state.Reads.Apply([255, 1, 2, 3, 4, 16, 0, 0, 0, 0, 0, 0, 0, 0, 0, 3, 9], seed: 1);

        Assert.False(WasRead(state, "text"));
    }

    private static KeyValueState Aged(KeyValueState state)
    {
        state.SetTime(default);
        state.SetTime(default(Instant) + Later);
        state.Reads.TakeHints(continues: true);
        return state;
    }

    private static bool WasRead(KeyValueState state, string key, int database = 0)
    {
        var (table, bytes) = (state.TableOf(database)!, TestLog.Bytes(key));
        return table.Find(bytes, table.Hash(bytes), ItemAccess.View)!.Usage.IdleAt(state.UsageClock) < Later / 2;
    }
}
