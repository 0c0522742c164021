using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation;

/// <summary>Tests uploads (rule R28) under all faults, with chunks so small that most commands need several.</summary>
public sealed class UploadScheduleTests
{
    [HeavyFact]
    public void Uploaded_commands_are_linearizable_and_abandoned_uploads_expire_in_every_schedule()
    {
        var (executed, snapshots) = (0, 0);
        for (var seed = 910_001UL; seed <= 910_000 + (ulong)LongRun.Count(32, 96); seed++)
        {
            var cluster = new SimulatedCluster(seed, change: plan => (seed % 4) switch
            {
                0 => plan with { IsCurrentLevel = true, UploadChunkBytes = 24, Transfers = 2 },
                1 => plan with { UploadChunkBytes = 100, Scripters = 2 },

                // With slow disks, the longest commands would need ten seconds each in the smallest chunks.
                _ => plan with { IsCurrentLevel = !plan.Upgrades, UploadChunkBytes = plan.SyncMilliseconds > 1 ? 40 : 6 },
            });

            var failure = Schedules.Run(cluster);

            Assert.True(failure is null, $"seed {seed}: {failure}");
            executed += cluster.LargeEntries;
            snapshots += cluster.Snapshots;
        }

        Assert.True(executed > 1000 && snapshots > 100, $"Too little coverage: {executed} large entries, {snapshots} snapshots");
    }
}
