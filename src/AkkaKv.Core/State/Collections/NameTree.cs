using System.Buffers.Binary;
using AkkaKv.Resp;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Names, each once, and what belongs to each: the fields of a hash, the members of a set. Their order is that of a hash of the name, the
/// same on all servers, so that a cursor of HSCAN is a place in that order and means the same everywhere, whatever is added or removed
/// between two calls. The hash has no secret: who makes names whose hashes are equal, at some minutes for each, only gets them all in one
/// step of a scan.
/// </summary>
internal readonly struct NameTree(Tree tree)
{
    /// <summary>In front of each name in the key of its element.</summary>
    public const int HashBytes = sizeof(uint);

    /// <summary>Keys up to this length are put together on the stack.</summary>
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

    /// <summary>Without any of these names, as far as they are there.</summary>
    /// <param name="names">The first of them, and what stands behind it.</param>
    /// <param name="step">From one name to the next.</param>
    public NameTree Remove(RequestArguments names, int step, TreeWriter? writer = null)
    {
        if (names.Count == 0) return this;
        if (names.Count <= step) return new NameTree(Tree.Remove(KeyOf(names[0], stackalloc byte[StackBufferBytes]), writer));
        using var edit = new TreeEdit(names.Count);
        for (var i = 0; i < names.Count; i += step) Remove(edit, names[i]);
        return new NameTree(edit.ApplyTo(Tree));
    }

    /// <summary>Adds a name, or replaces what belongs to it, as a part of an edit.</summary>
    public static void Put(TreeEdit edit, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        Span<byte> buffer = stackalloc byte[StackBufferBytes];
        edit.Put(KeyOf(name, buffer), value);
    }

    /// <summary>Removes a name as a part of an edit, if it is there.</summary>
    public static void Remove(TreeEdit edit, ReadOnlySpan<byte> name)
    {
        Span<byte> buffer = stackalloc byte[StackBufferBytes];
        edit.Remove(KeyOf(name, buffer));
    }

    /// <summary>The name that stands at a place.</summary>
    public static ReadOnlySpan<byte> At(in TreeCursor cursor) => In(cursor.Key);

    /// <summary>The name in the key of an element.</summary>
    public static ReadOnlySpan<byte> In(ReadOnlySpan<byte> key) => key[HashBytes..];

    /// <summary>Where a scan goes on from a cursor, 0 or what <see cref="ScanCursorAt"/> said.</summary>
    public TreeCursor From(long scanCursor)
    {
        if (scanCursor is < 0 or > 1L + uint.MaxValue) return Tree.At(long.MaxValue);
        Span<byte> key = stackalloc byte[HashBytes];
        BinaryPrimitives.WriteUInt32BigEndian(key, (uint)Math.Max(0, scanCursor - 1));
        var cursor = Tree.Find(key);
        if (!cursor.IsFound) cursor.MoveNext();
        return cursor;
    }

    /// <summary>The cursor with which a scan comes to this place: more than 0, and the same for names whose hashes are equal.</summary>
    public static long ScanCursorAt(in TreeCursor cursor) => 1L + BinaryPrimitives.ReadUInt32BigEndian(cursor.Key);

    /// <summary>Where a name stands, as far as its hash says: see <see cref="Child.OrderOf"/>.</summary>
    public static ulong OrderOf(ReadOnlySpan<byte> name) => (Hash.Compute(name) << 32) | uint.MaxValue;

    /// <summary>What a name has as its key in the tree.</summary>
    /// <param name="buffer">Takes it, if it is not too long.</param>
    public static ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> name, Span<byte> buffer)
    {
        var key = HashBytes + name.Length <= buffer.Length ? buffer[..(HashBytes + name.Length)] : new byte[HashBytes + name.Length];
        BinaryPrimitives.WriteUInt32BigEndian(key, (uint)Hash.Compute(name));
        name.CopyTo(key[HashBytes..]);
        return key;
    }
}
