using System.Buffers.Binary;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// What the node above knows of a page or of a node: how much there is below it, and at which key it begins. The first child of a node also
/// has the keys in front of that.
/// </summary>
internal struct Child
{
    /// <summary>The first bytes of the key at which it begins. They tell most keys apart without a look at anything else.</summary>
    private readonly ulong _order;

    /// <summary>As much of that key as tells it from the one in front; null if <see cref="_order"/> does.</summary>
    private readonly byte[]? _key;

    private Child(object node, long count, long generation, ulong order, byte[]? key)
    {
        Node = node;
        Count = count;
        Generation = generation;
        _order = order;
        _key = key;
    }

    /// <summary>A page, or an array of children.</summary>
    public object Node { get; private set; }

    /// <summary>Elements below.</summary>
    public long Count { get; private set; }

    /// <summary>The moment in which the <see cref="TreeWriter"/> made the page or the node; 0 if somebody else did.</summary>
    public long Generation { get; private set; }

    public static Child Of(byte[] page) => Of(page, Page.Count(page));

    /// <param name="count">Of its elements.</param>
    public static Child Of(byte[] page, long count) => new(page, count, 0, 0, null);

    public static Child Of(Child[] children) => new(children, Sum(children), 0, 0, null);

    /// <summary>The children of a node; null for a page, or for nothing. Unlike <c>as</c> it is no call into the runtime.</summary>
    public static Child[]? ChildrenOf(object? node) => node is not null && node.GetType() == typeof(Child[]) ? (Child[])node : null;

    /// <summary>Elements below all of them.</summary>
    public static long Sum(ReadOnlySpan<Child> children)
    {
        var count = 0L;
        foreach (ref readonly var child in children) count += child.Count;
        return count;
    }

    /// <summary>
    /// The last of them that begins in front of all keys with these first bytes, or the first. They are counted: the processor would guess
    /// half of the turns of a binary search wrong.
    /// </summary>
    public static int Before(ReadOnlySpan<Child> children, ulong order)
    {
        var index = 0;
        foreach (ref readonly var child in children[1..]) index += child._order < order ? 1 : 0;
        return index;
    }

    /// <summary>The one of them below which a key stands or would.</summary>
    /// <param name="order">Of the key.</param>
    public static int Find(ReadOnlySpan<Child> children, ulong order, ReadOnlySpan<byte> key)
    {
        var first = Before(children, order);
        if (first + 1 == children.Length || children[first + 1]._order > order) return first;
        for (var count = children.Length - first; count > 1;)
        {
            var half = count / 2;
            if (children[first + half].BeginsAtOrBefore(order, key)) first += half;
            count -= half;
        }

        return first;
    }

    /// <summary>The first bytes of a key as a number; keys in their order have numbers that never fall.</summary>
    public static ulong OrderOf(ReadOnlySpan<byte> key)
    {
        if (key.Length >= sizeof(ulong)) return BinaryPrimitives.ReadUInt64BigEndian(key);
        var order = 0UL;
        foreach (var keyByte in key) order = (order << 8) | keyByte;
        return key.IsEmpty ? 0 : order << (8 * (sizeof(ulong) - key.Length));
    }

    /// <summary>The same child with a copy of what is below it.</summary>
    public readonly Child With(object copy) => new(copy, Count, Generation, _order, _key);

    /// <summary>Takes a copy that nobody else has in place of what is below it.</summary>
    public void ReplaceNode(object copy, long generation) => (Node, Generation) = (copy, generation);

    /// <summary>There are so many elements more below it, or fewer.</summary>
    public void Grow(long elements) => Count += elements;

    /// <summary>The same child where another one stood.</summary>
    public readonly Child At(in Child other) => new(Node, Count, Generation, other._order, other._key);

    /// <summary>The same child between two keys: it begins behind the left one, and not behind the right one.</summary>
    public readonly Child Between(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        var order = OrderOf(right);
        var prefixSuffices = OrderOf(left) < order || right.IsEmpty;
        return new Child(Node, Count, Generation, order, prefixSuffices ? null : right[..(left.CommonPrefixLength(right) + 1)].ToArray());
    }

    /// <summary>True if a key belongs here or further on.</summary>
    public readonly bool BeginsAtOrBefore(ulong order, ReadOnlySpan<byte> key) =>
        _order < order || (_order == order && (_key is null || _key.AsSpan().SequenceCompareTo(key) <= 0));
}
