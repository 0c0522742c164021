namespace AkkaKv.Core.Replication;

/// <summary>An asynchronous operation that a replica requests from its host.</summary>
internal abstract record Effect
{
    /// <summary>
    /// Reads the entries after an index from disk: as many as fit in <see cref="BytesMax"/>, but at least one. Result:
    /// <see cref="Follower.OnLogRead"/>.
    /// </summary>
    public sealed record ReadLog(long Ticket, LogIndex After, int BytesMax) : Effect;

    /// <summary>
    /// Opens a snapshot that covers <see cref="AtLeast"/>, and takes one if there is none. It stays readable until
    /// <see cref="CloseSnapshot"/>. Result: <see cref="SnapshotSender.OnOpened"/>.
    /// </summary>
    public sealed record OpenSnapshot(SnapshotTransfer Transfer, LogIndex AtLeast) : Effect;

    /// <summary>Reads a chunk of an open snapshot. Result: <see cref="SnapshotSender.OnRead"/>.</summary>
    public sealed record ReadSnapshot(SnapshotTransfer Transfer, long Offset, int Length) : Effect;

    /// <summary>Closes an open snapshot. There is no result.</summary>
    public sealed record CloseSnapshot(SnapshotTransfer Transfer) : Effect;

    /// <summary>
    /// Writes a chunk of an incoming snapshot to a temporary file, without fsync. Offset 0 restarts the file. Result:
    /// <see cref="SnapshotReceiver.OnWritten"/>.
    /// </summary>
    public sealed record WriteSnapshot(
        SnapshotTransfer Transfer, ClusterId Cluster, LogPosition Position, long Offset, ReadOnlyMemory<byte> Bytes) : Effect;

    /// <summary>Deletes the temporary file of a snapshot that will not be installed. There is no result.</summary>
    public sealed record DiscardSnapshot : Effect;

    /// <summary>
    /// Verifies the complete file and makes it a durable snapshot of this storage. The log is restarted only by a later record. Result:
    /// <see cref="SnapshotExchange.TryInstall"/>.
    /// </summary>
    public sealed record InstallSnapshot(SnapshotTransfer Transfer, LogPosition Position) : Effect;

    /// <summary>
    /// Loads the snapshot that was installed last; the old state is already released. If loading fails, the process exits and recovers from
    /// disk. The result goes to the owner of the state.
    /// </summary>
    public sealed record LoadSnapshot(LogPosition Position) : Effect;

    /// <summary>
    /// Makes the snapshot that was installed last the starting point of recovery, and retains the log after it, as for a snapshot of the
    /// replica's own state (rule R25). Result: <see cref="SnapshotExchange.OnTaken"/>.
    /// </summary>
    public sealed record CheckpointSnapshot(LogPosition Position) : Effect;
}

/// <summary>Identifies a snapshot transfer by its epoch, its number in that epoch, and the other replica.</summary>
internal readonly record struct SnapshotTransfer(Epoch Epoch, long Number, ReplicaId Peer);
