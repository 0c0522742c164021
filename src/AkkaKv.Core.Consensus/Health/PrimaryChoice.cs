namespace AkkaKv.Core.Replication;

/// <summary>The server to which Sentinel and proxies send all clients (R33).</summary>
/// <param name="Generation">Counts the choices, starting at 1.</param>
/// <param name="Server">The chosen server.</param>
internal readonly record struct PrimaryChoice(long Generation, ReplicaId Server)
{
    /// <summary>Stands for the choice of a leader that has not heard from a majority yet.</summary>
    public static PrimaryChoice Pending => default;
}
