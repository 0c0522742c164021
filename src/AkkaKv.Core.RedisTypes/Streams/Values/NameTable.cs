using System.Buffers.Binary;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>
/// A table of names inside a shared tree, ordered by their bytes. Each name has a fixed-length record, and a number by which other elements
/// refer to it. Freed numbers are reused, which keeps them small.
/// </summary>
/// <param name="Owner">The owner of the table, which reserves the section kinds 0 and 1 for it.</param>
/// <param name="RecordBytes">The length of a record.</param>
internal readonly record struct NameTable(uint Owner, int RecordBytes)
{
    /// <summary>The records and names, by number.</summary>
    private TreeSection Records => new(Owner, 0);

    /// <summary>The numbers, by name.</summary>
    private TreeSection Names => new(Owner, 1);

    public static uint NumberAt(in TreeCursor cursor) => BinaryPrimitives.ReadUInt32BigEndian(cursor.Value);

    public long CountIn(Tree tree) => Names.CountIn(tree);

    public bool TryFind(Tree tree, ReadOnlySpan<byte> name, out uint number)
    {
        var cursor = Names.Find(tree, name);
        number = cursor.IsFound ? NumberAt(cursor) : 0;
        return cursor.IsFound;
    }

    /// <summary>Returns the cursor of the first name. Further names follow as long as <see cref="Has"/> returns true.</summary>
    public TreeCursor First(Tree tree) => Names.From(tree, []);

    public bool Has(in TreeCursor cursor) => Names.Has(cursor);

    public ReadOnlySpan<byte> RecordOf(Tree tree, uint number) => Find(tree, number).Value[..RecordBytes];

    public ReadOnlySpan<byte> NameOf(Tree tree, uint number) => Find(tree, number).Value[RecordBytes..];

    /// <summary>Returns the tree with a new name added.</summary>
    public Tree Add(Tree tree, ReadOnlySpan<byte> name, ReadOnlySpan<byte> record, out uint number)
    {
        number = FreeNumber(tree);
        Span<byte> key = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(key, number);
        return Names.Put(Records.Put(tree, key, [.. record, .. name]), name, key);
    }

    /// <summary>Returns the tree with the record of an existing name replaced.</summary>
    public Tree Put(Tree tree, uint number, ReadOnlySpan<byte> record)
    {
        var cursor = Find(tree, number);
        return cursor.Put(cursor.Key, [.. record, .. cursor.Value[RecordBytes..]]);
    }

    public Tree Remove(Tree tree, uint number)
    {
        tree = Names.Find(tree, NameOf(tree, number)).Remove();
        return Find(tree, number).Remove();
    }

    private TreeCursor Find(Tree tree, uint number)
    {
        Span<byte> key = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(key, number);
        return Records.Find(tree, key);
    }

    /// <summary>Finds the smallest unused number by binary search: every number before it equals its own index.</summary>
    private uint FreeNumber(Tree tree)
    {
        var first = Records.From(tree, []).Index;
        var (low, high) = (0L, Records.CountIn(tree));
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (BinaryPrimitives.ReadUInt32BigEndian(TreeSection.KeyAt(tree.At(first + middle))) == middle) low = middle + 1;
            else high = middle;
        }

        return (uint)low;
    }
}
