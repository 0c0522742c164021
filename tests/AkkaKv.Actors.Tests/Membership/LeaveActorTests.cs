using Akka.Actor;
using Akka.Remote;
using AkkaKv.Actors.Tests.Clustering;
using static AkkaKv.Actors.Tests.Clustering.BareCluster;

namespace AkkaKv.Actors.Tests.Membership;

public sealed class LeaveActorTests
{
    [Fact]
    public async Task Shutdown_does_not_wait_for_a_member_that_has_died()
    {
        await using var servers = new BareCluster(3);
        var leaving = servers.Start(0, hocon: "akka.coordinated-shutdown.phases.cluster-exiting.timeout = 1h");
        var dead = servers.Start(1);
        await JoinAsync(leaving, dead);
        leaving.ActorOf(Props.Create<LeaveActor>());
        SingletonPlacement.InOwnCluster.Start(leaving, leaving.DeadLetters, servers.Addresses.Length);
        await ((IRemoteActorRefProvider)((ExtendedActorSystem)dead).Provider).Transport.Shutdown();

        var shutdown = CoordinatedShutdown.Get(leaving).Run(CoordinatedShutdown.ClrExitReason.Instance);

        Assert.Same(shutdown, await Task.WhenAny(shutdown, Task.Delay(Wait.Timeout)));
    }
}
