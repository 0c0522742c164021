using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation;

/// <summary>Tests staging (rule R26) under all faults.</summary>
public sealed class StagingScheduleTests
{
    [Fact]
    public void Restores_are_atomic_and_abandoned_areas_expire_in_every_schedule()
    {
        var (committed, repeated, snapshots) = (0, 0, 0);
        for (var seed = 900_001UL; seed <= 900_000 + (ulong)LongRun.Count(30, 120); seed++)
        {
            var cluster = new SimulatedCluster(seed, change: static plan => plan with { Restores = true });

            var failure = Schedules.Run(cluster);

            Assert.True(failure is null, $"seed {seed}: {failure}");
            committed += cluster.Restorer.Committed;
            repeated += cluster.Restorer.Repeated;
            snapshots += cluster.Snapshots;
        }

        Assert.True(
            committed > 100 && repeated > 20 && snapshots > 100,
            $"Too little coverage: {committed} restores, {repeated} repeated commands, {snapshots} snapshots");
    }
}
