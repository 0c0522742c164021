using System.Buffers;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.State;

/// <summary>Rule R26 at one replica.</summary>
[Trait("Speed", "Slow")]
public sealed class StagingTests
{
    private const string Library = "#!lua name=lib\nredis.register_function('one', function() return 1 end)";

    private static readonly string[] Writes =
    [
        "SET text blue", "SET session 1 PXAT 4102444800000", "RPUSH list a b c d e", "SADD set a b c d e", "ZADD scores 1.5 a -inf b 2 c",
        "HSET hash a 1 b 2 c 3", "HPEXPIREAT hash 4102444800000 FIELDS 2 a c", "XADD stream 1-1 a 1", "XADD stream 2-1 a 2 b 3",
        "XGROUP CREATE stream g 0", "XGROUP CREATE stream other $", "XREADGROUP GROUP g first COUNT 1 STREAMS stream >",
        "XREADGROUP GROUP g second STREAMS stream >", "XDEL stream 1-1", "XGROUP CREATE unused g $ MKSTREAM", "COPY hash copy DB 3",
        "SCRIPT LOAD return(1)", "EVAL return(2) 0",
    ];

    private static readonly string[] Probes =
    [
        "GET text", "LRANGE list 0 -1", "RPOP list", "SMEMBERS set", "SPOP set", "ZRANGE scores 0 -1 WITHSCORES", "ZPOPMIN scores 9",
        "HGETALL hash", "HPTTL hash FIELDS 2 a b", "HDEL hash a b c", "XINFO STREAM stream FULL", "XINFO CONSUMERS stream g",
        "XPENDING stream g", "XPENDING stream g - + 9", "XAUTOCLAIM stream g third 0 0", "XREADGROUP GROUP g first STREAMS stream 0",
        "XACK stream g 1-1 2-1", "DUMP stream", "XGROUP DELCONSUMER stream g second", "XGROUP DESTROY stream g", "XADD unused * a 1",
        "FCALL one 0", "EVAL return(3) 0",
    ];

    private TestLog _log = TestLog.AtLevel(FeatureLevel.V3);

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(100_000)]
    public void Staged_data_survives_a_snapshot_after_every_chunk_and_appears_only_at_the_commit(int chunkBytes)
    {
        var source = Source();
        var stream = StreamOf(source, fragmentElements: 2);
        _log.Do("SET", "old", "1");
        _log.Do("STAGE", "BEGIN", "5", "REPLACE");

        for (var offset = 0; offset < stream.Length; offset += chunkBytes)
        {
            var chunk = stream.AsSpan(offset, Math.Min(chunkBytes, stream.Length - offset));
            Assert.Equal($"{offset + chunk.Length}", Append(offset, chunk));
            Assert.Equal($"{offset + chunk.Length}", Append(offset, chunk)); // A repeated chunk is ignored.
            if (chunkBytes > 1 || offset % 13 == 0) Restart();
            Assert.Equal((1, "1"), (_log.State.Count, _log.Get("old")));
        }

        Assert.True(_log.State.StagedBytes > 0);
        Assert.Equal("9", Commit(stream));
        Assert.Equal(Contents(source), Contents(_log.State));
        Assert.Equal(0, _log.State.StagedBytes);
        Assert.Equal("1", _log.Do("FCALL", "one", "0"));
    }

    [Fact]
    public void Large_collections_are_accepted_in_steps_that_fit_the_budget()
    {
        var source = TestLog.AtLevel(FeatureLevel.V3);
        for (var first = 0; first < 100_000; first += 10_000)
        {
            var members = Enumerable.Range(first, 10_000).Select(static i => $"{i}").ToList();
            source.Do(["ZADD", "scores", .. members.SelectMany(static member => new[] { $"{member[^1]}", member })]);
            source.Do(["RPUSH", "list", .. members]);
        }

        var stream = StreamOf(source.State);
        _log.Do("STAGE", "BEGIN", "5");
        var steps = 0;
        for (var offset = 0; offset < stream.Length; steps++) offset = int.Parse(Append(offset, stream.AsSpan(offset)));

        Assert.InRange(steps, 5, 10);
        Assert.Equal("2", Commit(stream));
        Assert.Equal(Contents(source.State), Contents(_log.State));
        Assert.Equal(source.Do("ZRANGE", "scores", "0", "-1"), _log.Do("ZRANGE", "scores", "0", "-1"));
    }

    [Theory]
    [InlineData(FeatureLevel.V3, false)]
    [InlineData(FeatureLevel.V4, true)]
    public void Long_scripts_and_libraries_are_restored_from_level_4(int level, bool isRestored)
    {
        var (source, padding) = (TestLog.AtLevel(FeatureLevel.V4), new string(' ', 300_000));
        Load("SCRIPT", $"return 1{padding}");
        Load("FUNCTION", $"#!lua name=long\nredis.register_function('f', function() return 1 end){padding}");
        var stream = StreamOf(source.State);
        _log = TestLog.AtLevel(level);
        _log.Do("STAGE", "BEGIN", "5", "REPLACE");

        Assert.Equal(isRestored, Append(0, stream) == $"{stream.Length}");
        Commit(stream);
        Assert.Equal(isRestored ? (1, 1) : (0, 0), (_log.State.ScriptsKept.Scripts, _log.State.ScriptsKept.Libraries));

        void Load(string command, string code) => source.Run(writer =>
        {
            LargeCommand.Write(writer, new LargeCommandLimits(LargeCommandLimits.WorkBytesMax, Limits.CommandMemoryBytesMax));
            writer.Add(command, "LOAD", code);
        });
    }

    [Fact]
    public void A_repeated_commit_keeps_later_writes()
    {
        var stream = Stage();
        Commit(stream);
        _log.Do("SET", "text", "later");
        Restart();

        _log.Do("STAGE", "BEGIN", "5", "REPLACE");

        Assert.Equal("9", Commit(stream));
        Assert.Equal("later", _log.Get("text"));
    }

    [Fact]
    public void An_incomplete_area_is_not_committed()
    {
        var stream = StreamOf(Source(), fragmentElements: 2);
        _log.Do("SET", "old", "1");
        _log.Do("STAGE", "BEGIN", "5", "REPLACE");

        Append(0, stream.AsSpan(0, stream.Length - 1));

        Assert.StartsWith("-ERR the staged data is incomplete", Commit(stream), StringComparison.Ordinal);
        Assert.StartsWith("-ERR the staged data is incomplete", Commit(stream[..^1]), StringComparison.Ordinal);
        Assert.Equal("1", _log.Get("old"));
    }

    [Fact]
    public void Without_replace_keys_written_meanwhile_stop_the_commit_and_functions_are_kept()
    {
        _log.Do("FUNCTION", "LOAD", "#!lua name=own\nredis.register_function('two', function() return 2 end)");
        var stream = Stage(replaces: false);
        _log.Do("SET", "meanwhile", "1");
        Assert.StartsWith("-NOTEMPTY", Commit(stream), StringComparison.Ordinal);
        Assert.StartsWith("-NOTEMPTY", _log.Do("STAGE", "BEGIN", "6"), StringComparison.Ordinal);

        _log.Do("DEL", "meanwhile");

        Assert.Equal("9", Commit(stream));
        Assert.Equal(("1", "2"), (_log.Do("FCALL", "one", "0"), _log.Do("FCALL", "two", "0")));
    }

    [Fact]
    public void An_area_that_is_not_renewed_is_dropped()
    {
        var stream = Stage();
        _log.Timestamp += StagingState.TimeoutMilliseconds - 1;
        Assert.Equal("OK", _log.Do("STAGE", "RENEW", "5"));
        Assert.Equal(_log.Timestamp + StagingState.TimeoutMilliseconds, _log.State.SoonestExpiry);

        _log.Timestamp += StagingState.TimeoutMilliseconds;

        Assert.StartsWith("-ERR no such staging area", Commit(stream), StringComparison.Ordinal);
        Assert.Equal(0, _log.State.StagedBytes);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Nothing_expires_until_the_hold_is_ended_or_lapses(bool isEnded)
    {
        var stream = Commands("SET renewed 1 PXAT 5", "SET due 1 PXAT 5", "HSET hash a 1 b 2", "HPEXPIREAT hash 5 FIELDS 1 a");
        _log.Do("STAGE", "BEGIN", "5");
        Append(0, stream);
        Commit(stream, "HOLD");
        Restart();

        var expired = new List<Item>();
        _log.State.CollectExpired(_log.Timestamp, 10, expired);
        Assert.Empty(expired);
        Assert.Equal(("1", "2", "1"), (_log.Get("due"), _log.Do("HLEN", "hash"), _log.Do("PERSIST", "renewed")));

        if (isEnded) _log.Do("STAGE", "END", "5");
        else _log.Timestamp += StagingState.TimeoutMilliseconds;

        Assert.Equal(("1", null, "1"), (_log.Do("HLEN", "hash"), _log.Get("due"), _log.Get("renewed")));
        Assert.StartsWith("-ERR no such staging area", _log.Do("STAGE", "RENEW", "5"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("INCR list", "'incr' on key 'list' failed: WRONGTYPE")]
    [InlineData("SET key value NONSENSE", "'set' on key 'key' failed: ERR syntax error")]
    [InlineData("STAGE END 5", "no write command")]
    [InlineData("OPENSESSION 0 1", "no write command")]
    public void A_failing_command_drops_the_area_and_is_named(string command, string error)
    {
        _log.Do("STAGE", "BEGIN", "5");

        Assert.Contains(error, Append(0, Commands("RPUSH list a", command)), StringComparison.Ordinal);
        Assert.Null(_log.State.Staging.Area);
    }

    [Fact]
    public void Staged_commands_touch_no_visible_data()
    {
        _log.Do("SET", "old", "1");
        _log.Do("STAGE", "BEGIN", "5", "REPLACE");
        var stream = Commands("SET a 1", "FLUSHALL", "EVAL redis.call('set','b',2) 0", "MOVE b 4", "SWAPDB 0 4");

        Append(0, stream);
        Assert.Equal(("1", null), (_log.Get("old"), _log.Get("b")));

        Assert.Equal("1", Commit(stream));
        Assert.Equal((null, "2"), (_log.Get("old"), _log.Get("b")));
    }

    [Fact]
    public void A_damaged_stream_is_refused_or_yields_data_that_commands_can_use()
    {
        var stream = StreamOf(Source(), fragmentElements: 3);
        var refused = 0;
        for (var position = 0; position < stream.Length; position++)
        {
            var damaged = stream.ToArray();
            damaged[position] ^= (byte)(1 << (position % 8));
            var id = $"{position + 1}";
            _log.Do("STAGE", "BEGIN", id, "REPLACE");
            _log.Do("STAGE", "APPEND", id, "0", TestLog.Text(damaged));
            if (_log.Do("STAGE", "COMMIT", id, $"{damaged.Length}", $"{Crc32C.Compute(damaged)}").StartsWith('-'))
            {
                refused++;
                continue;
            }

            if (position % 16 == 0) Restart();
            foreach (var probe in Probes) _log.Do(probe.Split(' '));
        }

        Assert.InRange(refused, stream.Length / 3, stream.Length - 100);
    }

    [Fact]
    public void Users_are_replaced_with_the_data_and_need_permission_for_acl()
    {
        const string Rules = "user default on nopass ~* &* +@all\nuser operator on nopass ~* &* +@all -acl\nuser app on nopass ~* +@write";

        Commit(Stage(), "USERS", Rules);

        var (withUsers, without) = (Request("STAGE COMMIT 5 0 0 USERS x"), Request("STAGE COMMIT 5 0 0"));
        var commit = OperationTable.Named("stage|commit");
        var users = _log.State.Users!;
        Assert.Equal(new Denial(DenialKind.Command, "acl|setuser"), users.Find("operator")!.Authorize(commit, withUsers.Arguments));
        Assert.Null(users.Find("operator")!.Authorize(commit, without.Arguments));
        Assert.NotNull(users.Find("app")!.Authorize(commit, without.Arguments));
    }

    [Fact]
    public void The_commit_aborts_watchers_and_a_held_field_expiry_does_not()
    {
        var stream = Commands("HSET hash a 1 b 2", "HPEXPIREAT hash 5 FIELDS 1 a");
        _log.Do("STAGE", "BEGIN", "5");
        Append(0, stream);
        var absent = Watch();
        Commit(stream, "HOLD");
        var held = Watch();
        Assert.Equal(("nil", "[]"), (Exec(absent), Exec(held)));

        _log.Do("STAGE", "END", "5");
        Assert.Equal("nil", Exec(held));

        WatchCondition Watch() => WatchCondition.Of(_log.State.Peek("hash"u8), _log.State.AppliedIndex, Features.V3);

        string Exec(WatchCondition condition) => _log.Run(writer =>
        {
            Transaction.Begin(writer, new OperationWriter(), watched: 1);
            Transaction.Watch(writer, "hash"u8, condition, database: 0);
        });
    }

    [Theory]
    [InlineData(0)]
    [InlineData(9)]
    public void A_staged_command_that_exceeds_the_ordinary_budget_runs_as_a_large_one_from_level_6(int heldBytes)
    {
        var (before, large) = (Commands("RPUSH l a"), Commands($"RPUSH l {string.Join(' ', Enumerable.Repeat('b', 40_000))}"));
        byte[] stream = [.. before, .. large, .. Commands("RPUSH l c")];
        var offset = before.Length + heldBytes;
        _log.Do("STAGE", "BEGIN", "5");
        Assert.EndsWith("it is too large for one log entry", Append(0, stream), StringComparison.Ordinal);

        _log = TestLog.AtLevel(FeatureLevel.V6);
        _log.Do("STAGE", "BEGIN", "5");
        Assert.Equal($"{offset}", Append(0, heldBytes == 0 ? stream : stream.AsSpan(0, offset)));
        Assert.Equal(TestLog.TooLarge, Append(offset, stream.AsSpan(offset)));
        Restart();
        var reply = _log.Run(writer =>
        {
            LargeCommand.Write(writer, TestLog.LargeLimits with { WorkBytes = 4L * Limits.TransactionWorkBytesMax });
            writer.Add(["STAGE", "APPEND", "5", $"{offset}", TestLog.Text(stream.AsSpan(offset))]);
        });

        offset = int.Parse(reply, null);
        Assert.InRange(offset, before.Length + large.Length, stream.Length);
        Assert.Equal(($"{stream.Length}", "1"), (Append(offset, stream.AsSpan(offset)), Commit(stream)));
        Assert.Equal(("40002", "\"c\""), (_log.Do("LLEN", "l"), _log.Do("LINDEX", "l", "-1")));
    }

    [Fact]
    public void A_staged_command_that_exceeds_the_large_budget_drops_the_area()
    {
        var stream = Commands($"RPUSH l {string.Join(' ', Enumerable.Repeat('b', 40_000))}");
        _log = TestLog.AtLevel(FeatureLevel.V6);
        _log.Do("STAGE", "BEGIN", "5");

        var reply = _log.RunEvenIfLarge(writer => writer.Add(["STAGE", "APPEND", "5", "0", TestLog.Text(stream)]));

        Assert.Contains("'rpush' on key 'l' failed: ERR the command needs more time", reply, StringComparison.Ordinal);
        Assert.StartsWith("-ERR no such staging area", Commit(stream), StringComparison.Ordinal);
    }

    [Fact]
    public void The_cost_of_a_chunk_does_not_grow_with_the_parts_before_it()
    {
        const int Parts = 5000;
        var stream = Commands($"SET k {new string('v', 2 * Parts)}");
        _log.Do("STAGE", "BEGIN", "5");
        for (var i = 0; i < Parts; i++) Append(i, stream.AsSpan(i, 1));

        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = Parts; i < Parts + 100; i++) Append(i, stream.AsSpan(i, 1));

        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / 100, 0, 4 * Parts);
    }

    private static KeyValueState Source()
    {
        var source = TestLog.AtLevel(FeatureLevel.V3);
        foreach (var write in Writes) Assert.False(source.Do(write.Split(' ')).StartsWith('-'), write);
        source.Do("FUNCTION", "LOAD", Library);
        return source.State;
    }

    private static IEnumerable<(int Database, Item Item)> ItemsOf(KeyValueState state)
    {
        using var view = state.OpenView();
        while (view.TryNext(out var items))
        {
            foreach (var item in items.ToArray()) yield return (view.Database, item);
        }
    }

    private static byte[] StreamOf(KeyValueState state, int fragmentElements = 1024)
    {
        var stream = new ArrayBufferWriter<byte>();
        var writer = new RecordWriter((record, _) => stream.Write(record), fragmentElements) { Features = state.Features };
        foreach (var (database, item) in ItemsOf(state)) writer.Write(database, item);
        return stream.WrittenSpan.ToArray();
    }

    private static OwnedRequest Request(string line) =>
        new(line.Split(' ')[0], [.. line.Split(' ').Skip(1).Select(static argument => (ReadOnlyMemory<byte>)TestLog.Bytes(argument))]);

    private static byte[] Commands(params string[] lines)
    {
        var stream = new ArrayBufferWriter<byte>();
        var writer = new RecordWriter((record, _) => stream.Write(record));
        foreach (var line in lines) writer.Write(0, TestCommands.FindFor(line.Split(' ')), Request(line).Arguments);
        return stream.WrittenSpan.ToArray();
    }

    /// <summary>Describes everything that a snapshot stores of each item, except its version.</summary>
    private static List<string> Contents(KeyValueState state) =>
    [
        .. ItemsOf(state).Select(static found =>
        {
            var (item, collection) = (found.Item, found.Item as CollectionItem);
            var hash = Crc32C.Compute(item.Value);
            foreach (var tree in new[] { collection?.Elements ?? default, collection?.Index?.AuxiliaryElements ?? default })
            {
                for (var cursor = tree.First; cursor.IsFound; cursor.MoveNext())
                    hash = Crc32C.Append(Crc32C.Append(hash, cursor.Key), cursor.Value);
            }

            return $"{found.Database} {TestLog.Text(item.Key)} {item.Type} {item.ExpireAt} {item.DueAt} {item.MemoryBytes} {hash}";
        }).Order(StringComparer.Ordinal),
    ];

    private byte[] Stage(bool replaces = true)
    {
        var stream = StreamOf(Source());
        _log.Do(replaces ? ["STAGE", "BEGIN", "5", "REPLACE"] : ["STAGE", "BEGIN", "5"]);
        Assert.Equal($"{stream.Length}", Append(0, stream));
        return stream;
    }

    private string Append(int offset, ReadOnlySpan<byte> chunk) => _log.Do("STAGE", "APPEND", "5", $"{offset}", TestLog.Text(chunk));

    private string Commit(byte[] stream, params string[] options) =>
        _log.Do(["STAGE", "COMMIT", "5", $"{stream.Length}", $"{Crc32C.Compute(stream)}", .. options]);

    /// <summary>Replaces the state with one that was read from its snapshot.</summary>
    private void Restart()
    {
        var (snapshot, reader) = (new ArrayBufferWriter<byte>(), new SnapshotReader());
        var writer = new SnapshotWriter(_log.State.OpenView());
        while (writer.WriteNext(snapshot))
        {
        }

        reader.Append(snapshot.WrittenSpan);
        Assert.Equal(_log.State.MemoryBytes, reader.Complete().MemoryBytes);
        _log = new TestLog(reader.Complete()) { Timestamp = _log.Timestamp };
        _log.Session = _log.OpenSession(ordinal: 0, incarnation: _log.State.AppliedIndex.Value);
    }
}
