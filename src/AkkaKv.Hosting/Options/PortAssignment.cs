using System.Net;
using System.Net.Sockets;

namespace AkkaKv.Hosting;

/// <summary>Replaces port 0 with a free port for the only server of a store. Several servers could not find each other's ports.</summary>
internal static class PortAssignment
{
    /// <summary>Returns the options with ports that were free a moment ago. The roster needs them before anything is bound.</summary>
    /// <exception cref="IOException">The server's address cannot be bound.</exception>
    public static KeyValueStoreOptions WithFreePorts(this KeyValueStoreOptions options)
    {
        if (options.Servers is not [var only] || !only.Ports.Contains(0)) return options;

        // Every socket stays bound until all ports are chosen, so that they differ.
        List<Socket> probes = [];
        try
        {
            var (cluster, stream, client) = (Choose(only.ClusterPort), Choose(only.StreamPort), Choose(only.ClientPort));
            return options with { Servers = [only with { ClusterPort = cluster, StreamPort = stream, ClientPort = client }] };
        }
        catch (SocketException problem)
        {
            throw new IOException($"No free port was found on {only.BindHost ?? only.Host}: {problem.Message}", problem);
        }
        finally
        {
            probes.ForEach(static probe => probe.Dispose());
        }

        int Choose(int port)
        {
            if (port != 0) return port;
            var endpoint = (only with { OwnHttpHost = null }).ResolveEndpoint(port);
            probes.Add(new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp));
            probes[^1].Bind(endpoint);
            return ((IPEndPoint)probes[^1].LocalEndPoint!).Port;
        }
    }
}
