using System.Buffers;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Replication;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests the writes that wait for eviction (rule R23).</summary>
[Trait("Speed", "Slow")]
public sealed class EvictionQueueTests
{
    private const int Max = 2_000_000;
    private const int Lag = 100_000;

    private readonly TestCluster _cluster = TestCluster.Running(configure: static settings => settings with
    {
        MemoryBytesMax = Max,
        EvictionPolicy = EvictionPolicy.AllKeysLru,
        EvictionLagBytes = Lag,
    });

    public EvictionQueueTests() => _cluster.Latency = TimeSpan.FromMilliseconds(1);

    private long Used => _cluster.Servers[0].Replica!.State.DataBytes;

    [Theory]
    [InlineData(0)]
    [InlineData(15_000)]
    public void Burst_of_large_values_at_all_servers_is_not_refused_and_stays_near_the_limit(int smallKeys)
    {
        Fill(smallKeys);
        var replies = Enumerable.Range(0, 60).Select(i => Set(i % 3, $"big{i}", 300_000)).ToList();

        var peak = 0L;
        for (var i = 0; i < 2_000 && replies.Exists(static reply => reply.Status is null); i++)
        {
            _cluster.Run(1);
            peak = Math.Max(peak, Used);
        }

        Assert.All(replies, static reply => Assert.Equal(ReplyStatus.Committed, reply.Status));
        Assert.InRange(peak, Max, Max + Lag + 301_000);
    }

    [HeavyFact]
    public void Values_of_20_MB_displace_a_million_small_keys()
    {
        var cluster = TestCluster.Running(1, configure: static settings => settings with
        {
            EvictionPolicy = EvictionPolicy.AllKeysLru,
            EvictionLagBytes = Lag,
        });
        var state = cluster.Servers[0].Replica!.State;
        void Commit(Action<OperationWriter> write)
        {
            var reply = cluster.Submit(0, write);
            while (reply.Status is null) cluster.Run(1);
            Assert.Equal(ReplyStatus.Committed, reply.Status);
        }

        foreach (var keys in Enumerable.Range(0, 1_000_000).Chunk(10_000))
            Commit(writer => Array.ForEach(keys, key => writer.Set(TestCluster.Bytes($"k{key}"), "value"u8)));
        var max = state.MemoryBytes;
        Commit(writer => writer.Add("CONFIG", "SET", "maxmemory", $"{max}"));

        for (var i = 0; i < LongRun.Count(2, 3); i++)
        {
            Commit(writer => writer.Set(TestCluster.Bytes($"big{i}"), new byte[20_000_000]));
            Assert.InRange(state.MemoryBytes, 0, max + (max / 32) + 20_001_000);
        }
    }

    [Fact]
    public void Writes_continue_while_a_lowered_limit_is_reached()
    {
        Fill(15_000);
        _cluster.Submit(0, static writer => writer.Add("CONFIG", "SET", "maxmemory", "300000"));
        _cluster.Run(5);

        var reply = Set(1, "next", 100);
        while (reply.Status is null) _cluster.Run(1);

        Assert.Equal(ReplyStatus.Committed, reply.Status);
        Assert.InRange(Used, 300_000 + (2 * Lag), Max);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Temporary_value_does_not_use_up_the_room_after_a_lowered_limit(bool expires)
    {
        Fill(15_000);
        _cluster.Drops = static (_, outgoing) => outgoing.Message is Message.Forward { SkipDeduplication: true };
        RunUntilAnswered([_cluster.Submit(0, static writer => writer.Add("CONFIG", "SET", "maxmemory", "300000"))]);
        RunUntilAnswered([_cluster.Submit(0, static writer => writer.Add("DEL", "k0", "k1", "k2"))]);
        RunUntilAnswered([Set(0, "temporary", 100_000)]);
        RunUntilAnswered([_cluster.Submit(0, writer => writer.Add(expires ? ["PEXPIRE", "temporary", "20"] : ["DEL", "temporary"]))]);
        _cluster.Run(50);

        if (expires) ProposeExpiryAlone("temporary");

        Assert.Equal(expires ? 1 : 0, _cluster.Servers[0].Replica!.State.ExpiredCount);
        RunUntilAnswered([Set(0, "next", 10)]);
    }

    [Fact]
    public void Lowered_limit_is_reached_although_large_writes_continue()
    {
        Fill(15_000);
        _cluster.Submit(0, static writer => writer.Add("CONFIG", "SET", "maxmemory", "600000"));

        for (var i = 0; i < 12; i++) RunUntilAnswered([Set(i % 3, $"big{i}", 200_000)]);

        Assert.InRange(Used, 0, 600_000 + Lag + 201_000);
    }

    /// <summary>Every round of eviction takes a fifth of the request timeout.</summary>
    [Fact]
    public void Writes_at_all_servers_wait_for_as_long_as_eviction_makes_progress()
    {
        Fill(15_000);
        var (began, next) = (_cluster.Clock.Now, _cluster.Clock.Now);
        _cluster.Drops = (_, outgoing) =>
        {
            if (outgoing.Message is not Message.Forward { SkipDeduplication: true }) return false;
            if (_cluster.Clock.Now < next) return true;
            next = _cluster.Clock.Now + TimeSpan.FromSeconds(1);
            return false;
        };
        RunUntilAnswered([.. Enumerable.Range(0, 3).Select(ordinal => Set(ordinal, $"huge{ordinal}", 600_000))]);

        RunUntilAnswered([.. Enumerable.Range(0, 6).Select(i => Set(i % 3, $"next{i}", i < 3 ? 20 : 300_000))]);

        Assert.InRange((_cluster.Clock.Now - began).TotalSeconds, 6, 60);
    }

    [Theory]
    [InlineData(20_000)]
    [InlineData(300_000)]
    public void Keys_that_a_volatile_policy_cannot_evict_stay_within_the_limit_although_candidates_keep_coming(int valueBytes)
    {
        _cluster.Submit(0, static writer => writer.Add("CONFIG", "SET", "maxmemory-policy", "volatile-lru"));
        _cluster.Run(100);
        var replies = new List<TestReply>();

        for (var i = 0; i < 20; i++)
        {
            _cluster.Submit(0, writer => writer.Add("EVAL", "return redis.call('set', KEYS[1], 1, 'ex', 60)", "1", $"volatile{i}"));
            replies.AddRange(Enumerable.Range(0, 12).Select(j => Set(j % 3, $"k{i}:{j}", valueBytes)));
            _cluster.Run(8);
        }

        _cluster.Run(500);
        Assert.Equal([ReplyStatus.Committed, ReplyStatus.OutOfMemory], replies.Select(static reply => reply.Outcome).Distinct().Order());
        Assert.InRange(Used, Max - 10_000, Max + 300_000 + valueBytes);
    }

    [Fact]
    public void Only_what_needs_memory_waits_and_it_fails_without_effect_if_eviction_stalls()
    {
        Stall();
        var waiting = new[]
        {
            Set(1, "a", 1),
            _cluster.Submit(1, static writer => writer.Add("EVAL", "return redis.call('set', KEYS[1], 1)", "1", "a")),
            _cluster.Submit(1, static writer => writer.Transaction([], "GET b", "SET a 1")),
        };
        var served = new[]
        {
            _cluster.Submit(1, static writer => writer.Add("DEL", "b")),
            _cluster.Submit(1, static writer => writer.Transaction([], "GET b", "DEL b")),
            _cluster.Submit(1, static writer => writer.Add("EVAL", LockScripts.Renew, "1", "lock", "value", "1000")),
            _cluster.Submit(1, static writer => ScriptOnAnyKeysOf(writer, "EVAL", LockScripts.Release, "1", "lock", "claim")),
        };

        _cluster.Run(4_000);
        Assert.All(served, static reply => Assert.Equal(ReplyStatus.Committed, reply.Status));
        Assert.All(waiting, static reply => Assert.Null(reply.Status));
        _cluster.Run(2_000);

        Assert.All(waiting, static reply => Assert.Equal(ReplyStatus.EvictionStalled, reply.Status));
        Assert.Equal("(none)", _cluster.LocalGet(1, "a"));
    }

    [Fact]
    public void Waiting_write_is_answered_when_the_policy_ends_or_the_server_stops()
    {
        Stall();
        var (refused, stopped) = (Set(1, "a", 1), Set(2, "a", 1));

        _cluster.Servers[2].Replica!.Stop();
        _cluster.Submit(0, static writer => writer.Add("CONFIG", "SET", "maxmemory-policy", "noeviction"));
        _cluster.Run(1_000);

        Assert.Equal((ReplyStatus.OutOfMemory, ReplyStatus.TryAgain), (refused.Status, stopped.Status));
    }

    private static void ScriptOnAnyKeysOf(OperationWriter writer, params string[] command)
    {
        var inner = new OperationWriter();
        inner.Add(command);
        ScriptOnAnyKeys.Write(writer, inner.Written);
    }

    [Fact]
    public void Limit_that_keeps_changing_a_little_lets_no_write_pass()
    {
        Stall();
        var waiting = Set(0, "waiting", 100);

        for (var i = 1; i <= 10; i++)
        {
            var change = _cluster.Submit(0, writer => writer.Add("CONFIG", "SET", "maxmemory", $"{Max - (i % 2 * 1_000)}"));
            RunUntilAnswered([change]);
        }

        _cluster.Run(50);
        Assert.Null(waiting.Status);
    }

    /// <summary>The leader's own clients learn of room first, and each of their commands uses up all of it.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Server_whose_clients_use_up_all_room_does_not_keep_the_others_out(int greedy)
    {
        Fill(15_000);
        var (written, last) = (0, Set(greedy, "first", 10));
        foreach (var ordinal in (int[])[0, 1, 2, 2, 1, 0])
        {
            var (before, reply) = (written, Set(ordinal, "short", 10));
            while (reply.Status is null || written < before + 4)
            {
                Assert.True(reply.Status is not null || written <= before + 3, $"Server {ordinal} has missed its turn.");
                if (last.Status is not null)
                    last = _cluster.Submit(greedy, writer => writer.Add("SETRANGE", $"b{written++}", "400000", "x"));
                _cluster.Run(1);
            }

            Assert.Equal(ReplyStatus.Committed, reply.Outcome);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Large_commands_and_uploads_wait_for_room_instead_of_failing_at_the_hard_limit(bool areUploads)
    {
        var cluster = TestCluster.Running(configure: static settings => settings with
        {
            MemoryBytesMax = Max,
            Heap = new HeapTable(heapBytes: 3 * Max, Max),
            EvictionPolicy = EvictionPolicy.AllKeysLru,
            UploadChunkBytes = 64 * 1024,
            Budget = Core.State.EntryBudget.Default with { AtomicWorkBytes = 100_000 },
        });
        cluster.Latency = TimeSpan.FromMilliseconds(1);
        var replies = Enumerable.Range(0, 30).Select(i => areUploads
            ? cluster.Put(1, $"big{i}", new string('x', 400_000))
            : cluster.Submit(i % 3, writer => writer.Transaction([], $"SETRANGE big{i} 400000 x"))).ToList();

        cluster.Run(3_000);

        Assert.All(replies, reply => Assert.StartsWith(areUploads ? "+OK" : "*1\r\n:400001", Text(reply), StringComparison.Ordinal));
        Assert.InRange(cluster.Servers[0].Replica!.State.MemoryBytes, Max / 2, Max);

        static string Text(TestReply reply) => System.Text.Encoding.ASCII.GetString(reply.Reply!.Value.Results.Span);
    }

    [Fact]
    public void Upload_that_takes_several_timeouts_does_not_hold_up_other_writes()
    {
        var cluster = WithSlowUploads();
        var upload = cluster.Submit(1, static writer => writer.Set("upload"u8, new byte[600_000]));
        cluster.Run(300);

        var next = cluster.Put(1, "next", "short");
        cluster.Run(100);
        Assert.Equal((null, ReplyStatus.Committed), (upload.Outcome, next.Outcome));
        cluster.Run(5_000);

        Assert.Equal(ReplyStatus.Committed, upload.Outcome);
    }

    /// <summary>Each request that times out leaves room for the next, which is no progress.</summary>
    [Theory]
    [InlineData(true, 300_000)]
    [InlineData(false, 200_000)]
    public void Without_a_majority_the_waiting_requests_fail_together(bool areUploads, int bytes)
    {
        var cluster = areUploads ? WithSlowUploads() : _cluster;
        if (!areUploads) Set(1, "filler", 1_500_000);
        cluster.Run(1_000);
        cluster.Isolate(1);
        cluster.Run(3_000);

        var replies = Enumerable.Range(0, 10).Select(i => cluster.Put(1, $"big{i}", new string('x', bytes))).ToList();
        cluster.Run((int)(2.1 * cluster.Settings(new ReplicaId(1)).RequestTimeout.TotalMilliseconds));

        Assert.All(replies, static reply => Assert.True(reply.Status is ReplyStatus.NoReplicas or ReplyStatus.TryAgain));
    }

    /// <summary>An upload of 300 kB takes several request timeouts, and nothing is evicted.</summary>
    private static TestCluster WithSlowUploads()
    {
        const int fillerBytes = 1_500_000;
        var cluster = TestCluster.Running(configure: static settings => settings with
        {
            MemoryBytesMax = Max,
            EvictionPolicy = EvictionPolicy.AllKeysLru,
            EvictionLagBytes = Lag,
            UploadChunkBytes = 4096,
            RequestTimeout = TimeSpan.FromMilliseconds(200),
        });
        cluster.Submit(1, static writer => writer.Add("FT.CREATE", "i", "PREFIX", "1", "p:", "SCHEMA", "t", "TEXT"));
        cluster.Submit(1, static writer => writer.Set("filler"u8, new byte[fillerBytes]));
        cluster.Run(1_000);
        Assert.InRange(cluster.Servers[1].Replica!.State.MemoryBytes - fillerBytes, 350_000, 450_000);
        cluster.Drops = static (_, outgoing) => outgoing.Message is Message.Forward { SkipDeduplication: true };
        cluster.Latency = TimeSpan.FromMilliseconds(10);
        return cluster;
    }

    private void RunUntilAnswered(List<TestReply> replies)
    {
        while (replies.Exists(static reply => reply.Status is null)) _cluster.Run(2);
        Assert.All(replies, static reply => Assert.Equal(ReplyStatus.Committed, reply.Status));
    }

    /// <summary>The leader's own proposal has evictions too, which would make room.</summary>
    private void ProposeExpiryAlone(string key)
    {
        var (replica, commands, request) = (_cluster.Servers[0].Replica!, new OperationWriter(), new ArrayBufferWriter<byte>());
        RemovalIfUnchanged.Write<ExpireIfUnchanged>(commands, replica.State.Find(TestCluster.Bytes(key))!, database: 0);
        RequestCodec.Write(request, 0, 1, 0, commands.Count, commands.Written);
        var forward = new Message.Forward(replica.Status.Epoch, request.WrittenMemory, SkipDeduplication: false);
        _cluster.Servers[0].Leader!.Step(new ReplicaId(0), forward);
        _cluster.Run(50);
    }

    /// <summary>Exceeds the limit, and loses all proposals to evict.</summary>
    private void Stall()
    {
        Fill(1);
        _cluster.Drops = static (_, outgoing) => outgoing.Message is Message.Forward { SkipDeduplication: true };
        _cluster.Submit(0, static writer => writer.Add("SETRANGE", "huge", $"{2 * Max}", "x"));
        _cluster.Run(100);
    }

    /// <summary>Writes small keys, and opens a session at each server.</summary>
    private void Fill(int keys)
    {
        for (var ordinal = 0; ordinal < 3; ordinal++)
        {
            _cluster.Submit(ordinal, writer =>
            {
                writer.Add("DEL", "none");
                for (var i = ordinal; i < keys; i += 3) writer.Add("SET", $"k{i}", "value");
            });
        }

        _cluster.Run(200);
    }

    private TestReply Set(int ordinal, string key, int bytes) =>
        _cluster.Submit(ordinal, writer => writer.Set(TestCluster.Bytes(key), new byte[bytes]));
}
