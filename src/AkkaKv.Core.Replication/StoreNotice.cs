namespace AkkaKv.Core.Replication;

/// <summary>The events for the operator's log that concern the state.</summary>
internal static class StoreNotice
{
    /// <summary>This server's state differs from the majority's, and it has stopped serving clients (rule R25).</summary>
    public sealed record StateDiverged(ChecksumMismatch Mismatch) : Notice;

    /// <summary>An entry needs a cold value that cannot be read, so the state is replaced like a diverged one (rule R38).</summary>
    public sealed record StateUnreadable(string Reason) : Notice;

    /// <summary>Further cold values have been found damaged, among them that of this key.</summary>
    public sealed record ValuesDamaged(int Count, string Key) : Notice;

    /// <summary>The values that a start had left on disk have been loaded, as far as they are readable and memory allows.</summary>
    public sealed record ValuesPreloaded(long Count, long ColdCount) : Notice;

    /// <summary>All damaged values have been repaired, overwritten or deleted.</summary>
    public sealed record ValuesRepaired : Notice;

    /// <summary>This server's state was replaced and matches the majority's. It serves clients again.</summary>
    public sealed record StateRepaired : Notice;

    /// <summary>Another server has reported that its state differs from the majority's.</summary>
    public sealed record PeerDiverged(ReplicaId Replica) : Notice;

    /// <summary>The servers' checksums differ, and none has a majority.</summary>
    public sealed record ChecksumsDisputed : Notice;

    /// <summary>A majority agrees on a checksum again.</summary>
    public sealed record ChecksumsAgree : Notice;
}
