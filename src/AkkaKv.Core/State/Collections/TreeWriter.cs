namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Changes single elements in place, where nobody else can see that: so a write leaves next to nothing to the garbage collector. What
/// somebody else may have is copied first, as by <see cref="TreeCursor.Put"/>, and is the writer's own from then on.
/// <para>
/// Who may have what is told by age. The writer counts moments, and each of its copies says in which one it was made
/// (<see cref="Child.Generation"/>); what was made otherwise counts as older than all. A moment ends when the writer finds that somebody
/// has a collection. If he has it for ever, what is older is never changed again (<see cref="CollectionItem.OwnedSince"/>). If it is only
/// lent, to a capture, to a transaction that may put it back, or to a reader who is not done, that holds until all loans are over. Thus a
/// whole tree is given away, and taken back, in no time.
/// </para>
/// <para>A change uses up the tree that it is made to, and all places in it. The replica's thread only.</para>
/// </summary>
internal sealed class TreeWriter
{
    private readonly PagePool _pool = new();

    /// <summary>Items that were taken while readers looked at them: one for each thread at most, besides those that are done.</summary>
    private readonly List<CollectionItem> _beingRead = [];
    private long _generation;

    /// <summary>What was made before may be lent, in whatever collection; 0 when nothing is.</summary>
    private long _borrowedBefore;

    /// <summary>Whose trees are about to be changed; null for a key that is absent.</summary>
    private CollectionItem? _item;
    private bool _isBorrowed;

    /// <summary>That of the item that will take its place; null until it is taken.</summary>
    private long? _ownedSince;

    /// <summary>Turns to the trees of an item, or to none. After a change another item must take its place.</summary>
    /// <param name="isBorrowed">A capture or a transaction needs it as it is.</param>
    public void SetItem(CollectionItem? item, bool isBorrowed = false)
    {
        if (item is null || item != _item) _ownedSince = null;
        (_item, _isBorrowed) = (item, isBorrowed);
    }

    /// <summary>No capture is open and no transaction is under way. Readers may still hold the loans up.</summary>
    public void EndBorrows()
    {
        if (_borrowedBefore == 0) return;
        _beingRead.RemoveAll(static item => !item.Ownership.HasReaders);
        if (_beingRead.Count == 0) _borrowedBefore = 0;
    }

    /// <summary>Takes the trees from the item to which it is turned, unless it has: nobody begins to look at them from now on.</summary>
    /// <returns>The <see cref="CollectionItem.OwnedSince"/> of the item that must take its place.</returns>
    public long Acquire() => _ownedSince ??= _item is null ? 0 : AcquireFrom(_item);

    /// <inheritdoc cref="TreeCursor.Put"/>
    public Tree Put(ref TreeCursor cursor, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        TryWrite(ref cursor, cursor.End, key, value, out var tree) ? tree : cursor.Put(key, value);

    /// <inheritdoc cref="TreeCursor.Insert"/>
    public Tree Insert(ref TreeCursor cursor, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        TryWrite(ref cursor, cursor.Start, key, value, out var tree) ? tree : cursor.Insert(key, value);

    /// <inheritdoc cref="TreeCursor.Remove"/>
    public Tree Remove(ref TreeCursor cursor) => TryReserve(ref cursor, cursor.End, 0, out var tree, out _) ? tree : cursor.Remove();

    private long AcquireFrom(CollectionItem item)
    {
        if (!item.Ownership.TryAcquire()) return ++_generation;
        var hasReaders = item.Ownership.HasReaders;
        if (hasReaders)
        {
            _beingRead.RemoveAll(static item => !item.Ownership.HasReaders);
            _beingRead.Add(item);
        }

        if (hasReaders || _isBorrowed) _borrowedBefore = ++_generation;
        return item.OwnedSince;
    }

    private bool TryWrite(ref TreeCursor cursor, int end, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, out Tree tree)
    {
        if (!TryReserve(ref cursor, end, Page.LengthOf(key, value), out tree, out var buffer)) return false;
        Page.Write(buffer, key, value);
        return true;
    }

    /// <summary>
    /// Room for an element of so many bytes in place of what stands from a place up to an end; false if pages must be cut or joined.
    /// </summary>
    private bool TryReserve(ref TreeCursor cursor, int end, int length, out Tree tree, out Span<byte> buffer)
    {
        Invariant.Holds(_item is not null || _ownedSince is not null || cursor.Tree.IsEmpty);
        var ownedSince = Math.Max(Acquire(), _borrowedBefore);
        var (old, growth) = (cursor.CurrentPage, length - (end - cursor.Start));
        tree = cursor.Tree;
        buffer = default;
        if (!TreeSplicer.KeepsShape(cursor, growth)) return false;

        var countDelta = (length > 0 ? 1 : 0) - (end > cursor.Start ? 1 : 0);
        var generation = tree.Generation;
        for (var level = 0; level < cursor.Depth; level++)
        {
            if (generation < ownedSince)
            {
                cursor[level] = cursor[level] with { Children = cursor[level].Children.AsSpan().ToArray() };
                Link(ref tree, cursor, level, cursor[level].Children);
            }

            ref var child = ref cursor[level].Child;
            if (countDelta != 0) child.Grow(countDelta);
            generation = child.Generation;
        }

        var page = old;
        if (generation < ownedSince || growth != 0)
        {
            page = _pool.Rent(old.Length + growth);
            old.AsSpan(0, cursor.Start).CopyTo(page);
            old.AsSpan(end).CopyTo(page.AsSpan(cursor.Start + length));
            Link(ref tree, cursor, cursor.Depth, page);
            if (generation >= ownedSince) _pool.Return(old);
        }

        tree = tree with { Bytes = tree.Bytes + growth };
        buffer = page.AsSpan(cursor.Start, length);
        return true;
    }

    /// <summary>Puts a copy where the node or page is that has so many nodes above it.</summary>
    private void Link(ref Tree tree, in TreeCursor cursor, int depth, object copy)
    {
        if (depth == 0) tree = new Tree(copy, tree.Bytes, _generation);
        else cursor[depth - 1].Child.ReplaceNode(copy, _generation);
    }
}
