using AkkaKv.Faults.Tests.Processes;

namespace AkkaKv.Faults.Tests.Faults;

internal static class ClusterEndpoints
{
    /// <summary>Returns the client endpoint of each server.</summary>
    public static IReadOnlyList<ClientEndpoint> Endpoints(this ProcessCluster cluster) =>
        [.. cluster.Servers.Select(server => new ClientEndpoint(server.Id, server.Host, server.ClientPort))];
}
