using System.Collections.Immutable;

namespace AkkaKv.Core.Sharding;

/// <summary>A shard as the directory lists it. Once it has joined, only the shard itself and a replacement change that.</summary>
/// <param name="Cluster">The id of the shard's cluster.</param>
/// <param name="Servers">At least one server. The first is the one that clients are given as the primary.</param>
internal sealed record ShardListing(ClusterId Cluster, ImmutableArray<ShardServer> Servers)
{
    /// <summary>The <see cref="ShardState.NumberOf"/> the entry that wrote the listing; 0 until the shard has joined.</summary>
    public long Version { get; init; }

    /// <summary>True if the shard has left the deployment. It owns no slot and never accepts one again.</summary>
    public bool IsRemoved { get; init; }

    public bool HasJoined => Version > 0;

    /// <summary>False if the shard still has its first store. A replacement or a recovery raises the version past this bound.</summary>
    public bool MayBeReplacement => Version >= Limits.RecoveryIndexGap;

    public ShardServer Primary => Servers[0];

    /// <summary>Returns true if the listings have the same cluster and servers, whatever their versions.</summary>
    public bool DescribesSame(ShardListing other) => Cluster == other.Cluster && Servers.SequenceEqual(other.Servers);

    public bool IsNewerThan(ShardListing other) => IsRemoved == other.IsRemoved ? Version > other.Version : IsRemoved;
}

/// <summary>A server of a shard.</summary>
/// <param name="Id">The server's id within its shard.</param>
/// <param name="ClientHost">The host that is announced to clients.</param>
/// <param name="ClientPort">The client port at that host.</param>
/// <param name="PeerHost">The host at which other servers reach it, and for which its certificate is issued.</param>
/// <param name="StreamPort">The port at that host, which also accepts the links of other shards.</param>
internal sealed record ShardServer(int Id, string ClientHost, int ClientPort, string PeerHost, int StreamPort)
{
    /// <summary>True if the shard's leader reports that the server serves no clients.</summary>
    public bool IsDown { get; init; }

    /// <summary>The address as Redis Cluster writes it, which has no brackets around an IPv6 host.</summary>
    public string ClientAddress => FormattableString.Invariant($"{ClientHost}:{ClientPort}");
}
