using AkkaKv.Core.Replication;

namespace AkkaKv.Simulation.Scenarios;

/// <summary>
/// Scenarios in which a broken lease rule lets a lease outlive its safety condition, each based on a counterexample from the model. Server
/// 1 leads, server 2 may hold the unsafe lease, and server 3 takes over or completes the majority.
/// </summary>
internal static class LeaseScenarios
{
    /// <summary>Mutant 1. A heartbeat with a grant arrives after the leader has waited out that lease and committed a write.</summary>
    public static void LateGrant(ScenarioDriver driver)
    {
        driver.Begin(0);
        driver.Filter = static envelope => !envelope.IsTo(2) ? Delivery.Normal
            : envelope.Message is Message.Heartbeat { Grant.Sequence: > 0 } ? Delivery.Held : Delivery.Lost;
        driver.RunUntil(() => driver.Held.Count > 0, "a grant is held back");
        var write = driver.Put(0);
        driver.RunUntil(() => write.HasResult, "servers 1 and 2 commit");
        driver.Release(static _ => true);
        driver.Run(5);
        driver.Finish();
    }

    /// <summary>Mutant 24. With option R, server 3 has a committed entry only in memory, and loses it in a restart.</summary>
    public static void EntryInMemoryBeforeARestart(ScenarioDriver driver)
    {
        driver.Begin(0);
        driver.Servers[2].HangDisk();
        var write = driver.Put(0);
        driver.RunUntil(() => write.HasResult, "the write commits");
        driver.Kill(2);
        driver.Filter = static envelope => envelope.IsTo(2) && envelope.Message is Message.Replicate ? Delivery.Lost : Delivery.Normal;
        driver.Servers[2].Heal();
        driver.Servers[2].Start();
        driver.Run(500);
        driver.Finish();
    }

    /// <summary>
    /// Mutant 3. A majority acknowledges a heartbeat and then promises to another leader, while the same heartbeat reaches server 2 late.
    /// The old leader resumes from a pause, combines server 2's acknowledgement with the majority's older ones, and grants a lease that the
    /// new leader cannot know about.
    /// </summary>
    public static void GrantOnOldEvidence(ScenarioDriver driver)
    {
        driver.Begin(0);
        driver.Filter = static envelope => envelope.Message is Message.Heartbeat && envelope.IsBetween(0, 1) ? Delivery.Held
            : envelope.IsBetween(2, 1) ? Delivery.Lost : Delivery.Normal;
        driver.RunUntil(() => driver.Held.Count > 0, "a heartbeat to server 2 is in flight");
        driver.Run(3);

        driver.Lead(2);
        driver.RunUntil(() => driver.Servers[2].Leader!.Phase == LeaderPhase.Leading, "server 3 has the promise of server 1", 20);
        driver.Servers[0].Pause();
        driver.Run(300);
        driver.Release(static envelope => envelope.IsBetween(0, 1));
        driver.Run(5);
        driver.Filter = static envelope => envelope.IsBetween(2, 1) ? Delivery.Lost : Delivery.Normal;
        driver.Servers[0].Resume();
        driver.Run(600);
        driver.Finish();
    }

    /// <summary>
    /// Mutant 12. The leader's server and another one restart while server 2 holds a lease. They form a majority that remembers no
    /// heartbeat.
    /// </summary>
    public static void TakeoverAfterRestarts(ScenarioDriver driver)
    {
        driver.Begin(0);
        driver.Filter = static envelope => envelope.IsFrom(1) || envelope.IsTo(1) ? Delivery.Lost : Delivery.Normal;
        driver.Kill(0);
        driver.Kill(2);
        driver.Servers[0].Start();
        driver.Servers[2].Start();
        driver.Lead(2);
        driver.Run(800);
        driver.Finish();
    }

    /// <summary>
    /// Mutant 21, with option R. An entry commits while server 2 has it only in memory, so a lease that survived a restart would lack the
    /// entry. The product does not persist leases, so the scenario has the same effect by delivering a duplicate heartbeat after the
    /// restart, followed by the grant for the earlier incarnation.
    /// </summary>
    public static void LeaseAfterRestart(ScenarioDriver driver)
    {
        driver.Begin(0);
        HoldHeartbeatAndItsGrant(driver);
        driver.Filter = static envelope =>
            envelope.Message is Message.Heartbeat && envelope.IsBetween(0, 1) ? Delivery.Lost : Delivery.Normal;
        driver.Servers[1].DiskSlowness = 100_000;
        var write = driver.Put(0);
        driver.RunUntil(() => write.HasResult, "the write commits on two disks and the memory of server 2", 45);

        driver.Kill(1);
        driver.Servers[1].DiskSlowness = 1;
        driver.Filter = static envelope => envelope.IsBetween(0, 1) ? Delivery.Lost : Delivery.Normal;
        driver.Servers[1].Start();
        RepeatHeartbeatThenGrant(driver);
        driver.Finish();
    }

    /// <summary>
    /// Mutant 21 without option R. The duplicate heartbeat is so late that the leader considers the earlier incarnation's lease expired
    /// while the new incarnation's lease is still valid.
    /// </summary>
    public static void LateGrantAfterRestart(ScenarioDriver driver)
    {
        driver.Begin(0);
        HoldHeartbeatAndItsGrant(driver);
        driver.Filter = static envelope => envelope.IsBetween(0, 1) || envelope.IsBetween(1, 0) ? Delivery.Lost : Delivery.Normal;
        driver.Kill(1);
        driver.Servers[1].Start();
        driver.Run(380);
        RepeatHeartbeatThenGrant(driver);
        WriteAndFinish(driver);
    }

    /// <summary>
    /// Mutant 22. A duplicate heartbeat arrives shortly before the leader considers its lease expired, followed by the grant.
    /// </summary>
    public static void LateRepetition(ScenarioDriver driver)
    {
        driver.Begin(0);
        HoldHeartbeatAndItsGrant(driver);
        driver.Filter = static envelope => envelope.IsBetween(0, 1) || envelope.IsBetween(1, 0) ? Delivery.Lost : Delivery.Normal;
        driver.Run(300);
        RepeatHeartbeatThenGrant(driver);
        WriteAndFinish(driver);
    }

    /// <summary>
    /// Mutant 11b. The lease holder's clock is 10% slow and the leader's is 10% fast, which is the maximum allowed drift. Server 2 receives
    /// nothing after its last grant, and a write waits for its lease to expire.
    /// </summary>
    public static void DriftAtTheBound(ScenarioDriver driver)
    {
        driver.Servers[0].Clock.SetRate(1_100_000);
        driver.Servers[1].Clock.SetRate(900_000);
        driver.Begin(0);
        var isGranted = false;
        driver.Filter = envelope =>
        {
            if (!envelope.IsBetween(0, 1) && !envelope.IsBetween(1, 0)) return Delivery.Normal;
            if (isGranted) return Delivery.Lost;
            isGranted = envelope.Message is Message.Heartbeat { Grant.Sequence: > 0 };
            return Delivery.Normal;
        };
        driver.RunUntil(() => isGranted, "server 2 gets a grant");
        var write = driver.Put(0);
        driver.Run(700);
        if (!write.HasResult) throw new ScenarioFailedException("the write does not commit");
        driver.Finish();
    }

    /// <summary>Delivers a heartbeat to server 2 and holds a copy of it, then holds back the grant that refers to it.</summary>
    private static void HoldHeartbeatAndItsGrant(ScenarioDriver driver)
    {
        driver.Filter = envelope =>
        {
            if (envelope.Message is not Message.Heartbeat heartbeat || !envelope.IsBetween(0, 1)) return Delivery.Normal;
            if (GrantOf(driver) is not null) return Delivery.Lost;
            return heartbeat.Grant.Sequence == 0 ? Delivery.Duplicated : Delivery.Held;
        };
        driver.RunUntil(() => GrantOf(driver) is not null, "a grant for a held heartbeat is sent");
    }

    /// <summary>Sends a write that, as far as the leader knows, no lease blocks.</summary>
    private static void WriteAndFinish(ScenarioDriver driver)
    {
        driver.Put(0);
        driver.Run(600);
        driver.Finish();
    }

    private static void RepeatHeartbeatThenGrant(ScenarioDriver driver)
    {
        var grant = GrantOf(driver)!.Value;
        var begin = HeartbeatOf(driver, grant)!.Value;
        driver.Deliver(begin);
        driver.Run(2);
        driver.Deliver(grant);
        driver.Run(2);
        driver.Held.Clear();
    }

    /// <summary>Returns a held grant whose heartbeat is also held, or null.</summary>
    private static Envelope? GrantOf(ScenarioDriver driver)
    {
        foreach (var envelope in driver.Held)
            if (HeartbeatOf(driver, envelope) is not null) return envelope;
        return null;
    }

    private static Envelope? HeartbeatOf(ScenarioDriver driver, Envelope grant)
    {
        var sequence = ((Message.Heartbeat)grant.Message).Grant.Sequence;
        foreach (var envelope in driver.Held)
            if (sequence != 0 && ((Message.Heartbeat)envelope.Message).Sequence == sequence) return envelope;
        return null;
    }
}
