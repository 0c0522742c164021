using System.Collections.Immutable;
using AkkaKv.Gateway.Shards;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>Discovers all shards of a deployment from any one of its servers.</summary>
internal static class DeploymentDiscovery
{
    /// <summary>The commands do not wait for the log, so a server that takes this long is frozen.</summary>
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Returns the map that the first ready server reports. Outside a deployment, and if no server answers, it is
    /// <see cref="DeploymentMap.OfSingleStore"/>, so the caller reports connection errors in its own way. A server that is not in cluster
    /// mode receives only HELLO.
    /// </summary>
    /// <param name="responsive">A named server that has just answered. It is asked first, and is waited for if it is busy.</param>
    public static DeploymentMap Discover(ImmutableArray<ServerAddress> named, ServerAddress? responsive = null)
    {
        using var servers = new ServerRotation(named.OrderBy(server => server != responsive))
        {
            ReplyTimeout = ReplyTimeout,
            Busy = responsive,
        };
        var single = DeploymentMap.OfSingleStore([.. servers.All]);
        DeploymentMap? found = null;
        servers.TryEach(IsConclusive, out _);
        return found ?? single;

        bool IsConclusive()
        {
            if (!servers.Execute(Arg.Command("HELLO", "3")).ShowsClusterMode())
                return true;
            single = single with { IsClusterMode = true };
            if (servers.Execute(Arg.Command("SHARD", "STATE")) is not { IsError: false } reply)
            {
                if (servers.Execute(Arg.Command("CLUSTER", "SHARDS")) is not { IsError: false } shards)
                    return false;
                found = shards.Items.Count > 1 ? DeploymentMap.Of(SlotTable.FromShards(shards, servers.Current)) : single;
                return true;
            }

            var report = ShardReport.Parse(reply);
            var map = report.State is null ? null : DeploymentMap.Of(report.State, servers.Current, report.ServerId);
            if (report is { IsReady: true, State: null or { Listing.IsRemoved: false } })
            {
                found = map is null ? single : map with { Reporter = report.Listing?.Cluster };
                return true;
            }

            // This map may be outdated. A removed shard gets no updates, so the servers that it lists are asked too.
            found ??= map;
            if (report.State is { Listing.IsRemoved: true })
                servers.Add(map!.Shards.SelectMany(static shard => shard.Servers));
            return false;
        }
    }

    /// <summary>Like <see cref="Discover"/>, for a caller that must not mistake an unreachable deployment for a single store.</summary>
    /// <exception cref="ServerLostException">No server is reachable.</exception>
    public static DeploymentMap DiscoverReachable(ImmutableArray<ServerAddress> named)
    {
        using var probe = new FailoverConnection(named);
        probe.EnsureConnected();
        return Discover(named, probe.Server);
    }
}
