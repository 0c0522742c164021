using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using AkkaKv.Core;
using AkkaKv.Gateway;

namespace AkkaKv.Hosting;

/// <summary>One entry of <c>akkakv.servers</c>.</summary>
/// <remarks>
/// In options that are set in code and list one server, a cluster, stream or client port of 0 stands for any free port.
/// <see cref="KeyValueStore.Options"/> has the chosen ones.
/// </remarks>
/// <param name="Id">The server's unique id, 1 to 255, as shown in logs and on the status page.</param>
/// <param name="Host">The address that others connect to, and that the server binds unless it has a bind host.</param>
/// <param name="ClusterPort">The port for Akka.NET cluster membership and leader placement.</param>
/// <param name="ClientPort">The port for Redis clients.</param>
public sealed record ServerEndpoint(int Id, string Host, int ClusterPort, int ClientPort)
{
    private const int PortMax = 65535;

    /// <summary>
    /// The port for replication traffic. The default is the cluster port plus 100, or minus 100 if the sum would exceed 65535. It is 0
    /// if the cluster port is.
    /// </summary>
    public int StreamPort { get; init; } = ClusterPort == 0 ? 0 : ClusterPort + (ClusterPort + 100 <= PortMax ? 100 : -100);

    /// <summary>The server program's port for health checks, metrics and the status page; 0 disables them.</summary>
    public int HttpPort { get; init; }

    /// <summary>
    /// The address that <see cref="HttpPort"/> binds. The default is that of the other ports; <c>127.0.0.1</c> allows local access only.
    /// </summary>
    public string HttpHost
    {
        get => OwnHttpHost ?? Host;
        init => OwnHttpHost = value;
    }

    /// <summary>The <see cref="HttpHost"/> if it was set; otherwise null. It overrides a bind host even if it equals the host.</summary>
    internal string? OwnHttpHost { get; init; }

    /// <summary>The port for the Redis Sentinel protocol; 0 disables it.</summary>
    public int SentinelPort { get; init; }

    /// <summary>The host that Sentinel and cluster clients are sent to, if they cannot reach <see cref="Host"/>; otherwise null.</summary>
    public string? AnnounceHost { get; init; }

    /// <summary>The port at which Sentinel and cluster clients reach <see cref="ClientPort"/>, if it is mapped; otherwise 0.</summary>
    public int AnnounceClientPort { get; init; }

    /// <summary>The port at which Sentinel clients reach <see cref="SentinelPort"/>, if it is mapped to another one; otherwise 0.</summary>
    public int AnnounceSentinelPort { get; init; }

    /// <summary>
    /// The number by which the replication protocol identifies the server: its zero-based position when the configured servers are sorted
    /// by id, or the ordinal that it was given when it was added.
    /// </summary>
    public ReplicaId Ordinal { get; internal init; }

    /// <summary>The former name of <see cref="Ordinal"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public ReplicaId Slot => Ordinal;

    /// <summary>See <see cref="KeyValueStoreOptions.BindHost"/>; null to bind <see cref="Host"/>. It is not part of the roster.</summary>
    internal string? BindHost { get; init; }

    /// <summary>All ports that the server listens on.</summary>
    public IEnumerable<int> Ports => [ClusterPort, StreamPort, ClientPort, .. new[] { HttpPort, SentinelPort }.Where(port => port != 0)];

    /// <summary>This server's addresses as the gateway reports them.</summary>
    internal ServerListing Listing => new(
        Id, FormatAddress(ClientPort), AnnounceHost is null || IsWildcard(AnnounceHost) ? Host : AnnounceHost,
        AnnounceClientPort == 0 ? ClientPort : AnnounceClientPort, AnnounceSentinelPort == 0 ? SentinelPort : AnnounceSentinelPort)
    {
        Ordinal = Ordinal,
        PeerHost = Host,
        StreamPort = StreamPort,
    };

    /// <summary>Where another server, or this one, reaches the client port.</summary>
    internal DnsEndPoint ClientAddress => new(Host, ClientPort);

    /// <summary>This server's part of the configuration hash that servers compare.</summary>
    internal string ClusterAddress => $"{Id}={Host}:{ClusterPort}:{StreamPort}";

    /// <summary>Returns <c>host:port</c> for one of the server's ports, with an IPv6 address in brackets.</summary>
    public string FormatAddress(int port) => Format(Host, port);

    /// <summary>The former name of <see cref="FormatAddress"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string Place(int port) => FormatAddress(port);

    /// <summary>The <c>host:port</c> of the HTTP endpoint.</summary>
    public string HttpAddress => Format(HttpHost, HttpPort);

    /// <summary>The former name of <see cref="HttpAddress"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string HttpPlace => HttpAddress;

    /// <summary>Resolves the endpoint that the server binds for one of its ports.</summary>
    /// <exception cref="ConfigurationProblemException">The host cannot be resolved.</exception>
    public IPEndPoint ResolveEndpoint(int port)
    {
        var host = (port == HttpPort ? OwnHttpHost : null) ?? BindHost ?? Host;
        var key = host == BindHost ? "akkakv.bind-host" : "akkakv.servers";
        if (IPAddress.TryParse(host, out var address))
            return new IPEndPoint(address, port);
        try
        {
            return Dns.GetHostAddresses(host) is [var first, ..]
                ? new IPEndPoint(first, port)
                : throw ConfigurationProblemException.ForKey(key, $"host '{host}' has no IP address");
        }
        catch (SocketException e)
        {
            throw new ConfigurationProblemException($"{key}: cannot resolve host '{host}': {e.Message}", e);
        }
    }

    /// <summary>The former name of <see cref="ResolveEndpoint"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public IPEndPoint Listening(int port) => ResolveEndpoint(port);

    /// <inheritdoc cref="ServerListing.IsWildcard"/>
    internal static bool IsWildcard(string host) => ServerListing.IsWildcard(host);

    /// <summary>Returns the host, or the loopback address in place of a wildcard.</summary>
    internal static string Dialable(string host) =>
        !IsWildcard(host) ? host : host.Contains(':', StringComparison.Ordinal) ? "::1" : "127.0.0.1";

    internal static string Format(string host, int port) =>
        host.Contains(':') && !host.StartsWith('[') ? $"[{host}]:{port}" : $"{host}:{port}";

    /// <param name="key">The entry's configuration path, for error messages.</param>
    /// <exception cref="ConfigurationProblemException">The entry is invalid.</exception>
    internal ServerEndpoint Validate(string key)
    {
        OptionsValidator.RequireInRange(Id, 1, byte.MaxValue, $"{key}.id");
        if (Host.Length == 0)
            throw ConfigurationProblemException.ForKey($"{key}.host", "must not be empty");
        if (HttpHost.Length == 0)
            throw ConfigurationProblemException.ForKey($"{key}.http-host", "must not be empty");
        OptionsValidator.RequireInRange(ClusterPort, 1, PortMax, $"{key}.cluster-port");
        OptionsValidator.RequireInRange(StreamPort, 1, PortMax, $"{key}.stream-port");
        OptionsValidator.RequireInRange(ClientPort, 1, PortMax, $"{key}.client-port");
        OptionsValidator.RequireInRange(HttpPort, 0, PortMax, $"{key}.http-port");
        OptionsValidator.RequireInRange(SentinelPort, 0, PortMax, $"{key}.sentinel-port");
        OptionsValidator.RequireInRange(AnnounceClientPort, 0, PortMax, $"{key}.announce-client-port");
        OptionsValidator.RequireInRange(AnnounceSentinelPort, 0, PortMax, $"{key}.announce-sentinel-port");
        if (AnnounceHost is not null)
            OptionsValidator.RequireToken(AnnounceHost, $"{key}.announce-host");
        if (AnnounceSentinelPort != 0 && SentinelPort == 0)
            throw ConfigurationProblemException.ForKey($"{key}.announce-sentinel-port", "requires sentinel-port");
        return this;
    }
}
