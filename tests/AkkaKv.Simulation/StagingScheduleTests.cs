using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation;

/// <summary>Tests staging (rule R26) under all faults.</summary>
public sealed class StagingScheduleTests
{
    [HeavyFact]
    public void Restores_are_atomic_and_abandoned_areas_expire_in_every_schedule()
    {
        var (committed, repeated, snapshots) = (0, 0, 0);
        foreach (var seed in LongRun.Seeds(900_001, 10, 120, IsCovered))
        {
            var cluster = new SimulatedCluster(seed, change: static plan => plan with { Restores = true });

            var failure = Schedules.Run(cluster);

            Assert.True(failure is null, $"seed {seed}: {failure}");
            committed += cluster.Restorer.Committed;
            repeated += cluster.Restorer.Repeated;
            snapshots += cluster.Snapshots;
        }

        Assert.True(IsCovered(), $"Too little coverage: {committed} restores, {repeated} repeated commands, {snapshots} snapshots");

        bool IsCovered() => committed > 100 && repeated > 20 && snapshots > 100;
    }
}
