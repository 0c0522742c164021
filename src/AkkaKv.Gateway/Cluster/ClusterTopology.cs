using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Cluster;

/// <summary>The deployment as a Redis Cluster, seen from one server: each shard is a primary with replicas.</summary>
/// <param name="Shards">The shards that clients may connect to, in the order of their ids.</param>
/// <param name="Own">The shard of this server.</param>
/// <param name="Self">This server; null if it is no longer a member of its shard.</param>
internal sealed record ClusterTopology(ImmutableArray<ClusterShard> Shards, ClusterShard Own, ClusterNode? Self)
{
    private const int IdBytes = 20;

    /// <summary>Returns the topology; null while the server does not know which servers of its own shard serve clients.</summary>
    public static ClusterTopology? Of(CommandContext context)
    {
        var gateway = context.Gateway;
        var reachedAt = context.Client.LocalHost;
        if (gateway.Topology.OwnListing is not { } own)
            return null;
        var servers = own.Servers.Select(server => server with { ClientHost = ServerListing.HostFor(server.ClientHost, reachedAt) });
        var listing = own with { Version = gateway.View.Status.Commit.Value, Servers = [.. servers] };
        return Of(gateway.View.State.Shard, listing, gateway.Topology.OwnServerId, gateway.Settings.AwaitsDeployment);
    }

    /// <param name="state">The state of the shard; null for a store outside a deployment.</param>
    /// <param name="own">The current listing of the own shard, which may be more recent than the directory's.</param>
    /// <param name="self">The id of this server.</param>
    /// <param name="awaitsDeployment">True if a store outside a deployment has no slots instead of all.</param>
    public static ClusterTopology Of(ShardState? state, ShardListing own, int self, bool awaitsDeployment = false)
    {
        var ownId = state?.Id ?? 0;
        var directory = state?.Directory.With(ownId, own) ?? ShardDirectory.Of(own);
        var ranges = (state is null && awaitsDeployment ? [] : directory.Slots.Ranges).ToLookup(static range => range.Owner.Shard);
        var shards = directory.Shards.Index()
            .Where(shard => shard.Index == ownId || shard.Item is { HasJoined: true, IsRemoved: false } || ranges.Contains(shard.Index))
            .Select(shard => new ClusterShard(shard.Item, [.. ranges[shard.Index]]))
            .ToImmutableArray();
        var ownShard = shards.First(shard => ReferenceEquals(shard.Listing, own));
        return new ClusterTopology(shards, ownShard, ownShard.Nodes.FirstOrDefault(node => node.Server.Id == self));
    }

    public IEnumerable<ClusterNode> Nodes => Shards.SelectMany(static shard => shard.Nodes);

    /// <summary>Returns the 40 hexadecimal digits that identify a server, whatever its address and role.</summary>
    public static string NodeIdOf(ClusterId cluster, int server) => Hash(FormattableString.Invariant($"{cluster}/{server}"));

    public static string ShardIdOf(ClusterId cluster) => Hash(cluster.ToString());

    private static string Hash(string name) => BoundedText.Hex(SHA256.HashData(Encoding.ASCII.GetBytes(name)).AsSpan(0, IdBytes));
}

/// <summary>A shard of a <see cref="ClusterTopology"/>.</summary>
internal sealed class ClusterShard
{
    public ClusterShard(ShardListing listing, ImmutableArray<SlotRange> ranges)
    {
        Listing = listing;
        Slots = SlotSet.Of(ranges.Select(static range => (range.First, range.Last)));
        Epoch = ranges.Select(static range => range.Owner.Generation).DefaultIfEmpty().Max();
        Nodes = [.. listing.Servers.Select(server => new ClusterNode(ClusterTopology.NodeIdOf(listing.Cluster, server.Id), server, this))];
    }

    /// <summary>Its version, an index that the shard's log has reached, serves as the replication offset.</summary>
    public ShardListing Listing { get; }

    public SlotSet Slots { get; }

    /// <summary>The configuration epoch: the highest generation among the shard's slots.</summary>
    public long Epoch { get; }

    /// <summary>The servers, starting with the primary.</summary>
    public ImmutableArray<ClusterNode> Nodes { get; }

    public ClusterNode Primary => Nodes[0];
}

/// <summary>A server of a <see cref="ClusterTopology"/>.</summary>
internal sealed record ClusterNode(string Id, ShardServer Server, ClusterShard Shard)
{
    public bool IsPrimary => ReferenceEquals(this, Shard.Primary);
}
