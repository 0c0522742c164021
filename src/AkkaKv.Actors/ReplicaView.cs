using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Storage;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Actors;

/// <summary>
/// Thread-safe access to a server's replica. Delegates to the running replica. While there is none, it serves no reads and reports that it
/// is not ready.
/// </summary>
/// <param name="self">This server's ordinal.</param>
public sealed class ReplicaView(ReplicaId self) : IReplicaView
{
    private readonly NoReplica _noReplica = new(self);
    private volatile Replica? _replica;
    private volatile LogWriter? _writer;
    private volatile StorageMeter? _storage;
    private volatile StorageStatus _history = StorageStatus.None;
    private volatile ReplicationThread? _thread;
    private volatile bool _isDraining;
    private volatile bool _isSnapshotUnreadable;
    private volatile Blockage? _blockage;
    private volatile LostFiles? _lostFiles;

    /// <inheritdoc/>
    public ILocalReads Reads => Current.Reads;

    /// <summary>The replica's status. It is ready only while the server accepts clients.</summary>
    public ReplicaStatus Status
    {
        get
        {
            var status = Current.Status;
            if (_isSnapshotUnreadable)
                status = status with { IsSnapshotUnreadable = true };
            if (_blockage is { } blockage)
                status = status with { Blockage = blockage };
            if (_lostFiles is { } lost)
                status = status with { LostFiles = lost, Ready = false };
            return status.Ready && _isDraining ? status with { Ready = false } : status;
        }
    }

    /// <inheritdoc/>
    public KeyValueState State => Current.State;

    /// <inheritdoc/>
    public long UnixMicroseconds => Current.UnixMicroseconds;

    /// <inheritdoc/>
    public ILogView Log => Current.Log;

    /// <inheritdoc/>
    public ChangeFeed Changes { get; } = new();

    /// <summary>A writer that waits for lost files is not stalled: the restart that a stall calls for would lose them for good.</summary>
    Stall IReplicaView.Stall => Stall.Longer(
        new(WatchedThread.Replication, _thread?.BusyFor ?? TimeSpan.Zero),
        new(WatchedThread.LogWriter, _lostFiles is null ? _writer?.BlockedFor ?? TimeSpan.Zero : TimeSpan.Zero));

    /// <summary>False while the storage is being recovered, and after the replica has stopped.</summary>
    internal bool HasReplica => _replica is not null;

    internal OutOfMemoryReport OutOfMemory { get; } = new();

    /// <summary>The state of the running replica; null if there is none.</summary>
    internal KeyValueState? ReplicaState => _replica?.State;

    /// <inheritdoc cref="ReplicaStatus.Blockage"/>
    internal Blockage? Blockage
    {
        get => _blockage;
        set => _blockage = value;
    }

    /// <inheritdoc cref="ReplicaStatus.LostFiles"/>
    internal LostFiles? LostFiles
    {
        get => _lostFiles;
        set => _lostFiles = value;
    }

    /// <summary>Names the step at which an unexpected exception has ended the replica, and the way out; null if there is none.</summary>
    internal string? FailureAdvice { get; private set; }

    /// <inheritdoc cref="ReplicaStatus.IsSnapshotUnreadable"/>
    internal bool IsSnapshotUnreadable
    {
        get => _isSnapshotUnreadable;
        set => _isSnapshotUnreadable = value;
    }

    /// <summary>The results of checkpoints and scrubs, which outlive a replica. Only the replica's thread sets them.</summary>
    internal StorageStatus History
    {
        get => _history;
        set => _history = value;
    }

    private IReplicaView Current => (IReplicaView?)_replica ?? _noReplica;

    /// <summary>The log writer's counters; null while there is no replica.</summary>
    public LogWriterCounters? DiskCounters => _writer?.Counters;

    /// <inheritdoc/>
    StorageStatus IReplicaView.ReadStorage()
    {
        var (loaded, length) = (OutOfMemory.Loading.LoadedBytes, OutOfMemory.Loading.Length);
        var status = _history with { Load = (Math.Min(loaded, length), length) };
        return _replica is { } replica && _storage is { } storage
            ? storage.Measure(status, replica.State, replica.DamagedValues)
            : status;
    }

    /// <summary>
    /// Marks the server as not ready because it is draining its clients. The replica continues to serve its peers. The mark is cleared when
    /// the next replica starts.
    /// </summary>
    internal void SendClientsAway() => _isDraining = true;

    /// <summary>True after <see cref="SendClientsAway"/>.</summary>
    internal bool IsDraining => _isDraining;

    /// <summary>Watches a thread for stalls, also after <see cref="Clear"/>: a stopping replica may hang in its log writer.</summary>
    internal void Watch(ReplicationThread thread) => _thread = thread;

    /// <inheritdoc cref="OutOfMemoryReport.Write"/>
    internal ReadOnlySpan<byte> DescribeOutOfMemory() => OutOfMemory.Write(ReplicaState);

    /// <summary>Sets <see cref="FailureAdvice"/>. Call it before <see cref="Clear"/>.</summary>
    internal void OnFailure(Exception reason)
    {
        var isExplained = reason is OutOfMemoryException or IOException or DamagedDataException or StorageFailureException
            or StorageRefusedException or SoftwareTooOldException;
        FailureAdvice = !isExplained && ReplicaState?.Running is { IsAvoidable: true } step
            ? $"The server was {StepAdvice.Describe(step)}. Start it again. {OutOfMemory.Advice.AfterFailure(step)}"
            : null;
    }

    internal void Set(Replica replica, LogWriter writer, StorageMeter storage)
    {
        _isDraining = false;
        _history = _history with { CheckpointStartTime = 0, Erasure = ErasureStage.None }; // They have ended with the previous replica.
        _writer = writer;
        _storage = storage;
        _replica = replica;
    }

    internal void Clear()
    {
        _replica = null;
        _writer = null;
        _storage = null;
    }

    private sealed class NoReplica(ReplicaId self) : IReplicaView, ILocalReads
    {
        public ILocalReads Reads => this;

        public KeyValueState State { get; } = new(ClusterId.None);

        public ILogView Log => EmptyLog.Instance;

        public ChangeFeed Changes { get; } = new();

        public long UnixMicroseconds => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() * 1000;

        public ReplicaStatus Status { get; } = new()
        {
            Id = self,
            Role = ReplicaRole.Searching,
            Mode = StoreMode.Blank,
            ClusterId = ClusterId.None,
            Epoch = Epoch.None,
            Leader = null,
            Commit = LogIndex.Zero,
            Last = LogPosition.Start,
            Snapshot = LogIndex.Zero,
            LeaseValid = false,
            Ready = false,
            Room = DiskRoom.Enough,
            RefusesGrowth = false,
            PendingRequests = 0,
            ParkedReads = 0,
            Peers = [],
        };

        public bool TryGet(ReadOnlySpan<byte> key, Action<Item?> read, int database = 0) => false;

        public bool TryRead<TArg>(TArg arg, Action<KeyValueState, TArg> read) => false;
    }
}
