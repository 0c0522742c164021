namespace AkkaKv.Core.State.Collections;

/// <summary>
/// The counted B+ tree behind all collections, with elements ordered by key or by position. The tree is persistent: a write returns a new
/// tree that shares everything with the old one except one page and the nodes above it, about 2 KB for a million elements. A reader on
/// another thread, a view or a copy of a key can therefore keep its version indefinitely. Only <see cref="TreeWriter"/> modifies in place,
/// and only unshared nodes.
/// <para>
/// The root is null for an empty tree, a page for a small one, and otherwise an array of up to 16 children, which are pages or further
/// arrays. The page layout depends on history and differs between replicas, so only the order of elements may affect any result.
/// </para>
/// </summary>
/// <param name="Root">The root page or node.</param>
/// <param name="Bytes">The encoded size of the elements. Unlike the actual heap size, it is the same on all replicas.</param>
/// <param name="Generation">The <see cref="Child.Generation"/> of the root.</param>
internal readonly record struct Tree(object? Root, long Bytes, long Generation = 0)
{
    /// <summary>A rebuild copies every node, so it is used only if the removals have paid for that: one for this many pages.</summary>
    private const int PagesPerRemoval = 4;

    public bool IsEmpty => Root is null;

    public long Count => Child.ChildrenOf(Root) is { } children ? Child.Sum(children) : Page.Count((byte[]?)Root);

    /// <summary>True for at most 128 elements of at most 64 bytes each, the limit up to which Redis uses a listpack.</summary>
    public bool IsSmall
    {
        get
        {
            var cursor = First;
            var left = Count > 128 ? 0 : 128;
            for (; left > 0 && cursor.IsFound && cursor.Key.Length <= 68 && cursor.Value.Length <= 64; left--) cursor.MoveNext();
            return !cursor.IsFound;
        }
    }

    /// <summary>
    /// Returns the memory of a tree with the given bytes of elements. A large tree has about one page per 700 bytes, and each page costs 70
    /// bytes for its header and its entry in the parent node.
    /// </summary>
    public static long HeapBytesOf(long bytes) => 28 + bytes + (bytes <= Page.OnlyPageBytesMax ? 0 : bytes / 10);

    /// <summary>Returns the tree with an element added or replaced.</summary>
    public Tree Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, TreeWriter? writer)
    {
        var cursor = Find(key);
        return writer?.Put(ref cursor, key, value) ?? cursor.Put(key, value);
    }

    /// <summary>Returns the tree without a key. An absent key is ignored.</summary>
    public Tree Remove(ReadOnlySpan<byte> key, TreeWriter? writer)
    {
        var cursor = Find(key);
        return cursor.IsFound ? writer?.Remove(ref cursor) ?? cursor.Remove() : this;
    }

    /// <summary>Returns the tree without the elements at the given indexes, which must be ascending.</summary>
    public Tree Without(ReadOnlySpan<long> indexes)
    {
        if (PagesPerRemoval * (long)indexes.Length > Bytes / Page.BytesMax) return TreeBuilder.Without(this, indexes);
        var tree = this;
        for (var i = indexes.Length - 1; i >= 0; i--) tree = tree.At(indexes[i]).Remove();
        return tree;
    }

    /// <summary>Copies the elements to a span of <see cref="Bytes"/> bytes, where they form one page.</summary>
    public void CopyTo(Span<byte> page) => Invariant.Holds(Copy(Root, page) == page.Length);

    /// <summary>The cursor of the first element, or the end if the tree is empty.</summary>
    public TreeCursor First => TreeCursor.Of(this, 0);

    /// <summary>The cursor after the last element.</summary>
    public TreeCursor End => TreeCursor.Of(this, long.MaxValue);

    /// <summary>The first page of a tree that is not empty. Unlike <see cref="First"/>, it builds no cursor.</summary>
    public byte[] FirstPage => OuterPage(Root, 0);

    /// <summary>The last page of a tree that is not empty.</summary>
    public byte[] LastPage => OuterPage(Root, ^1);

    /// <summary>Returns the cursor at which a key is or would be.</summary>
    public TreeCursor Find(ReadOnlySpan<byte> key) => TreeCursor.Of(this, key);

    /// <summary>Returns the cursor of the element with an index; the end if there are too few elements.</summary>
    public TreeCursor At(long index) => TreeCursor.Of(this, index);

    /// <summary>Looks up the value of a key without building a cursor.</summary>
    public bool TryGet(scoped ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        var (node, order) = (Root, Child.OrderOf(key));
        while (Child.ChildrenOf(node) is { } children) CpuCache.Prefetch(node = children[Child.Find(children, order, key)].Node);
        var page = (byte[]?)node;
        var (at, _) = Page.Find(page, key, out var isFound);
        var element = isFound ? Page.Read(page, at) : default;
        value = page.AsSpan(element.Value..element.End);
        return isFound;
    }

    /// <summary>
    /// Returns the number of elements before a key. It equals <see cref="TreeCursor.Index"/>, but needs only one descent.
    /// </summary>
    public long CountBefore(ReadOnlySpan<byte> key)
    {
        var node = Root;
        var order = Child.OrderOf(key);
        var count = 0L;
        while (Child.ChildrenOf(node) is { } children)
        {
            var index = Child.Find(children, order, key);
            CpuCache.Prefetch(node = children[index].Node);
            count += Child.Sum(children.AsSpan(0, index));
        }

        return count + Page.Find((byte[]?)node, key, out _).Before;
    }

    /// <summary>Returns the first or the last page below a node.</summary>
    public static byte[] OuterPage(object? node, Index side) =>
        Child.ChildrenOf(node) is { } children ? OuterPage(children[side].Node, side) : (byte[])node!;

    /// <returns>The number of bytes copied.</returns>
    private static int Copy(object? node, Span<byte> target)
    {
        if (Child.ChildrenOf(node) is not { } children)
        {
            var page = ((byte[]?)node).AsSpan();
            page.CopyTo(target);
            return page.Length;
        }

        var copied = 0;
        foreach (var child in children) copied += Copy(child.Node, target[copied..]);
        return copied;
    }
}
