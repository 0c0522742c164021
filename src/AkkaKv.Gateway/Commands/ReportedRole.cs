using AkkaKv.Core.Sharding;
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
        if (gateway.IsClusterMode)
            return InClusterMode(gateway);
        if (gateway.Sentinel?.FindOtherPrimary() is not { } primary)
            return null;
        context.Client.WasToldReplicaRole = true;
        return primary.ToShardServer(isDown: false);
    }

    /// <summary>
    /// ioredis verifies a sentinel's answer with INFO, and ignores the role otherwise. StackExchange.Redis and valkey-glide would not write
    /// to a replica, and their older versions do not name themselves.
    /// </summary>
    public static ShardServer? ForInfo(CommandContext context) =>
        context.Client.LibraryName.StartsWith("ioredis", StringComparison.Ordinal) ? ForRole(context) : InClusterMode(context.Gateway);

    /// <summary>StackExchange.Redis takes a server's role from INFO, and its primary from CLUSTER NODES, so the two must agree.</summary>
    public static ShardServer? InClusterMode(GatewayContext gateway) =>
        gateway.IsClusterMode && gateway.OwnListing?.Primary is { } primary && primary.Id != gateway.OwnServerId ? primary : null;
}
