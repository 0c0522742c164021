using Akka.Actor;
using AkkaKv.Actors.Tests.Clustering;
using AkkaKv.Core;
using static AkkaKv.Actors.Tests.Clustering.BareCluster;

namespace AkkaKv.Actors.Tests.Membership;

public sealed class PresenceTests
{
    private static readonly ReplicaId First = new(0);
    private static readonly ReplicaId Second = new(1);

    [Fact]
    public void Presence_has_the_three_bytes_of_earlier_releases()
    {
        Assert.Equal([1, 2, 1], new Presence(Second, 2).ToBytes());
        Assert.Equal(new Presence(Second, 0), Presence.FromBytes([1, 0, 0], servers: 3));
        Assert.Null(Presence.FromBytes([3, 0, 0], servers: 3));
        Assert.Null(Presence.FromBytes([1, 0], servers: 3));
    }

    [Fact]
    public void Only_an_unbroken_series_of_reports_from_one_server_confirms_a_split()
    {
        var split = new SplitDetector(3);

        Assert.All([0, 1, 2, 5, 6, 7, 8, 9], second => Assert.False(split.Confirms(First, At(second))));
        Assert.False(split.Confirms(Second, At(10)));
        Assert.True(split.Confirms(First, At(10)));
    }

    [Fact]
    public async Task Member_of_the_smaller_of_two_clusters_downs_itself()
    {
        await using var servers = new BareCluster(3);
        ActorSystem[] systems = [servers.Start(0), servers.Start(1), servers.Start(2)];
        await Task.WhenAll(JoinAsync(systems[0]), JoinAsync(systems[1], systems[2]));
        var shutdown = CoordinatedShutdown.Get(systems[0]);

        foreach (var system in systems)
            system.ActorOf(PresenceActor.Props(SetupOf(system)), PresenceActor.Name);

        await systems[0].WhenTerminated.WaitAsync(Wait.Timeout);
        Assert.IsType<CoordinatedShutdown.ClusterDowningReason>(shutdown.ShutdownReason);
        await AllUpAsync(systems[1], systems[2]);
    }

    private static Instant At(int second) => default(Instant) + TimeSpan.FromSeconds(second);
}
