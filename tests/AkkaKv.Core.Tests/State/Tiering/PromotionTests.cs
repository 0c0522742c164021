using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

/// <summary>Tests which values are in a memory that holds a fifth of them, while nothing is written (rule R38).</summary>
public sealed class PromotionTests
{
    private const int Keys = 1_000, BusyKeys = 50, ValueBytes = 4_000, MemoryBytes = Keys * ValueBytes / 5;

    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);
    private readonly ColdDisk _disk = new();
    private Instant _now;

    public PromotionTests()
    {
        _log.State.SetTime(_now);
        for (var key = 0; key < Keys; key++) _log.Do("SET", $"key{key}", new string('v', ValueBytes));
        _log.Disk = _disk;
        _log.Do("DEL", "absent");
    }

    [Fact]
    public void A_pass_over_all_keys_displaces_no_busy_value()
    {
        Assert.Equal(BusyKeys, CountMisses(0, BusyKeys));

        CountMisses(BusyKeys, Keys - BusyKeys);

        Assert.Equal(0, CountMisses(0, BusyKeys));
    }

    [Fact]
    public void Values_that_become_busy_displace_idle_ones()
    {
        CountMisses(0, Keys / 2);

        for (var first = Keys / 2; first < Keys; first += BusyKeys)
            Assert.Equal([BusyKeys, BusyKeys, 0], Enumerable.Range(0, 3).Select(_ => CountMisses(first, BusyKeys)).ToList());
        Assert.InRange(_log.State.ResidentBytes, MemoryBytes * 0.9, MemoryBytes * 1.01);
    }

    /// <summary>Reads one key per second.</summary>
    private int CountMisses(int first, int count)
    {
        var (state, before) = (_log.State, _disk.Values.Reads);
        for (var key = first; key < first + count; key++)
        {
            state.SetTime(_now += TimeSpan.FromSeconds(1));
            var item = state.Peek(TestLog.Bytes($"key{key}"), 0, ItemAccess.View)!;
            if (item is ColdItem cold) item = cold.Load();
            state.TableOf(0)!.Heap.SetUsage(item.Location.Address, Usage.New(state.UsageClock));
            for (var steps = 0; state.Residency!.Step(MemoryBytes); steps++) Assert.InRange(steps, 0, Keys);
        }

        return (int)(_disk.Values.Reads - before);
    }
}
