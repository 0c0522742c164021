using Akka.Cluster;
using AkkaKv.Actors.Tests.Clustering;
using AkkaKv.Core;
using static AkkaKv.Actors.Tests.Clustering.BareCluster;

namespace AkkaKv.Actors.Tests.Membership;

public sealed class DowningActorTests
{
    [Fact]
    public void Only_a_server_that_no_server_hears_is_silent() => Assert.Equal(
        [PeerCondition.Unreachable],
        Enum.GetValues<PeerCondition>().Where(condition => DowningActor.IsSilent(Ready(PeerCondition.Healthy, condition), ordinal: 1)));

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    public void Only_a_ready_replica_finds_a_member_silent(int ordinal)
    {
        var status = Ready(PeerCondition.Unreachable);

        Assert.True(DowningActor.IsSilent(status, ordinal));
        Assert.False(DowningActor.IsSilent(status with { Ready = false }, ordinal));
        Assert.False(DowningActor.IsSilent(null, ordinal));
    }

    [Fact]
    public async Task Unreachable_member_is_downed_only_after_uninterrupted_silence()
    {
        await using var servers = new BareCluster(3);
        var (polls, isSilent) = (0, false);
        var first = servers.Start(0, () =>
        {
            var isUnheard = Interlocked.Increment(ref polls) % 2 == 1 || Volatile.Read(ref isSilent);
            return Ready(PeerCondition.Healthy, isUnheard ? PeerCondition.Unreachable : PeerCondition.CutOff);
        });
        var second = servers.Start(1);
        await JoinAsync(first, second);
        var member = Cluster.Get(first).State.Members.Single(member => member.Address.Equals(servers.Addresses[1]));
        var downing = first.ActorOf(DowningActor.Props(SetupOf(first)));

        downing.Tell(new ClusterEvent.UnreachableMember(member), null);
        await Wait.UntilAsync(() => Volatile.Read(ref polls) >= 5, "the actor has polled for longer than down-after");
        Assert.Equal(MemberStatus.Up, Cluster.Get(second).SelfMember.Status);

        Volatile.Write(ref isSilent, true);
        await second.WhenTerminated.WaitAsync(Wait.Timeout);
    }
}
