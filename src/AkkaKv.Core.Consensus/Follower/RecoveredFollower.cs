using System.Collections.Immutable;

namespace AkkaKv.Core.Replication;

/// <summary>
/// The promise and the log from which a follower starts (rule R11). Leases and the commit index are deliberately not durable; it
/// learns them again.
/// </summary>
/// <remarks>
/// The snapshot and the entries must belong to one history. If the snapshot is newer than the log's base, recovery may retain the entries
/// after it only if the log contains the snapshot's last position, including its epoch. Otherwise the log starts empty after the snapshot.
/// </remarks>
internal abstract record RecoveredFollower
{
    /// <summary>
    /// Whether the storage votes. New storage is uninitialized, and so is storage whose damaged files were set aside (rule R12).
    /// </summary>
    public required StoreMode Mode { get; init; }

    public required StoreId StoreId { get; init; }

    /// <summary>
    /// The number of this start of the storage, from 1. It is durable before recovery returns, so it exceeds that of every earlier
    /// run. Lease grants and acknowledgements carry it.
    /// </summary>
    public required long Incarnation { get; init; }

    /// <summary>The cluster, or the nomination of uninitialized storage; <see cref="ClusterId.None"/> if there is neither.</summary>
    public required ClusterId ClusterId { get; init; }

    public required Epoch Promised { get; init; }

    /// <summary>The origin of the last <see cref="Notice.OriginChanged"/>, or that with which the host has created the storage.</summary>
    public StoreOrigin Origin { get; init; } = StoreOrigin.Confirmed;

    /// <summary>True if the storage has replaced damaged files, and has not been refilled (R12).</summary>
    public bool HasDiscardedData { get; init; }

    /// <summary>The members of the last <see cref="Notice.ProofChanged"/>; null to take all members but learners as proven.</summary>
    public ImmutableArray<RosterMember>? Proven { get; init; }

    /// <summary>The last position that the snapshot covers; <see cref="LogPosition.Start"/> without a snapshot.</summary>
    public required LogPosition Snapshot { get; init; }

    /// <summary>
    /// The entries after the snapshot. They may exceed the memory, so the replica enumerates them once. Those that do no more than mark
    /// keys may be omitted, except the first of each epoch and the last.
    /// </summary>
    public required IEnumerable<Entry> Entries { get; init; }

    /// <summary>The approximate size of the entries that <see cref="Entries"/> omits.</summary>
    public long OmittedBytes { get; init; }
}
