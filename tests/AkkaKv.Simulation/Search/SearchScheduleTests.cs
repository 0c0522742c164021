using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Mutants;
using AkkaKv.Simulation.World;
using Xunit.Abstractions;

namespace AkkaKv.Simulation.Search;

/// <summary>Tests search indexes under all faults (rule R34).</summary>
public sealed class SearchScheduleTests(ITestOutputHelper output)
{
    [Fact]
    public void Every_query_equals_a_scan_of_the_data_in_every_schedule()
    {
        var counts = Enum.GetValues<SearchEvent>().ToDictionary(static what => what, static _ => 0);
        var (snapshots, faults, evicted) = (0, 0, 0L);

        Schedules.AssertAllPass(from: 980_045, LongRun.Count(48, 200), new ScheduleOptions { Searches = true }, Count);

        // Hardly any of those has an index that exceeds the ceiling.
        var smallHeap = Mutant.None with
        {
            AdjustPlan = static plan => plan with { Searches = true, Faults = Faults.None, Steps = 1_500, SmallHeapBytes = 700_000 },
        };
        Schedules.AssertAllPass(from: 1, count: 20, new ScheduleOptions { Mutant = smallHeap }, Count);

        // A cache of those is always full, so it accepts hardly any document that it could evict.
        var cache = Mutant.None with
        {
            AdjustPlan = static plan =>
                plan with { Searches = true, Steps = 1_500, EvictionPolicy = EvictionPolicy.VolatileLru, MemoryBytesMax = 250_000 },
        };
        Schedules.AssertAllPass(from: 1, count: 4, new ScheduleOptions { Mutant = cache }, Count);

        // Rare events come and go with any change of the schedules, so further seeds run until each has occurred.
        for (var seed = 980_245UL; seed < 980_545 && counts.Values.Min() < 3; seed += 4)
            Schedules.AssertAllPass(from: seed, count: 4, new ScheduleOptions { Searches = true }, Count);

        var coverage = $"{string.Join(", ", counts)}, {snapshots} snapshots, {faults} faults, {evicted} evicted keys";
        output.WriteLine(coverage);
        Assert.True(
            counts.Values.Min() >= 3 && counts[SearchEvent.QueryOvertaken] > 100 && snapshots > 20 && faults > 50 && evicted > 0,
            $"Too little coverage: {coverage}");

        void Count(SimulatedCluster cluster)
        {
            foreach (var what in Enum.GetValues<SearchEvent>()) counts[what] += cluster.Search!.Events[(int)what];
            (snapshots, faults) = (snapshots + cluster.Snapshots, faults + cluster.FaultCount);
            evicted += cluster.Checks.Reference.State!.EvictedCount;
        }
    }
}
