using System.Collections.Immutable;
using AkkaKv.Core;

namespace AkkaKv.Gateway.Sentinel;

/// <summary>
/// Describes the servers as Sentinel's instances: the primary, its replicas and the other sentinels. The fields <c>name</c>, <c>ip</c>,
/// <c>port</c>, <c>runid</c> and <c>flags</c> come first and in this order, because Predis reads them by position.
/// </summary>
/// <param name="reachedAt">See <see cref="Sessions.ClientState.LocalHost"/>.</param>
internal sealed class SentinelInstances(GatewaySettings settings, SentinelView view, string reachedAt)
{
    private readonly ImmutableArray<ServerListing> _servers = [.. settings.Servers().Select(server => server.SeenFrom(reachedAt))];

    /// <summary>True if this sentinel knows a server that serves clients.</summary>
    public bool HasPrimary => Find(view.Primary) is not null;

    /// <summary>The announced server. If there is none, this server stands in for it, and is flagged as down.</summary>
    public ServerListing Primary => Find(view.Primary) ?? Self;

    /// <summary>The ID of this sentinel.</summary>
    public string OwnId => RunIdOf(Self);

    /// <inheritdoc cref="SentinelView.HasRoles"/>
    public bool HasRoles => view.HasRoles;

    public int ReplicaCount => _servers.Length - 1;

    /// <summary>The number of sentinels, including this one.</summary>
    public int SentinelCount => OtherSentinels.Count() + 1;

    /// <summary>The number of servers that serve clients, as far as this sentinel knows.</summary>
    public int ServingCount => HasPrimary ? All.Count(static other => !other.IsDown) : 0;

    /// <summary>This server. While it shuts down after its removal, another one stands in for it.</summary>
    private ServerListing Self => Find(view.Self) ?? _servers[0];

    private int Quorum => (_servers.Count(static server => server.IsVoter) / 2) + 1;

    private IEnumerable<(ServerListing Server, bool IsDown)> All => _servers.Select(server => (server, view.Down.Contains(server.Ordinal)));

    private IEnumerable<(ServerListing Server, bool IsDown)> OtherSentinels =>
        All.Where(other => other.Server.Ordinal != view.Self && other.Server.AnnouncedSentinelPort != 0);

    /// <summary>Returns the <c>host:port</c> by which Sentinel names a data server.</summary>
    public static string NameOf(ServerListing server) => FormatAddress(server.AnnouncedHost, server.AnnouncedClientPort);

    public (string Name, string Value)[] DescribePrimary() =>
    [
        .. Describe(settings.SentinelName, Primary, Primary.AnnouncedClientPort, HasPrimary ? "master" : "s_down,o_down,master"),
        ("role-reported", "master"), ("config-epoch", $"{view.Epoch}"), ("num-slaves", $"{ReplicaCount}"),
        ("num-other-sentinels", $"{SentinelCount - 1}"), ("quorum", $"{Quorum}"),
    ];

    /// <param name="flags">The flags of a replica that is not down.</param>
    public IEnumerable<(string Name, string Value)[]> DescribeReplicas(string flags) =>
        All.Where(other => other.Server != Primary).Select(other => DescribeReplica(other.Server, flags, other.IsDown || !HasPrimary));

    public IEnumerable<(string Name, string Value)[]> DescribeSentinels() =>
        OtherSentinels.Select(static other => DescribeSentinel(other.Server, other.IsDown));

    private ServerListing? Find(ReplicaId? ordinal) => _servers.FirstOrDefault(server => server.Ordinal == ordinal);

    /// <summary>The name is an address, not an ID as in Redis, because go-redis 5 connects to it.</summary>
    private static (string Name, string Value)[] DescribeSentinel(ServerListing server, bool isDown) => Describe(
        FormatAddress(server.AnnouncedHost, server.AnnouncedSentinelPort), server, server.AnnouncedSentinelPort,
        isDown ? "s_down,sentinel" : "sentinel");

    private (string Name, string Value)[] DescribeReplica(ServerListing server, string flags, bool isDown) =>
    [
        .. Describe(NameOf(server), server, server.AnnouncedClientPort, isDown ? $"s_down,{flags}" : flags),
        ("role-reported", HasRoles ? "slave" : "master"), ("master-link-status", isDown ? "err" : "ok"),
        ("master-host", Primary.AnnouncedHost), ("master-port", $"{Primary.AnnouncedClientPort}"),
    ];

    private static (string Name, string Value)[] Describe(string name, ServerListing server, int port, string flags) =>
        [("name", name), ("ip", server.AnnouncedHost), ("port", $"{port}"), ("runid", RunIdOf(server)), ("flags", flags)];

    private static string FormatAddress(string host, int port) =>
        host.Contains(':', StringComparison.Ordinal) ? $"[{host}]:{port}" : $"{host}:{port}";

    /// <summary>Servers do not exchange their run IDs, so the server's ID is padded to the 40 digits of one.</summary>
    private static string RunIdOf(ServerListing server) => $"{server.Id:d40}";
}
