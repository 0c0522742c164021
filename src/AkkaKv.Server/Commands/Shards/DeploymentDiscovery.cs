using System.Collections.Immutable;
using AkkaKv.Cli;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Shards;
using AkkaKv.Resp;

namespace AkkaKv.Server.Commands.Shards;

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
        var candidates = named.OrderBy(server => server != responsive).ToList();
        var single = DeploymentMap.OfSingleStore([.. candidates]);
        DeploymentMap? outdated = null;
        for (var i = 0; i < candidates.Count; i++)
        {
            var server = candidates[i];
            try
            {
                using var connection = new FailoverConnection([server]) { ReplyTimeout = ReplyTimeout, IsPatient = server == responsive };
                if (Field(connection.Execute("HELLO", "3"), "mode").Text != "cluster")
                    return outdated ?? single;

                single = single with { IsClusterMode = true };
                if (connection.Execute("SHARD", "STATE") is not { IsError: false } reply)
                {
                    if (connection.Execute("CLUSTER", "SHARDS") is { IsError: false } shards)
                        return shards.Items.Count > 1 ? ReadClusterShards(shards, server) : single;
                    continue;
                }

                var report = ShardReport.Parse(reply);
                var map = report.State is null ? null : DeploymentMap.Of(report.State, server, report.ServerId);
                if (report is { IsReady: true, State: null or { Listing.IsRemoved: false } })
                    return map ?? single;

                // No shard announces changes to a removed one, so its directory only leads to the servers that know better.
                outdated ??= map;
                if (report.State is { Listing.IsRemoved: true })
                    candidates.AddRange([.. map!.Shards.SelectMany(static shard => shard.Servers).Except(candidates)]);
            }
            catch (ServerLostException)
            {
                // The next server is tried.
            }
        }

        return outdated ?? single;
    }

    /// <summary>Like <see cref="Discover"/>, for a caller that must not mistake an unreachable deployment for a single store.</summary>
    /// <exception cref="ServerLostException">No server is reachable.</exception>
    public static DeploymentMap DiscoverReachable(ImmutableArray<ServerAddress> named)
    {
        using var probe = Terminal.Connect(named);
        probe.EnsureConnected();
        return Discover(named, probe.Server);
    }

    private static DeploymentMap ReadClusterShards(RespValue reply, ServerAddress contact)
    {
        var shards = reply.Items.Select((shard, position) => new MappedShard(
            position,
            SlotSet.Of(Field(shard, "slots").Items.Chunk(2).Select(static ends => ((int)ends[0].Integer, (int)ends[^1].Integer))),
            [.. Field(shard, "nodes").Items.Select(node => contact with { Host = Field(node, "endpoint").Text, Port = PortOf(node) })]));
        return new([.. shards]) { IsClusterMode = true };

        static int PortOf(RespValue node) => (int)Math.Max(Field(node, "port").Integer, Field(node, "tls-port").Integer);
    }

    private static RespValue Field(RespValue map, string name) =>
        map.Items.Chunk(2).FirstOrDefault(pair => pair[0].Text == name) is [_, var value] ? value : RespValue.Null;
}
