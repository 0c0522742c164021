using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage;

/// <summary>The storage's owner and on-disk layout.</summary>
internal sealed record StorageOptions
{
    public const int DataFileBytesMax = 32 * 1024 * 1024;

    /// <summary>The server that the directory must belong to.</summary>
    public required ReplicaId Server { get; init; }

    /// <summary>The id to use if the storage has to be created. It must be random and never used before.</summary>
    public required StoreId NewStoreId { get; init; }

    /// <summary>
    /// The folder into which damaged files are moved, after which the storage starts uninitialized (rule R12). If null, opening damaged
    /// storage fails. Damaged files are never deleted.
    /// </summary>
    public string? DiscardDamagedInto { get; init; }

    /// <summary>The length of a log segment. It must fit the segment header, the largest entry and <see cref="ReserveBytes"/>.</summary>
    public int SegmentBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// The space at the end of each segment that only control records may use. The default fits two thousand promises on a full disk.
    /// </summary>
    public int ReserveBytes { get; init; } = 1024 * 1024;

    /// <summary>The size of a full data file. Cleaning copies whole files, so larger ones need a larger reserve.</summary>
    public int DataFileBytes { get; init; } = DataFileBytesMax;

    /// <summary>
    /// The part of the reserve for the keys that one batch of ordinary entries makes dirty, and for cleaning. Each gets about half, which
    /// must be two data files or more.
    /// </summary>
    public long CheckpointMarginBytes { get; init; } = 4 * DataFileBytesMax;

    /// <summary>Null if no value may ever be cold.</summary>
    public Func<IDataFiles, ValueStore>? CreateValueStore { get; init; }

    /// <summary>With a value store, decides when a start loads the values.</summary>
    public PreloadRule Preload { get; init; } = PreloadRule.OnDemand;

    /// <summary>The limits of a server without tiering, for <see cref="Recovery.UntieredStart"/>; otherwise null.</summary>
    public ServerLimits? UntieredLimits { get; init; }

    /// <summary>The most memory that a large command may use, which bounds the records that it changes.</summary>
    public long CommandMemoryBytes { get; init; }

    /// <summary>Whether disk space is held back for snapshots. Without it, a full disk may stay full.</summary>
    public bool HasDiskReserve { get; init; } = true;

    /// <summary>The data that clients may still add while the disks are full, for which space is kept (rule R19).</summary>
    public long LateGrowthBytesMin { get; init; }

    /// <summary>
    /// The number of segments to retain after a snapshot covers them, so that change feed consumers can catch up. Ignored when disk space
    /// is low.
    /// </summary>
    public int RetainedSegments { get; init; }

    /// <summary>
    /// Creates segments on a background thread, and throttles the writing of segments and snapshots. If false, all work runs unthrottled on
    /// the caller's thread.
    /// </summary>
    public bool PrepareInBackground { get; init; } = true;

    /// <summary>
    /// The most data files that a running server keeps open, so that it can write them again if they are deleted. Null if it does not watch
    /// its directory.
    /// </summary>
    public int? KeptDataFilesMax { get; init; }

    /// <summary>The maximum encoded length of an entry that fits in a segment.</summary>
    public int EntryBytesMax =>
        SegmentBytes - ReserveBytes - (2 * LogFormat.BlockBytes) - LogFormat.BatchHeaderBytes
        - LogFormat.RecordHeaderBytes - SegmentHeader.Bytes;
}
