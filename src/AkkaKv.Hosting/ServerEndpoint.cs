using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using AkkaKv.Core;

namespace AkkaKv.Hosting;

/// <summary>One of the known servers, as <c>akkakv.servers</c> describes it.</summary>
/// <param name="Id">1 to 255, unique; names the server to people.</param>
/// <param name="Host">The address that it binds and that others reach it at.</param>
/// <param name="ClusterPort">Where servers agree on who is there and who leads.</param>
/// <param name="ClientPort">Where clients connect.</param>
public sealed record ServerEndpoint(int Id, string Host, int ClusterPort, int ClientPort)
{
    private const int PortMax = 65535;

    /// <summary>Where servers send each other data: a hundred above the cluster port, or below where there is nothing above.</summary>
    public int StreamPort { get; init; } = ClusterPort + (ClusterPort + 100 <= PortMax ? 100 : -100);

    /// <summary>Health, metrics and the status page of the program; 0 where there is none.</summary>
    public int HttpPort { get; init; }

    /// <summary>Where that is to be had, if not at <see cref="Host"/>: <c>127.0.0.1</c> for this machine alone.</summary>
    public string HttpHost { get; init; } = Host;

    /// <summary>Its place among the servers in the order of ids, from 0: what the protocol calls it.</summary>
    public ReplicaId Slot { get; internal init; }

    /// <summary>All its ports.</summary>
    public IEnumerable<int> Ports => [ClusterPort, StreamPort, ClientPort, .. HttpPort == 0 ? (int[])[] : [HttpPort]];

    /// <summary>What servers compare, to be sure that they mean the same cluster.</summary>
    internal string ClusterAddress => $"{Id}={Host}:{ClusterPort}:{StreamPort}";

    /// <summary>One of its ports as clients and browsers write it: an address of IPv6 stands between brackets.</summary>
    public string FormatAddress(int port) => Format(Host, port);

    /// <summary>The former name of <see cref="FormatAddress"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string Place(int port) => FormatAddress(port);

    /// <summary>The same for HTTP.</summary>
    public string HttpAddress => Format(HttpHost, HttpPort);

    /// <summary>The former name of <see cref="HttpAddress"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string HttpPlace => HttpAddress;

    /// <summary>Where it listens for those who come to one of its ports.</summary>
    /// <exception cref="ConfigurationProblemException">There is no such host.</exception>
    public IPEndPoint ResolveEndpoint(int port)
    {
        var host = port == HttpPort ? HttpHost : Host;
        if (IPAddress.TryParse(host, out var address))
            return new IPEndPoint(address, port);
        try
        {
            return Dns.GetHostAddresses(host) is [var first, ..]
                ? new IPEndPoint(first, port)
                : throw ConfigurationProblemException.ForKey("akkakv.servers", $"the host {host} has no address");
        }
        catch (SocketException e)
        {
            throw new ConfigurationProblemException($"akkakv.servers: the host {host} is not known: {e.Message}", e);
        }
    }

    /// <summary>The former name of <see cref="ResolveEndpoint"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public IPEndPoint Listening(int port) => ResolveEndpoint(port);

    private static string Format(string host, int port) =>
        host.Contains(':') && !host.StartsWith('[') ? $"[{host}]:{port}" : $"{host}:{port}";

    /// <param name="key">What to call it in errors.</param>
    /// <exception cref="ConfigurationProblemException">It cannot be used.</exception>
    internal ServerEndpoint Check(string key)
    {
        OptionsCheck.InRange(Id, 1, byte.MaxValue, $"{key}.id");
        if (Host.Length == 0)
            throw ConfigurationProblemException.ForKey($"{key}.host", "this must not be empty");
        if (HttpHost.Length == 0)
            throw ConfigurationProblemException.ForKey($"{key}.http-host", "this must not be empty");
        OptionsCheck.InRange(ClusterPort, 1, PortMax, $"{key}.cluster-port");
        OptionsCheck.InRange(StreamPort, 1, PortMax, $"{key}.stream-port");
        OptionsCheck.InRange(ClientPort, 1, PortMax, $"{key}.client-port");
        OptionsCheck.InRange(HttpPort, 0, PortMax, $"{key}.http-port");
        return this;
    }
}
