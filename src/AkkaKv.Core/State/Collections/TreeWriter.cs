namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Changes single elements in place, where nobody else can see that: so a write leaves next to nothing to the garbage collector. What
/// somebody else may have is copied first, as by <see cref="Place.Put"/>, and is the writer's own from then on.
/// <para>
/// Who may have what is told by age. The writer counts moments, and each of its copies says in which one it was made
/// (<see cref="Child.Made"/>); what was made otherwise counts as older than all. A moment ends when the writer finds that somebody has a
/// collection. If he has it for ever, what is older is never changed again (<see cref="CollectionItem.OwnSince"/>). If it is only lent, to
/// a capture, to a transaction that may put it back, or to a reader who is not done, that holds until all loans are over. Thus a whole
/// tree is given away, and taken back, in no time.
/// </para>
/// <para>A change uses up the tree that it is made to, and all places in it. The replica's thread only.</para>
/// </summary>
internal sealed class TreeWriter
{
    private readonly SparePages _spare = new();

    /// <summary>Items that were taken while readers looked at them: one for each thread at most, besides those that are done.</summary>
    private readonly List<CollectionItem> _lookedAt = [];
    private long _now;

    /// <summary>What was made before may be lent, in whatever collection; 0 when nothing is.</summary>
    private long _lentBefore;

    /// <summary>Whose trees are about to be changed; null for a key that is absent.</summary>
    private CollectionItem? _item;
    private bool _isLent;

    /// <summary>That of the item that will take its place; null until it is taken.</summary>
    private long? _ownSince;

    /// <summary>Turns to the trees of an item, or to none. After a change another item must take its place.</summary>
    /// <param name="isLent">A capture or a transaction needs it as it is.</param>
    public void TurnTo(CollectionItem? item, bool isLent = false)
    {
        if (item is null || item != _item) _ownSince = null;
        (_item, _isLent) = (item, isLent);
    }

    /// <summary>No capture is open and no transaction is under way. Readers may still hold the loans up.</summary>
    public void EndLoans()
    {
        if (_lentBefore == 0) return;
        _lookedAt.RemoveAll(static item => !item.Claim.IsLookedAt);
        if (_lookedAt.Count == 0) _lentBefore = 0;
    }

    /// <summary>Takes the trees from the item to which it is turned, unless it has: nobody begins to look at them from now on.</summary>
    /// <returns>The <see cref="CollectionItem.OwnSince"/> of the item that must take its place.</returns>
    public long Take() => _ownSince ??= _item is null ? 0 : TakeFrom(_item);

    /// <inheritdoc cref="Place.Put"/>
    public Tree Put(ref Place place, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        TryWrite(ref place, place.End, key, value, out var tree) ? tree : place.Put(key, value);

    /// <inheritdoc cref="Place.Insert"/>
    public Tree Insert(ref Place place, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        TryWrite(ref place, place.Start, key, value, out var tree) ? tree : place.Insert(key, value);

    /// <inheritdoc cref="Place.Remove"/>
    public Tree Remove(ref Place place) => TryMakeRoom(ref place, place.End, 0, out var tree, out _) ? tree : place.Remove();

    private long TakeFrom(CollectionItem item)
    {
        if (!item.Claim.TryTake()) return ++_now;
        var isLookedAt = item.Claim.IsLookedAt;
        if (isLookedAt)
        {
            _lookedAt.RemoveAll(static item => !item.Claim.IsLookedAt);
            _lookedAt.Add(item);
        }

        if (isLookedAt || _isLent) _lentBefore = ++_now;
        return item.OwnSince;
    }

    private bool TryWrite(ref Place place, int end, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, out Tree tree)
    {
        if (!TryMakeRoom(ref place, end, Page.LengthOf(key, value), out tree, out var room)) return false;
        Page.Write(room, key, value);
        return true;
    }

    /// <summary>
    /// Room for an element of so many bytes in place of what stands from a place up to an end; false if pages must be cut or joined.
    /// </summary>
    private bool TryMakeRoom(ref Place place, int end, int length, out Tree tree, out Span<byte> room)
    {
        Invariant.Holds(_item is not null || _ownSince is not null || place.Tree.IsEmpty);
        var ownSince = Math.Max(Take(), _lentBefore);
        var (old, growth) = (place.InPage, length - (end - place.Start));
        tree = place.Tree;
        room = default;
        if (!Splicing.KeepsShape(place, growth)) return false;

        var more = (length > 0 ? 1 : 0) - (end > place.Start ? 1 : 0);
        var made = tree.Made;
        for (var level = 0; level < place.Depth; level++)
        {
            if (made < ownSince)
            {
                place[level] = place[level] with { Children = place[level].Children.AsSpan().ToArray() };
                Link(ref tree, place, level, place[level].Children);
            }

            ref var child = ref place[level].Child;
            if (more != 0) child.Grow(more);
            made = child.Made;
        }

        var page = old;
        if (made < ownSince || growth != 0)
        {
            page = _spare.Take(old.Length + growth);
            old.AsSpan(0, place.Start).CopyTo(page);
            old.AsSpan(end).CopyTo(page.AsSpan(place.Start + length));
            Link(ref tree, place, place.Depth, page);
            if (made >= ownSince) _spare.Add(old);
        }

        tree = tree with { Bytes = tree.Bytes + growth };
        room = page.AsSpan(place.Start, length);
        return true;
    }

    /// <summary>Puts a copy where the node or page is that has so many nodes above it.</summary>
    private void Link(ref Tree tree, in Place place, int depth, object copy)
    {
        if (depth == 0) tree = new Tree(copy, tree.Bytes, _now);
        else place[depth - 1].Child.Own(copy, _now);
    }
}
