using AkkaKv.Core;
using AkkaKv.Core.Sharding;

namespace AkkaKv.Gateway;

/// <summary>One server of the cluster, as the gateway reports it to clients.</summary>
/// <param name="Id">The server's ID.</param>
/// <param name="ClientEndpoint">The <c>host:port</c> that the server binds for clients. INFO reports it.</param>
/// <param name="AnnouncedHost">The host that Sentinel and cluster clients are sent to.</param>
/// <param name="AnnouncedClientPort">The client port at <paramref name="AnnouncedHost"/>.</param>
/// <param name="AnnouncedSentinelPort">The Sentinel port at <paramref name="AnnouncedHost"/>; 0 if the server has none.</param>
internal sealed record ServerListing(
    int Id, string ClientEndpoint, string AnnouncedHost, int AnnouncedClientPort, int AnnouncedSentinelPort)
{
    public ReplicaId Slot { get; init; }

    /// <summary>False for a learner, a read replica and a server that is leaving.</summary>
    public bool IsVoter { get; init; } = true;

    /// <summary>The host at which other servers reach the server.</summary>
    public string PeerHost { get; init; } = AnnouncedHost;

    /// <summary>The replication port at <see cref="PeerHost"/>.</summary>
    public int StreamPort { get; init; }

    public ShardServer ToShardServer(bool isDown) => new(Id, AnnouncedHost, AnnouncedClientPort, PeerHost, StreamPort) { IsDown = isDown };
}
