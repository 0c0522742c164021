using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Operations;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests rule R23 with an eviction policy.</summary>
[Trait("Speed", "Slow")]
public sealed class EvictionTests
{
    private const int Max = 1_000_000;
    private const int ValueBytes = 2_000;
    private const int Fits = 400;

    public static TheoryData<EvictionPolicy> Policies => [.. Enum.GetValues<EvictionPolicy>().Where(policy => policy != default)];

    [Fact]
    public void Restart_evicts_nothing_while_the_log_is_replayed()
    {
        var cluster = TestCluster.Running(1, static settings => settings with
        {
            MemoryBytesMax = Max,
            EvictionPolicy = EvictionPolicy.AllKeysRandom,
            MessageBytes = 20_000,
        });
        for (var i = 0; i < 3 * Fits; i++) Write(cluster, 0, $"k{Math.Min(i, Fits / 2)}");
        cluster.Run(200);
        var keys = KeysOf(cluster, 0);

        cluster.Servers[0].Kill();
        cluster.Servers[0].Start();
        cluster.Servers[0].Lead();
        cluster.Run(3_000);

        Assert.Equal(keys, KeysOf(cluster, 0));
    }

    [Theory]
    [InlineData(100, Max * 0.9, Max)]
    [InlineData(ValueBytes, Max * 0.5, Max * 0.65)]
    public void Large_collections_lower_a_limit_that_follows_from_the_heap(int valueBytes, double least, double most)
    {
        var cluster = TestCluster.Running(1, static settings => settings with
        {
            MemoryBytesMax = Max,
            LowestMemoryBytesMax = Max / 2,
            EvictionPolicy = EvictionPolicy.AllKeysLru,
        });
        var value = new string('v', valueBytes);

        for (var i = 0; i < Max / valueBytes; i++)
        {
            cluster.Submit(0, writer => writer.Add("RPUSH", $"k{i}", value, value, value));
            cluster.Run(1);
        }

        cluster.Run(200);
        Assert.InRange(cluster.Servers[0].Replica!.State.MemoryBytes, least, most);
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public void All_servers_evict_the_same_keys(EvictionPolicy policy)
    {
        var cluster = Running(policy);
        for (var i = 0; i < 3 * Fits; i++) Write(cluster, i % 3, $"k{i}", "EX", $"{10_000 + i}");
        cluster.Run(200);
        var keys = KeysOf(cluster, 0);
        Assert.InRange(keys.Count, Fits * 0.9, Fits * 1.1);
        Assert.Equal(keys, KeysOf(cluster, 1));
        Assert.Equal(keys, KeysOf(cluster, 2));
        Assert.All(cluster.Servers, static server => Assert.InRange(server.Replica!.State.MemoryBytes, Max * 0.95, Max));
        Assert.Equal(3 * Fits, keys.Count + cluster.Servers[2].Replica!.State.EvictedCount);
    }

    /// <summary>The second key is found although a larger one was written before it.</summary>
    [Theory]
    [MemberData(nameof(Policies))]
    public void Keys_that_alone_exceed_the_limit_evict_no_others(EvictionPolicy policy)
    {
        var cluster = Running(policy);
        for (var i = 0; i < 10; i++) Write(cluster, 0, $"k{i}", "EX", "10000");
        var keys = KeysOf(cluster, 0);

        cluster.Submit(1, static writer =>
        {
            writer.Add("BF.RESERVE", "filter", "0.01", "1000000000");
            writer.Add("SETRANGE", "text", $"{Max}", "x");
        });
        cluster.Run(200);

        Assert.Equal(policy.IsVolatile() ? ["filter", .. keys] : keys, KeysOf(cluster, 2));
        Assert.Equal(policy.IsVolatile() ? ReplyStatus.OutOfMemory : ReplyStatus.Committed, Write(cluster, 0, "next"));
    }

    [Fact]
    public void Keys_above_a_lowered_limit_are_chosen_together_and_forgotten_once_they_are_gone()
    {
        var log = TestLog.AtLevel(FeatureLevel.Current);
        for (var i = 1; i <= 8; i++) log.Do("SETRANGE", $"k{i}", $"{i * 100_000}", "x");

        Assert.Equal(["k7", "k8"], Oversized(650_000));
        log.Do("DEL", "k8");
        log.Do("SETRANGE", "k1", "900000", "x");
        log.Do("SETRANGE", "k7", "900000", "x");
        Assert.Equal(["k1", "k7"], Oversized(650_000));
        Assert.Equal(["k1", "k3", "k4", "k5", "k6", "k7"], Oversized(250_000));
        Assert.Empty(Oversized(10_000_000));

        IEnumerable<string> Oversized(long max)
        {
            var chosen = new List<(Item Item, int Database)>();
            Assert.Equal(max < 900_000, KeyEvictor.TryChooseOversized(log.State, new MemoryLimit(max, EvictionPolicy.AllKeysLru), chosen));
            return chosen.Select(static key => TestLog.Text(key.Item.Key.ToArray())).Order(StringComparer.Ordinal);
        }
    }

    /// <summary>The third server is down during the writes, and needs a snapshot when it returns.</summary>
    [Theory]
    [MemberData(nameof(Policies))]
    public void Keys_of_all_types_are_evicted_and_a_server_that_installs_a_snapshot_respects_the_limit(EvictionPolicy policy)
    {
        string[][] types = [["SET"], ["RPUSH"], ["SADD"], ["HSET", "field"], ["ZADD", "1"], ["XADD", "*", "field"]];
        var cluster = Running(policy);
        cluster.Servers[2].Kill();
        for (var i = 0; i < 2 * Fits; i++)
        {
            var (key, type) = ($"k{i}", types[i % types.Length]);
            cluster.Submit(i % 2, writer =>
            {
                writer.Add([type[0], key, .. type[1..], new string('x', ValueBytes)]);
                writer.Add("EXPIRE", key, $"{10_000 + i}");
            });
            cluster.Run(20);
        }

        foreach (var ordinal in (int[])[0, 1])
        {
            cluster.Servers[ordinal].TakeSnapshot();
            cluster.Servers[ordinal].Kill();
            cluster.Servers[ordinal].Start();
        }

        cluster.Servers[1].Lead();
        cluster.Run(1_000);
        cluster.Servers[2].Start();
        cluster.Run(5_000);
        var keys = KeysOf(cluster, 0);
        Assert.Equal(keys, KeysOf(cluster, 2));
        Assert.All(cluster.Servers, static server => Assert.InRange(server.Replica!.State.MemoryBytes, Max * 0.9, Max));
        for (var type = 0; type < types.Length; type++)
            Assert.InRange(keys.Count(key => int.Parse(key[1..]) % types.Length == type), 1, Fits / 2);
    }

    [Theory]
    [InlineData(EvictionPolicy.AllKeysLru)]
    [InlineData(EvictionPolicy.AllKeysLfu)]
    public void Frequently_read_keys_are_not_evicted(EvictionPolicy policy)
    {
        var cluster = Running(policy);
        for (var i = 0; i < 4 * Fits; i++)
        {
            Write(cluster, 0, $"k{i}");
            for (var hot = 0; hot < Math.Min(i, 20); hot++) Use(cluster, $"k{hot}", i);
        }

        var keys = KeysOf(cluster, 0);
        Assert.All(Enumerable.Range(0, 20), hot => Assert.Contains($"k{hot}", keys));
    }

    /// <summary>The sessions are written together, are the only keys of their database, and are read only at one server.</summary>
    [Theory]
    [InlineData(EvictionPolicy.AllKeysLru, 0)]
    [InlineData(EvictionPolicy.AllKeysLru, 1)]
    [InlineData(EvictionPolicy.AllKeysLfu, 2)]
    [InlineData(EvictionPolicy.VolatileLru, 1)]
    [InlineData(EvictionPolicy.VolatileLfu, 0)]
    public void Busy_sessions_outlive_unread_pages(EvictionPolicy policy, int readAt)
    {
        var cluster = Running(policy);
        var sessions = Enumerable.Range(0, 100).Select(static i => $"session{i}").ToList();
        cluster.Submit(0, writer =>
        {
            foreach (var session in sessions) writer.Add("SET", session, "state", "EX", "3600");
            if (!policy.IsVolatile()) writer.Add("SWAPDB", "0", "1");
        });
        var database = policy.IsVolatile() ? 0 : 1;
        for (var i = 0; i < 3 * Fits; i++)
        {
            Write(cluster, 0, $"page{i}", "EX", "3600");
            if (i % 20 == 0) sessions.ForEach(session => Use(cluster, session, i, readAt, database));
        }

        Assert.DoesNotContain(sessions, session => cluster.Servers[0].Replica!.State.Find(TestCluster.Bytes(session), database) is null);
    }

    /// <summary>The locks are older than all other keys, and expire sooner.</summary>
    [Theory]
    [MemberData(nameof(Policies))]
    public void Locks_are_never_evicted_and_do_not_hold_up_eviction(EvictionPolicy policy)
    {
        var cluster = Running(policy);
        var locks = Enumerable.Range(0, 100).Select(static i => $"lock{i}").ToList();
        cluster.Submit(0, writer => locks.ForEach(key => writer.Add(LockScriptTests.Acquisition(key))));
        for (var i = 0; i < 2 * Fits; i++) Assert.Equal(ReplyStatus.Committed, Write(cluster, i % 3, $"k{i}", "EX", "10000"));
        Assert.InRange(cluster.Servers[0].Replica!.State.MemoryBytes, Max * 0.95, Max);

        cluster.Submit(0, static writer => writer.Add("CONFIG", "SET", "maxmemory", "1"));
        cluster.Run(1_000);

        Assert.Equal(locks.Order(StringComparer.Ordinal), KeysOf(cluster, 1));
        Assert.Equal(ReplyStatus.OutOfMemory, Write(cluster, 1, "more"));
    }

    [Fact]
    public void Lfu_prefers_frequently_read_keys_to_recently_written_ones()
    {
        var cluster = Running(EvictionPolicy.AllKeysLfu);
        for (var i = 0; i < 20; i++) Write(cluster, 0, $"k{i}");
        for (var i = 0; i < 20 * 200; i++) Use(cluster, $"k{i % 20}", i);
        for (var i = 20; i < 4 * Fits; i++) Write(cluster, 0, $"k{i}");
        var keys = KeysOf(cluster, 0);
        Assert.All(Enumerable.Range(0, 20), hot => Assert.Contains($"k{hot}", keys));
    }

    [Fact]
    public void Volatile_ttl_evicts_by_expiry_and_refuses_writes_when_no_candidate_is_left()
    {
        var cluster = Running(EvictionPolicy.VolatileTtl);
        for (var i = 0; i < Fits / 2; i++) Write(cluster, 0, $"t{i}", "EX", $"{20_000 - i}");
        var refused = 0;
        for (var i = 0; i < 2 * Fits; i++)
        {
            refused += Write(cluster, 1, $"k{i}") == ReplyStatus.OutOfMemory ? 1 : 0;
            var left = KeysOf(cluster, 0).Where(static key => key[0] == 't').Select(static key => int.Parse(key[1..])).ToList();
            Assert.True(left.Count == 0 || left.Max() < left.Count + 20, "Keys were not evicted in order of expiry.");
        }

        Assert.InRange(refused, Fits * 0.9, Fits * 1.1);
        Assert.All(KeysOf(cluster, 0), static key => Assert.Equal('k', key[0]));
    }

    [Theory]
    [InlineData(EvictionPolicy.VolatileTtl)]
    [InlineData(EvictionPolicy.VolatileRandom)]
    public void Hash_with_only_field_expiries_is_not_evicted_by_volatile_policies(EvictionPolicy policy)
    {
        var cluster = Running(policy);
        cluster.Submit(0, static writer => writer.Add("HSETEX", "hash", "EX", "50", "FIELDS", "1", "field", "value"));
        for (var i = 0; i < 3 * Fits; i++) Write(cluster, i % 3, $"k{i}", "EX", $"{10_000 + i}");
        Assert.Contains("hash", KeysOf(cluster, 0));
    }

    [Fact]
    public void Key_written_after_it_was_chosen_is_not_evicted()
    {
        var log = new State.TestLog();
        log.Do("SET", "a", "1");
        var version = log.State.Find("a"u8)!.Version.Value;
        log.Do("SET", "a", "2");
        Assert.Equal("0", log.RunInternal(writer => writer.Add("EVICTIFUNCHANGED", "a", $"{version}")));
        version = log.State.Find("a"u8)!.Version.Value;
        Assert.Equal("1", log.RunInternal(writer => writer.Add("EVICTIFUNCHANGED", "a", $"{version}")));
        Assert.Equal("0", log.RunInternal(writer => writer.Add("EVICTIFUNCHANGED", "a", $"{version}")));
        Assert.Null(log.Get("a"));
    }

    private static TestCluster Running(EvictionPolicy policy) =>
        TestCluster.Running(configure: settings => settings with { MemoryBytesMax = Max, EvictionPolicy = policy });

    private static ReplyStatus? Write(TestCluster cluster, int ordinal, string key, params string[] options)
    {
        var reply = cluster.Submit(ordinal, writer => writer.Add(["SET", key, new string('x', ValueBytes), .. options]));
        cluster.Run(20);
        return reply.Status;
    }

    /// <summary>Records an access to a key, as GET does.</summary>
    private static void Use(TestCluster cluster, string key, int seed, int ordinal = 0, int database = 0)
    {
        var state = cluster.Servers[ordinal].Replica!.State;
        if (state.Find(TestCluster.Bytes(key), database) is { } item)
            state.Reads.Record(item, database, state.UsageClock, (ulong)(seed * 2654435761) >> 13);
    }

    private static List<string> KeysOf(TestCluster cluster, int ordinal)
    {
        var items = new List<Item>();
        cluster.Servers[ordinal].Replica!.State.Scan(0, int.MaxValue / 2, items);
        return [.. items.Select(static item => System.Text.Encoding.UTF8.GetString(item.Key)).Order(StringComparer.Ordinal)];
    }
}
