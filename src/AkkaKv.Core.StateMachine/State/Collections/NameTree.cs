using System.Buffers.Binary;
using AkkaKv.Resp;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// A tree of unique names with values: a sorted set, or the hashed form of a <see cref="NameMap"/>. Names are ordered by a hash that is
/// the same on all servers. An HSCAN cursor is a position in that order, so it stays valid across servers and modifications. The hash is
/// not secret: crafting collisions takes minutes each, and only makes a scan return those names in one step.
/// </summary>
internal readonly struct NameTree(Tree tree)
{
    /// <summary>The length of the hash that precedes each name in the key of its element.</summary>
    public const int HashBytes = sizeof(uint);

    /// <summary>Keys up to this length are built on the stack.</summary>
    public const int StackBufferBytes = 256;

    private static readonly KeyHash Hash = new(default);

    public Tree Tree { get; } = tree;

    public TreeCursor Find(ReadOnlySpan<byte> name)
    {
        Span<byte> buffer = stackalloc byte[StackBufferBytes];
        return Tree.Find(KeyOf(name, buffer));
    }

    public NameTree Put(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, TreeWriter? writer = null)
    {
        Span<byte> buffer = stackalloc byte[StackBufferBytes];
        var key = KeyOf(name, buffer);
        return new NameTree(Tree.Put(key, value, writer));
    }

    /// <summary>Returns the tree without the given names. Absent names are ignored.</summary>
    /// <param name="names">The arguments, starting at the first name.</param>
    /// <param name="step">The distance between names in the arguments.</param>
    public NameTree Remove(RequestArguments names, int step, TreeWriter? writer = null)
    {
        if (names.Count == 0) return this;
        if (names.Count <= step) return new NameTree(Tree.Remove(KeyOf(names[0], stackalloc byte[StackBufferBytes]), writer));
        using var edit = new TreeEdit(names.Count);
        for (var i = 0; i < names.Count; i += step) Remove(edit, names[i]);
        return new NameTree(edit.ApplyTo(Tree));
    }

    /// <summary>Adds a name or replaces its value, as part of a batch edit.</summary>
    public static void Put(TreeEdit edit, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        Span<byte> buffer = stackalloc byte[StackBufferBytes];
        edit.Put(KeyOf(name, buffer), value);
    }

    /// <summary>Removes a name if it exists, as part of a batch edit.</summary>
    public static void Remove(TreeEdit edit, ReadOnlySpan<byte> name)
    {
        Span<byte> buffer = stackalloc byte[StackBufferBytes];
        edit.Remove(KeyOf(name, buffer));
    }

    /// <summary>Returns the name at a cursor.</summary>
    public static ReadOnlySpan<byte> At(in TreeCursor cursor) => In(cursor.Key);

    /// <summary>Returns the name in the key of an element.</summary>
    public static ReadOnlySpan<byte> In(ReadOnlySpan<byte> key) => key[HashBytes..];

    /// <summary>Returns the position at which a scan continues, given 0 or a result of <see cref="ScanCursorAt"/>.</summary>
    public TreeCursor From(long scanCursor)
    {
        if (scanCursor is < 0 or > 1L + uint.MaxValue) return Tree.At(long.MaxValue);
        Span<byte> key = stackalloc byte[HashBytes];
        BinaryPrimitives.WriteUInt32BigEndian(key, (uint)Math.Max(0, scanCursor - 1));
        var cursor = Tree.Find(key);
        if (!cursor.IsFound) cursor.MoveNext();
        return cursor;
    }

    /// <summary>Returns the scan cursor of a position. It is positive, and equal for names with equal hashes.</summary>
    public static long ScanCursorAt(in TreeCursor cursor) => 1L + BinaryPrimitives.ReadUInt32BigEndian(cursor.Key);

    /// <summary>Returns the approximate position of a name in the order, for prefetching. See <see cref="Child.OrderOf"/>.</summary>
    public static ulong OrderOf(ReadOnlySpan<byte> name) => (Hash.Compute(name) << 32) | uint.MaxValue;

    /// <summary>Returns true for a name that is preceded by its hash.</summary>
    public static bool IsKey(ReadOnlySpan<byte> key) =>
        key.Length >= HashBytes && BinaryPrimitives.ReadUInt32BigEndian(key) == (uint)Hash.Compute(In(key));

    /// <summary>Returns the tree key of a name.</summary>
    /// <param name="buffer">Holds the key if it fits; otherwise an array is allocated.</param>
    public static ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> name, Span<byte> buffer) => KeyOf((uint)Hash.Compute(name), name, buffer);

    /// <summary>Like the other overload, with any number in place of the hash.</summary>
    public static ReadOnlySpan<byte> KeyOf(uint number, ReadOnlySpan<byte> name, Span<byte> buffer)
    {
        var key = HashBytes + name.Length <= buffer.Length ? buffer[..(HashBytes + name.Length)] : new byte[HashBytes + name.Length];
        BinaryPrimitives.WriteUInt32BigEndian(key, number);
        name.CopyTo(key[HashBytes..]);
        return key;
    }
}
