using System.Buffers.Binary;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>
/// The elements of a tree that share a key prefix, treated as a tree of their own. One tree can thus hold data of several kinds and owners:
/// a snapshot stores it like any other tree, the size of a section is the distance between two cursors, and all data of one owner is
/// removed as one range.
/// </summary>
/// <param name="Owner">The first part of the prefix, which keeps the elements of one owner adjacent.</param>
/// <param name="Kind">The second part of the prefix.</param>
internal readonly record struct TreeSection(uint Owner, byte Kind)
{
    private const int PrefixBytes = sizeof(uint) + 1;

    /// <summary>Keys up to this length are built on the stack.</summary>
    private const int StackBufferBytes = 256;

    /// <summary>Returns the section of an element's key.</summary>
    public static TreeSection Of(ReadOnlySpan<byte> key) => new(BinaryPrimitives.ReadUInt32BigEndian(key), key[sizeof(uint)]);

    /// <summary>Returns the key at a cursor without the section prefix.</summary>
    public static ReadOnlySpan<byte> KeyAt(in TreeCursor cursor) => cursor.Key[PrefixBytes..];

    /// <summary>Returns the tree without any section of an owner.</summary>
    public static Tree RemoveOwner(Tree tree, uint owner) =>
        new TreeSection(owner, 0).From(tree, []).RemoveTo(new TreeSection(owner + 1, 0).From(tree, []));

    /// <summary>Returns the cursor at which a key of this section is or would be.</summary>
    public TreeCursor Find(Tree tree, ReadOnlySpan<byte> key)
    {
        Span<byte> buffer = stackalloc byte[StackBufferBytes];
        return tree.Find(BuildKey(key, buffer));
    }

    /// <summary>Returns the first element at or after a key. It may belong to a later section, see <see cref="Has"/>.</summary>
    public TreeCursor From(Tree tree, ReadOnlySpan<byte> key)
    {
        var cursor = Find(tree, key);
        if (!cursor.IsFound) cursor.MoveNext();
        return cursor;
    }

    /// <summary>Returns true if the cursor is at an element of this section.</summary>
    public bool Has(in TreeCursor cursor) =>
        cursor.IsFound && cursor.Key.Length >= PrefixBytes && BinaryPrimitives.ReadUInt32BigEndian(cursor.Key) == Owner
            && cursor.Key[4] == Kind;

    public long CountIn(Tree tree) => new TreeSection(Owner, (byte)(Kind + 1)).From(tree, []).Index - From(tree, []).Index;

    public Tree Put(Tree tree, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Span<byte> buffer = stackalloc byte[StackBufferBytes];
        var fullKey = BuildKey(key, buffer);
        return tree.Find(fullKey).Put(fullKey, value);
    }

    /// <summary>Adds or replaces an element as part of a batch edit.</summary>
    public void Put(TreeEdit edit, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Span<byte> buffer = stackalloc byte[StackBufferBytes];
        edit.Put(BuildKey(key, buffer), value);
    }

    /// <summary>Removes an element if it exists, as part of a batch edit.</summary>
    public void Remove(TreeEdit edit, ReadOnlySpan<byte> key)
    {
        Span<byte> buffer = stackalloc byte[StackBufferBytes];
        edit.Remove(BuildKey(key, buffer));
    }

    private ReadOnlySpan<byte> BuildKey(ReadOnlySpan<byte> key, Span<byte> buffer)
    {
        var fullKey = PrefixBytes + key.Length <= buffer.Length ? buffer[..(PrefixBytes + key.Length)] : new byte[PrefixBytes + key.Length];
        BinaryPrimitives.WriteUInt32BigEndian(fullKey, Owner);
        fullKey[sizeof(uint)] = Kind;
        key.CopyTo(fullKey[PrefixBytes..]);
        return fullKey;
    }
}
