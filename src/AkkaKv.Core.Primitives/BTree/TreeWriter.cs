namespace AkkaKv.Core.State.Collections;

/// <summary>One version of some trees, which readers on other threads may enter until a <see cref="TreeWriter"/> acquires it.</summary>
internal interface ITreeOwner
{
    ref TreeOwnership Ownership { get; }

    /// <summary>Nodes older than this generation may be shared forever, and are never modified in place.</summary>
    long OwnedSince { get; }
}

/// <summary>How a rollback gets the old trees of an item back.</summary>
internal enum RollbackMethod : byte
{
    /// <summary>No rollback needs them.</summary>
    None,

    /// <summary>The trees are borrowed, so the writer changes only copies.</summary>
    Borrowed,

    /// <summary>The caller only overwrites values, and can write the old bytes back.</summary>
    Journaled,
}

/// <summary>
/// Modifies single elements of a tree in place where nothing else can see the change, so that a write creates almost no garbage. A node or
/// page that may be shared is copied first, and the copy can then be modified in place by later writes. Used on the replica's thread only.
/// A write invalidates the tree that it is given, and all cursors into it.
/// </summary>
/// <remarks>
/// <para>
/// Sharing is tracked by age instead of reference counts. The writer has a generation counter, and tags each copy with the current value
/// (<see cref="Child.Generation"/>); nodes created by other code have generation 0. Before the first change to an item, the writer tries to
/// acquire its <see cref="TreeOwnership"/>, so that no new reader can enter. If the trees turn out to be shared, it starts a new
/// generation, which makes every existing node older than one of two thresholds:
/// </para>
/// <list type="bullet">
/// <item>
/// Pinned trees may be referenced forever. The new generation becomes the <see cref="ITreeOwner.OwnedSince"/> of the replacement item,
/// and is passed on to its successors.
/// </item>
/// <item>
/// Borrowed trees are needed for a limited time, by a view, an undo log or a reader that has not exited. The new generation becomes a
/// threshold for all collections, which <see cref="EndBorrows"/> resets once no borrower is left.
/// </item>
/// </list>
/// <para>
/// The invariant is that a node or page is modified in place, or returned to the pool, only if its generation is at least both thresholds.
/// Whatever a shared tree can reach existed when the sharing was detected, so it is below a threshold and stays unchanged. Sharing a whole
/// tree, and regaining it after a borrow, thus takes constant time. A write that must split or merge pages falls back to path copying.
/// </para>
/// </remarks>
/// <param name="pool">A pool that other writers on the same thread share; null for one of its own.</param>
internal sealed class TreeWriter(PagePool? pool = null)
{
    private readonly PagePool _pool = pool ?? new();

    /// <summary>The items that had active readers when they were acquired. At most one per reading thread still has any.</summary>
    private readonly List<ITreeOwner> _beingRead = [];
    private long _generation;

    /// <summary>Nodes older than this generation may be borrowed, in any collection; 0 if nothing is borrowed.</summary>
    private long _borrowedBefore;

    /// <summary>Like <see cref="_borrowedBefore"/>, without the borrows of the undo log, which never borrows a journaled tree.</summary>
    private long _readBefore;

    /// <summary>The item whose trees are about to be changed; null for an absent key.</summary>
    private ITreeOwner? _item;
    private bool _isBorrowed;
    private RollbackMethod _rollback;

    /// <summary>
    /// The <see cref="ITreeOwner.OwnedSince"/> for the replacement of the current item; null until the item is acquired.
    /// </summary>
    private long? _ownedSince;

    public PagePool Pool => _pool;

    /// <summary>Selects the item to modify, or none. After a change the caller must replace that item.</summary>
    /// <param name="isBorrowed">True if a view needs the item unchanged.</param>
    public void SetItem(ITreeOwner? item, bool isBorrowed = false, RollbackMethod rollback = RollbackMethod.None)
    {
        if (item is null || item != _item) _ownedSince = null;
        _item = item;
        _isBorrowed = isBorrowed;
        _rollback = rollback;
    }

    /// <summary>
    /// Resets the borrow threshold, unless a reader is still inside an acquired item. Must only be called while no view or undo scope is
    /// open.
    /// </summary>
    public void EndBorrows()
    {
        if (_borrowedBefore == 0) return;
        _beingRead.RemoveAll(static item => !item.Ownership.HasReaders);
        if (_beingRead.Count == 0) _borrowedBefore = _readBefore = 0;
    }

    /// <summary>Acquires the trees of the selected item, once, so that no new reader can enter unless they are pinned.</summary>
    /// <returns>The <see cref="ITreeOwner.OwnedSince"/> for the replacement item.</returns>
    public long Acquire() => _ownedSince ??= _item is null ? 0 : AcquireFrom(_item);

    /// <inheritdoc cref="TreeCursor.Put"/>
    public Tree Put(ref TreeCursor cursor, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        TryWrite(ref cursor, cursor.End, key, value, out var tree) ? tree : cursor.Put(key, value);

    /// <inheritdoc cref="TreeCursor.Insert"/>
    public Tree Insert(ref TreeCursor cursor, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        TryWrite(ref cursor, cursor.Start, key, value, out var tree) ? tree : cursor.Insert(key, value);

    /// <inheritdoc cref="TreeCursor.Remove"/>
    public Tree Remove(ref TreeCursor cursor) => TryReserve(ref cursor, cursor.End, 0, out var tree, out _) ? tree : cursor.Remove();

    /// <summary>Makes the value of the element at a cursor writable, whatever its length.</summary>
    /// <param name="value">The value in the returned tree. It is valid until the next write.</param>
    public Tree Edit(ref TreeCursor cursor, out Memory<byte> value)
    {
        var page = Reserve(ref cursor, cursor.Start, length: 0, out var tree);
        value = page.AsMemory(cursor.End - cursor.Value.Length, cursor.Value.Length);
        return tree;
    }

    private long AcquireFrom(ITreeOwner item)
    {
        if (!item.Ownership.TryAcquire()) return ++_generation;
        var hasReaders = item.Ownership.HasReaders;
        if (hasReaders)
        {
            _beingRead.RemoveAll(static item => !item.Ownership.HasReaders);
            _beingRead.Add(item);
        }

        if (hasReaders || _isBorrowed) _borrowedBefore = _readBefore = ++_generation;
        else if (_rollback == RollbackMethod.Borrowed) _borrowedBefore = ++_generation;
        return item.OwnedSince;
    }

    private bool TryWrite(ref TreeCursor cursor, int end, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, out Tree tree)
    {
        if (!TryReserve(ref cursor, end, Page.LengthOf(key, value), out tree, out var buffer)) return false;
        Page.Write(buffer, key, value);
        return true;
    }

    /// <summary>
    /// Replaces the bytes from a cursor up to <paramref name="end"/> with uninitialized space for an element, copying shared nodes on the
    /// path. Returns false, without changing the tree, if pages would have to be split or merged.
    /// </summary>
    private bool TryReserve(ref TreeCursor cursor, int end, int length, out Tree tree, out Span<byte> buffer)
    {
        Invariant.Holds(_item is not null || _ownedSince is not null || cursor.Tree.IsEmpty);
        Acquire(); // Also if the caller then copies the path: the copy shares the other nodes.
        tree = cursor.Tree;
        buffer = default;
        if (!TreeSplicer.KeepsShape(cursor, length - (end - cursor.Start))) return false;
        buffer = Reserve(ref cursor, end, length, out tree).AsSpan(cursor.Start, length);
        return true;
    }

    /// <summary>Does the work of <see cref="TryReserve"/>, and returns the page, which nothing else can see.</summary>
    private byte[] Reserve(ref TreeCursor cursor, int end, int length, out Tree tree)
    {
        var ownedSince = Math.Max(Acquire(), _rollback == RollbackMethod.Journaled ? _readBefore : _borrowedBefore);
        var (old, growth) = (cursor.CurrentPage, length - (end - cursor.Start));
        tree = cursor.Tree;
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
        return page;
    }

    /// <summary>Links a copy in place of the node or page at a depth on the path, and tags it with the current generation.</summary>
    private void Link(ref Tree tree, in TreeCursor cursor, int depth, object copy)
    {
        if (depth == 0) tree = new Tree(copy, tree.Bytes, _generation);
        else cursor[depth - 1].Child.ReplaceNode(copy, _generation);
    }
}
