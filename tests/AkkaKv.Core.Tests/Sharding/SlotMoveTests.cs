using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Core.Staging;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Sharding;

/// <summary>Rules S1 to S5 without replication. The tag <c>{a}</c> has the slot that most tests move.</summary>
[Trait("Speed", "Slow")]
public sealed class SlotMoveTests : IDisposable
{
    private const int Slot = 15495;

    private static readonly string[] AllTypes =
    [
        "SET {a}text blue", "SET {a}session 1 PXAT 4102444800000", "RPUSH {a}list a b c d e", "SADD {a}set a b c d e",
        "ZADD {a}scores 1.5 a -inf b 2 c", "HSET {a}hash a 1 b 2 c 3", "HPEXPIREAT {a}hash 4102444800000 FIELDS 2 a c",
        "XADD {a}stream 1-1 a 1", "XGROUP CREATE {a}stream g 0", "XREADGROUP GROUP g first STREAMS {a}stream >",
        "XGROUP CREATE {a}unused g $ MKSTREAM", "COPY {a}hash {a}copy DB 3", "SET b stays",
    ];

    private TestDeployment _shards = new(3, new MoveLimits { ChunkBytes = 100 });

    public void Dispose() => _shards.Dispose();

    [Fact]
    public void Disk_reserve_covers_all_keys_of_an_incoming_move_until_it_ends()
    {
        Restart(MoveLimits.Default);
        for (var i = 0; i < 100; i++) _shards[0].Do("SET", $"{{a}}{i}", new string('v', 100));
        Move();

        _shards.RunUntil(() => _shards.Shard(1).Incoming?.IsSealed == true);
        var staged = _shards[1].State.Size;
        _shards.Settle();

        Assert.InRange(staged.LargeBytes, 100 * 100, staged.Bytes);
        Assert.Equal(staged.Bytes, staged.DirtyOrLargeBytes);
        Assert.Equal(0, _shards[1].State.Size.LargeBytes);
    }

    [Fact]
    public void Store_grows_to_three_shards_and_shrinks_to_two_with_all_its_keys()
    {
        Restart(MoveLimits.Default with { Keys = 5_000 });
        for (var batch = 0; batch < 60; batch++)
            _shards[0].Do(["MSET", .. Enumerable.Range(batch * 500, 500).SelectMany(static i => new[] { $"key:{i}", $"{i}" })]);
        Fill();
        var contents = _shards.Contents();

        _shards.Do<ShardRebalance>(0);
        _shards.Settle();

        Assert.Equal(["0-5461", "5462-10922", "10923-16383"], Enumerable.Range(0, 3).Select(id => $"{_shards.Shard(id).Owned}"));
        Assert.Equal(contents, _shards.Contents());

        _shards.Do<ShardRemove>(0, 1);
        _shards.Settle();

        Assert.Equal([0, 2], _shards.Shard(2).Directory.Members);
        Assert.Equal((8192, 8192), (_shards.Shard(0).Owned.Count, _shards.Shard(2).Owned.Count));
        Assert.Equal(contents, _shards.Contents());
        Assert.Equal(contents.Count, _shards[0].State.Count + _shards[2].State.Count);
        Assert.StartsWith("-TRYAGAIN", _shards.Do<ShardImport>(1, 0, long.MaxValue / 8, Slot), StringComparison.Ordinal);
    }

    [Fact]
    public void Small_keys_move_in_full_chunks_of_which_several_share_a_round_trip()
    {
        const int Keys = 20_000;
        Restart(MoveLimits.Default with { InFlightDivisor = 1 });
        for (var i = 0; i < Keys; i++) _shards[0].Do("SET", $"{{a}}{i}", new string('v', 100));
        var (chunks, roundTrips) = (new List<int>(), new HashSet<long>());
        _shards.Delivers = call =>
        {
            if (TestDeployment.NameOf(call) != "append" || call.Request[5].IsEmpty) return true;
            chunks.Add(call.Request[5].Length);
            roundTrips.Add(_shards[0].Timestamp);
            return true;
        };

        Move();
        _shards.Settle();

        // The keys are looked up in five parts, and only the end of a part makes a short chunk.
        Assert.Equal(Keys, _shards[1].State.Count);
        Assert.InRange(chunks.Count(static bytes => bytes < MoveLimits.Default.ChunkBytes), 1, 5);
        Assert.InRange(roundTrips.Count, 1, 5);
    }

    [Fact]
    public void Chunks_that_are_lost_or_overtaken_are_sent_again_within_the_move()
    {
        for (var i = 0; i < 500; i++) _shards[0].Do("SET", $"{{a}}{i}", $"{i}");
        var (contents, random) = (_shards.Contents(), new TestRandom(1));
        _shards.Delivers = call => TestDeployment.NameOf(call) != "append" || !random.OneIn(5);

        Move();
        _shards.Settle();

        Assert.Equal(500, _shards[1].State.Count);
        Assert.Equal(contents, _shards.Contents());
        Assert.DoesNotContain("abort", _shards.Calls);
    }

    [Fact]
    public void One_scan_serves_many_moves_of_a_small_shard()
    {
        Restart(MoveLimits.Default with { Keys = 100 });
        for (var i = 0; i < 2_000; i++) _shards[0].Do("SET", $"key:{i}", $"{i}");
        var trackers = new HashSet<WriteTracker>();
        _shards.Do<ShardRebalance>(0);

        _shards.RunUntil(() =>
        {
            if (_shards[0].State.Tracker is { } tracker) trackers.Add(tracker);
            return _shards.IsSettled;
        });

        // Each scan has a tracker of its own, and each of the two targets needs one.
        Assert.Equal(2, trackers.Count);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(500)]
    public void Names_of_a_scan_are_counted_and_fit_into_half_of_the_share_for_old_versions(int keyBytes)
    {
        var heap = new HeapTable(1 << 20, maxMemory: 0);
        Restart(MoveLimits.Default, heap);
        for (var i = 0; i < 3_000; i++) _shards[0].Do("SET", $"{i}".PadLeft(keyBytes, 'k'), "v");
        var (contents, share, peak) = (_shards.Contents(), heap.LimitOf(HeapShare.OldVersions), 0L);
        _shards.Do<ShardRebalance>(0);

        _shards.RunUntil(() =>
        {
            peak = Math.Max(peak, heap.UsedOf(HeapShare.OldVersions));
            return _shards.IsSettled && heap.UsedOf(HeapShare.OldVersions) == 0;
        });

        Assert.InRange(peak, share / 4, share / 2);
        Assert.Equal(contents, _shards.Contents());
    }

    [Fact]
    public void Indexed_keys_are_moved_and_deleted_a_few_at_a_time()
    {
        Restart(MoveLimits.Default with { IndexBytes = 10_000, IndexPause = TimeSpan.FromMilliseconds(2) });
        Assert.Equal("OK", _shards[0].Do("FT.CREATE docs SCHEMA t TEXT".Split(' ')));
        for (var i = 0; i < 200; i++)
            _shards[0].Do("HSET", $"doc:{i}", "t", string.Join(' ', Enumerable.Range(40 * i, 40).Select(static word => $"w{word}")));
        var (contents, keys, staged, deleted) = (_shards.Contents(), _shards[0].State.Count, 0L, 0L);
        _shards.Do<ShardRebalance>(0);

        _shards.RunUntil(() =>
        {
            staged = Math.Max(staged, _shards[1].State.Staging.Area?.Databases.Count ?? 0);
            (deleted, keys) = (Math.Max(deleted, keys - _shards[0].State.Count), _shards[0].State.Count);
            return _shards.IsSettled;
        });

        Assert.InRange(staged, 2, 20);
        Assert.InRange(deleted, 2, 20);
        Assert.Equal(contents, _shards.Contents());
        Assert.Equal(200, Enumerable.Range(0, 3).Sum(shard => _shards[shard].State.Count));
    }

    [Fact]
    public void Move_of_long_values_is_limited_by_their_bytes()
    {
        Restart(MoveLimits.Default with { Bytes = 200_000 });
        for (var i = 0; i < 300; i++) _shards[0].Do("SET", $"key:{i}", new string('v', 10_000));
        var (contents, staged) = (_shards.Contents(), 0L);
        _shards.Do<ShardRebalance>(0);

        _shards.RunUntil(() =>
        {
            staged = Math.Max(staged, _shards[1].State.Staging.Area?.Databases.Count ?? 0);
            return _shards.IsSettled;
        });

        Assert.InRange(staged, 1, 20);
        Assert.Equal(contents, _shards.Contents());
    }

    [Theory]
    [InlineData(1L << 30, 1.5, true)]
    [InlineData(1L << 30, 2.5, false)]
    [InlineData(0, 1.5, true)]
    [InlineData(0, 2.5, false)]
    public void Below_level_7_a_target_needs_room_for_the_staged_records_twice(long maxMemory, double heapPerData, bool isFull)
    {
        Restart(MoveLimits.Default);
        for (var i = 0; i < 300; i++) _shards[0].Do("SET", $"key:{i}", new string('v', 10_000));
        _shards.Do<ShardRebalance>(0);
        var target = _shards[1].State;
        _shards.RunUntil(() => target.Staging.Area?.Databases.Count > 50);

        var heap = new HeapLimit((long)(heapPerData * target.MemoryBytes), CommandBytes: 1);
        var limits = default(MemoryLimits) with { Servers = new ServerLimits(maxMemory == 0 ? 0 : heap.DataBytes, 0, 0, heap) };

        Assert.Equal(isFull, StagingLimits.IsFull(target, new MemoryUse(target, limits)));
    }

    [Fact]
    public void End_of_a_move_that_exceeds_the_memory_of_a_command_releases_the_staged_records()
    {
        Restart(MoveLimits.Default);
        var keys = Enumerable.Range(0, 2000).Select(static i => $"{{a}}{i}").ToList();
        foreach (var (i, key) in keys.Index())
            _shards[0].Do("SET", key, new string('v', i % 100 == 0 ? 100_000 : 1000 + (i % 4 * 2000)), "EX", $"{100_000 + (i * 7 % 900)}");
        Fill();
        var (contents, target) = (_shards.Contents(), _shards[1]);
        Move();
        _shards.RunUntil(() => target.State.Shard!.Incoming?.IsSealed == true);
        var (staged, digest) = (target.State.Staging.Area!.Databases.First.Table, StateDigest.Of(target.State));
        using var snapshot = target.State.OpenView();
        target.LimitMemory(1_000_000);

        _shards.Settle();

        Assert.Equal(contents, _shards.Contents());
        Assert.InRange(staged.Heap.SlabBytes, 0, 1_000_000);
        var viewed = new StateDigest();
        viewed.AddMetadata(snapshot);
        while (snapshot.TryNext(out var items)) viewed.AddItems(snapshot.Database, items.Span);
        Assert.Null(digest.FindDifference(viewed));
        target.LimitMemory(long.MaxValue);
        Assert.All(keys, key => Assert.Equal("1", target.Do("DEL", key)));
    }

    [Fact]
    public void Writes_between_a_scan_and_a_later_move_of_its_slots_are_not_lost()
    {
        Restart(MoveLimits.Default with { Keys = 20, IndexDivisor = 2 });
        var (random, model) = (new TestRandom(1), new Dictionary<string, string>());
        for (var i = 0; i < 1_000; i++) WriteRandomKey();
        _shards.Do<ShardRebalance>(0);

        _shards.RunUntil(() => WriteRandomKey() && _shards.IsSettled);

        Assert.All(model, pair => Assert.Equal(pair.Value, _shards.Route($"GET {pair.Key}")));
        Assert.Equal(model.Values.Count(static value => value != "nil"), _shards.Contents().Count);
        Assert.DoesNotContain("abort", _shards.Calls);

        bool WriteRandomKey()
        {
            var (key, value) = ($"key:{random.Below(1_500)}", random.OneIn(3) ? (int?)null : random.Below(1_000));
            if (_shards.Route(value is null ? $"DEL {key}" : $"SET {key} {value}") != "")
                model[key] = value is null ? "nil" : $"\"{value}\"";
            return true;
        }
    }

    [Fact]
    public void Slot_with_many_keys_and_a_large_collection_moves()
    {
        Restart(MoveLimits.Default);
        for (var batch = 0; batch < 100; batch++)
        {
            _shards[0].Do(["MSET", .. Enumerable.Range(batch * 500, 500).SelectMany(static i => new[] { $"{{a}}{i}", $"{i}" })]);
            _shards[0].Do(["ZADD", "{a}scores", .. Enumerable.Range(batch * 500, 500).SelectMany(static i => new[] { $"{i}", $"m{i}" })]);
        }

        var contents = _shards.Contents();

        Move();
        _shards.Settle();

        Assert.Equal((0, 50_001), (_shards[0].State.Count, _shards[1].State.CountIn(Slot)));
        Assert.Equal(contents, _shards.Contents());
    }

    [Fact]
    public void Every_command_that_runs_during_a_move_has_the_effect_that_it_has_without_one()
    {
        var commands = OneOfEach.Operations.Select(static line => line.Split(' '))
            .Where(static tokens => tokens.Contains("key") && TestCommands.FindFor(tokens) is var operation
                && operation.Is(CommandFlags.Write) && !operation.Is(CommandFlags.Composed)
                && !operation.IsInternal && tokens[0] is not ("SORT" or "SPOP"))
            .Select(static tokens => string.Join(' ', tokens.Select(token => token is "key" or "other" or "value" ? "{a}" + token : token)))
            .ToList();
        string[] seeds = ["SET {a}key 1", "RPUSH {a}key a element", "HSET {a}key field 1", "SADD {a}key member", "ZADD {a}key 1 member",
            "XGROUP CREATE {a}key group 0 MKSTREAM"];
        Assert.InRange(commands.Count, 100, 1000);
        foreach (var (command, index) in commands.Select(static (command, index) => (command, index)))
        {
            // The command runs after the first round has been copied, and must change what the target has.
            var source = index % 2;
            _shards.Route("DEL {a}key {a}other {a}value");
            _shards.Route(seeds["SLHAZX".IndexOf(TypeLetterOf(command), StringComparison.Ordinal)]);
            List<string>? expected = null;
            _shards.Delivers = call =>
            {
                if (TestDeployment.NameOf(call) != "freeze") return true;
                _shards.Route(command);
                _shards[source].Timestamp = _shards[1 - source].Timestamp += 10;
                _shards[source].Do("SET", "{a}clock", "1");
                expected = _shards.Contents();
                return true;
            };

            Move(to: 1 - source);
            _shards.Settle();

            Assert.Equal([command, .. expected!], [command, .. _shards.Contents()]);
        }

        static char TypeLetterOf(string command) => TestCommands.FindFor(command.Split(' ')).Group switch
        {
            "list" => 'L',
            "hash" => 'H',
            "set" => 'A',
            "sorted-set" or "geo" => 'Z',
            "stream" => 'X',
            _ => 'S',
        };
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Move_completes_after_a_restart_at_any_step(int restarted)
    {
        for (var (steps, wasSettled) = (1, false); !wasSettled; steps++)
        {
            Restart(new MoveLimits { ChunkBytes = 200 });
            Fill();
            var contents = _shards.Contents();
            Move();
            for (var step = 0; step < steps; step++) _shards.Step();
            wasSettled = _shards.IsSettled;

            _shards.Reload(restarted, keepsAgent: steps % 2 == 0);
            _shards.Settle();

            Assert.Equal(contents, _shards.Contents());
            Assert.Equal((1, null), (_shards[0].State.Count, _shards[1].State.Staging.Area));
        }
    }

    [Fact]
    public void Late_copies_of_all_calls_change_nothing()
    {
        var calls = new List<ShardCall>();
        _shards.Delivers = call =>
        {
            calls.Add(call);
            return true;
        };
        Fill();
        Move();
        _shards.Settle();
        _shards.Route("SET {a}text changed");
        Move(to: 0);
        _shards.Settle();
        var contents = _shards.Contents();

        foreach (var call in calls.ToArray())
            _shards[call.Shard].Do([.. Enumerable.Range(0, call.Request.Arguments.Count).Select(i => TestLog.Text(call.Request[i].Span))]);
        _shards.Settle();

        Assert.Equal(contents, _shards.Contents());
        Assert.Equal((HashSlot.Count, 0), (_shards.Shard(0).Owned.Count, _shards.Shard(1).Owned.Count));
    }

    [Fact]
    public void Released_keys_are_invisible_until_they_are_deleted()
    {
        Fill();
        _shards.Delivers = static call => TestDeployment.NameOf(call) != "purge";
        Move();
        _shards.RunUntil(() => _shards.Shard(1).Owned.Contains(Slot));

        Assert.Equal(10, _shards[0].State.Count);
        Assert.Equal("[1, [b], [0, [b]], b]", Script("{redis.call('dbsize'), redis.call('keys', '*'), "
            + "redis.call('scan', 0, 'count', 100), redis.call('randomkey')}"));
        Assert.Contains("non local key", Script("redis.call('get', '{a}text')"), StringComparison.Ordinal);
        Assert.Equal($"-MOVED {Slot} shard1:7001", _shards[0].Do("MGET", "b", "{a}text"));
        Assert.StartsWith("-ERR slots are moving", _shards[0].Do("STAGE", "BEGIN", "1", "REPLACE"), StringComparison.Ordinal);

        string Script(string result) => _shards[0].Do("EVAL", "return " + result, "0");
    }

    [Fact]
    public void Flush_during_a_move_is_not_undone()
    {
        Fill();
        Move();
        _shards.RunUntil(() => _shards.Shard(1).Incoming?.IsSealed == true);

        Assert.Equal("OK", _shards[0].Do("FLUSHALL"));
        _shards.Settle();

        Assert.Empty(_shards.Contents());
    }

    [Fact]
    public void Target_with_a_late_clock_does_not_revive_an_expired_key()
    {
        _shards[0].Timestamp += 500;
        _shards.Route("SET {a} 1 PX 1");
        _shards[0].Timestamp++;
        _shards[0].Do("SET", "b", "1");
        Move();

        _shards.RunUntil(() => _shards.Shard(1).Owned.Contains(Slot));

        Assert.Equal(("nil", 1), (_shards.Route("GET {a}"), _shards.Calls.Count(static call => call == "release")));
    }

    [Fact]
    public void Move_is_refused_while_the_clocks_differ_too_much()
    {
        _shards[1].Timestamp += 5_000;
        Move();

        _shards.RunUntil(() => _shards.Shard(0).Problem != "");

        Assert.StartsWith("the clocks of shards 0 and 1 differ by", _shards.Shard(0).Problem, StringComparison.Ordinal);
        Assert.DoesNotContain("freeze", _shards.Calls);
    }

    [Fact]
    public void Move_is_refused_while_fencing_tokens_are_ahead_of_a_time_that_was_reset()
    {
        var scripts = _shards[0].State.Parts.ScriptClock;
        scripts.Last = (_shards[0].Timestamp + 86_400_000) * 1000;
        scripts.SetBack(_shards[0].Timestamp);
        Move();

        _shards.RunUntil(() => _shards.Shard(0).Problem != "");

        Assert.EndsWith("reaches its fencing tokens only in 24.0 hours", _shards.Shard(0).Problem, StringComparison.Ordinal);
        Assert.DoesNotContain("freeze", _shards.Calls);
    }

    [Fact]
    public void Source_serves_its_slots_again_if_the_target_vanishes_while_they_are_frozen()
    {
        Fill();
        Move();
        _shards.RunUntil(() => _shards.Shard(0).IsPausing);
        _shards.Delivers = static call => call.Shard != 1;
        var frozenAt = _shards[0].Timestamp;
        Assert.Equal("", _shards.Route("GET {a}text"));

        _shards.RunUntil(() => !_shards.Shard(0).IsPausing);

        Assert.InRange(_shards[0].Timestamp - frozenAt, 1, MoveLimits.Default.Freeze.TotalMilliseconds + 10);
        Assert.Equal(("\"blue\"", "shard 1 does not reply"), (_shards.Route("GET {a}text"), _shards.Shard(0).Problem));
    }

    [Fact]
    public void Key_that_changes_faster_than_it_can_be_copied_is_named_and_holds_up_no_other_slot()
    {
        Restart(new MoveLimits { ChunkBytes = 100, ChunksInFlight = 1, Freeze = TimeSpan.FromMilliseconds(50) });
        _shards.Route($"SET {{a}}hot {new string('x', 5_000)}");
        _shards.Do<ShardMove>(0, "15000-16000", 1);
        _shards.Delivers = _ => _shards.Route($"SET {{a}}hot {new string((char)('0' + (_shards.Calls.Count % 71)), 5_000)}") is not null;

        _shards.RunUntil(() => _shards.Shard(1).Owned.Count == 1000 && _shards.Shard(0).Problem != "");

        Assert.EndsWith($"the largest is '{{a}}hot' in slot {Slot}", _shards.Shard(0).Problem, StringComparison.Ordinal);
        _shards.Delivers = static _ => true;
        _shards.Settle();
        Assert.Equal(("5000", ""), (_shards[1].Do("STRLEN", "{a}hot"), _shards.Shard(0).Problem));
    }

    [Fact]
    public void Copying_keeps_to_the_planned_rate()
    {
        Restart(MoveLimits.Default);
        _shards.Route($"SET {{a}} {new string('x', 1_000_000)}");
        var start = _shards[0].Timestamp;

        _shards.Do<ShardMove>(0, Slot, 1, 100_000);
        _shards.Settle();

        Assert.InRange(_shards[0].Timestamp - start, 10_000, 10_100);
    }

    [Fact]
    public void Plan_is_carried_out_without_shard_0_and_a_settled_deployment_is_silent()
    {
        Fill();
        Move();
        _shards.Settle();
        Move(to: 2);
        _shards.RunUntil(() => _shards.Shard(1).Outgoing is not null);
        _shards.Delivers = static call => call.Shard != 0;

        _shards.RunUntil(() => _shards[2].Do("GET", "{a}text") == "\"blue\"");

        _shards.Delivers = static _ => true;
        _shards.Settle();
        for (var step = 0; step < 10_000; step++)
        {
            if (step == 5_000) _shards.Calls.Clear();
            _shards.Step();
        }

        Assert.Empty(_shards.Calls);
    }

    [Fact]
    public void Restore_delays_a_move_and_cannot_commit_keys_of_other_shards()
    {
        _shards[1].Do("STAGE", "BEGIN", "7", "REPLACE");
        Move();
        _shards.RunUntil(() => _shards.Calls.Count(static call => call == "cancel") == 2);
        var record = new List<byte>();
        _shards.Route("SET {a} 1");
        new RecordWriter((bytes, _) => record.AddRange(bytes)).Write(0, _shards[0].State.Find("{a}"u8)!);
        _shards[1].Do("STAGE", "APPEND", "7", "0", TestLog.Text([.. record]));

        var reply = _shards[1].Do("STAGE", "COMMIT", "7", $"{record.Count}", $"{Crc32C.Compute([.. record])}");

        Assert.StartsWith("-ERR the staged data has keys of other shards", reply, StringComparison.Ordinal);
        _shards[1].Do("STAGE", "END", "7");
        _shards.Settle();
        Assert.Equal("\"1\"", _shards[1].Do("GET", "{a}"));
    }

    private void Fill() => Assert.All(AllTypes, command => Assert.NotEqual('-', _shards.Route(command)[0]));

    private void Move(int to = 1) => Assert.Equal("OK", _shards.Do<ShardMove>(0, Slot, to));

    private void Restart(MoveLimits limits, HeapTable? heap = null)
    {
        _shards.Dispose();
        _shards = new TestDeployment(3, limits, heap);
    }
}
