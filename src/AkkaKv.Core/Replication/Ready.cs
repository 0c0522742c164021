namespace AkkaKv.Core.Replication;

/// <summary>The component of a server that a message is addressed to.</summary>
public enum Part : byte
{
    Replica = 1,
    Leader,

    /// <summary>Receives a <see cref="Broadcast"/> from other gateways, and takes no part in the protocol.</summary>
    Gateway,
}

/// <summary>A message and its destination.</summary>
/// <param name="To">The server.</param>
/// <param name="Part">The component. A message to a leader that no longer exists may be dropped.</param>
/// <param name="Message">The message. Several destinations may share one object, which then needs to be encoded only once.</param>
public readonly record struct Outgoing(ReplicaId To, Part Part, Message Message);

/// <summary>
/// The work that a replica or leader hands to its host. The host takes all of it, then calls <see cref="Clear"/>. <see cref="Send"/> need
/// not wait for <see cref="Persist"/>, because the replica holds back any message that depends on the disk until
/// <see cref="Replica.OnPersisted"/>.
/// </summary>
public sealed class Ready
{
    /// <summary>The records to write, in this order and after all earlier ones.</summary>
    public List<DurableRecord> Persist { get; } = [];

    /// <summary>The messages to send, in this order.</summary>
    public List<Outgoing> Send { get; } = [];

    /// <summary>Asynchronous operations. Each type names the method that receives its result.</summary>
    public List<Effect> Effects { get; } = [];

    /// <summary>The events to log.</summary>
    public List<Notice> Notices { get; } = [];

    public bool IsEmpty => Persist.Count == 0 && Send.Count == 0 && Effects.Count == 0 && Notices.Count == 0;

    /// <summary>Empties all lists after the host has taken their contents.</summary>
    public void Clear()
    {
        Persist.Clear();
        Send.Clear();
        Effects.Clear();
        Notices.Clear();
    }

    internal void ToReplica(ReplicaId to, Message message) => Send.Add(new Outgoing(to, Part.Replica, message));

    internal void ToLeader(ReplicaId to, Message message) => Send.Add(new Outgoing(to, Part.Leader, message));
}

/// <summary>An asynchronous operation that a replica requests from its host.</summary>
public abstract record Effect
{
    /// <summary>
    /// Reads the entries after an index from disk: as many as fit in <see cref="BytesMax"/>, but at least one. Result:
    /// <see cref="Replica.OnLogRead"/>.
    /// </summary>
    public sealed record ReadLog(long Ticket, LogIndex After, int BytesMax) : Effect;

    /// <summary>
    /// Opens a snapshot that covers <see cref="AtLeast"/>, and takes one if there is none. It stays readable until
    /// <see cref="CloseSnapshot"/>. Result: <see cref="Replica.OnSnapshotOpened"/>.
    /// </summary>
    public sealed record OpenSnapshot(SnapshotTransfer Transfer, LogIndex AtLeast) : Effect;

    /// <summary>Reads a chunk of an open snapshot. Result: <see cref="Replica.OnSnapshotRead"/>.</summary>
    public sealed record ReadSnapshot(SnapshotTransfer Transfer, long Offset, int Length) : Effect;

    /// <summary>Closes an open snapshot. There is no result.</summary>
    public sealed record CloseSnapshot(SnapshotTransfer Transfer) : Effect;

    /// <summary>
    /// Writes a chunk of an incoming snapshot to a temporary file, without fsync. Offset 0 restarts the file. Result:
    /// <see cref="Replica.OnSnapshotWritten"/>.
    /// </summary>
    public sealed record WriteSnapshot(
        SnapshotTransfer Transfer, ClusterId Cluster, LogPosition Position, long Offset, ReadOnlyMemory<byte> Bytes) : Effect;

    /// <summary>
    /// Verifies the complete file and makes it a durable snapshot of this store. The log is restarted only by a later record. Result:
    /// <see cref="Replica.OnSnapshotInstalled"/>.
    /// </summary>
    public sealed record InstallSnapshot(SnapshotTransfer Transfer, LogPosition Position) : Effect;

    /// <summary>
    /// Loads the snapshot that was installed last; the old state is already released. If loading fails, the process exits and recovers from
    /// disk. Result: <see cref="Replica.OnSnapshotLoaded"/>.
    /// </summary>
    public sealed record LoadSnapshot(LogPosition Position) : Effect;

    /// <summary>
    /// Makes the snapshot that was installed last the starting point of recovery, and retains the log after it, as for a snapshot of the
    /// replica's own state (rule R25). Result: <see cref="Replica.OnSnapshotTaken"/>.
    /// </summary>
    public sealed record CheckpointSnapshot(LogPosition Position) : Effect;
}

/// <summary>Identifies a snapshot transfer by its epoch, its number in that epoch, and the other replica.</summary>
public readonly record struct SnapshotTransfer(Epoch Epoch, long Number, ReplicaId Peer);
