using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>
/// An item that holds a collection. Each write creates a new item, which may take over the trees of the old one. A collection that fits in
/// one page is stored as a record, and every lookup then returns a copy.
/// </summary>
/// <param name="elements">The elements, in an order that is the same on all replicas.</param>
/// <param name="index">See <see cref="ICollectionValue{TSelf}.Index"/>.</param>
/// <param name="ownedSince">See <see cref="OwnedSince"/>; null if any part of the trees may be shared.</param>
internal sealed class CollectionItem(
    byte[] key, ulong hash, ItemType type, Tree elements, ICollectionIndex? index, LogIndex version, long expireAt, long? ownedSince = null)
    : Item(hash, version), ITreeOwner
{
    /// <summary>
    /// Guards the trees against in-place writes. Code that reads them on a thread other than the replica's, or holds them across a write,
    /// must go through it. A hash with expiring fields is always pinned, because <see cref="AsOf"/> gives readers separate items that share
    /// its trees.
    /// </summary>
    public TreeOwnership Ownership = new(isPinned: ownedSince is null || index is FieldExpiryIndex);

    /// <summary>
    /// The oldest <see cref="TreeWriter"/> generation whose nodes and pages are not shared with a pinned tree; 0 if nothing is shared.
    /// </summary>
    public long OwnedSince { get; } = ownedSince ?? 0;

    /// <summary>
    /// True for a hash that exceeds a page and <see cref="DataFileFormat.DocumentFieldsMax"/>. A write in place changes the
    /// <see cref="ElementCount"/> of the item that it replaces, but that item must leave the accounts with the size that it entered with.
    /// </summary>
    public bool HasManyFields { get; } =
        type == ItemType.Hash && elements.Bytes > Page.OnlyPageBytesMax && elements.Count > DataFileFormat.DocumentFieldsMax;

    ref TreeOwnership ITreeOwner.Ownership => ref Ownership;

    public override ReadOnlySpan<byte> Key => key;

    public override ReadOnlySpan<byte> Value => default;

    public override ItemType Type => type;

    public override long ElementCount => elements.Count;

    public override long ExpireAt => expireAt;

    public override long MemoryBytes => Memory.Bytes;

    public override long DueAt => Math.Min(expireAt, Times?.Soonest ?? NoExpiry);

    public Tree Elements => elements;

    public ICollectionIndex? Index => index;

    internal override MemoryEstimate Memory => Header is { } header
        ? MemoryEstimate.Of(header)
        : MemoryEstimate.OfObject(HeapSize.OfCollection(key.Length, elements.Bytes, index?.MemoryBytes ?? 0));

    internal override RecordHeader? Header =>
        elements.Bytes is > 0 and <= Page.OnlyPageBytesMax
        && index is null or SortedOrder { Members.Bytes: > 0 and <= Page.OnlyPageBytesMax }
            ? new RecordHeader(type, Version, expireAt, key.Length, (int)elements.Bytes, (int)Order.Bytes)
            : null;

    internal override long SnapshotBytes =>
        SnapshotFormat.ItemHeaderBytes + key.Length + elements.Bytes + sizeof(int) + (index?.AuxiliaryBytes ?? 0);

    internal override byte[] KeyArray => key;

    public override Item Pin()
    {
        _ = Ownership.TryPin(); // On failure the sequence counter has changed, and the caller discards the item.
        return this;
    }

    private protected override long EndsAt => Math.Min(expireAt, Times?.EndsAt ?? NoExpiry);

    /// <summary>The expiry times of hash fields; null if no field expires.</summary>
    internal FieldExpiryIndex? Times => index as FieldExpiryIndex;

    private Tree Order => (index as SortedOrder)?.Members ?? default;

    /// <summary>Returns the value as it is at a time, in Unix milliseconds.</summary>
    public T ValueAt<T>(long timestamp)
        where T : struct, ICollectionValue<T> => T.Of(elements, index, timestamp);

    internal override void CopyValueTo(in KeyRecord record)
    {
        elements.CopyTo(record.Value);
        Order.CopyTo(record.Order);
    }

    internal override bool ChangesBetween(long timestamp, long later)
    {
        if (base.ChangesBetween(timestamp, later)) return true;
        if (Times is null || IsExpired(timestamp)) return false;
        var next = Times.Times.From((ulong)timestamp + 1);
        return next.IsFound && ScoreIndex.NumberAt(next) <= (ulong)later;
    }

    internal override Item? AsOf(long timestamp)
    {
        if (Times is null || Times.Soonest > timestamp || IsExpired(timestamp)) return base.AsOf(timestamp);
        return new CollectionItem(
            key, Hash, type, elements, new FieldExpiryIndex(Times.Times, elements.Count, timestamp), Version, expireAt);
    }
}
