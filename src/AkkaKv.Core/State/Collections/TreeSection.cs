using System.Buffers.Binary;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Elements of a tree whose keys begin alike, as if they had a tree of their own. So one tree has things of several kinds and owners: a
/// snapshot takes them like any others, how many there are of a kind is the distance of two places, and what belongs to one owner goes in
/// one step.
/// </summary>
/// <param name="Owner">Whose they are: his elements stand together.</param>
/// <param name="Kind">What they are.</param>
internal readonly record struct TreeSection(uint Owner, byte Kind)
{
    private const int PrefixBytes = sizeof(uint) + 1;

    /// <summary>Keys up to this length are put together on the stack.</summary>
    private const int StackBufferBytes = 256;

    /// <summary>What tells an element from the others of its shelf.</summary>
    public static ReadOnlySpan<byte> KeyAt(in TreeCursor cursor) => cursor.Key[PrefixBytes..];

    /// <summary>The tree without anything of an owner.</summary>
    public static Tree RemoveOwner(Tree tree, uint owner) =>
        new TreeSection(owner, 0).From(tree, []).RemoveTo(new TreeSection(owner + 1, 0).From(tree, []));

    /// <summary>Where an element of this shelf stands or would.</summary>
    public TreeCursor Find(Tree tree, ReadOnlySpan<byte> key)
    {
        Span<byte> buffer = stackalloc byte[StackBufferBytes];
        return tree.Find(BuildKey(key, buffer));
    }

    /// <summary>The first element whose key is this or behind it; see <see cref="Has"/>.</summary>
    public TreeCursor From(Tree tree, ReadOnlySpan<byte> key)
    {
        var cursor = Find(tree, key);
        if (!cursor.IsFound) cursor.MoveNext();
        return cursor;
    }

    /// <summary>True if an element stands at a place, and is one of this shelf.</summary>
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

    /// <summary>Puts an element there as a part of an edit.</summary>
    public void Put(TreeEdit edit, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Span<byte> buffer = stackalloc byte[StackBufferBytes];
        edit.Put(BuildKey(key, buffer), value);
    }

    /// <summary>Removes an element as a part of an edit, if it is there.</summary>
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
