using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.State;

/// <summary>Tests how the logged memory limits decide what an entry does (rule R23).</summary>
[Trait("Speed", "Slow")]
public sealed class MemoryGateTests
{
    private const long Plenty = 1L << 40;
    private const string Refused = "OOM command not allowed", Hard = "OOM the command would grow", Waits = "(waits)";

    private static readonly string[] Acquire =
        ["EVAL", LockScripts.Acquire, "2", "lock", LockScripts.TokenKeyOf("lock"u8), LockValue.ClaimOf(default, owner: null), "1000"];

    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);
    private long _sequence = 1_000_000;

    public MemoryGateTests()
    {
        _log.Do("SET", "filler", new string('x', 2_000_000));
        _log.Do("HSET", "hash", "a", "1", "b", "2");
        _log.Do("XADD", "stream", "1-1", "job", "1");
        _log.Do("XGROUP", "CREATE", "stream", "group", "0");
        _log.Do("EVAL", "return 1", "0");
    }

    public enum Level
    {
        Full,
        Evicting,
        HardLimit,
        EvictingAtHardLimit,
    }

    /// <summary>The replies are those of a full store, of a cache whose eviction is behind, and of each at the hard limit.</summary>
    [Theory]
    [InlineData("SET new 1", Refused, Waits, Refused, Waits)]
    [InlineData("SETBIT filler 0 1", Refused, Waits, Refused, Waits)]
    [InlineData("EXEC|DEL hash|SET new 1", Refused, Waits, Refused, Waits)]
    [InlineData("LUA|return redis.call('set', 'new', 1)", Refused, Waits, Refused, Waits)]
    [InlineData("LUA|return redis.call('del', 'hash')", "1", Waits, "1", Waits)]
    [InlineData("LUA|return redis.call('hgetex', 'hash', 'ex', 9, 'fields', 1, 'a')", "[1]", Waits, Hard, Waits)]
    [InlineData("LUA|redis.call('hdel', 'hash', 'a') return redis.call('hset', 'hash', 'c', 3)", Refused, Waits, Refused, Waits)]
    [InlineData("LUA|redis.call('del', 'filler') return redis.call('hset', 'hash', 'c', 3)", "1", Waits, "1", Waits)]
    [InlineData("EXEC|DEL hash|EVAL redis.call('set','new',1) 0", Refused, Waits, Refused, Waits)]
    [InlineData("HGETEX hash EX 9 FIELDS 1 a", "[1]", "[1]", Hard, Waits)]
    [InlineData("EXEC|HGETEX hash EX 9 FIELDS 1 a", "[[1]]", "[[1]]", Hard, Waits)]
    [InlineData("EXEC|HGETEX hash EX 9 FIELDS 1 a|DEL filler", "[[1], 1]", "[[1], 1]", "[[1], 1]", "[[1], 1]")]
    [InlineData("EXPIRE hash 9", "1", "1", Hard, Waits)]
    [InlineData("XREADGROUP GROUP group worker STREAMS stream >", "job", "job", Hard, Waits)]
    [InlineData("LOCK", "1000000000", "1000000000", Hard, Waits)]
    [InlineData("HDEL hash a", "1", "1", "1", "1")]
    [InlineData("XDEL stream 1-1", "1", "1", "1", "1")]
    [InlineData("FLUSHALL", "OK", "OK", "OK", "OK")]
    [InlineData("CONFIG SET maxmemory 1gb", "OK", "OK", "OK", "OK")]
    [InlineData("ACL SETUSER # name off", "OK", "OK", "OK", "OK")]
    public void Size_of_the_data_decides_whether_a_command_runs(string command, params string[] replies)
    {
        foreach (var level in Enum.GetValues<Level>())
        {
            var log = _log.Copy();
            Limit(log, level);
            log.Reload();
            var before = SnapshotTests.Describe(log.State.Find("hash"u8)!) + log.State.Count;

            var (outcome, reply) = log.Request(log.Session, ++_sequence, _sequence, writer => Write(writer, command));

            Assert.Contains(replies[(int)level], outcome == RequestOutcome.WaitsForEviction ? Waits : reply, StringComparison.Ordinal);
            if (replies[(int)level] is Refused or Hard or Waits)
                Assert.Equal(before, SnapshotTests.Describe(log.State.Find("hash"u8)!) + log.State.Count);
        }
    }

    /// <summary>Like a rate limiter, the script begins with a removal that finds nothing.</summary>
    [Theory]
    [InlineData("redis.call('del', KEYS[1]) ")]
    [InlineData("#!lua flags=allow-oom\n")]
    public void Scripts_exceed_the_limit_by_a_margin_that_leaves_room_for_locks(string start)
    {
        const long Max = 3_200_000;
        Set(_log, Limits(Max, dataBytes: Max, commandBytes: 6_000_000));
        var (key, reply) = (0, "");

        for (; key < 5000 && !reply.StartsWith('-'); key++)
            reply = _log.Do("EVAL", $"{start}return redis.call('set', KEYS[1], ARGV[1])", "1", $"key{key}", new string('x', 1000));

        Assert.Contains(Refused, reply, StringComparison.Ordinal);
        Assert.InRange(_log.State.StoredBytes, Max + (Max / 40), Max + (Max / 30));
        Assert.Null(_log.Get($"key{key - 1}"));
        Assert.DoesNotContain("OOM", _log.Do(Acquire), StringComparison.Ordinal);
    }

    /// <summary>Each script adds less than it removes, but the lock that it removes was granted beyond the limit.</summary>
    [Fact]
    public void Scripts_cannot_turn_locks_into_other_data()
    {
        const long Max = 3_200_000;
        const string Finish = "redis.call('del', KEYS[1]) return redis.call('set', KEYS[2], 'done')";
        Set(_log, Limits(Max, dataBytes: Max, commandBytes: 6_000_000));
        for (var key = 0; _log.Do("SET", $"key{key}", new string('x', 1000)) == "OK"; key++) Assert.InRange(key, 0, 5000);
        var reply = "";

        for (var job = 0; job < 5000 && !reply.StartsWith('-'); job++)
        {
            Assert.DoesNotContain("OOM", _log.Do(Acquire), StringComparison.Ordinal);
            reply = _log.Do("EVAL", Finish, "2", Acquire[3], $"r{job}");
        }

        Assert.Contains(Refused, reply, StringComparison.Ordinal);
        Assert.InRange(_log.State.StoredBytes, Max, Max + (Max / 30));
    }

    /// <summary>The data shrinks with each script, but its limit falls faster.</summary>
    [Fact]
    public void Scripts_cannot_turn_a_full_store_into_large_collections()
    {
        _log.Do("DEL", "filler");
        for (var key = 0; key < 2000; key++) _log.Do("SET", $"job{key}", new string('x', 1500));
        var max = _log.State.StoredBytes - 1000;
        var limits = Limits(max, dataBytes: max, commandBytes: 6_000_000);
        Set(_log, limits with { Servers = limits.Servers with { WeightedMax = max } });
        var (moved, reply) = (0, "");

        for (; moved < 2000 && !reply.StartsWith('-'); moved++)
        {
            reply = _log.Do(
                "EVAL", "return redis.call('rpush', KEYS[2], redis.call('getdel', KEYS[1]):sub(1, 1400))", "2", $"job{moved}", "results");
        }

        Assert.Contains(Refused, reply, StringComparison.Ordinal);
        Assert.InRange(moved, 20, 200);
        Assert.Equal($"{moved - 1}", _log.Do("LLEN", "results"));
    }

    [Fact]
    public void Each_command_of_a_request_finds_the_size_that_the_previous_one_has_left()
    {
        Limit(_log, Level.Full);

        var replies = _log.Run(static writer =>
        {
            foreach (var line in (string[])["SET a 1", "DEL filler", "SET b 1", "SETRANGE c 3000000 x", "SET d 1"])
                writer.Add(line.Split(' '));
        });

        Assert.Matches($"^[^ ]* ?{Refused}.* 1 OK 3000001 .*{Refused}", replies);
        Assert.Equal((null, "1", null), (_log.Get("a"), _log.Get("b"), _log.Get("d")));
    }

    /// <summary>A twin without limits shows what each command would do. It is copied from the other after a script or a rollback.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public void At_the_hard_limit_no_command_grows_the_data_and_every_other_has_its_usual_effect(int seed)
    {
        var commands = new RandomCommands(new Random(seed));
        var (free, grown, removed) = (TestLog.AtLevel(FeatureLevel.Current), 0, 0);
        var limited = free.Copy();
        for (var step = 0; step < (grown > 0 ? 3_000 : 9_000); step++)
        {
            var command = commands.Next();
            var operation = RandomCommands.Find(command)!;
            var (before, isFull) = (KeyBytes(free), step % 2 == 0);
            Set(free, Limits(0, Plenty, Plenty));
            Set(limited, Limits(0, Plenty, Plenty) with { LocalBytes = isFull ? 2 * Plenty : 0 });

            var reply = limited.RunEvenIfLarge(writer => RandomCommands.Write(writer, command, database: 0));
            var isRefused = reply.Contains("OOM ", StringComparison.Ordinal);
            Assert.True(!isFull || KeyBytes(limited) <= before, $"'{string.Join(' ', command)}' has grown the data");
            if (isRefused || operation.Is(CommandFlags.Script))
            {
                Assert.True(isFull || !isRefused, reply);
                Assert.False(isRefused && operation.OnlyRemoves, reply);
                if (isRefused && !operation.Is(CommandFlags.Script)) Assert.Equal(before, KeyBytes(limited));

                // A command that was refused before it ran has only used up a log index.
                var hasNotRun = !operation.Is(CommandFlags.Script) && reply.StartsWith("-" + Refused, StringComparison.Ordinal);
                if (hasNotRun) free.Run(ChangeNothing);
                else free = limited.Copy();
                grown += reply.Contains(Hard, StringComparison.Ordinal) ? 1 : 0;
                continue;
            }

            Assert.Equal(free.RunEvenIfLarge(writer => RandomCommands.Write(writer, command, database: 0)), reply);
            Assert.Equal(KeyBytes(free), KeyBytes(limited));
            removed += isFull && KeyBytes(limited) < before ? 1 : 0;
        }

        Assert.True(grown > 0 && removed > 0, $"Too little coverage: {grown} commands were rolled back, and {removed} removed data");
    }

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, LongRun.Count(2, 100))];

    [Fact]
    public void Large_command_gets_only_the_memory_that_the_heap_has_left()
    {
        Set(_log, Limits(0, dataBytes: 3_000_000, commandBytes: 1_000_000));

        string Large(int bytes) => _log.Run(writer =>
        {
            LargeCommand.Write(writer, TestLog.LargeLimits);
            writer.Add("SETRANGE", "new", $"{bytes}", "x");
        });

        Assert.Equal("-" + MemoryErrors.Command, Large(1_500_000));
        Assert.Equal("1000001", Large(1_000_000));
    }

    /// <summary>A copy shares the memory of its source, and a filter allocates its own later. Both count in full.</summary>
    [Theory]
    [InlineData("EXEC|COPY filler a|COPY filler b|COPY filler c")]
    [InlineData("EXEC|BF.RESERVE new 0.01 10000000")]
    [InlineData("LUA|redis.call('copy', 'filler', 'new') redis.call('copy', 'filler', 'hash', 'replace')")]
    public void Transaction_or_script_that_would_pass_the_hard_limit_is_rolled_back(string command)
    {
        Set(_log, Limits(0, dataBytes: 4_000_000, commandBytes: 1_000_000));
        var before = KeyBytes(_log);

        Assert.Contains(Hard, _log.RunEvenIfLarge(writer => Write(writer, command)), StringComparison.Ordinal);

        Assert.Equal(before, KeyBytes(_log));
        Assert.Equal("[1]", _log.Run(static writer => Write(writer, "EXEC|COPY filler a")));
    }

    [Fact]
    public void First_script_of_a_store_at_the_hard_limit_can_delete()
    {
        var log = TestLog.AtLevel(FeatureLevel.Current);
        log.Do("MSET", "filler", new string('x', 2_100_000), "new", "1");
        Limit(log, Level.HardLimit);

        Assert.Equal("1", log.Run(static writer => Write(writer, "LUA|return redis.call('del', 'new')")));
    }

    [Theory]
    [InlineData(600_000, "0")]
    [InlineData(400_000, "-" + MemoryErrors.Command)]
    public void String_is_changed_in_place_only_if_the_heap_has_room_for_a_copy(int commandBytes, string reply)
    {
        Set(_log, Limits(0, dataBytes: 2_600_000, commandBytes));

        Assert.Equal(reply, _log.RunEvenIfLarge(static writer => Write(writer, "SETBIT filler 0 1")));
    }

    [Fact]
    public void Removal_gets_the_whole_share_of_a_command()
    {
        var element = new string('e', 700_000);
        _log.Do("RPUSH", "queue", element);
        Set(_log, Limits(0, dataBytes: _log.State.MemoryBytes, commandBytes: 1_000_000));

        Assert.Equal("-" + MemoryErrors.Command, _log.RunEvenIfLarge(static writer => Write(writer, "LINDEX queue 0")));
        Assert.Equal($"\"{element}\"", _log.RunEvenIfLarge(static writer => Write(writer, "LPOP queue")));
    }

    [Fact]
    public void Compiled_scripts_keep_to_a_part_of_the_memory_of_a_command()
    {
        Set(_log, Limits(0, dataBytes: 4_000_000, commandBytes: 1_000_000));

        for (var i = 0; i < 2000; i++) _log.Do("EVAL", $"return redis.call('set', KEYS[1], {i})", "1", "key");

        Assert.InRange(_log.State.Context.Databases.Scripts.Compiled.EstimateBytes(), 0, 500_000);
    }

    [Fact]
    public void Unused_ends_of_the_slabs_of_many_databases_count_as_data()
    {
        var (log, random) = (TestLog.AtLevel(FeatureLevel.Current), new Random(1));
        long Uncounted() => Enumerable.Range(0, 8).Sum(i => log.State.TableOf(i)!.Heap.SlabBytes) - log.State.MemoryBytes;
        void Write(int key, params string[] command) => log.Run(writer => RandomCommands.Write(writer, command, database: key % 8));

        for (var key = 0; key < 8000; key++) Write(key, "SETRANGE", $"{key}", $"{(int)Math.Pow(2, 11 + (5.4 * random.NextDouble()))}", "x");
        Assert.True(log.State.SurplusSlabBytes > HeapSize.UncountedSlabBytes);
        Assert.InRange(Uncounted(), -2 * HeapSize.UncountedSlabBytes, HeapSize.UncountedSlabBytes);

        for (var key = 1000; key < 8000; key++) Write(key, "DEL", $"{key}");
        Assert.InRange(Uncounted(), -2 * HeapSize.UncountedSlabBytes, HeapSize.UncountedSlabBytes);
    }

    [Fact]
    public void Deleted_records_release_their_slabs_before_the_next_command_takes_their_place()
    {
        Set(_log, Limits(0, dataBytes: 30_000_000, commandBytes: 2_000_000));
        var keys = Enumerable.Range(0, 400).Select(static key => $"k{key}").ToList();
        foreach (var key in keys) _log.Do("SETRANGE", key, "60000", "x");

        _log.Run(writer =>
        {
            writer.Add(["DEL", .. keys.Where(static (_, index) => index % 4 != 0)]);
            writer.Add("SET", "next", "1");
        });

        Assert.InRange(_log.State.TableOf(0)!.Heap.SlabBytes, 6_000_000, 7_000_000);
    }

    [Fact]
    public void Flushed_data_is_taken_from_a_view_before_the_next_command_takes_its_place()
    {
        Set(_log, Limits(0, dataBytes: 3_000_000, commandBytes: 1_000_000));
        using var view = _log.State.OpenView();
        view.RetainedBytesMax = 1_000_000;

        _log.Run(static writer =>
        {
            writer.Add("FLUSHALL");
            writer.Add("SET", "next", "1");
        });

        Assert.True(view.IsAbandoned);
    }

    [Fact]
    public void Backup_of_a_store_that_has_passed_its_hard_limit_fits_into_an_empty_one()
    {
        // The copy of a single long value has a limit of its own, see RestoreHeapTests.
        _log.Do("DEL", "filler");
        for (var part = 0; part < 4; part++) _log.Do("SET", $"filler{part}", new string('x', 500_000));
        var (restore, target) = (TestRestore.Of(_log.State), TestLog.AtLevel(FeatureLevel.Current));
        var limits = Limits(0, dataBytes: 800_000, commandBytes: 1_100_000);
        Set(target, limits);
        Assert.True(_log.State.MemoryBytes > limits.Servers.Heap.HardBytes);

        restore.RunOn(target);

        Assert.Equal(_log.State.Count, target.State.Count);
    }

    [Fact]
    public void Restore_stops_at_the_hard_limit()
    {
        // One long value would be refused at its start.
        _log.Do("DEL", "filler");
        for (var key = 0; key < 20; key++) _log.Do("SET", $"filler{key}", new string('x', 100_000));
        var restore = TestRestore.Of(_log.State);
        var target = TestLog.AtLevel(FeatureLevel.Current);
        Set(target, Limits(0, dataBytes: 500_000, commandBytes: 100_000));

        Assert.Contains(Hard, restore.RunOn(target), StringComparison.Ordinal);
        Assert.Equal(0, target.State.Count);
    }

    [Theory]
    [InlineData("")]
    [InlineData("0,0,0,1,1,0,0,0")]
    [InlineData("0,0,0,1,1,0,0,0,0,0")]
    [InlineData("0,0,0,0,1,0,0,0,0")]
    [InlineData("-1,0,0,1,1,0,0,0,0")]
    [InlineData("0,0,0,1,1,8,0,0,0")]
    [InlineData("0,0,0,1,1,0,0,0,9223372036854775807")]
    public void Malformed_limits_cannot_enter_the_log(string limits) =>
        Assert.NotNull(TestCommands.ValidateAt(FeatureLevel.Current, "MEMORYLIMITS", limits));

    private static void ChangeNothing(OperationWriter writer) => writer.Add("DEL", "no command writes this key");

    private static long KeyBytes(TestLog log) =>
        Enumerable.Range(0, Core.Limits.DatabasesMax).Sum(i => log.State.TableOf(i) is { Count: > 0 } table ? table.Memory.Bytes : 0);

    private static MemoryLimits Limits(long max, long dataBytes, long commandBytes) =>
        new(new ServerLimits(max, 0, 0, new HeapLimit(dataBytes, commandBytes)), EvictionPolicy.NoEviction, 0, 0, 0);

    private static void Limit(TestLog log, Level level)
    {
        var isHard = level >= Level.HardLimit;
        var policy = level is Level.Evicting or Level.EvictingAtHardLimit ? EvictionPolicy.AllKeysLru : EvictionPolicy.NoEviction;
        Set(log, Limits(max: 1_000_000, dataBytes: 1_000_000, commandBytes: isHard ? 1_000_000 : Plenty) with { Policy = policy });
    }

    private static void Set(TestLog log, MemoryLimits limits) =>
        Assert.Equal("OK", log.RunInternal(writer => SetMemoryLimits.Write(writer, limits)));

    private static void Write(OperationWriter writer, string command)
    {
        switch (command.Split('|'))
        {
            case ["EXEC", .. var queued]: writer.Transaction([], queued); break;
            case ["LUA", var script]: writer.Add("EVAL", script, "3", "new", "hash", "filler"); break;
            case ["LOCK"]: writer.Add(Acquire); break;
            default: writer.Add(command.Split(' ')); break;
        }
    }
}
