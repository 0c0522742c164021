using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Simulation.Scenarios;

/// <summary>Scenarios for cluster time (rule R14).</summary>
internal static class ClockScenarios
{
    /// <summary>R32: a server restarts from a snapshot that was taken after a script had read the time.</summary>
    public static void RestartAfterAScriptReadTheTime(ScenarioDriver driver)
    {
        driver.Begin(0);
        driver.RunUntil(() => driver.Servers[1].Replica!.State.Level == FeatureLevel.Current, "the feature level is raised");
        var written = driver.PutByScript(0, "redis.call('time')");
        driver.RunUntil(() => written.HasResult, "the script has run");
        driver.RestartFromSnapshot(1, leader: 0);
        driver.Finish();
    }

    /// <summary>
    /// After a restart of all servers, the wall clocks in the promises decide the time. The leader is paused while both other promises
    /// arrive, so their readings are as old as the pause when it gets them, and they outvote its own.
    /// </summary>
    public static void LeaderPausesAfterAllServersRestarted(ScenarioDriver driver)
    {
        driver.Begin(0);
        for (var ordinal = 0; ordinal < driver.Servers.Length; ordinal++) driver.Kill(ordinal);
        driver.Run(1_000);
        foreach (var server in driver.Servers) server.Start();
        driver.Filter = static envelope => envelope.Message is Message.Promised && envelope.IsTo(0) ? Delivery.Held : Delivery.Normal;
        driver.Lead(0);
        driver.RunUntil(() => driver.Held.DistinctBy(static held => held.From).Count() == 2, "both other servers have promised");

        driver.Servers[0].Pause();
        driver.Release(static _ => true);
        driver.Run(3_400);
        driver.Servers[0].Resume();
        driver.Run(100);
        driver.Finish();
    }
}
