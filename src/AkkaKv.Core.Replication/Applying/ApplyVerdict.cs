namespace AkkaKv.Core.Replication;

/// <summary>Why a committed entry is not applied yet. INFO reports the names.</summary>
internal enum ApplyWait : byte
{
    None,

    /// <summary>An earlier entry, or a step of an index, runs on another thread (rule R27).</summary>
    Executing,

    /// <summary>The next checkpoint could not write what the entry may change (rule R19).</summary>
    DiskSpace,

    /// <summary>This server's snapshot keeps more old versions than their share of the heap allows (rule R23).</summary>
    Snapshot,

    /// <summary>Evicted clients still hold memory that the data needs (rule R23).</summary>
    Clients,

    /// <summary>Too many values are in memory, and a checkpoint must write them before they can leave it (rule R38).</summary>
    Checkpoint,

    /// <summary>The entry's cold values are being loaded or repaired (rule R38).</summary>
    Values,

    /// <summary>A replayed query would otherwise build its index from cold values, although a saved one is being read (rule R34).</summary>
    IndexFile,

    /// <summary>The work between entries comes first: expiry, snapshots and dropping values.</summary>
    Maintenance,
}

/// <summary>What is known of a server and its next entry. The default lets the entry be applied on the replica's thread.</summary>
internal readonly record struct ApplyConditions
{
    public bool IsExecuting { get; init; }

    public bool LacksDiskSpace { get; init; }

    public bool SnapshotExceedsShare { get; init; }

    public bool ClientsExceedShare { get; init; }

    public bool ValuesExceedMemory { get; init; }

    public bool IsMaintenanceDue { get; init; }

    public bool AwaitsIndexFile { get; init; }

    /// <summary>While the entry's values are missing, the time of the next attempt; never if a load will report its end.</summary>
    public Instant? ValuesMissingUntil { get; init; }

    /// <summary>True if the entry has a large command, or may read cold values that it does not name.</summary>
    public bool MayBlock { get; init; }
}

/// <summary>Whether the next committed entry is applied now, and on which thread.</summary>
/// <param name="Until">The time of the next attempt; null if that is the next flush.</param>
/// <param name="IsOffThread">True if an entry that need not wait is applied on another thread.</param>
internal readonly record struct ApplyVerdict(ApplyWait Wait, Instant? Until = null, bool IsOffThread = false)
{
    /// <summary>Other threads free memory and disk space without notice, so those waits are polled.</summary>
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);

    public bool Waits => Wait != ApplyWait.None;

    /// <summary>Of several reasons, this names the one that must end first: a checkpoint, for example, needs disk space.</summary>
    public static ApplyVerdict Of(in ApplyConditions conditions, Instant now) => conditions switch
    {
        { IsExecuting: true } => new(ApplyWait.Executing),
        { LacksDiskSpace: true } => new(ApplyWait.DiskSpace, now + PollInterval),
        { SnapshotExceedsShare: true } => new(ApplyWait.Snapshot, now + PollInterval),
        { ClientsExceedShare: true } => new(ApplyWait.Clients, now + PollInterval),
        { ValuesExceedMemory: true } => new(ApplyWait.Checkpoint, now + PollInterval),
        { IsMaintenanceDue: true } => new(ApplyWait.Maintenance),
        { AwaitsIndexFile: true } => new(ApplyWait.IndexFile, now + PollInterval),
        { ValuesMissingUntil: { } until } => new(ApplyWait.Values, until),
        _ => new(ApplyWait.None, IsOffThread: conditions.MayBlock),
    };
}
