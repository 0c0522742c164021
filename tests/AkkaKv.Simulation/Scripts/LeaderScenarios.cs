using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Simulation.Scripts;

/// <summary>Stories of leaders that follow each other, each after a counter-example of the model.</summary>
internal static class LeaderScenarios
{
    /// <summary>
    /// Liar 5: figure 8 of the Raft paper, in its five servers and four epochs. Server 1 leads again and brings its old entry to a
    /// majority, but nothing of its new epoch; then server 5, whose last entry is of the epoch between, takes over.
    /// </summary>
    public static void Figure8(ScenarioDriver stage)
    {
        BringOldEntryToMajority(stage);
        stage.Kill(0);
        TakeOverAtServer5(stage);
        stage.Finish();
    }

    /// <summary>Figure 8, case (e): the barrier of server 1's new epoch reaches the majority too, and commits what is before it.</summary>
    public static void Figure8WithBarrier(ScenarioDriver stage)
    {
        BringOldEntryToMajority(stage);
        var old = stage.Servers[2].Durable!.Last;
        stage.Filter = static envelope => envelope.IsFrom(4) || envelope.IsTo(4) ? Delivery.Lost : Delivery.Normal;
        stage.RunUntil(() => old.Index < stage.Cluster.Checks.Visible.Index, "the barrier commits");
        stage.Kill(0);
        TakeOverAtServer5(stage);
        stage.Finish();
        if (stage.Cluster.Checks.PositionOf(old.Index) != old) throw new ScenarioFailedException("the old entry is not in the log");
    }

    /// <summary>
    /// Liar 6. Server 3 has promised to a later leader, which nobody else heard of, and so misses a write that the other two commit. Then
    /// server 2, which has the write, takes over with the promise of server 3.
    /// </summary>
    public static void LatePromiseWithOldLog(ScenarioDriver stage)
    {
        stage.Begin(0);
        stage.Filter = static envelope => envelope.IsFrom(2) ? Delivery.Lost : Delivery.Normal;
        stage.Lead(2);
        stage.RunUntil(() => stage.Servers[2].Durable!.Promised.Leader == stage.Servers[2].Id, "server 3 promises to itself");

        // Server 2 has the write, and is not told that it is committed: or it would say so itself.
        stage.Filter = static envelope => envelope.IsFrom(2) || (envelope.IsBetween(0, 1) && envelope.Message is not Message.Replicate)
            ? Delivery.Lost : Delivery.Normal;
        var write = stage.Put(0);
        stage.RunUntil(() => write.HasResult, "servers 1 and 2 commit");
        stage.Kill(0);
        stage.Servers[2].StopLeader(cleanly: false);
        stage.Filter = static _ => Delivery.Normal;
        stage.Lead(1);
        stage.RunUntil(() => stage.Servers[1].Leader?.Phase == LeaderPhase.Leading, "server 2 leads");
        stage.Finish();
    }

    /// <summary>
    /// Liar 17, with five servers. Server 3 promises to a leader that then sleeps, and loses its disk. Filled in an epoch that this leader
    /// has not promised, it makes the majority for a write there; and its promise from before the loss makes the majority of the
    /// sleeper, which knows nothing of that write.
    /// </summary>
    public static void PromiseFromBeforeTheLoss(ScenarioDriver stage)
    {
        stage.Begin(3);
        stage.Filter = static envelope => envelope.Message switch
        {
            Message.Refused when envelope.IsTo(3) => Delivery.Lost,
            Message.Prepare when envelope.IsBetween(0, 1) => Delivery.Held,
            Message.Prepare when envelope.IsFrom(0) && !envelope.IsBetween(0, 2) => Delivery.Lost,
            _ => Delivery.Normal,
        };
        stage.Lead(0);
        stage.RunUntil(
            () => stage.Servers[2].Durable!.Promised.Leader == stage.Servers[0].Id && stage.Held.Count > 0,
            "server 3 promises to server 1");
        stage.Run(2);
        stage.Servers[0].Pause();
        stage.Run(900); // Until the leader takes the sleeper for dead, so that it begins no epoch for the blank store.
        stage.LoseDisk(2);
        stage.TryRunUntil(() => stage.Servers[2].Durable!.Mode == StoreMode.Voter, 1_500);

        var filter = stage.Filter;
        stage.Filter = envelope => envelope.IsBetween(3, 1) ? Delivery.Lost : filter(envelope);
        var write = stage.Put(3);
        stage.TryRunUntil(() => write.HasResult, 1_500);
        stage.Release(static envelope => envelope.IsBetween(0, 1));
        stage.Run(5);
        stage.Servers[0].Resume();
        stage.Run(1_000);
        stage.Finish();
    }

    /// <summary>
    /// Liar 19. A leader is cut off and does not know yet that another one was elected and has committed; a client asks beside
    /// it.
    /// </summary>
    public static void ReadAtDeposedLeader(ScenarioDriver stage)
    {
        stage.Begin(0);
        stage.Filter = static envelope => envelope.IsFrom(0) || envelope.IsTo(0) ? Delivery.Lost : Delivery.Normal;
        stage.Lead(2);
        var write = stage.Put(2);
        stage.RunUntil(() => write.HasResult, "server 3 leads and commits", 1_800);
        stage.Get(0);
        stage.Run(150);
        stage.Finish();
    }

    /// <summary>
    /// Liar 19b. The answer to a question is late; meanwhile the server that asked is killed and starts again, and a value is written of
    /// which it hears nothing; then a client of the new run asks, and the old answer arrives.
    /// </summary>
    public static void ReadIndexOfEarlierIncarnation(ScenarioDriver stage)
    {
        stage.Begin(0);
        stage.Filter = static envelope =>
            envelope.IsBetween(0, 1) && envelope.Message is Message.ReadIndexed ? Delivery.Held : Delivery.Normal;
        stage.Get(1);
        stage.RunUntil(() => stage.Held.Count > 0, "the leader answers the first run");
        var late = stage.Held[0];
        stage.Kill(1);
        stage.Servers[1].Start();
        stage.RunUntil(() => stage.Servers[1].Replica!.Status.Ready, "the second run is ready");
        stage.Filter = static envelope => !envelope.IsBetween(0, 1) || envelope.Message is Message.Heartbeat ? Delivery.Normal
            : envelope.Message is Message.ReadIndexed ? Delivery.Held : Delivery.Lost;
        var write = stage.Put(0);
        stage.RunUntil(() => write.HasResult, "a value is written");
        stage.Get(1);
        stage.RunUntil(() => stage.Held.Count > 1, "the leader answers the second run");
        stage.Held.Remove(late);
        stage.Deliver(late);
        stage.Run(5);
        stage.Finish();
    }

    /// <summary>
    /// Two leaders bring a cluster to life. One never hears server 2, until that has acknowledged a write, lost its disk, and come back
    /// blank: now it has heard that every store is blank, if not at the same time.
    /// </summary>
    public static void StaleBootstrapObservation(ScenarioDriver stage)
    {
        stage.Cluster.Start();
        stage.Filter = static envelope => envelope.IsBetween(1, 2) ? Delivery.Lost : Delivery.Normal;
        stage.Lead(2);
        stage.Run(20);
        stage.Filter = static envelope =>
            envelope.IsBetween(1, 2) || (envelope.IsBetween(0, 2) && envelope.Message is Message.Replicate or Message.Heartbeat)
                ? Delivery.Lost : Delivery.Normal;
        stage.Lead(0);
        stage.RunUntil(() => stage.Servers.All(static server => server.Durable!.Mode == StoreMode.Voter), "all servers vote");
        var write = stage.Put(0);
        stage.RunUntil(() => write.HasResult, "servers 1 and 2 commit");

        stage.Filter = static envelope => envelope.IsFrom(0) || envelope.IsTo(0) ? Delivery.Lost : Delivery.Normal;
        stage.LoseDisk(1);
        stage.Run(3_000);
        stage.Finish();
    }

    private static void BringOldEntryToMajority(ScenarioDriver stage)
    {
        // (a) Server 1 leads; its entry reaches server 2.
        stage.Begin(0);
        stage.Filter = static envelope => envelope.IsFrom(0) && !envelope.IsBetween(0, 1) ? Delivery.Lost : Delivery.Normal;
        stage.Put(0);
        var common = stage.Servers[2].Durable!.Last;
        stage.RunUntil(
            () => stage.Servers[0].Durable!.Last != common && stage.Servers[1].Durable!.Last == stage.Servers[0].Durable!.Last,
            "servers 1 and 2 have an entry that the others have not");
        stage.Kill(0);

        // (b) Server 5 leads, by the promises of servers 3 and 4; its first entry stays with itself.
        stage.Filter = static envelope => envelope.IsBetween(4, 1) || (envelope.IsFrom(4) && envelope.Message is Message.Replicate)
            ? Delivery.Lost : Delivery.Normal;
        stage.Lead(4);
        stage.RunUntil(() => stage.Servers[4].Durable!.Last.Epoch.Leader == stage.Servers[4].Id, "server 5 leads and writes");
        stage.Kill(4);

        // (c) Server 1 leads again; its old entry reaches servers 3 and 4, and no entry of its new epoch leaves it.
        stage.Servers[0].Start();
        var old = stage.Servers[0].Durable!.Last;
        stage.Filter = envelope =>
            envelope.IsFrom(0) && envelope.Message is Message.Replicate replicate && HasBarrierBeyond(stage, envelope, replicate)
                ? Delivery.Lost : Delivery.Normal;
        stage.Lead(0);
        stage.RunUntil(
            () => stage.Servers[2].Durable!.Last == old && stage.Servers[3].Durable!.Last == old, "servers 3 and 4 have the old entry");
        stage.Run(700);
    }

    /// <summary>A probe that its receiver can only refuse, because it has not the entry before it, passes.</summary>
    private static bool HasBarrierBeyond(ScenarioDriver stage, Envelope envelope, Message.Replicate replicate) =>
        replicate.Entries.Any(entry => entry.Epoch == replicate.Epoch)
        && (envelope.Sent.To.Slot == 1 || stage.Servers[envelope.Sent.To.Slot].Memory!.Holds(replicate.Previous));

    private static void TakeOverAtServer5(ScenarioDriver stage)
    {
        stage.Filter = static _ => Delivery.Normal;
        stage.Servers[4].Start();
        stage.Lead(4);
        stage.RunUntil(() => stage.Servers[4].Leader?.Phase == LeaderPhase.Leading, "server 5 leads", 10_000);
    }
}
