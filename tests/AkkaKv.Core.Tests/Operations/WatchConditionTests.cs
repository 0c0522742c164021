using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Every replica detects changes that leave no version, also when they happen while EXEC is in flight.</summary>
public sealed class WatchConditionTests
{
    private readonly TestLog _log = AtLevel(FeatureLevel.V3);

    [Theory]
    [InlineData("", "SET k 1; DEL k", "nil")]
    [InlineData("", "SET k 1 PX 5", "nil")]
    [InlineData("", "SET k 1; FLUSHALL", "nil")]
    [InlineData("", "SET k 1; SWAPDB 0 1", "nil")]
    [InlineData("", "SET other 1; DEL other k", "[]")]
    [InlineData("SET k 1; DEL k", "SET other 1", "[]")]
    [InlineData("SET k 1 PX 5", "DEL k", "[]")]
    [InlineData("SET k 1 PX 15", "", "nil")]
    [InlineData("SET k 1", "SWAPDB 0 1; SWAPDB 0 1", "nil")]
    [InlineData("HSET k a 1 b 2; HPEXPIRE k 15 FIELDS 1 a", "", "nil")]
    [InlineData("HSET k a 1 b 2; HPEXPIRE k 5 FIELDS 1 a", "", "[]")]
    [InlineData("HSET k a 1 b 2 c 3; HPEXPIRE k 5 FIELDS 1 a; HPEXPIRE k 15 FIELDS 1 b", "", "nil")]
    [InlineData("HSET k a 1 b 2; HPEXPIRE k 25 FIELDS 1 a", "", "[]")]
    public void A_replica_and_its_snapshot_decide_alike(string before, string after, string reply)
    {
        RunAndAdvanceTime(before);
        var condition = Watch("k");
        RunAndAdvanceTime(after);
        var restored = new TestLog(SnapshotTests.Copy(_log.State.OpenView())) { Timestamp = _log.Timestamp };

        Assert.Equal(reply, Exec(_log, "k", condition));
        Assert.Equal(reply, ExecOutsideLog("k", condition));
        Assert.Equal(reply, Exec(restored, "k", condition));
    }

    [Fact]
    public void No_removal_is_missed_when_there_are_more_keys_than_buckets()
    {
        var keys = Enumerable.Range(0, 10_000).Select(static i => $"k{i}").ToArray();
        var watchedAt = _log.State.AppliedIndex;
        foreach (var chunk in keys.Chunk(1000)) _log.Do(["MSET", .. chunk.SelectMany(static key => new[] { key, "1" })]);
        var writtenAt = _log.State.AppliedIndex;
        _log.Do(["DEL", .. keys.OrderBy(static key => key[^1])]);

        foreach (var state in new[] { _log.State, SnapshotTests.Copy(_log.State.OpenView()) })
        {
            Assert.All(keys, key => Assert.True(state.Removals.MayHaveExistedAfter(0, state.HashOf(Bytes(key)), watchedAt)));

            // Removing keys that were written before a WATCH never aborts it.
            Assert.False(state.Removals.MayHaveExistedAfter(0, state.HashOf("absent"u8), writtenAt));
        }
    }

    [Fact]
    public void A_truncated_history_is_refused_or_ends_between_buckets()
    {
        RunAndAdvanceTime("SET k 1; DEL k");
        var bytes = _log.State.Removals.Capture()!(Features.Current);
        var accepted = Enumerable.Range(0, bytes.Length + 1)
            .Where(length => new RemovalHistory().TryLoad(bytes.Span[..length], Features.Current, _log.State.AppliedIndex));
        Assert.Equal([Limits.DatabasesMax, bytes.Length], accepted);
        Assert.False(new RemovalHistory().TryLoad(bytes.Span, Features.Current, LogIndex.Zero));
    }

    [Fact]
    public void Below_level_3_nothing_is_recorded_and_the_leader_refuses_the_condition()
    {
        var log = AtLevel(FeatureLevel.V2);
        log.Do("SET", "k", "1");
        log.Do("DEL", "k");
        Assert.Null(log.State.Removals.Capture());
        var request = log.RequestBytes(log.Session, 9, 9, writer => Write(writer, "k", Watch("k")));
        Assert.False(RequestCodec.Validate(request.Span, new OperationReader(), Features.V2));
    }

    [Theory]
    [InlineData("SET k 1", "SETBIT k 0 0", true)]
    [InlineData("SET k 1", "BITFIELD k SET u8 0 49 INCRBY i8 0 0 GET u4 0 OVERFLOW FAIL INCRBY u8 0 999", true)]
    [InlineData("RPUSH k a", "LTRIM k 0 -1", false)]
    public void Level_3_corrects_which_commands_count_as_a_write(string setup, string command, bool wasWrite)
    {
        var (released, corrected) = (Run(AtLevel(FeatureLevel.V2)), Run(_log));
        Assert.Equal((wasWrite, !wasWrite), (released.IsWrite, corrected.IsWrite));
        Assert.Equal(released.Reply, corrected.Reply);

        (string Reply, bool IsWrite) Run(TestLog log)
        {
            log.Do(setup.Split(' '));
            return (log.Do(command.Split(' ')), log.State.Peek("k"u8)!.Version == log.State.AppliedIndex);
        }
    }

    private WatchCondition Watch(string key) => WatchCondition.Of(_log.State.Peek(Bytes(key)), _log.State.AppliedIndex, Features.V3);

    private static string Exec(TestLog log, string key, WatchCondition condition) =>
        log.Request(log.OpenSession(ordinal: 1, incarnation: 1), 1, 1, writer => Write(writer, key, condition)).Results;

    private string ExecOutsideLog(string key, WatchCondition condition)
    {
        var writer = new OperationWriter();
        Write(writer, key, condition);
        var written = writer.Written;
        Assert.True(new OperationReader().TryRead(ref written, out var command));
        using var readSet = ReadSet.Of(command.Operation, command.Arguments, _log.State);
        using var reply = new ReplyWriter();
        command.Operation.Read(command.Arguments, readSet, reply, new ReadEnvironment(ReplyBytesMax: 1024));
        return ResultsText(reply.Written.Span);
    }

    private static void Write(OperationWriter writer, string key, WatchCondition condition)
    {
        Transaction.Begin(writer, new OperationWriter(), watched: 1);
        Transaction.Watch(writer, Bytes(key), condition, database: 0);
    }

    /// <summary>Runs commands, then applies an entry that is 10 ms later.</summary>
    private void RunAndAdvanceTime(string commands)
    {
        foreach (var command in commands.Split("; ", StringSplitOptions.RemoveEmptyEntries)) _log.Do(command.Split(' '));
        _log.Timestamp += 10;
        _log.Do("SET", "clock", "1");
    }
}
