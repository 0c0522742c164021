using AkkaKv.Cli;
using AkkaKv.Verification;

namespace AkkaKv.Server.Commands;

/// <summary>Finds out how <c>verify</c> and <c>bench</c> must route their commands, with commands that Redis Cluster has too.</summary>
internal static class ClusterMode
{
    /// <summary>Returns the hash slots, or null if the server is not in cluster mode.</summary>
    /// <exception cref="IOException">The server is in cluster mode, but does not list the slots.</exception>
    public static SlotTable? ReadSlots(FailoverConnection connection)
    {
        if (!connection.Execute("HELLO").Items.Chunk(2).Any(static field => field is [{ Text: "mode" }, { Text: "cluster" }]))
            return null;
        var isAkkaKv = connection.Execute("INFO", "server").Text.Contains("akkakv_version:", StringComparison.Ordinal);
        var reply = connection.Execute("CLUSTER", "SLOTS");
        return SlotTable.Parse(reply, ToEndpoint(connection.Server!, id: 0), usesReplicas: isAkkaKv)
            ?? throw new IOException($"{connection.Server} is in cluster mode, but CLUSTER SLOTS lists no slots: {reply}");
    }

    public static ClientEndpoint ToEndpoint(ServerAddress server, int id) => new(id, server.Host, server.Port)
    {
        AuthCommand = server.Credentials?.ToAuthCommand(),
        StartTls = server.Tls is { } tls ? tls.AuthenticateAsync : null,
    };
}
