using AkkaKv.Core.Replication;

namespace AkkaKv.Simulation.Scripts;

/// <summary>
/// Stories in which a lease outlives what made it safe, if a rule of leases is broken; each after a counter-example of the model.
/// Server 1 leads, server 2 is the one that may hold a lease too many, server 3 takes over or makes the majority.
/// </summary>
internal static class LeaseScenarios
{
    /// <summary>
    /// Liar 3. A majority acknowledges a heartbeat at once and then promises to another leader, while the same heartbeat reaches server 2
    /// late. The old leader, asleep meanwhile, finds server 2's acknowledgement and the majority's older ones, and grants a lease that
    /// the new leader cannot know of.
    /// </summary>
    public static void GrantOnOldEvidence(ScenarioDriver stage)
    {
        stage.Begin(0);
        stage.Filter = static envelope => envelope.Message is Message.Heartbeat && envelope.IsBetween(0, 1) ? Delivery.Held
            : envelope.IsBetween(2, 1) ? Delivery.Lost : Delivery.Normal;
        stage.RunUntil(() => stage.Held.Count > 0, "a heartbeat to server 2 is under way");
        stage.Run(3);

        stage.Lead(2);
        stage.RunUntil(() => stage.Servers[2].Leader!.Phase == LeaderPhase.Leading, "server 3 has the promise of server 1", 20);
        stage.Servers[0].Pause();
        stage.Run(300);
        stage.Release(static envelope => envelope.IsBetween(0, 1));
        stage.Run(5);
        stage.Filter = static envelope => envelope.IsBetween(2, 1) ? Delivery.Lost : Delivery.Normal;
        stage.Servers[0].Resume();
        stage.Run(600);
        stage.Finish();
    }

    /// <summary>
    /// Liar 12. The leader's server and another restart while server 2 holds a lease, and make a majority that remembers no
    /// heartbeat.
    /// </summary>
    public static void TakeoverAfterRestarts(ScenarioDriver stage)
    {
        stage.Begin(0);
        stage.Filter = static envelope => envelope.IsFrom(1) || envelope.IsTo(1) ? Delivery.Lost : Delivery.Normal;
        stage.Kill(0);
        stage.Kill(2);
        stage.Servers[0].Start();
        stage.Servers[2].Start();
        stage.Lead(2);
        stage.Run(800);
        stage.Finish();
    }

    /// <summary>
    /// Liar 21, with option R. Server 2 has an entry in memory alone when it commits; a start that brought its lease back would bring
    /// it back without the entry. The product has no lease to bring back; what does the same is a heartbeat that arrives again
    /// after the start, and the grant of the earlier run behind it.
    /// </summary>
    public static void LeaseAfterRestart(ScenarioDriver stage)
    {
        stage.Begin(0);
        HoldHeartbeatAndItsGrant(stage);
        stage.Filter = static envelope =>
            envelope.Message is Message.Heartbeat && envelope.IsBetween(0, 1) ? Delivery.Lost : Delivery.Normal;
        stage.Servers[1].DiskSlowness = 100_000;
        var write = stage.Put(0);
        stage.RunUntil(() => write.HasResult, "the write commits on two disks and the memory of server 2", 45);

        stage.Kill(1);
        stage.Servers[1].DiskSlowness = 1;
        stage.Filter = static envelope => envelope.IsBetween(0, 1) ? Delivery.Lost : Delivery.Normal;
        stage.Servers[1].Start();
        RepeatHeartbeatThenGrant(stage);
        stage.Finish();
    }

    /// <summary>
    /// Liar 21 without option R: the repeated heartbeat comes so late that the leader has stopped to reckon with the earlier run's lease
    /// before the later run's would end.
    /// </summary>
    public static void LateGrantAfterRestart(ScenarioDriver stage)
    {
        stage.Begin(0);
        HoldHeartbeatAndItsGrant(stage);
        stage.Filter = static envelope => envelope.IsBetween(0, 1) || envelope.IsBetween(1, 0) ? Delivery.Lost : Delivery.Normal;
        stage.Kill(1);
        stage.Servers[1].Start();
        stage.Run(380);
        RepeatHeartbeatThenGrant(stage);
        WriteAndFinish(stage);
    }

    /// <summary>
    /// Liar 22. A heartbeat arrives a second time when the lease that it began is nearly over for the leader, and the grant of it
    /// later still.
    /// </summary>
    public static void LateRepetition(ScenarioDriver stage)
    {
        stage.Begin(0);
        HoldHeartbeatAndItsGrant(stage);
        stage.Filter = static envelope => envelope.IsBetween(0, 1) || envelope.IsBetween(1, 0) ? Delivery.Lost : Delivery.Normal;
        stage.Run(300);
        RepeatHeartbeatThenGrant(stage);
        WriteAndFinish(stage);
    }

    /// <summary>
    /// Liar 11b: the clock of the lease holder is a tenth too slow, the clock of the leader a tenth too fast, as far as they may be
    /// wrong. After its last grant nothing reaches server 2, and a write waits for its lease to end.
    /// </summary>
    public static void DriftAtTheBound(ScenarioDriver stage)
    {
        stage.Servers[0].Clock.SetRate(1_100_000);
        stage.Servers[1].Clock.SetRate(900_000);
        stage.Begin(0);
        var isGranted = false;
        stage.Filter = envelope =>
        {
            if (!envelope.IsBetween(0, 1) && !envelope.IsBetween(1, 0)) return Delivery.Normal;
            if (isGranted) return Delivery.Lost;
            isGranted = envelope.Message is Message.Heartbeat { Grant.Sequence: > 0 };
            return Delivery.Normal;
        };
        stage.RunUntil(() => isGranted, "server 2 gets a grant");
        var write = stage.Put(0);
        stage.Run(700);
        if (!write.HasResult) throw new ScenarioFailedException("the write does not commit");
        stage.Finish();
    }

    /// <summary>Server 2 sees a heartbeat, of which the network keeps a copy; the next grant, which names it, the network keeps.</summary>
    private static void HoldHeartbeatAndItsGrant(ScenarioDriver stage)
    {
        stage.Filter = envelope =>
        {
            if (envelope.Message is not Message.Heartbeat heartbeat || !envelope.IsBetween(0, 1)) return Delivery.Normal;
            if (GrantOf(stage) is not null) return Delivery.Lost;
            return heartbeat.Grant.Sequence == 0 ? Delivery.Duplicated : Delivery.Held;
        };
        stage.RunUntil(() => GrantOf(stage) is not null, "a grant for a kept heartbeat is sent");
    }

    /// <summary>A write that the leader believes nobody's lease to be in the way of.</summary>
    private static void WriteAndFinish(ScenarioDriver stage)
    {
        stage.Put(0);
        stage.Run(600);
        stage.Finish();
    }

    private static void RepeatHeartbeatThenGrant(ScenarioDriver stage)
    {
        var grant = GrantOf(stage)!.Value;
        var begin = HeartbeatOf(stage, grant)!.Value;
        stage.Deliver(begin);
        stage.Run(2);
        stage.Deliver(grant);
        stage.Run(2);
        stage.Held.Clear();
    }

    /// <summary>A kept grant whose heartbeat was kept too.</summary>
    private static Envelope? GrantOf(ScenarioDriver stage)
    {
        foreach (var envelope in stage.Held)
            if (HeartbeatOf(stage, envelope) is not null) return envelope;
        return null;
    }

    private static Envelope? HeartbeatOf(ScenarioDriver stage, Envelope grant)
    {
        var sequence = ((Message.Heartbeat)grant.Message).Grant.Sequence;
        foreach (var envelope in stage.Held)
            if (sequence != 0 && ((Message.Heartbeat)envelope.Message).Sequence == sequence) return envelope;
        return null;
    }
}
