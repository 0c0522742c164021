using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Members;
using AkkaKv.Server.Commands.Scaling;

namespace AkkaKv.Server.Tests.Commands.Scaling;

public sealed class ScaleLayoutTests
{
    private const string Ports = "cluster-port=4050 client-port=6379";

    private static readonly ScaleLayout Layout = new($"host=kv-{{shard}}-{{id}} {Ports}", Shards: 2, Replicas: 1);

    [Fact]
    public void Sick_members_leave_first_and_members_on_other_hosts_stay()
    {
        var listing = new MemberListing(
            "cluster", 1, [Member(1), Member(2, PeerCondition.Unreachable), Member(3), Member(4), Member(9, host: "elsewhere")]);

        Assert.Equal([2, 4, 3], Layout.SurplusOf(0, listing).Select(static member => member.Id));
    }

    [Fact]
    public void Shards_are_found_by_address_and_not_by_id()
    {
        var directory = ShardDirectory.Of(Shard("kv-0-1")) with
        {
            Shards = [Shard("kv-0-1"), Shard("kv-1-1") with { IsRemoved = true }, Shard("kv-2-1"), Shard("elsewhere"), Shard("kv-1-1")],
        };

        Assert.Equal([0, 4], Layout.StayingIn(directory));
        Assert.Equal([2], Layout.SurplusIn(directory));
        Assert.Empty(new ScaleLayout($"host=kv-0-{{id}} {Ports}", 1, 1).SurplusIn(directory));
    }

    private static ListedMember Member(int id, PeerCondition condition = PeerCondition.Healthy, string? host = null) =>
        new(id, $"host={host ?? $"kv-0-{id}"} {Ports}", RosterRole.Voter, Votes: true, WillVote: true) { Condition = condition };

    private static ShardListing Shard(string host) => new(ClusterId.None, [new(1, host, 6379, host, 4150)]);
}
