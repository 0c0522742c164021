using AkkaKv.Core.Operations;
using AkkaKv.Core.Sharding;

namespace AkkaKv.Core.State;

/// <summary>
/// Builds a state from a snapshot that arrives in chunks of any size. Corrupt, truncated or trailing bytes cause a
/// <see cref="SnapshotDamagedException"/> and no other exception. Only a complete snapshot yields a state. The reader cannot be used after
/// an exception.
/// </summary>
internal sealed class SnapshotReader
{
    private readonly SnapshotAssembler _assembler;

    /// <summary>The digest of what has been read; null unless the reader is <see cref="Verifying"/>.</summary>
    private readonly StateDigest? _digest;
    private readonly StateDigest? _expected;

    /// <param name="loadsItems">False to discard the items, which yields a metadata-only state.</param>
    /// <param name="onItem">Receives each item as soon as it is complete, so that a caller can stream a snapshot of any size.</param>
    public SnapshotReader(bool loadsItems = true, ItemSink? onItem = null) => _assembler = new(loadsItems, onItem, digest: null);

    private SnapshotReader(StateDigest digest, StateDigest? expected)
    {
        _digest = digest;
        _expected = expected;
        _assembler = new(loadsItems: false, onItem: null, digest);
    }

    /// <summary>
    /// Creates a reader that needs little memory, and also refuses any item that could not be restored or moved. It yields a metadata-only
    /// state.
    /// </summary>
    /// <param name="expected">The digest of the state that was written, if it is known.</param>
    /// <param name="operations">The commands that this build supports.</param>
    public static SnapshotReader Verifying(StateDigest? expected = null, OperationSet? operations = null) =>
        new(new StateDigest(), expected) { SupportedOperations = operations ?? OperationSet.Supported };

    /// <summary>The commands that this build supports.</summary>
    internal OperationSet SupportedOperations
    {
        init => _assembler.SupportedOperations = value;
    }

    /// <summary>Lets the host load data files on several threads; null to do all work on the caller's.</summary>
    internal PieceRunner? RunPieces
    {
        init => _assembler.RunPieces = value;
    }

    /// <summary>Supplies the data files of a checkpoint whose items are loaded. Without it, a checkpoint is refused.</summary>
    internal DataFileSource? DataFiles
    {
        set => _assembler.DataFiles = value;
    }

    /// <summary>If not null, separate values may be loaded as stubs, and the state then gets a <see cref="Residency"/>.</summary>
    internal ValueStore? Values
    {
        set => _assembler.Values = value;
    }

    /// <summary>With <see cref="Values"/>, decides which values become stubs.</summary>
    internal PreloadRule Preload
    {
        set => _assembler.Preload = value;
    }

    /// <summary>The state with the items that have been loaded so far. It exists from the first item on.</summary>
    internal KeyValueState State => _assembler.State;

    /// <inheritdoc cref="SnapshotAssembler.Head"/>
    internal SnapshotHead? Head => _assembler.Head;

    /// <summary>The time of the snapshot in Unix milliseconds. It is known from the first item on.</summary>
    internal long Timestamp => _assembler.State.Timestamp;

    /// <summary>See <see cref="KeyValueState.Shard"/>. It is known before the first item.</summary>
    internal ShardState? Shard => Length > SnapshotFormat.PreambleBytes ? _assembler.State.Shard : null;

    /// <inheritdoc cref="SnapshotAssembler.HasKeys"/>
    internal bool HasKeys => _assembler.HasKeys;

    /// <summary>The number of bytes parsed so far.</summary>
    public long Length => Blocks.Length;

    /// <summary>True once the footer has been read. No bytes may follow it.</summary>
    public bool IsComplete => _assembler.IsComplete;

    private SnapshotBlockReader Blocks => field ??= new SnapshotBlockReader(_assembler);

    /// <summary>Parses the next chunk of the snapshot.</summary>
    /// <exception cref="SnapshotDamagedException">The snapshot is corrupt.</exception>
    /// <exception cref="SoftwareTooOldException">The snapshot has a feature level that this build does not support.</exception>
    public void Append(ReadOnlySpan<byte> bytes) => Blocks.Append(bytes);

    /// <inheritdoc cref="SnapshotAssembler.FlushItems"/>
    internal KeyValueState? FlushItems() => _assembler.FlushItems();

    /// <summary>Returns the state after all bytes have been appended.</summary>
    /// <exception cref="SnapshotDamagedException">The snapshot is truncated, or does not have the expected digest.</exception>
    public KeyValueState Complete()
    {
        Blocks.Complete();
        if (_expected?.FindDifference(_digest!) is { } part)
            throw new SnapshotDamagedException($"Damaged snapshot: it differs from the state in memory in its {part}.");
        return _assembler.State;
    }
}

/// <summary>The store of a snapshot, and the position and the time of its last entry.</summary>
internal sealed record SnapshotHead(ClusterId Cluster, LogPosition Position, long Timestamp);

/// <summary>Receives the items of a snapshot in the order of their databases. Database 16 holds scripts and functions.</summary>
internal delegate void ItemSink(int database, Item item);
