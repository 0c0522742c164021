namespace AkkaKv.Core.State.Collections;

/// <summary>
/// What is under hashes, sets, sorted sets and lists: elements in an order, by their keys or just by place, in a counted B+ tree. A write
/// makes a new one, which shares all with the old one but a page and the nodes above it, some 2 KB in a tree of a million. So whoever has
/// a tree has one moment for as long as he likes: a reader on another thread, a capture, a copy. Only what nobody else has is changed in
/// place, by the <see cref="TreeWriter"/>.
/// <para>
/// The root is null when it is empty, a page as long as it is small, and then an array of up to 16 children: pages, or such arrays again.
/// How a tree is divided depends on its history, its order does not: so nothing but the order may be seen outside.
/// </para>
/// </summary>
/// <param name="Root">All there is of it, to be kept in an item.</param>
/// <param name="Bytes">Of its elements, as they stand in pages: the same on all replicas, which what it takes on the heap is not.</param>
/// <param name="Generation">The <see cref="Child.Generation"/> of the root.</param>
internal readonly record struct Tree(object? Root, long Bytes, long Generation = 0)
{
    /// <summary>Pages that a new tree can take over in the time in which one element is removed from this one.</summary>
    private const int PagesPerRemoval = 16;

    private const int RelocatedBytesMax = 64 * 1024;

    public bool IsEmpty => Root is null;

    public long Count => Child.ChildrenOf(Root) is { } children ? Child.Sum(children) : Page.Count((byte[]?)Root);

    /// <summary>True up to 128 elements of up to 64 bytes, as long as Redis keeps a collection in one piece.</summary>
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

    /// <summary>The tree with an element, in place of the one that has its key, if one does.</summary>
    public Tree Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, TreeWriter? writer)
    {
        var cursor = Find(key);
        return writer?.Put(ref cursor, key, value) ?? cursor.Put(key, value);
    }

    /// <summary>The tree without a key, if it is there.</summary>
    public Tree Remove(ReadOnlySpan<byte> key, TreeWriter? writer)
    {
        var cursor = Find(key);
        return cursor.IsFound ? writer?.Remove(ref cursor) ?? cursor.Remove() : this;
    }

    /// <summary>The tree without the elements at these places, which are in their order.</summary>
    public Tree Without(ReadOnlySpan<long> indexes)
    {
        if (PagesPerRemoval * (long)indexes.Length > Bytes / Page.BytesMax) return TreeBuilder.Without(this, indexes);
        var tree = this;
        for (var i = indexes.Length - 1; i >= 0; i--) tree = tree.At(indexes[i]).Remove();
        return tree;
    }

    /// <summary>The same in other places of memory; itself if that would take long.</summary>
    public Tree Relocate() => Bytes > RelocatedBytesMax ? this : this with { Root = TreeSplicer.Copy(Root) };

    /// <summary>The first element, or the end of an empty tree.</summary>
    public TreeCursor First => TreeCursor.Of(this, 0);

    /// <summary>Behind the last element.</summary>
    public TreeCursor End => TreeCursor.Of(this, long.MaxValue);

    /// <summary>Where a key stands or would.</summary>
    public TreeCursor Find(ReadOnlySpan<byte> key) => TreeCursor.Of(this, key);

    /// <summary>Where the element stands that has so many in front of it; the end if there are not so many.</summary>
    public TreeCursor At(long index) => TreeCursor.Of(this, index);

    /// <summary>The value of a key, for who needs no way from there.</summary>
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

    /// <summary>How many elements stand in front of a key, or would: <see cref="TreeCursor.Index"/> in one pass.</summary>
    public long CountBefore(ReadOnlySpan<byte> key)
    {
        var (node, order, count) = (Root, Child.OrderOf(key), 0L);
        while (Child.ChildrenOf(node) is { } children)
        {
            var index = Child.Find(children, order, key);
            CpuCache.Prefetch(node = children[index].Node);
            count += Child.Sum(children.AsSpan(0, index));
        }

        return count + Page.Find((byte[]?)node, key, out _).Before;
    }
}
