using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Checks;

namespace AkkaKv.Simulation.Scenarios;

/// <summary>Scenarios in which empty servers start at an address of a cluster that has grown from one server (R15, M9).</summary>
internal static class BootstrapScenarios
{
    /// <summary>One claimed server keeps three from bootstrapping, also after its claimant is gone, until an operator insists.</summary>
    public static void ClaimedAtTheStart(ScenarioDriver driver)
    {
        var second = AtFirstServer(driver, servers: 3, BootstrapMode.Automatic);
        second.IsReachable = false;
        for (var ordinal = 0; ordinal < 3; ordinal++) second.Start(ordinal);
        driver.Run(500);
        second.IsReachable = true;
        second.ExpectNoBootstrap();
        second.IsReachable = false;
        second.Init(0);
        second.ExpectNoBootstrap();

        second.IsReachable = true;
        second.Init(0, isForced: true);
        second.AwaitServing();
        second.ExpectServing(true);
    }

    /// <summary>No claim arrives. An <c>init</c> that gave up on a missing server has no effect when that one consents later.</summary>
    public static void UnreachableWithBootstrapOff(ScenarioDriver driver)
    {
        var second = AtFirstServer(driver, servers: 3, BootstrapMode.OnInit);
        second.IsReachable = false;
        second.Start(0);
        second.Start(1);
        second.Init(0);
        second.Init(1);
        second.ExpectNoBootstrap();
        second.Start(2);
        second.Init(2);
        second.ExpectNoBootstrap();

        for (var ordinal = 0; ordinal < 3; ordinal++) second.Init(ordinal);
        second.AwaitServing();
        second.IsReachable = true;
        second.ExpectServing(true);
    }

    /// <summary>The only server of a store discards its files. It stays empty, also after a restart and an <c>init</c>.</summary>
    public static void DiscardedData(ScenarioDriver driver)
    {
        var second = AtFirstServer(driver, servers: 1, BootstrapMode.Automatic);
        var server = second.Servers[0];
        second.IsReachable = false;
        second.Start(0);
        second.AwaitServing();
        server.Kill();
        server.DamageIdentity();
        server.Start();
        driver.RunUntil(() => server.IsUp, "the server discards its files");

        second.Start(0);
        second.Init(0);
        second.ExpectNoBootstrap();
    }

    /// <summary>The claim arrives after the bootstrap. The store yields across restarts, until an operator confirms it.</summary>
    public static void ClaimedAfterTheBootstrap(ScenarioDriver driver)
    {
        var second = AtFirstServer(driver, servers: 1, BootstrapMode.Automatic);
        second.IsReachable = false;
        second.Start(0);
        second.AwaitServing();
        second.Start(0);
        second.AwaitServing();
        second.IsReachable = true;
        second.ExpectServing(false);
        second.IsReachable = false;
        second.Start(0);
        second.Init(0);
        second.ExpectServing(false);

        second.IsReachable = true;
        second.Init(0, isForced: true);
        second.ExpectServing(true);
        second.Start(0);
        second.ExpectServing(true);
    }

    /// <summary>The empty servers have the ordinals of the existing ones, which run a release that sends no claims.</summary>
    public static void ReachedWithMatchingOrdinals(ScenarioDriver driver)
    {
        var second = AtFirstServer(driver, servers: 3, BootstrapMode.Automatic);
        second.Accepts = static message => message is not Message.ClaimMember;
        for (var ordinal = 0; ordinal < 3; ordinal++) second.Start(ordinal);
        second.ExpectNoBootstrap();
    }

    /// <summary>The second store has the ordinals of the existing one, which reaches it only after its bootstrap.</summary>
    public static void ClaimedLateWithMatchingOrdinals(ScenarioDriver driver)
    {
        var second = AtFirstServer(driver, servers: 3, BootstrapMode.Automatic);
        (second.Accepts, second.IsReachable) = (static _ => true, false);
        for (var ordinal = 0; ordinal < 3; ordinal++) second.Start(ordinal);
        second.AwaitServing();
        second.IsReachable = true;
        second.ExpectServing(false);

        for (var ordinal = 0; ordinal < 3; ordinal++) second.Init(ordinal, isForced: true);
        second.AwaitServing();
        second.ExpectServing(true);
    }

    /// <summary>Two clusters have bootstrapped with the same configuration, so nobody can tell which is intended.</summary>
    public static void TwoUnconfirmedStoresOfTheSameServers(ScenarioDriver driver)
    {
        driver.Begin(1);
        var second = new SecondStore(driver, address: 0, servers: 3, BootstrapMode.Automatic) { Accepts = static _ => true };
        for (var ordinal = 0; ordinal < 3; ordinal++) second.Start(ordinal);
        second.ExpectNoBootstrap();
        second.IsReachable = false;
        driver.RunUntil(() => second.Serves, "the claim lapses", 15_000);
        second.IsReachable = true;
        second.ExpectServing(true);
    }

    /// <summary>An operator gives the address of an unrelated store to a new member, or moves a voter there.</summary>
    public static void TypingError(ScenarioDriver driver, bool movesVoter)
    {
        Grow(driver);
        var (leader, version) = (driver.Servers[0], driver.Cluster.Roster.Version);
        DesiredMember[] mistaken = movesVoter ? [new(3, "mistyped", true)] : [new(3, "", true), new(4, "mistyped", true)];
        var change = new MembershipChange(version, [new(1, "", true), new(2, "", true), .. mistaken]);
        leader.PostToReplica(() => leader.Replica!.ChangeMembers(new ChangeMembers(change, Assert.Null)));
        driver.RunUntil(() => driver.Cluster.Roster.Version > version, "the address is listed");
        driver.Run(100);

        // Until here, the moved voter has answered what was sent to its old address.
        var second = new SecondStore(driver, address: movesVoter ? 2 : 3, servers: 1, BootstrapMode.Automatic) { IsReachable = false };
        second.Start(0);
        second.AwaitServing();
        second.IsReachable = true;
        second.ExpectServing(true);

        Restart(driver, 1);
        driver.Run(11_000);
        second.ExpectServing(true);
    }

    /// <summary>Server 3 has become a read replica. It loses its disk, and is up before the only server that returns.</summary>
    public static void ReadReplicaAfterAPowerFailure(ScenarioDriver driver)
    {
        Grow(driver);
        Settle(driver, voters: [1, 2], readReplicas: [3]);
        var second = new SecondStore(driver, address: 2, servers: 1, BootstrapMode.Automatic);
        driver.Kill(0);
        driver.Kill(1);
        second.Start(0);
        second.AwaitServing();

        Restart(driver, 1);
        driver.Run(10_000);
        second.ExpectServing(false);
    }

    /// <summary>Server 3 is removed while server 4 is down, and its machine gets a new store. Server 4 then returns.</summary>
    public static void RemovedWhileAMemberWasDown(ScenarioDriver driver)
    {
        Grow(driver);
        Settle(driver, voters: [1, 2, 3], readReplicas: [4]);
        driver.Kill(3);
        Settle(driver, voters: [1, 2], readReplicas: [4]);
        var second = new SecondStore(driver, address: 2, servers: 1, BootstrapMode.Automatic) { IsReachable = false };
        second.Start(0);
        second.AwaitServing();

        second.IsReachable = true;
        Restart(driver, 3);
        driver.Run(11_000);
        second.ExpectServing(true);
    }

    /// <summary>Server 3 runs with only its configuration when it is added. The leader's snapshot is from before that.</summary>
    public static void StartedBeforeItIsAdded(ScenarioDriver driver)
    {
        driver.Begin(0);
        MembershipScenarios.Change(driver, voters: [1], readReplicas: [2]);
        MembershipScenarios.AwaitReady(driver);
        var third = driver.Servers[2];
        third.Join(Roster.Configured(3));
        MembershipScenarios.Change(driver, voters: [1], readReplicas: [2, 3]);
        driver.Run(8_000);
        if (third.Replica?.Status.Roster?.Find(third.Id) is null)
            throw new SafetyViolationException("M9: a member believes it was removed");

        third.StartLeader();
        driver.RunUntil(() => third.Replica!.Status.Ready, "server 3 learns the roster and is seeded", 30_000);
    }

    private static SecondStore AtFirstServer(ScenarioDriver driver, int servers, BootstrapMode mode)
    {
        Grow(driver);
        var second = new SecondStore(driver, address: 0, servers, mode);
        driver.Lead(1);
        return second;
    }

    private static void Grow(ScenarioDriver driver)
    {
        driver.Begin(0);
        Settle(driver, voters: [1, 2, 3]);
        MembershipScenarios.AwaitReady(driver);
    }

    private static void Settle(ScenarioDriver driver, int[] voters, int[]? readReplicas = null)
    {
        MembershipScenarios.Change(driver, voters, readReplicas);
        driver.RunUntil(() => driver.Cluster.Roster.IsStable, "the change is complete", 15_000);
        driver.Run(2_000);
    }

    /// <summary>Restarts a server with the last roster that it knew to be committed.</summary>
    private static void Restart(ScenarioDriver driver, int ordinal)
    {
        var server = driver.Servers[ordinal];
        server.Rejoin(server.Replica?.Status.Roster ?? server.Membership.Hint);
        server.StartLeader();
    }
}
