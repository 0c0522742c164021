using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

/// <summary>Tests what applications can do with the memory that values leave free in a container of 512 MiB (rule R38).</summary>
public sealed class LoadReserveTests
{
    private const int MiB = 1 << 20;

    private static readonly HeapLimit Heap = new HeapTable(432 * MiB, 304 * MiB).Limit;

    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);
    private readonly ColdDisk _disk = new();

    [Theory]
    [InlineData("HSET # data LONG", 50_000, 1000, "EVAL|for _, key in ipairs(KEYS) do redis.call('HSET', key, 'delay', 0) end|N|KEYS")]
    [InlineData("SETRANGE # SIZE x", 1_250_000, 40, "BITOP|OR|result|KEYS")]
    [InlineData("ZADD # 1 a 2 LONG", 400_000, 60, "ZUNIONSTORE|result|N|KEYS")]
    public void One_command_may_use_several_times_its_own_memory(string create, int size, int count, string command)
    {
        var keys = Fill(create, size, count);
        var line = command.Replace("|N|", $"|{count}|").Replace("|KEYS", $"|{string.Join('|', keys)}").Split('|');

        Assert.DoesNotMatch("^-", Run(line));
        Assert.InRange(_disk.Values.Reads, count, 2 * count);
    }

    /// <summary>A reply stays in memory after its entry, and must fit into the share for clients.</summary>
    [Theory]
    [InlineData(15, "^[^-]")]
    [InlineData(17, "^-OOM")]
    public void A_reply_has_only_the_memory_of_the_command(int megabytes, string expected)
    {
        var keys = Fill("SETRANGE # SIZE x", MiB, count: megabytes);

        var reply = _log.RunEvenIfLarge(writer => writer.Transaction([], $"MGET {string.Join(' ', keys)}", "DEL x"), 1 << 30, 64 * MiB);

        Assert.Matches(expected, reply[..10]);
    }

    [Theory]
    [InlineData(12, "^1$")]
    [InlineData(20, "^-OOM")]
    public void Published_messages_have_only_the_memory_of_the_command(int megabytes, string expected)
    {
        Fill("SETRANGE # SIZE x", MiB, count: 1);
        const string Script = "local text = string.rep('m', 2^20) for i = 1, ARGV[1] do redis.call('PUBLISH', 'news', text) end return 1";

        Assert.Matches(expected, Run("EVAL", Script, "0", $"{megabytes}"));
    }

    [Theory]
    [InlineData("SETRANGE # SIZE x", 3_000_000, 4, "SETBIT # 7 1")]
    [InlineData("ZADD # 1 a 2 LONG", 400_000, 50, "ZINCRBY # 1 a")]
    public void A_pipeline_over_busy_values_needs_one_entry(string create, int size, int count, string command)
    {
        var keys = Fill(create, size, count);

        _log.Run(writer =>
        {
            for (var i = 0; i < 10 * count; i++) writer.Add(command.Replace("#", keys[i % count]).Split(' '));
            writer.Add("SET", "last", "1");
        });

        Assert.Equal(count, _disk.Values.Reads);
        Assert.NotNull(_log.State.Find("last"u8));
    }

    [Fact]
    public void A_script_that_loops_over_values_reads_them_once()
    {
        var keys = Fill("SADD # a LONG", 900_000, count: 40);
        const string Script = "for i = 1, 100 do for key = 0, 39 do redis.call('SCARD', 'key' .. key) end end return 1";

        Assert.Equal("1", _log.Do("EVAL", Script, "0"));
        Assert.Equal(keys.Length, _disk.Values.Reads);
    }

    [Fact]
    public void Values_that_a_script_has_only_read_give_way_to_its_writes()
    {
        Fill("SADD # a LONG", 900_000, count: 45);
        const string Script = "for key = 0, 44 do redis.call('SCARD', 'key' .. key) end "
            + "for key = 0, 44 do redis.call('SETRANGE', 'new' .. key, 900000, 'x') redis.call('DEL', 'key' .. key) end return 1";

        Assert.Equal("1", Run("EVAL", Script, "0"));
    }

    [Theory]
    [InlineData("SET # LONG", 0, 7.0 / 8)]
    [InlineData("HSET # field LONG", 0, 7.0 / 8)]
    [InlineData("SET # LONG", 2 * MiB, 7.0 / 8)]
    [InlineData("HSET # field LONG", 2 * MiB, 1.0 / 2)]
    public void Values_leave_memory_free_and_large_collections_count_twice(string create, long lowestMax, double share)
    {
        const int MemoryMax = 8 * MiB;
        var keys = Fill(create, 10_000, count: 1000);
        var heap = new HeapTable(MemoryMax + HeapTable.BesideDataBytesMin, MemoryMax, hasTiering: true);
        var settings = new ReplicationSettings { Self = new(0), Roster = Roster.Configured(1), Configuration = 1, Heap = heap };
        var guard = new ResidencyGuard(settings with { MemoryBytesMax = MemoryMax, LowestMemoryBytesMax = lowestMax }, StoreRules.Default);
        _log.Disk = null;

        foreach (var key in keys) _log.Do("RENAME", key, $"{key}'");
        Assert.True(guard.IsExceeded(_log.State));
        _disk.WriteCheckpoint(_log.State);
        for (var steps = 0; guard.Step(_log.State); steps++) Assert.InRange(steps, 0, keys.Length);

        Assert.False(guard.IsExceeded(_log.State));
        Assert.InRange(_log.State.ResidentBytes, (share - 0.05) * MemoryMax, (share + 0.03) * MemoryMax);
        Assert.Equal(MemoryMax * 7 / 8, heap.LimitOf(HeapShare.Data));
    }

    /// <summary>The next snapshot does not begin before that.</summary>
    [Fact]
    public void Residency_settles_after_a_snapshot_below_level_7()
    {
        var state = TestLog.AtLevel(FeatureLevel.V6).State;
        var settings = new ReplicationSettings { Self = new(0), Roster = Roster.Configured(1), Configuration = 1 };
        state.Residency = new Residency(state, _disk.Values);
        _disk.Values.OnCheckpointWritten();

        new ResidencyGuard(settings, StoreRules.Default).Step(state);

        Assert.True(state.Residency.IsSettled);
    }

    private string Run(params string[] command) => _log.RunEvenIfLarge(writer => writer.Add(command), workBytes: 1 << 30, 64 * MiB);

    private string[] Fill(string command, int size, int count)
    {
        string[] keys = [.. Enumerable.Range(0, count).Select(static key => $"key{key}")];
        var line = command.Replace("SIZE", $"{size}").Replace("LONG", new string('v', size));
        foreach (var key in keys) Run(line.Replace("#", key).Split(' '));
        _log.Disk = _disk;
        var servers = ServerLimits.Of(Heap.DataBytes, lowestMax: 0, Heap, dataMax: 1L << 40);
        _log.RunInternal(writer => SetMemoryLimits.Write(writer, new MemoryLimits(servers, EvictionPolicy.NoEviction, 0, 0, 0)));
        return keys;
    }
}
