using AkkaKv.Faults.Tests.Processes;

namespace AkkaKv.Faults.Tests.Faults;

internal static class ClusterTargets
{
    /// <summary>Returns the client endpoint of each server.</summary>
    public static IReadOnlyList<Target> Targets(this TestCluster cluster) =>
        [.. cluster.Servers.Select(server => new Target(server.Id, server.Host, server.ClientPort))];
}
