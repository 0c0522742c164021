using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Scenarios;

/// <summary>Scenarios in which server 3 is down when the feature level could be raised (R22).</summary>
internal static class FeatureLevelScenarios
{
    /// <summary>Server 3 dies before it has reported its level, and never returns. The others serve, and can replace it.</summary>
    public static void ServerDiesAfterTheBootstrap(ScenarioDriver driver)
    {
        driver.Cluster.Start();
        driver.Lead(0);
        driver.RunUntil(() => driver.Servers[0].Replica!.Status.Mode == StoreMode.Voter, "the store is bootstrapped");
        driver.Kill(2);
        driver.Run(1_000);
        var (read, write) = (driver.Get(1), driver.Put(1));
        AwaitLevel(driver, FeatureLevel.Current);
        driver.RunUntil(() => read.HasResult && write.HasResult, "the read and the write that have waited for the level are served");

        MembershipScenarios.Change(driver, voters: [1, 2, 4]);
        driver.RunUntil(() => driver.Cluster.Roster.IsStable, "server 4 has replaced server 3", 30_000);
        driver.Finish();
    }

    /// <summary>A store with data at level 1 is upgraded without server 3, and keeps its data.</summary>
    public static void UpgradeFromTheInitialLevel(ScenarioDriver driver)
    {
        driver.Begin(0);
        UpgradeWithoutThirdServer(driver);
        driver.Lead(0);
        AwaitLevel(driver, Upgrades.Next.Level);
        driver.Servers[2].Upgrade(cleanly: false);
        driver.Get(1);
        driver.Finish();
    }

    /// <summary>Server 2 is upgraded first. Its old leader sets no level without server 3, so server 2 serves without one.</summary>
    public static void UpgradedFollowerOfAnOldLeader(ScenarioDriver driver)
    {
        driver.Begin(0);
        driver.Kill(2);
        driver.Servers[1].Upgrade(cleanly: false);
        driver.Servers[1].Start();
        driver.RunUntil(() => driver.Servers[1].Replica!.Status.Ready, "server 2 is ready");
        var (read, write) = (driver.Get(1), driver.Put(1));
        driver.RunUntil(() => read.HasResult && write.HasResult, "server 2 serves");
    }

    /// <summary>
    /// The upgraded servers have no snapshot, and are slow to replay their logs, so they look like those of a new store. Server 3 must
    /// still be able to return with its old release.
    /// </summary>
    public static void UpgradeWhileAServerIsDown(ScenarioDriver driver)
    {
        driver.Begin(0);
        UpgradeWithoutThirdServer(driver);
        driver.Filter = static envelope => envelope.Message is Message.Replicate && envelope.IsTo(1) ? Delivery.Lost : Delivery.Normal;
        driver.Lead(0);
        driver.Run(4_000);
        driver.Filter = static _ => Delivery.Normal;
        driver.Run(4_000);
        if (driver.Servers[0].Replica!.State.Level > FeatureLevel.Current)
            throw new SafetyViolationException("R22: the level is raised without server 3");
        driver.Finish();
    }

    private static void UpgradeWithoutThirdServer(ScenarioDriver driver)
    {
        for (var ordinal = 0; ordinal < 3; ordinal++) driver.Kill(ordinal);
        foreach (var server in driver.Servers[..2])
        {
            server.Upgrade(cleanly: false);
            server.Start();
        }
    }

    private static void AwaitLevel(ScenarioDriver driver, int level)
    {
        bool IsReady(SimulatedServer server) => server.Replica!.Status.Ready && server.Replica.State.Level == level;

        if (!driver.TryRunUntil(() => driver.Servers[..2].All(IsReady), 4_000))
            throw new SafetyViolationException("R22: a majority does not reach the first level");
    }
}
