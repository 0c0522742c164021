using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

/// <summary>Tests a store with tiering whose limits fall below its data (rules R23 and R38).</summary>
public sealed class LoweredLimitTests
{
    private const int MemoryMax = 2_000_000, LoweredMax = 400_000, Keys = 4000;

    private static readonly string Value = new('v', 1000);

    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);
    private readonly KeyEvictor _evictor = new(seed: 1);

    private MemoryLimits _wanted = new(
        new ServerLimits(MemoryMax, 0, 0, new HeapLimit(MemoryMax, MemoryMax), ServerLimits.FigureMax), EvictionPolicy.NoEviction,
        LagBytes: 10_000, 0, 0);

    public LoweredLimitTests()
    {
        ProposeRound();
        for (var key = 0; key < Keys; key++) _log.Do("SET", $"{key}", Value);
    }

    private MemoryUse Use => new(_log.State, _log.State.MemoryLimits!.Value);

    [Theory]
    [InlineData("max-memory", true)]
    [InlineData("max-memory", false)]
    [InlineData("max-data", true)]
    public void Writes_to_a_cache_may_use_a_part_of_what_eviction_frees(string setting, bool wasCache)
    {
        _log.Do("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
        if (wasCache) ProposeRound();
        if (setting == "max-data") _wanted = _wanted with { Servers = _wanted.Servers with { DataMax = MemoryMax / 2 } };
        else _log.Do("CONFIG", "SET", "maxmemory", $"{LoweredMax}");
        Assert.Equal(MemoryPressure.None, Use.Pressure);
        ProposeRound();

        var (evicted, written) = (_log.State.EvictedCount, 0);
        while (Use.Pressure == MemoryPressure.None) _log.Do("SET", $"n{written++}", Value);
        ProposeRound();
        (evicted, written) = (_log.State.EvictedCount - evicted, 0);
        while (Use.Pressure == MemoryPressure.None) _log.Do("SET", $"m{written++}", Value);
        Assert.InRange(written, evicted / 3, evicted * 5 / 6); // Keys of so small a table also free their partitions.

        for (var round = 0; round < 30; round++) ProposeRound();
        Assert.True(Use.Excess <= 0);
        Assert.Equal(_wanted.LagBytes, Use.BytesBeforeWaiting + Use.Excess - _log.State.SessionBytes);
    }

    [Fact]
    public void Store_without_eviction_keeps_its_keys_and_refuses_new_ones_until_enough_are_deleted()
    {
        _log.Disk = new ColdDisk();
        _log.Do("CONFIG", "SET", "maxmemory", $"{LoweredMax}");
        ProposeRound();

        Assert.StartsWith("-OOM", _log.Do("SET", "new", Value));
        Assert.Contains(Value, _log.Do("GET", "0"));
        Assert.Equal($"{Keys}", _log.Do(["DEL", .. Enumerable.Range(0, Keys).Select(static key => $"{key}")]));
        Assert.Equal("OK", _log.Do("SET", "new", Value));
    }

    private void ProposeRound()
    {
        var chosen = new List<(Item Item, int Database)>();
        _evictor.Choose(_log.State, new MemoryUse(_log.State, _wanted), loggedBytes: 0, chosen);
        if (LimitProposer.Next(_wanted, _log.State, chosen) is { } next) _log.RunInternal(writer => SetMemoryLimits.Write(writer, next));
        foreach (var (item, database) in chosen)
            _log.RunInternal(writer => RemovalIfUnchanged.Write<EvictIfUnchanged>(writer, item, database));
    }
}
