using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Cluster;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Commands;

/// <summary>
/// Decides whether a client is told that this server is a replica. Every server accepts writes, but some clients refuse to send them to a
/// replica, and others refuse to use a server whose role differs from what a sentinel has announced. Each method returns the primary if the
/// role is that of a replica, and otherwise null.
/// </summary>
internal static class ReportedRole
{
    /// <summary>Sentinel clients verify the role with ROLE. Those that select a server for their writes use INFO or HELLO.</summary>
    public static ShardServer? ForRole(CommandContext context)
    {
        var gateway = context.Gateway;
        if (gateway.Topology.IsClusterMode)
            return InClusterMode(gateway.Topology);
        if (gateway.Sentinel.FindOtherPrimary() is not { } primary)
        {
            gateway.Sentinel.Multiplexers.OnRoleVerified(context.Client, context.Now);
            return null;
        }

        context.Client.WasToldReplicaRole = true;
        return primary.ToShardServer(isDown: false);
    }

    /// <summary>
    /// ioredis verifies a sentinel's answer with INFO, and ignores the role otherwise. StackExchange.Redis and valkey-glide would not write
    /// to a replica, and their older versions do not name themselves. In Sentinel mode that keeps StackExchange.Redis on the primary.
    /// </summary>
    public static ShardServer? ForInfo(CommandContext context)
    {
        var gateway = context.Gateway;
        var client = context.Client;
        if (client.LibraryName.StartsWith("ioredis", StringComparison.Ordinal))
            return ForRole(context);
        if (gateway.Topology.IsClusterMode || !client.IsStackExchangeRedis || gateway.Sentinel is not { IsInUse: true } sentinel)
            return InClusterMode(gateway.Topology);
        var primary = sentinel.FindOtherPrimary() is { } other && sentinel.Multiplexers.UsesPrimary(client, context.Now) ? other : null;
        client.IsReplicaInInfo = primary is not null;
        return primary?.ToShardServer(isDown: false);
    }

    /// <summary>StackExchange.Redis takes a server's role from INFO, and its primary from CLUSTER NODES, so the two must agree.</summary>
    public static ShardServer? InClusterMode(ServerTopology topology) =>
        topology.IsClusterMode && topology.OwnListing?.Primary is { } primary && primary.Id != topology.OwnServerId ? primary : null;
}
