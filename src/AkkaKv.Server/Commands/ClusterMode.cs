using AkkaKv.RespClient;

namespace AkkaKv.Server.Commands;

/// <summary>Finds out how <c>verify</c> and <c>bench</c> must route their commands, with commands that Redis Cluster has too.</summary>
internal static class ClusterMode
{
    /// <summary>Returns the hash slots, or null if the server is not in cluster mode.</summary>
    /// <exception cref="IOException">The server is in cluster mode, but does not list the slots.</exception>
    public static SlotTable? ReadSlots(FailoverConnection connection)
    {
        if (!connection.Execute("HELLO").ShowsClusterMode())
            return null;
        var isAkkaKv = connection.Execute("INFO", "server").Text.Contains("akkakv_version:", StringComparison.Ordinal);
        var reply = connection.Execute("CLUSTER", "SLOTS");
        return SlotTable.FromSlots(reply, connection.Server!, usesReplicas: isAkkaKv) is { IsUsable: true } slots
            ? slots
            : throw new IOException($"{connection.Server} is in cluster mode, but CLUSTER SLOTS lists no slots: {reply}");
    }
}
