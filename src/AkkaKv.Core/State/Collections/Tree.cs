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
/// <param name="Made">The <see cref="Child.Made"/> of the root.</param>
internal readonly record struct Tree(object? Root, long Bytes, long Made = 0)
{
    /// <summary>Pages that a new tree can take over in the time in which one element is removed from this one.</summary>
    private const int PagesOfRemoval = 16;

    private const int MovedBytesMax = 64 * 1024;

    public bool IsEmpty => Root is null;

    public long Count => Child.Below(Root) is { } children ? Child.Sum(children) : Page.Count((byte[]?)Root);

    /// <summary>True up to 128 elements of up to 64 bytes, as long as Redis keeps a collection in one piece.</summary>
    public bool IsSmall
    {
        get
        {
            var place = First;
            var left = Count > 128 ? 0 : 128;
            for (; left > 0 && place.IsFound && place.Key.Length <= 68 && place.Value.Length <= 64; left--) place.MoveNext();
            return !place.IsFound;
        }
    }

    /// <summary>The tree with an element, in place of the one that has its key, if one does.</summary>
    public Tree Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, TreeWriter? writer)
    {
        var place = Find(key);
        return writer?.Put(ref place, key, value) ?? place.Put(key, value);
    }

    /// <summary>The tree without a key, if it is there.</summary>
    public Tree Remove(ReadOnlySpan<byte> key, TreeWriter? writer)
    {
        var place = Find(key);
        return place.IsFound ? writer?.Remove(ref place) ?? place.Remove() : this;
    }

    /// <summary>The tree without the elements at these places, which are in their order.</summary>
    public Tree Without(ReadOnlySpan<long> places)
    {
        if (PagesOfRemoval * (long)places.Length > Bytes / Page.BytesMax) return TreeBuilder.Without(this, places);
        var tree = this;
        for (var i = places.Length - 1; i >= 0; i--) tree = tree.At(places[i]).Remove();
        return tree;
    }

    /// <summary>The same in other places of memory; itself if that would take long.</summary>
    public Tree Move() => Bytes > MovedBytesMax ? this : this with { Root = Splicing.Copy(Root) };

    /// <summary>The first element, or the end of an empty tree.</summary>
    public Place First => Place.Of(this, 0);

    /// <summary>Behind the last element.</summary>
    public Place End => Place.Of(this, long.MaxValue);

    /// <summary>Where a key stands or would.</summary>
    public Place Find(ReadOnlySpan<byte> key) => Place.Of(this, key);

    /// <summary>Where the element stands that has so many in front of it; the end if there are not so many.</summary>
    public Place At(long index) => Place.Of(this, index);

    /// <summary>The value of a key, for who needs no way from there.</summary>
    public bool TryGet(scoped ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        var (node, order) = (Root, Child.OrderOf(key));
        while (Child.Below(node) is { } children) Cache.Fetch(node = children[Child.Find(children, order, key)].Node);
        var page = (byte[]?)node;
        var (at, _) = Page.Find(page, key, out var isFound);
        var element = isFound ? Page.Read(page, at) : default;
        value = page.AsSpan(element.Value..element.End);
        return isFound;
    }

    /// <summary>How many elements stand in front of a key, or would: <see cref="Place.Index"/> in one pass.</summary>
    public long CountBefore(ReadOnlySpan<byte> key)
    {
        var (node, order, count) = (Root, Child.OrderOf(key), 0L);
        while (Child.Below(node) is { } children)
        {
            var index = Child.Find(children, order, key);
            Cache.Fetch(node = children[index].Node);
            count += Child.Sum(children.AsSpan(0, index));
        }

        return count + Page.Find((byte[]?)node, key, out _).Before;
    }
}
