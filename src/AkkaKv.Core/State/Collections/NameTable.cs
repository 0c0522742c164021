using System.Buffers.Binary;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Names that come in the order of their bytes, each with a number by which other elements refer to it, and a few bytes of record. Numbers
/// are small: one that was given up is given again.
/// </summary>
/// <param name="Owner">Whose names they are; he has the kinds 0 and 1 of shelves for them.</param>
/// <param name="RecordBytes">The length of a record.</param>
internal readonly record struct NameTable(uint Owner, int RecordBytes)
{
    /// <summary>Records and names, by number.</summary>
    private TreeSection Records => new(Owner, 0);

    /// <summary>Numbers, by name.</summary>
    private TreeSection Names => new(Owner, 1);

    public static uint NumberAt(in TreeCursor cursor) => BinaryPrimitives.ReadUInt32BigEndian(cursor.Value);

    public long CountIn(Tree tree) => Names.CountIn(tree);

    public bool TryFind(Tree tree, ReadOnlySpan<byte> name, out uint number)
    {
        var cursor = Names.Find(tree, name);
        number = cursor.IsFound ? NumberAt(cursor) : 0;
        return cursor.IsFound;
    }

    /// <summary>The first name; the next ones follow as long as <see cref="Has"/> says so.</summary>
    public TreeCursor First(Tree tree) => Names.From(tree, []);

    public bool Has(in TreeCursor cursor) => Names.Has(cursor);

    public ReadOnlySpan<byte> RecordOf(Tree tree, uint number) => Find(tree, number).Value[..RecordBytes];

    public ReadOnlySpan<byte> NameOf(Tree tree, uint number) => Find(tree, number).Value[RecordBytes..];

    /// <summary>The tree with another name.</summary>
    public Tree Add(Tree tree, ReadOnlySpan<byte> name, ReadOnlySpan<byte> record, out uint number)
    {
        number = FreeNumber(tree);
        Span<byte> key = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(key, number);
        return Names.Put(Records.Put(tree, key, [.. record, .. name]), name, key);
    }

    /// <summary>The tree with another record of a name that is there.</summary>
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

    /// <summary>The smallest one: in front of it every number is as great as its place.</summary>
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
