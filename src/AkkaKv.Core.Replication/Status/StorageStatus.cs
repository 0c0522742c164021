namespace AkkaKv.Core;

/// <summary>Approximate figures of a server's files, for monitoring. Times are Unix milliseconds, and 0 if this process has none.</summary>
internal sealed record StorageStatus
{
    public static StorageStatus None { get; } = new();

    /// <summary>Null without tiering or damaged values, and until the server has loaded its keys.</summary>
    public TieringStatus? Tiering { get; init; }

    /// <summary>The number of checkpoints that this process has written.</summary>
    public long Checkpoints { get; init; }

    /// <summary>When the checkpoint began that is being written; 0 if none is.</summary>
    public long CheckpointStartTime { get; init; }

    /// <summary>True from a failed checkpoint until one succeeds.</summary>
    public bool HasCheckpointFailed { get; init; }

    /// <summary>When the last checkpoint was complete.</summary>
    public long CheckpointTime { get; init; }

    public TimeSpan CheckpointDuration { get; init; }

    /// <summary>What the last checkpoint has written.</summary>
    public long CheckpointBytes { get; init; }

    /// <summary>What all successful checkpoints of this process have written.</summary>
    public long WrittenBytes { get; init; }

    /// <summary>The last entry of the current snapshot. <see cref="ReplicaStatus.Snapshot"/> follows within a heartbeat.</summary>
    public LogIndex SnapshotIndex { get; init; }

    /// <summary>The size of the current snapshot, with its data files.</summary>
    public long SnapshotBytes { get; init; }

    /// <summary>The size of the log after the current snapshot.</summary>
    public long LogBytes { get; init; }

    /// <summary>The number of data files in the current snapshot.</summary>
    public int DataFiles { get; init; }

    public long DataFileBytes { get; init; }

    /// <summary>The part of <see cref="DataFileBytes"/> whose keys have since been changed or deleted.</summary>
    public long DeadBytes { get; init; }

    /// <summary>The size of the keys that the next checkpoint must write.</summary>
    public long DirtyBytes { get; init; }

    public long ReserveBytes { get; init; }

    /// <summary>The free disk space beside the reserve, as of some seconds ago; null if it is unknown.</summary>
    public long? FreeBytes { get; init; }

    public ErasureStage Erasure { get; init; }

    /// <summary>When the last erasure was complete.</summary>
    public long ErasureTime { get; init; }

    /// <summary>When the last complete scrub ended.</summary>
    public long ScrubTime { get; init; }

    /// <summary>The number of damaged files that the scrubs and transfers of this process have found.</summary>
    public long DamagedFiles { get; init; }

    /// <summary>True while a file of the current snapshot is known to be damaged, so that a restart would fail.</summary>
    public bool IsDamaged { get; init; }

    /// <summary>The bytes of the snapshot that is being loaded; both 0 if none is.</summary>
    public (long Done, long Total) Load { get; init; }

    /// <summary>The log entries that a start is replaying; both 0 before and afterwards.</summary>
    public (long Done, long Total) Replay { get; init; }

    /// <summary>The values that are only on disk while the server preloads them; 0 afterwards.</summary>
    public long ValuesToPreload { get; init; }
}
