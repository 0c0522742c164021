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

    /// <summary><see cref="Count"/>, and <see cref="IsOwn"/> in the bit below it: so two children share a line of the cache.</summary>
    private long _countAndOwn;

    private Child(object node, long countAndOwn, ulong order, byte[]? key)
    {
        Node = node;
        _countAndOwn = countAndOwn;
        _order = order;
        _key = key;
    }

    /// <summary>A page, or an array of children.</summary>
    public object Node { get; private set; }

    /// <summary>Elements below.</summary>
    public readonly long Count => _countAndOwn >> 1;

    /// <summary>No other node has this child. To be believed only in a node that is the own of a <see cref="TreeWriter"/>.</summary>
    public readonly bool IsOwn => (_countAndOwn & 1) != 0;

    public static Child Of(byte[] page) => Of(page, Page.Count(page));

    /// <param name="count">Of its elements.</param>
    public static Child Of(byte[] page, long count) => new(page, count << 1, 0, null);

    public static Child Of(Child[] children, bool isOwn = false) => new(children, (Sum(children) << 1) + (isOwn ? 1 : 0), 0, null);

    /// <summary>Another node with the same children, which so are not its own.</summary>
    public static Child[] Share(Child[] children)
    {
        var copy = children.AsSpan().ToArray();
        foreach (ref var child in copy.AsSpan()) child._countAndOwn &= ~1L;
        return copy;
    }

    /// <summary>The children of a node; null for a page, or for nothing. Unlike <c>as</c> it is no call into the runtime.</summary>
    public static Child[]? Below(object? node) => node is not null && node.GetType() == typeof(Child[]) ? (Child[])node : null;

    /// <summary>Elements below all of them.</summary>
    public static long Sum(ReadOnlySpan<Child> children)
    {
        var count = 0L;
        foreach (ref readonly var child in children) count += child.Count;
        return count;
    }

    /// <summary>The first bytes of a key as a number; keys in their order have numbers that never fall.</summary>
    public static ulong OrderOf(ReadOnlySpan<byte> key)
    {
        if (key.Length >= sizeof(ulong)) return BinaryPrimitives.ReadUInt64BigEndian(key);
        var order = 0UL;
        foreach (var octet in key) order = (order << 8) | octet;
        return key.IsEmpty ? 0 : order << (8 * (sizeof(ulong) - key.Length));
    }

    /// <summary>The same child with a copy of what is below it.</summary>
    public readonly Child With(object copy) => new(copy, _countAndOwn, _order, _key);

    /// <summary>Takes a copy that nobody else has in place of what is below it.</summary>
    public void Own(object copy) => (Node, _countAndOwn) = (copy, _countAndOwn | 1);

    /// <summary>There are so many elements more below it, or fewer.</summary>
    public void Grow(long elements) => _countAndOwn += elements << 1;

    /// <summary>The same child where another one stood.</summary>
    public readonly Child At(in Child other) => new(Node, _countAndOwn, other._order, other._key);

    /// <summary>The same child between two keys: it begins behind the left one, and not behind the right one.</summary>
    public readonly Child Between(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        var order = OrderOf(right);
        var isClear = OrderOf(left) < order || right.IsEmpty;
        return new Child(Node, _countAndOwn, order, isClear ? null : right[..(left.CommonPrefixLength(right) + 1)].ToArray());
    }

    /// <summary>True if a key belongs here or further on.</summary>
    public readonly bool BeginsAtOrBefore(ulong order, ReadOnlySpan<byte> key) =>
        _order < order || (_order == order && (_key is null || _key.AsSpan().SequenceCompareTo(key) <= 0));
}
