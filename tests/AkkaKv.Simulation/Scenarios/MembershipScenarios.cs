using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Checks;

namespace AkkaKv.Simulation.Scenarios;

/// <summary>Scenarios in which the servers change. Server 1 leads at the start.</summary>
internal static class MembershipScenarios
{
    /// <summary>A deposed leader still reaches two read replicas, with which it would be a majority of all members.</summary>
    public static void ReadAtLeaderWithReadReplicas(ScenarioDriver driver)
    {
        driver.Begin(0);
        Change(driver, voters: [1, 2, 3], readReplicas: [4, 5]);
        AwaitReady(driver);
        driver.Filter = Separating(1, 2);
        driver.Lead(1);
        var write = driver.Put(1);
        driver.RunUntil(() => write.HasResult, "server 2 leads and commits", 1_800);
        driver.Get(0);
        driver.Run(150);
        driver.Finish();
    }

    /// <summary>Server 3 misses the growth to five voters, and tries to lead with server 2: a majority of its own roster.</summary>
    public static void TakeoverWithStaleRoster(ScenarioDriver driver)
    {
        driver.Begin(0);
        driver.Filter = Separating(2);
        Change(driver, voters: [1, 2, 3, 4, 5]);
        driver.RunUntil(() => driver.Cluster.Roster.IsStable, "there are five voters");
        driver.Filter = Separating(1, 2);
        driver.Lead(2);
        driver.Run(10); // The first round is too low.
        driver.Lead(2);
        driver.Run(1_000);
        driver.Finish();
    }

    /// <summary>
    /// Server 3 is being removed, and is cut off after the joint epoch. Server 2 takes over before the next barrier is committed. Both
    /// remaining voters promise, so it waits for no lease.
    /// </summary>
    public static void TakeoverAfterTheJointEpoch(ScenarioDriver driver)
    {
        driver.Begin(0);
        Change(driver, voters: [1, 2]);
        var filling = driver.Servers[0].Leader!.Epoch;

        // The joint barrier is late, so that heartbeats have already gone back and forth when it commits.
        driver.Filter = envelope =>
            envelope.IsFrom(0) && envelope.Message is Message.Replicate m && m.Epoch > filling ? Delivery.Held : Delivery.Normal;
        driver.Run(190);
        var joint = driver.Servers[0].Leader!.Epoch;
        driver.Filter = envelope => envelope.IsTo(2) && envelope.Message.Epoch > joint ? Delivery.Lost : Delivery.Normal;
        driver.Release(static _ => true);
        driver.RunUntil(() => driver.Servers[1].Durable!.Last.Epoch > joint, "server 2 has the barrier without server 3");
        driver.Filter = Separating(2);
        driver.Lead(1);
        var write = driver.Put(1);
        driver.RunUntil(() => write.HasResult, "server 2 commits");
        driver.Finish();
    }

    /// <summary>The only voter loses its disk before a new server is filled. The cluster is lost, and must not come back empty.</summary>
    public static void EmptyStorageAfterAJoin(ScenarioDriver driver)
    {
        driver.Begin(0);
        driver.Filter = Separating(1);
        Change(driver, voters: [1, 2]);
        driver.Servers[0].Join(driver.Cluster.Roster);
        driver.Filter = static _ => Delivery.Normal;
        driver.Lead(1);
        driver.TryRunUntil(() => driver.Servers[1].Durable!.Mode == StoreMode.Voter, 2_000);
        if (driver.Servers[1].Durable!.Mode == StoreMode.Voter) throw new SafetyViolationException("M9: server 2 starts a new cluster");
    }

    /// <summary>Requests a change at server 1, and starts the new servers once the change has begun.</summary>
    public static void Change(ScenarioDriver driver, int[] voters, int[]? readReplicas = null)
    {
        driver.Run(200); // The leader learns that the feature level is committed.
        var (server, version) = (driver.Servers[0], driver.Cluster.Roster.Version);
        var members = voters.Concat(readReplicas ?? []).Select(id => new DesiredMember(id, "", voters.Contains(id)));
        var request = new ChangeMembers(new MembershipChange(version, [.. members]), Assert.Null);
        server.PostToReplica(() => server.Replica!.ChangeMembers(request));
        driver.RunUntil(() => driver.Cluster.Roster.Version > version, "the change begins");
        driver.Cluster.Administrator.StartNewMembers();
    }

    public static void AwaitReady(ScenarioDriver driver) =>
        driver.RunUntil(() => driver.Cluster.Members.All(static server => server.Replica!.Status.Ready), "all servers are ready");

    /// <summary>Returns a filter that separates some servers from the others.</summary>
    private static Func<Envelope, Delivery> Separating(params int[] ordinals) =>
        envelope =>
            ordinals.Contains(envelope.From.Ordinal) == ordinals.Contains(envelope.Sent.To.Ordinal) ? Delivery.Normal : Delivery.Lost;
}
