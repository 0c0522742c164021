using System.Net;
using AkkaKv.Core;
using AkkaKv.Core.Sharding;

namespace AkkaKv.Gateway;

/// <summary>One server of the cluster, as the gateway reports it to clients.</summary>
/// <param name="Id">The server's ID.</param>
/// <param name="ClientEndpoint">The <c>host:port</c> of the client port in the roster. INFO reports it.</param>
/// <param name="AnnouncedHost">The host that Sentinel and cluster clients are sent to.</param>
/// <param name="AnnouncedClientPort">The client port at <paramref name="AnnouncedHost"/>.</param>
/// <param name="AnnouncedSentinelPort">The Sentinel port at <paramref name="AnnouncedHost"/>; 0 if the server has none.</param>
internal sealed record ServerListing(
    int Id, string ClientEndpoint, string AnnouncedHost, int AnnouncedClientPort, int AnnouncedSentinelPort)
{
    public ReplicaId Ordinal { get; init; }

    /// <summary>False for a learner, a read replica and a server that is leaving.</summary>
    public bool IsVoter { get; init; } = true;

    /// <summary>The host at which other servers reach the server.</summary>
    public string PeerHost { get; init; } = AnnouncedHost;

    /// <summary>The replication port at <see cref="PeerHost"/>.</summary>
    public int StreamPort { get; init; }

    /// <summary>Returns whether a host stands for all addresses of a machine. It can be bound, but means nothing to others.</summary>
    public static bool IsWildcard(string host) =>
        IPAddress.TryParse(host, out var address) && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any));

    /// <summary>Returns the host to tell a client. Servers with a wildcard share one machine, which the client has just reached.</summary>
    /// <param name="host">The announced host.</param>
    /// <param name="reachedAt">See <see cref="Sessions.ClientState.LocalHost"/>.</param>
    public static string HostFor(string host, string reachedAt) => IsWildcard(host) ? reachedAt : host;

    /// <summary>Returns the server as it is announced to a client that has connected at an address.</summary>
    public ServerListing SeenFrom(string reachedAt) => this with { AnnouncedHost = HostFor(AnnouncedHost, reachedAt) };

    public ShardServer ToShardServer(bool isDown) => new(Id, AnnouncedHost, AnnouncedClientPort, PeerHost, StreamPort) { IsDown = isDown };
}
