using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Checks;

namespace AkkaKv.Simulation.Scenarios;

/// <summary>Scenarios for the server to which Sentinel sends all clients (rule R33).</summary>
internal static class PrimaryScenarios
{
    /// <summary>The leader moves while the primary serves. Then the primary dies, and returns.</summary>
    public static void LeaderMovesAndPrimaryDies(ScenarioDriver driver)
    {
        driver.Begin(0);
        RequirePrimary(driver, 0, "the first leader");

        driver.Servers[0].StopLeader(cleanly: true);
        driver.Lead(1);
        RequirePrimary(driver, 0, "a change of leader");

        driver.Kill(0);
        RequirePrimary(driver, 1, "the death of the primary");

        driver.Servers[0].Start();
        RequirePrimary(driver, 1, "the return of the former primary");
        driver.Finish();
    }

    /// <summary>All servers pause for longer than a lease, as on one overloaded host. The primary resumes last.</summary>
    public static void AllServersPause(ScenarioDriver driver)
    {
        driver.Begin(0);
        RequirePrimary(driver, 0, "the first leader");
        driver.Servers[0].StopLeader(cleanly: true);
        driver.Lead(1);
        RequirePrimary(driver, 0, "a change of leader");

        foreach (var server in driver.Servers) server.Pause();
        driver.Run(700);
        driver.Servers[1].Resume();
        driver.Servers[2].Resume();
        driver.Run(80);
        driver.Servers[0].Resume();
        RequirePrimary(driver, 0, "a pause of all servers");
        driver.Finish();
    }

    private static void RequirePrimary(ScenarioDriver driver, int ordinal, string after)
    {
        driver.Run(1_500);
        foreach (var server in driver.Servers.Where(static server => server.IsUp))
        {
            if (server.Replica!.Status.Primary is var primary && (primary == PrimaryChoice.Pending || primary?.Server.Ordinal != ordinal))
                throw new SafetyViolationException($"R33: after {after}, {server.Id} announces {primary} instead of server {ordinal + 1}");
        }
    }
}
