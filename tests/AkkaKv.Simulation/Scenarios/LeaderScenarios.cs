using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Checks;

namespace AkkaKv.Simulation.Scenarios;

/// <summary>Scenarios with successive leaders, each based on a counterexample from the model.</summary>
internal static class LeaderScenarios
{
    /// <summary>
    /// Mutant 5: figure 8 of the Raft paper, with five servers and four epochs. Server 1 leads again and replicates its old entry to a
    /// majority, but no entry of its new epoch. Then server 5, whose last entry is from the epoch in between, takes over.
    /// </summary>
    public static void Figure8(ScenarioDriver driver)
    {
        BringOldEntryToMajority(driver);
        driver.Kill(0);
        TakeOverAtServer5(driver);
        driver.Finish();
    }

    /// <summary>
    /// Figure 8, case (e): the barrier of server 1's new epoch also reaches the majority, and commits the entries before it.
    /// </summary>
    public static void Figure8WithBarrier(ScenarioDriver driver)
    {
        BringOldEntryToMajority(driver);
        var old = driver.Servers[2].Durable!.Last;
        driver.Filter = static envelope => envelope.IsFrom(4) || envelope.IsTo(4) ? Delivery.Lost : Delivery.Normal;
        driver.RunUntil(() => old.Index < driver.Cluster.Checks.Visible.Index, "the barrier commits");
        driver.Kill(0);
        TakeOverAtServer5(driver);
        driver.Finish();
        if (driver.Cluster.Checks.PositionOf(old.Index) != old) throw new ScenarioFailedException("the old entry is not in the log");
    }

    /// <summary>
    /// Mutant 6. Server 3 has promised a later epoch that no other server knows, and so misses a write that the other two commit. Then
    /// server 2, which has the write, takes over with the promise of server 3.
    /// </summary>
    public static void LatePromiseWithOldLog(ScenarioDriver driver)
    {
        driver.Begin(0);
        driver.Filter = static envelope => envelope.IsFrom(2) ? Delivery.Lost : Delivery.Normal;
        driver.Lead(2);
        driver.RunUntil(() => driver.Servers[2].Durable!.Promised.Leader == driver.Servers[2].Id, "server 3 promises to itself");

        // Server 2 receives the write but not the commit index, which it would otherwise report.
        driver.Filter = static envelope => envelope.IsFrom(2) || (envelope.IsBetween(0, 1) && envelope.Message is not Message.Replicate)
            ? Delivery.Lost : Delivery.Normal;
        var write = driver.Put(0);
        driver.RunUntil(() => write.HasResult, "servers 1 and 2 commit");
        driver.Kill(0);
        driver.Servers[2].StopLeader(cleanly: false);
        driver.Filter = static _ => Delivery.Normal;
        driver.Lead(1);
        driver.RunUntil(() => driver.Servers[1].Leader?.Phase == LeaderPhase.Leading, "server 2 leads");
        driver.Finish();
    }

    /// <summary>
    /// Mutant 7. Server 1 is cut off with a long tail that it cannot commit. Server 2 commits a shorter log in a later epoch. Then server 1
    /// takes over with the promise of server 3.
    /// </summary>
    public static void LongLogOfAnOldEpoch(ScenarioDriver driver)
    {
        driver.Begin(0);
        driver.Filter = static envelope => envelope.IsFrom(0) || envelope.IsTo(0) ? Delivery.Lost : Delivery.Normal;
        for (var i = 0; i < 3; i++)
        {
            driver.Put(0);
            driver.Run(5);
        }

        driver.Lead(1);
        driver.RunUntil(() => driver.Cluster.Checks.Visible.Epoch.Leader.Ordinal == 1, "server 2 commits its barrier");
        driver.Kill(1);
        driver.Filter = static _ => Delivery.Normal;
        driver.RunUntil(() => driver.Cluster.Checks.Visible.Epoch.Leader.Ordinal == 0, "server 1 commits again");
        driver.Finish();
    }

    /// <summary>
    /// Mutant 17, with five servers. Server 3 promises to a leader that is then paused, and loses its disk. It is reseeded in an epoch that
    /// the paused leader's server has not promised, and completes the majority for a write. Its promise from before the loss then completes
    /// the majority of the paused leader, which lacks that write.
    /// </summary>
    public static void PromiseFromBeforeTheLoss(ScenarioDriver driver)
    {
        driver.Begin(3);
        driver.Filter = static envelope => envelope.Message switch
        {
            Message.Refused when envelope.IsTo(3) => Delivery.Lost,
            Message.Prepare when envelope.IsBetween(0, 1) => Delivery.Held,
            Message.Prepare when envelope.IsFrom(0) && !envelope.IsBetween(0, 2) => Delivery.Lost,
            _ => Delivery.Normal,
        };
        driver.Lead(0);
        driver.RunUntil(
            () => driver.Servers[2].Durable!.Promised.Leader == driver.Servers[0].Id && driver.Held.Count > 0,
            "server 3 promises to server 1");
        driver.Run(2);
        driver.Servers[0].Pause();
        driver.Run(900); // Until the leader considers the paused server dead, and so starts no epoch for the uninitialized storage.
        driver.LoseDisk(2);
        driver.TryRunUntil(() => driver.Servers[2].Durable!.Mode == StoreMode.Voter, 1_500);

        var filter = driver.Filter;
        driver.Filter = envelope => envelope.IsBetween(3, 1) ? Delivery.Lost : filter(envelope);
        var write = driver.Put(3);
        driver.TryRunUntil(() => write.HasResult, 1_500);
        driver.Release(static envelope => envelope.IsBetween(0, 1));
        driver.Run(5);
        driver.Servers[0].Resume();
        driver.Run(1_000);
        driver.Finish();
    }

    /// <summary>
    /// Mutant 19. A partitioned leader does not yet know that another leader has committed a write. A client reads at its server.
    /// </summary>
    public static void ReadAtDeposedLeader(ScenarioDriver driver)
    {
        driver.Begin(0);
        driver.Filter = static envelope => envelope.IsFrom(0) || envelope.IsTo(0) ? Delivery.Lost : Delivery.Normal;
        driver.Lead(2);
        var write = driver.Put(2);
        driver.RunUntil(() => write.HasResult, "server 3 leads and commits", 1_800);
        driver.Get(0);
        driver.Run(150);
        driver.Finish();
    }

    /// <summary>
    /// Mutant 19b. The reply to a read index request is delayed. Meanwhile the requesting server restarts and misses a write. Then a client
    /// reads at the restarted server, and the old reply arrives.
    /// </summary>
    public static void ReadIndexOfEarlierIncarnation(ScenarioDriver driver)
    {
        driver.Begin(0);
        driver.Filter = static envelope =>
            envelope.IsBetween(0, 1) && envelope.Message is Message.ReadIndexed ? Delivery.Held : Delivery.Normal;
        driver.Get(1);
        driver.RunUntil(() => driver.Held.Count > 0, "the leader replies to the first incarnation");
        var late = driver.Held[0];
        driver.Filter = static _ => Delivery.Normal;
        driver.Kill(1);
        driver.Servers[1].Start();
        driver.RunUntil(() => driver.Servers[1].Replica!.Status.Ready, "the second incarnation is ready");
        driver.Filter = static envelope => !envelope.IsBetween(0, 1) || envelope.Message is Message.Heartbeat ? Delivery.Normal
            : envelope.Message is Message.ReadIndexed ? Delivery.Held : Delivery.Lost;
        var write = driver.Put(0);
        driver.RunUntil(() => write.HasResult, "a value is written");
        driver.Get(1);
        driver.RunUntil(() => driver.Held.Count > 1, "the leader replies to the second incarnation");
        driver.Held.Remove(late);
        driver.Deliver(late);
        driver.Run(5);
        driver.Finish();
    }

    /// <summary>
    /// Two leaders bootstrap a cluster. One of them receives nothing from server 2 until that server has acknowledged a write and lost its
    /// disk. That leader has now seen every replica uninitialized, although not at the same time.
    /// </summary>
    public static void StaleBootstrapObservation(ScenarioDriver driver)
    {
        driver.Cluster.Start();
        driver.Filter = static envelope => envelope.IsBetween(1, 2) ? Delivery.Lost : Delivery.Normal;
        driver.Lead(2);
        driver.Run(20);
        driver.Filter = static envelope =>
            envelope.IsBetween(1, 2) || (envelope.IsBetween(0, 2) && envelope.Message is Message.Replicate or Message.Heartbeat)
                ? Delivery.Lost : Delivery.Normal;
        driver.Lead(0);
        driver.RunUntil(() => driver.Servers.All(static server => server.Durable!.Mode == StoreMode.Voter), "all servers vote");
        var write = driver.Put(0);
        driver.RunUntil(() => write.HasResult, "servers 1 and 2 commit");

        driver.Filter = static envelope => envelope.IsFrom(0) || envelope.IsTo(0) ? Delivery.Lost : Delivery.Normal;
        driver.LoseDisk(1);
        driver.Run(3_000);
        driver.Finish();
    }

    /// <summary>
    /// Server 2 replaces a dead leader, but first has to fetch an entry from server 3, which takes 250 ms. Server 3 receives no heartbeat
    /// meanwhile, and must nevertheless leave it alone.
    /// </summary>
    public static void SlowAdoption(ScenarioDriver driver)
    {
        driver.Begin(0);
        driver.Filter = static envelope =>
            envelope.IsBetween(0, 1) && envelope.Message is Message.Replicate ? Delivery.Lost
            : envelope.Message is Message.Fetched ? Delivery.Held : Delivery.Normal;
        driver.Put(0);
        driver.Run(10);
        driver.Kill(0);
        driver.Servers[1].StartLeader();
        driver.Servers[2].StartLeader();
        driver.RunUntil(() => driver.Servers[1].Leader!.Phase == LeaderPhase.Adopting, "server 2 takes over");
        driver.Run(250);
        if (driver.Servers[2].Leader!.Phase != LeaderPhase.Dormant) throw new SafetyViolationException("I13: server 3 deposes server 2");
        driver.Finish();
    }

    /// <summary>The leader dies, and the singleton does not move. One of the two standbys must take over.</summary>
    public static void LeaderDiesWithTheSingleton(ScenarioDriver driver)
    {
        driver.Begin(0);
        driver.Servers[1].StartLeader();
        driver.Servers[2].StartLeader();
        driver.Kill(0);
        var write = driver.Put(1);
        if (!driver.TryRunUntil(() => write.HasResult, 1_100)) throw new SafetyViolationException("I12: no standby has taken over");
        driver.Finish();
    }

    /// <summary>The singleton moves to server 2, which cannot reach server 3. The standby on server 1 reaches both, and stays.</summary>
    public static void SingletonBehindACutLink(ScenarioDriver driver)
    {
        driver.Begin(0);
        driver.Filter = static envelope => envelope.IsBetween(1, 2) || envelope.IsBetween(2, 1) ? Delivery.Lost : Delivery.Normal;
        driver.Servers[0].SetSingleton(false);
        driver.Servers[1].StartLeader();
        driver.Servers[1].SetSingleton(true);
        driver.Run(5_000);
        if (!driver.Servers[2].Replica!.Status.Ready) throw new SafetyViolationException("I13: a hand-over has cut server 3 off");
        driver.Finish();
    }

    private static void BringOldEntryToMajority(ScenarioDriver driver)
    {
        // (a) Server 1 leads; its entry reaches only server 2.
        driver.Begin(0);
        driver.Filter = static envelope => envelope.IsFrom(0) && !envelope.IsBetween(0, 1) ? Delivery.Lost : Delivery.Normal;
        driver.Put(0);
        var common = driver.Servers[2].Durable!.Last;
        driver.RunUntil(
            () => driver.Servers[0].Durable!.Last != common && driver.Servers[1].Durable!.Last == driver.Servers[0].Durable!.Last,
            "only servers 1 and 2 have the entry");
        driver.Kill(0);

        // (b) Server 5 leads with the promises of servers 3 and 4; its first entry is not replicated.
        driver.Filter = static envelope => envelope.IsBetween(4, 1) || (envelope.IsFrom(4) && envelope.Message is Message.Replicate)
            ? Delivery.Lost : Delivery.Normal;
        driver.Lead(4);
        driver.RunUntil(() => driver.Servers[4].Durable!.Last.Epoch.Leader == driver.Servers[4].Id, "server 5 leads and writes");
        driver.Kill(4);

        // (c) Server 1 leads again; its old entry reaches servers 3 and 4, but no entry of its new epoch does.
        driver.Servers[0].Start();
        var old = driver.Servers[0].Durable!.Last;
        driver.Filter = envelope =>
            envelope.IsFrom(0) && envelope.Message is Message.Replicate replicate && HasBarrierBeyond(driver, envelope, replicate)
                ? Delivery.Lost : Delivery.Normal;
        driver.Lead(0);
        driver.RunUntil(
            () => driver.Servers[2].Durable!.Last == old && driver.Servers[3].Durable!.Last == old, "servers 3 and 4 have the old entry");
        driver.Run(700);
    }

    /// <summary>
    /// Returns whether the receiver would accept an entry of the new epoch. A probe that it must reject for lack of the previous entry does
    /// not count.
    /// </summary>
    private static bool HasBarrierBeyond(ScenarioDriver driver, Envelope envelope, Message.Replicate replicate) =>
        replicate.Entries.Any(entry => entry.Epoch == replicate.Epoch)
        && (envelope.Sent.To.Ordinal == 1 || driver.Servers[envelope.Sent.To.Ordinal].Memory!.Holds(replicate.Previous));

    private static void TakeOverAtServer5(ScenarioDriver driver)
    {
        driver.Filter = static _ => Delivery.Normal;
        driver.Servers[4].Start();
        driver.Lead(4);
        driver.RunUntil(() => driver.Servers[4].Leader?.Phase == LeaderPhase.Leading, "server 5 leads", 10_000);
    }
}
