using System.Buffers.Binary;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// An entry of an inner tree node: a reference to a page or node, the number of elements below it, and its separator key. The first child
/// of a node also covers the keys before its separator.
/// </summary>
internal struct Child
{
    /// <summary>The longest separator that is copied. Longer ones would take much more memory than is estimated for a page.</summary>
    private const int CopiedBytesMax = 64;

    /// <summary>Stands for a longer separator. The first key of the subtree takes its place, whichever that is at the time.</summary>
    private static readonly byte[] FirstKey = [];

    /// <summary>The first eight bytes of the separator key. They decide most comparisons without another memory access.</summary>
    private readonly ulong _order;

    /// <summary>
    /// The shortest prefix of the first key that separates it from the preceding key, or <see cref="FirstKey"/>; null if
    /// <see cref="_order"/> suffices.
    /// </summary>
    private readonly byte[]? _key;

    private Child(object node, long count, long generation, ulong order, byte[]? key)
    {
        Node = node;
        Count = count;
        Generation = generation;
        _order = order;
        _key = key;
    }

    /// <summary>A page (<c>byte[]</c>) or an inner node (<c>Child[]</c>).</summary>
    public object Node { get; private set; }

    /// <summary>The number of elements in the subtree.</summary>
    public long Count { get; private set; }

    /// <summary>The generation in which the <see cref="TreeWriter"/> created the page or node; 0 if other code created it.</summary>
    public long Generation { get; private set; }

    private readonly ReadOnlySpan<byte> Separator => _key == FirstKey ? Page.KeyAt(Tree.OuterPage(Node, side: 0), 0) : _key;

    public static Child Of(byte[] page) => Of(page, Page.Count(page));

    /// <param name="count">The number of elements in the page.</param>
    public static Child Of(byte[] page, long count) => new(page, count, 0, 0, null);

    public static Child Of(Child[] children) => new(children, Sum(children), 0, 0, null);

    /// <summary>
    /// Returns the children of an inner node; null for a page or for null. Unlike <c>as</c>, the type test needs no runtime call.
    /// </summary>
    public static Child[]? ChildrenOf(object? node) => node is not null && node.GetType() == typeof(Child[]) ? (Child[])node : null;

    /// <summary>Returns the total number of elements below the children.</summary>
    public static long Sum(ReadOnlySpan<Child> children)
    {
        var count = 0L;
        foreach (ref readonly var child in children) count += child.Count;
        return count;
    }

    /// <summary>
    /// Returns the index of the last child whose separator prefix is less than <paramref name="order"/>, or 0. It counts linearly, because
    /// a binary search would mispredict half of its branches.
    /// </summary>
    public static int Before(ReadOnlySpan<Child> children, ulong order)
    {
        var index = 0;
        foreach (ref readonly var child in children[1..]) index += child._order < order ? 1 : 0;
        return index;
    }

    /// <summary>Returns the index of the child whose subtree holds a key, or would hold it.</summary>
    /// <param name="order">The result of <see cref="OrderOf"/> for the key.</param>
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

    /// <summary>Returns the first eight bytes of a key as a big-endian number. A greater key never has a smaller number.</summary>
    public static ulong OrderOf(ReadOnlySpan<byte> key)
    {
        if (key.Length >= sizeof(ulong)) return BinaryPrimitives.ReadUInt64BigEndian(key);
        var order = 0UL;
        foreach (var keyByte in key) order = (order << 8) | keyByte;
        return key.IsEmpty ? 0 : order << (8 * (sizeof(ulong) - key.Length));
    }

    /// <summary>Replaces the page or node with an unshared copy that was created in the given generation.</summary>
    public void ReplaceNode(object copy, long generation) => (Node, Generation) = (copy, generation);

    /// <summary>Adjusts the element count by a positive or negative amount.</summary>
    public void Grow(long elements) => Count += elements;

    /// <summary>Returns this child with the separator key of another.</summary>
    public readonly Child At(in Child other) => new(Node, Count, Generation, other._order, other._key);

    /// <summary>
    /// Returns this child with a separator that is greater than <paramref name="left"/> and not greater than <paramref name="right"/>.
    /// </summary>
    public readonly Child Between(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        var order = OrderOf(right);
        if (OrderOf(left) < order || right.IsEmpty) return new Child(Node, Count, Generation, order, key: null);
        var length = left.CommonPrefixLength(right) + 1;
        return new Child(Node, Count, Generation, order, length > CopiedBytesMax ? FirstKey : right[..length].ToArray());
    }

    /// <summary>Returns true if a key belongs to this child or a later one.</summary>
    public readonly bool BeginsAtOrBefore(ulong order, ReadOnlySpan<byte> key) =>
        _order < order || (_order == order && (_key is null || Separator.SequenceCompareTo(key) <= 0));
}
