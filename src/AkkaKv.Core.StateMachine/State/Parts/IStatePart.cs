namespace AkkaKv.Core.State;

/// <summary>
/// A small part of the replicated state, which a snapshot stores in one block. Registering it in <see cref="StateParts"/> puts it into
/// snapshots, backups and the digest that verifies them. Used by the thread that applies the current entry.
/// </summary>
internal interface IStatePart
{
    SnapshotBlock Block { get; }

    /// <summary>What errors call the part.</summary>
    string Name { get; }

    /// <summary>Returns an encoder of the part as it is now, for any thread; null if it is as in a new state.</summary>
    PartEncoder? Capture();

    /// <summary>Fills the part of a new state from a snapshot. Returns false if the bytes are malformed, or the level lacks it.</summary>
    /// <param name="bytes">The result of a <see cref="PartEncoder"/>.</param>
    /// <param name="features">The features of the snapshot's level.</param>
    /// <param name="last">The last entry of the snapshot.</param>
    bool TryLoad(ReadOnlySpan<byte> bytes, Features features, LogIndex last);
}

/// <summary>
/// Encodes a part in the format of a feature level. The format of <see cref="Features.Current"/> must lose nothing, because the digest is
/// computed from it.
/// </summary>
internal delegate ReadOnlyMemory<byte> PartEncoder(Features features);

/// <summary>An immutable copy of an <see cref="IStatePart"/>.</summary>
internal sealed record CapturedPart(SnapshotBlock Block, string Name, PartEncoder Encode);
