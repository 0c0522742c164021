using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>An item that holds a collection. Each write makes another one, which may take over its trees.</summary>
/// <param name="elements">In an order that is the same everywhere.</param>
/// <param name="index">See <see cref="ICollectionValue{TSelf}.Index"/>.</param>
/// <param name="ownSince">See <see cref="OwnSince"/>; null if others may have any of it.</param>
internal sealed class CollectionItem(
    byte[] key, ulong hash, ItemType type, Tree elements, ICollectionIndex? index, LogIndex version, long expireAt, long? ownSince = null)
    : Item(hash, version), IExpiring
{
    /// <summary>
    /// Whoever looks at the trees on another thread than the replica's, or has them beyond the next write, needs it. A hash whose fields
    /// expire is always kept: readers get items of their own for it (<see cref="AsOf"/>).
    /// </summary>
    public Claim Claim = new(isKept: ownSince is null || index is FieldTimes);

    /// <summary>Nobody else keeps what the <see cref="TreeWriter"/> made in this moment or later; with 0, nothing of it.</summary>
    public long OwnSince { get; } = ownSince ?? 0;

    public override ReadOnlySpan<byte> Key => key;

    public override ReadOnlySpan<byte> Value => default;

    public override ItemType Type => type;

    public override long ElementCount => elements.Count;

    public override long ExpireAt => expireAt;

    public int HeapIndex { get; set; } = -1;

    public override long MemoryBytes =>
        HeapSize.Slot + HeapSize.CollectionItem + HeapSize.OfBytes(key.Length) + HeapSize.OfTree(elements.Bytes)
        + (index?.MemoryBytes ?? 0);

    public override long DueAt => Math.Min(expireAt, Times?.Soonest ?? NoExpiry);

    public Tree Elements => elements;

    public ICollectionIndex? Index => index;

    internal override byte[] KeyArray => key;

    public override Item Keep()
    {
        _ = Claim.TryKeep(); // Or the sequence has moved.
        return this;
    }

    private protected override long EndsAt => Math.Min(expireAt, Times?.EndsAt ?? NoExpiry);

    /// <summary>When fields of a hash expire, if any do.</summary>
    internal FieldTimes? Times => index as FieldTimes;

    internal override Item Move()
    {
        var moved = elements.Move();
        return ReferenceEquals(moved.Root, elements.Root) ? this : new CollectionItem(key, Hash, type, moved, index, Version, expireAt);
    }

    /// <summary>Makes the index of what a snapshot has of it; false if that cannot be.</summary>
    /// <param name="isKept">False if nobody needs it.</param>
    public static bool TryRestoreIndex(ItemType type, Tree elements, Tree kept, bool isKept, out ICollectionIndex? index)
    {
        index = null;
        return type switch
        {
            ItemType.SortedSet when kept.IsEmpty && !elements.IsEmpty => SortedSetValue.TryRestoreIndex(elements, isKept, out index),
            ItemType.Stream => StreamRecord.TryRestore(kept, out index),
            ItemType.Hash when !kept.IsEmpty => FieldTimes.TryRestore(elements, kept, out index),
            _ => kept.IsEmpty && !elements.IsEmpty,
        };
    }

    internal override bool TryOpen(int length, LogIndex version, out Span<byte> value)
    {
        value = default;
        return false;
    }

    internal override bool ChangesBetween(long stamp, long later)
    {
        if (base.ChangesBetween(stamp, later)) return true;
        if (Times is null || IsExpired(stamp)) return false;
        var next = Times.Times.From((ulong)stamp + 1);
        return next.IsFound && Ranking.NumberAt(next) <= (ulong)later;
    }

    internal override Item? AsOf(long stamp)
    {
        if (Times is null || Times.Soonest > stamp || IsExpired(stamp)) return base.AsOf(stamp);
        return new CollectionItem(key, Hash, type, elements, new FieldTimes(Times.Times, elements.Count, stamp), Version, expireAt);
    }
}
