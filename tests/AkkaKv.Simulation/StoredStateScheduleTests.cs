using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation;

/// <summary>Tests that a replica which restarts from a snapshot behaves like one that never stopped, whatever clients have sent.</summary>
public sealed class StoredStateScheduleTests
{
    [Fact]
    public void Snapshots_keep_the_pages_that_are_changed_in_place_meanwhile()
    {
        var snapshots = 0;
        for (var seed = 1UL; seed <= 10; seed++)
        {
            var cluster = new SimulatedCluster(
                seed, change: static plan => Plan.WithWritesInPlace(plan with { Faults = plan.Faults | Faults.Snapshots }));

            var failure = Schedules.Run(cluster);

            Assert.True(failure is null, $"seed {seed}: {failure}");
            snapshots += cluster.Snapshots;
        }

        Assert.True(snapshots > 50, $"Too little coverage: {snapshots} snapshots");
    }

    [Fact]
    public void Replicas_that_restart_from_snapshots_agree_on_every_command_in_every_schedule()
    {
        var (values, snapshots, withUsers) = (0, 0, 0);
        foreach (var seed in LongRun.Seeds(950_001, 8, 16, IsCovered))
        {
            var cluster = new SimulatedCluster(seed, change: plan => plan with { UsesAllCommands = true, Restores = seed % 2 == 0 });

            var failure = Schedules.Run(cluster);

            Assert.True(failure is null, $"seed {seed}: {failure}");
            values += cluster.Scripters.Sum(static client => client.Replies.Values);
            snapshots += cluster.Snapshots;
            withUsers += cluster.Checks.Reference.State!.Users is null ? 0 : 1;
        }

        Assert.True(IsCovered(), $"Too little coverage: {values} replies, {snapshots} snapshots, {withUsers} schedules with users");

        bool IsCovered() => values > 1000 && snapshots > 60 && withUsers > 6;
    }
}
