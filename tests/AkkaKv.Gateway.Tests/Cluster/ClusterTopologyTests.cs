using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Cluster;

namespace AkkaKv.Gateway.Tests.Cluster;

public sealed class ClusterTopologyTests
{
    /// <summary>Shard 1 has received slots in two moves, shard 2 has none yet, shard 3 is removed and shard 4 has not joined.</summary>
    private static readonly ShardDirectory Deployment = ShardDirectory.Of(Listing(0)) with
    {
        Shards = [Listing(0), Listing(1), Listing(2), Listing(3) with { IsRemoved = true }, Listing(4) with { Version = 0 }],
        Slots = SlotMap.Initial.Assign(SlotSet.Parse("0-9,500")!, new SlotOwner(1, 1)).Assign(SlotSet.Parse("10-99")!, new SlotOwner(1, 2)),
    };

    [Fact]
    public void Primaries_list_their_slots_in_maximal_ranges()
    {
        var topology = ClusterTopology.Of(new ShardState(1, Deployment), Listing(1), self: 1);

        Assert.Equal(
            [
                "host0:7001@4001 master - 0 0 0 connected 100-499 501-16383", "host1:7001@4001 myself,master - 0 0 2 connected 0-99 500",
                "host2:7001@4001 master - 0 0 0 connected",
            ],
            topology.Shards.Select(shard => TopologyReplies.LineOf(shard.Primary, topology)[41..]));
        Assert.Contains("cluster_known_nodes:6\r\ncluster_size:2\r\ncluster_current_epoch:2\r\n", TopologyReplies.InfoOf(topology));
    }

    [Fact]
    public void Own_shard_has_its_current_primary_before_the_directory_does()
    {
        var listed = ClusterTopology.Of(new ShardState(0, Deployment), Listing(0), self: 1);
        var current = ClusterTopology.Of(new ShardState(1, Deployment), Listing(1) with { Servers = [.. Listing(1).Servers.Reverse()] }, 1);

        Assert.Equal([1, 2, 1], current.Shards.Select(shard => shard.Primary.Server.Id));
        Assert.False(current.Self!.IsPrimary);
        Assert.Equal(listed.Nodes.Select(node => node.Id).Order(), current.Nodes.Select(node => node.Id).Distinct().Order());
    }

    [Fact]
    public void Removed_shard_still_lists_itself()
    {
        var topology = ClusterTopology.Of(new ShardState(3, Deployment), Listing(3), self: 2);

        Assert.Equal("host3:7002", topology.Self!.Server.ClientAddress);
        Assert.True(topology.Own.Slots.IsEmpty);
    }

    /// <summary>Clients and operators keep node ids across upgrades.</summary>
    [Fact]
    public void Node_id_does_not_change_between_releases() =>
        Assert.Equal("8e2603b4e2ac82ab204dbdfa1c16c4604582d33c", ClusterTopology.NodeIdOf(Listing(1).Cluster, 2));

    private static ShardListing Listing(int shard) => new(
        new ClusterId(new Guid(shard, 0, 0, new byte[8])),
        [.. Enumerable.Range(1, 2).Select(id => new ShardServer(id, $"host{shard}", 7000 + id, "peer", 4000 + id))])
    {
        Version = 1,
    };
}
