using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>The messages about memory and cold values. They travel like any <see cref="Message"/>, and consensus ignores them.</summary>
internal static class StoreMessage
{
    /// <summary>Announces the memory limit (rule R23). It follows every heartbeat while there is a limit.</summary>
    /// <param name="Epoch">The sender's epoch.</param>
    /// <param name="Memory">The size of the data at the leader's server, and the smallest limit of all servers.</param>
    /// <param name="Limits">The smallest limits of the responding servers.</param>
    /// <param name="CoversAll">True if all members respond.</param>
    public sealed record LimitMemory(Epoch Epoch, MemoryFigures Memory, ServerLimits Limits, bool CoversAll) : Message(Epoch);

    /// <summary>Reports the replica's memory use and limit (rule R23).</summary>
    public sealed record MemoryMeasured(Epoch Epoch, MemoryFigures Memory, ServerLimits Limits) : Message.StoreReport(Epoch);

    /// <summary>Tells a voter which keys the sender's clients have read (rule R23). It belongs to no epoch.</summary>
    /// <param name="Epoch">Not used.</param>
    /// <param name="Hints">The result of <see cref="KeyReads.TakeHints"/>.</param>
    public sealed record KeysRead(Epoch Epoch, ReadOnlyMemory<byte> Hints) : Message(Epoch);

    /// <summary>The sender's copy of a cold value is damaged (rule R38).</summary>
    /// <param name="Applied">An entry after which the key was in this database.</param>
    /// <param name="ReplacedAt">The last entry up to <paramref name="Applied"/> that replaced the database.</param>
    public sealed record RequestValue(
        Epoch Epoch, long Id, LogIndex ReplacedAt, LogIndex Applied, byte Database, ReadOnlyMemory<byte> Key, LogIndex Version)
        : Message(Epoch);

    /// <summary>The answer to <see cref="RequestValue"/>, encoded as at offset 0 of a data file.</summary>
    public sealed record ValueFound(Epoch Epoch, long Id, ReadOnlyMemory<byte> Value) : Message(Epoch);
}
