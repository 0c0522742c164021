using Akka.Cluster;
using AkkaKv.Actors.Tests.Clustering;
using AkkaKv.Core;
using static AkkaKv.Actors.Tests.Membership.MembershipCluster;

namespace AkkaKv.Actors.Tests.Membership;

public sealed class JoinActorTests
{
    [Theory]
    [InlineData(0, StoreMode.Blank, null, 0, true)]
    [InlineData(1, StoreMode.Blank, null, 4, false)]
    [InlineData(1, StoreMode.Blank, null, 5, true)]
    [InlineData(2, StoreMode.Voter, 2, 0, true)]
    [InlineData(0, StoreMode.Voter, 2, 59, false)]
    [InlineData(0, StoreMode.Voter, null, 59, false)]
    [InlineData(0, StoreMode.Voter, null, 60, true)]
    [InlineData(2, StoreMode.Voter, null, 69, false)]
    public void Leader_is_the_first_seed_and_others_wait_their_turn(byte slot, StoreMode mode, int? leader, int seconds, bool isFirst)
    {
        var status = StatusOf(slot) with { Mode = mode, Leader = leader is { } known ? new ReplicaId((byte)known) : null };

        Assert.Equal(isFirst, JoinActor.ShouldBeFirstSeed(status, TimeSpan.FromSeconds(seconds)));
    }

    [Fact]
    public async Task Cluster_forms_at_the_standby_leader_while_the_first_server_is_down()
    {
        await using var servers = new MembershipCluster();
        var follower = servers.Start(1, () => StatusOf(1) with { Leader = new ReplicaId(2) });
        var leader = servers.Start(2, () => StatusOf(2) with { Leader = new ReplicaId(2) });

        follower.ActorOf(JoinActor.Props(SetupOf(follower)));
        leader.ActorOf(JoinActor.Props(SetupOf(leader)));

        await BareCluster.AllUpAsync(follower, leader);
        Assert.Equal(servers.Addresses[2], Cluster.Get(follower).State.Members.Min(Member.AgeOrdering)!.Address);
    }
}
