using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation;

/// <summary>Tests the cluster's replicated settings (rule R23) under all faults.</summary>
public sealed class SettingsScheduleTests
{
    [Fact]
    public void Replicas_agree_on_settings_and_evictions_in_every_schedule()
    {
        var (changes, evicted, snapshots, waits) = (0, 0L, 0, 0);
        foreach (var seed in LongRun.Seeds(950_001, 10, 60, IsCovered))
        {
            var cluster = new SimulatedCluster(seed, change: static plan => plan with { ChangesSettings = true });

            var failure = Schedules.Run(cluster);

            Assert.True(failure is null, $"seed {seed}: {failure}");
            changes += cluster.Operator.Committed;
            waits += cluster.Operator.WaitsSeen;
            evicted += cluster.Checks.Reference.State!.EvictedCount;
            snapshots += cluster.Snapshots;
        }

        Assert.True(
            IsCovered(),
            $"Too little coverage: {changes} changes, {evicted} evictions, {snapshots} snapshots, {waits} waits for eviction");

        bool IsCovered() => changes > 50 && evicted > 5 && snapshots > 50 && waits > 5;
    }
}
