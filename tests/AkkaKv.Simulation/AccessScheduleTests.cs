using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation;

/// <summary>Tests that authorization is linearizable (rule R36) under all faults.</summary>
public sealed class AccessScheduleTests
{
    [Fact]
    public void No_server_decides_by_outdated_users_in_any_schedule()
    {
        var (allowed, denied, confirmed) = (0, 0, 0);
        for (var seed = 960_001UL; seed <= 960_000 + (ulong)LongRun.Count(30, 300); seed++)
        {
            var cluster = new SimulatedCluster(seed, change: static plan => plan with { ChangesUsers = true });

            var failure = Schedules.Run(cluster);

            Assert.True(failure is null, $"seed {seed}: {failure}");
            allowed += cluster.Access.Allowed;
            denied += cluster.Access.Denied;
            confirmed += cluster.Access.Confirmed;
        }

        Assert.True(
            allowed > 200 && denied > 200 && confirmed > 100,
            $"Too little coverage: {allowed} commands allowed, {denied} denied, {confirmed} decided by a read index");
    }
}
