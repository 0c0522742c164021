using Akka.Cluster;
using AkkaKv.Actors.Tests.Clustering;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

using static AkkaKv.Actors.Tests.Clustering.BareCluster;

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
    public void Leader_is_the_first_seed_and_others_wait_their_turn(byte ordinal, StoreMode mode, int? leader, int seconds, bool isFirst)
    {
        var status = StatusOf(ordinal) with { Mode = mode, Leader = leader is { } known ? new ReplicaId((byte)known) : null };

        Assert.Equal(isFirst, JoinActor.ShouldBeFirstSeed(status, TimeSpan.FromSeconds(seconds)));
    }

    [Theory]
    [InlineData(1, StoreMode.Voter, true)]
    [InlineData(1, StoreMode.Blank, false)]
    [InlineData(0, StoreMode.Voter, false)]
    public void Only_an_initialized_voter_starts_a_cluster_whose_servers_have_changed(byte ordinal, StoreMode mode, bool isFirst)
    {
        var demotion = new MembershipChange(0, [new(1, "", IsVoter: false), new(2, "", IsVoter: true)]);
        var status = StatusOf(ordinal) with { Mode = mode, Roster = demotion.Begin(Roster.Configured(2)).EnterJoint().LeaveJoint() };

        Assert.Equal(isFirst, JoinActor.ShouldBeFirstSeed(status, TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public async Task Cluster_forms_at_the_standby_leader_while_the_first_server_is_down()
    {
        await using var servers = new BareCluster(3);
        var follower = servers.Start(1, () => StatusOf(1) with { Leader = new ReplicaId(2) });
        var leader = servers.Start(2, () => StatusOf(2) with { Leader = new ReplicaId(2) });

        follower.ActorOf(JoinActor.Props(SetupOf(follower)));
        leader.ActorOf(JoinActor.Props(SetupOf(leader)));

        await AllUpAsync(follower, leader);
        Assert.Equal(servers.Addresses[2], Cluster.Get(follower).State.Members.Min(Member.AgeOrdering)!.Address);
    }
}
