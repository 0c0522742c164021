using AkkaKv.Gateway.Members;
using AkkaKv.RespClient;

namespace AkkaKv.Faults.Tests.Processes;

/// <summary>The faults of a <see cref="FaultCluster"/>'s servers, and the connections of the product's clients to servers.</summary>
internal static class ServerExtensions
{
    extension(ServerUnderTest server)
    {
        public SlowDisk Disk => new($"{server.DataDirectory}.sync-delay");

        public bool IsNextVersion => server.Environment.ContainsKey(StartupHook.NextVersionVariable);

        /// <summary>Makes the server simulate the next version from its next start on.</summary>
        public void SimulateNextVersion() => server.Environment[StartupHook.NextVersionVariable] = "1";

        public KvClient NewClient(TimeSpan timeout) => new(server.Host, server.ClientPort, timeout);
    }

    public static IReadOnlyList<ServerAddress> Endpoints(this IEnumerable<ServerUnderTest> servers) =>
        [.. servers.Select(static server => new ServerAddress(server.Host, server.ClientPort))];

    /// <summary>Waits until a running server that is ready lists the members in a certain state, and returns that listing.</summary>
    public static async Task<MemberListing> WaitForAsync(this ProcessCluster cluster, Func<MemberListing, bool> condition)
    {
        MemberListing? found = null;
        await Wait.UntilAsync(async () => (found = await FindAsync()) is not null, "the members are as expected", FaultCluster.Timeout);
        return found!;

        async Task<MemberListing?> FindAsync()
        {
            foreach (var server in cluster.Servers.Where(static server => server is { IsRunning: true, IsFrozen: false }))
            {
                using var client = server.NewClient(FaultCluster.Timeout);
                if (await client.ExecuteAsync("MEMBER", "LIST") is { IsDone: true } outcome
                    && MemberListing.Parse(outcome.Reply!) is { IsReady: true } listing && condition(listing))
                {
                    return listing;
                }
            }

            return null;
        }
    }
}
