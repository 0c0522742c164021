using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Checks;

namespace AkkaKv.Simulation.Scenarios;

/// <summary>Scenarios for cluster time (rule R14).</summary>
internal static class ClockScenarios
{
    private const long Day = 86_400_000;

    /// <summary>All wall clocks are a day ahead for some seconds, in which the leader changes. No timestamp may show that (I10).</summary>
    public static void AllClocksJumpDuringAFailover(ScenarioDriver driver)
    {
        driver.Begin(0);
        foreach (var server in driver.Servers) server.Clock.SetWall(Day);
        driver.Run(2_000);
        driver.Put(1);
        driver.Kill(0);
        driver.Lead(1);
        driver.Run(3_000);
        driver.Put(2);
        foreach (var server in driver.Servers) server.Clock.SetWall(null);
        driver.Run(8_000);
        driver.Finish();
    }

    /// <summary>The servers restart with clocks that are a day behind their log, and a client sets an expiry by those clocks.</summary>
    public static void AllClocksAreCorrected(ScenarioDriver driver)
    {
        driver.Begin(0);
        driver.RunUntil(() => driver.Servers.All(static one => one.Replica!.State.Level == FeatureLevel.Current), "the level is raised");
        for (var ordinal = 0; ordinal < driver.Servers.Length; ordinal++) driver.Kill(ordinal);
        foreach (var server in driver.Servers) server.Clock.Shift(-Day);
        foreach (var server in driver.Servers) server.Start();
        driver.Lead(0);
        driver.RunUntil(() => driver.Servers[2].Replica!.Status.Ready, "a follower is ready");

        var inAnHour = driver.Servers[2].Clock.UnixMilliseconds + 3_600_000;
        var status = driver.Execute(2, "SET", "session", "x", "PXAT", $"{inAnHour}");
        var state = driver.Servers[2].Replica!.State;
        if (status != ReplyStatus.Committed || state.Find("session"u8)?.ExpireAt - state.Timestamp is not (> 3_598_000 and < 3_602_000))
            throw new SafetyViolationException($"R14: an expiry in an hour is not kept for an hour; the request was {status}");
        driver.RestartFromSnapshot(1, leader: 0);
        driver.Execute(2, "PEXPIREAT", "session", $"{inAnHour + 1}");
        driver.Finish();
    }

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
