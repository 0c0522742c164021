using System.Buffers.Binary;
using AkkaKv.Resp;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Maps names to numbers, and also orders the names by number and then by their bytes. Sorted sets use it for scores, and hashes for field
/// expiries.
/// </summary>
/// <param name="Members">The numbers by name.</param>
/// <param name="Order">The keys formed of number and name. This tree can be rebuilt from the members.</param>
internal readonly record struct ScoreIndex(Tree Members, Tree Order)
{
    /// <summary>The length of the number that precedes each name in <see cref="Order"/>.</summary>
    public const int NumberBytes = sizeof(ulong);

    /// <summary>Keys up to this length are built on the stack.</summary>
    public const int StackBufferBytes = 256;

    /// <summary>The number of trees that hold each name.</summary>
    public const int Trees = 2;

    public bool IsEmpty => Members.IsEmpty;

    public long Count => Members.Count;

    /// <summary>Builds the index for a tree of members.</summary>
    public static ScoreIndex Of(Tree members) => new(members, ScoreSorter.OrderOf(members));

    public static ulong NumberAt(in TreeCursor orderCursor) => BinaryPrimitives.ReadUInt64BigEndian(orderCursor.Key);

    public static ReadOnlySpan<byte> NameAt(in TreeCursor orderCursor) => orderCursor.Key[NumberBytes..];

    public bool TryGet(ReadOnlySpan<byte> name, out ulong number)
    {
        number = 0;
        if (IsEmpty || !Members.TryGet(NameTree.KeyOf(name, stackalloc byte[StackBufferBytes]), out var value)) return false;
        number = BinaryPrimitives.ReadUInt64BigEndian(value);
        return true;
    }

    /// <summary>Returns the zero-based rank of a name; -1 if it is absent.</summary>
    public long RankOf(ReadOnlySpan<byte> name)
    {
        Span<byte> buffer = stackalloc byte[StackBufferBytes];
        return Members.TryGet(NameTree.KeyOf(name, buffer), out var number) ? Order.CountBefore(KeyOf(name, number, buffer)) : -1;
    }

    /// <summary>Returns the cursor in <see cref="Members"/> at which a name is or would be.</summary>
    public TreeCursor FindMember(ReadOnlySpan<byte> name) => new NameTree(Members).Find(name);

    public ScoreIndex Put(ReadOnlySpan<byte> name, ulong number, TreeWriter? writer = null)
    {
        var member = FindMember(name);
        return Put(ref member, name, number, writer);
    }

    /// <summary>Returns the index with the number of a name set.</summary>
    /// <param name="member">The result of <see cref="FindMember"/> for the name.</param>
    public ScoreIndex Put(ref TreeCursor member, ReadOnlySpan<byte> name, ulong number, TreeWriter? writer)
    {
        Span<byte> buffer = stackalloc byte[StackBufferBytes];
        Span<byte> bytes = stackalloc byte[NumberBytes];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number);
        var order = member.IsFound
            ? Move(Order.Find(KeyOf(name, member.Value, buffer)), KeyOf(name, bytes, buffer), writer)
            : Order.Put(KeyOf(name, bytes, buffer), [], writer);
        var key = NameTree.KeyOf(name, buffer);
        return new ScoreIndex(writer?.Put(ref member, key, bytes) ?? member.Put(key, bytes), order);
    }

    /// <summary>Returns the index without a name. An absent name is ignored.</summary>
    public ScoreIndex Remove(ReadOnlySpan<byte> name, TreeWriter? writer = null)
    {
        if (IsEmpty) return this;
        var cursor = FindMember(name);
        if (!cursor.IsFound) return this;
        var order = Order.Remove(KeyOf(name, cursor.Value, stackalloc byte[StackBufferBytes]), writer);
        return new ScoreIndex(writer?.Remove(ref cursor) ?? cursor.Remove(), order);
    }

    /// <summary>Returns the index with the same number set for several names, which are <paramref name="step"/> arguments apart.</summary>
    public ScoreIndex Put(RequestArguments names, int step, ulong number)
    {
        using var edit = new ScoreIndexEdit(this, names.Count);
        for (var i = 0; i < names.Count; i += step) edit.Put(names[i], number);
        return edit.Complete();
    }

    /// <summary>
    /// Returns the index without several names, which are <paramref name="step"/> arguments apart. Absent names are ignored.
    /// </summary>
    public ScoreIndex Remove(RequestArguments names, int step)
    {
        if (IsEmpty || names.Count == 0) return this;
        using var edit = new ScoreIndexEdit(this, names.Count);
        for (var i = 0; i < names.Count; i += step) edit.Remove(names[i]);
        return edit.Complete();
    }

    /// <summary>Returns the first cursor in <see cref="Order"/> whose number is at least the given one; the end if there is none.</summary>
    public TreeCursor From(ulong number)
    {
        var cursor = Find([], number);
        if (!cursor.IsFound) cursor.MoveNext();
        return cursor;
    }

    /// <summary>Returns the cursor in <see cref="Order"/> at which a name with this number is or would be.</summary>
    public TreeCursor Find(ReadOnlySpan<byte> name, ulong number)
    {
        Span<byte> buffer = stackalloc byte[StackBufferBytes];
        Span<byte> bytes = stackalloc byte[NumberBytes];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number);
        return Order.Find(KeyOf(name, bytes, buffer));
    }

    /// <summary>Returns only the members in a rank range, or only those outside it. This visits all members.</summary>
    /// <param name="range">A non-empty range.</param>
    public ScoreIndex Filter(RankRange range, bool keepsRange)
    {
        var order = new TreeBuilder();
        if (keepsRange) Copy(range, order);
        else Copy(new RankRange(0, range.Start), order);
        if (!keepsRange) Copy(new RankRange(range.End, Count), order);

        var members = new TreeBuilder();
        var (first, last) = (Order.At(range.Start), Order.At(range.End - 1));
        for (var cursor = Members.First; cursor.IsFound; cursor.MoveNext())
        {
            var isInside = Compare(cursor, first) >= 0 && Compare(cursor, last) <= 0;
            if (isInside == keepsRange) members.TryAdd(cursor.Key, cursor.Value, isOrdered: false);
        }

        return new ScoreIndex(members.Complete(), order.Complete());
    }

    /// <summary>
    /// Returns the order tree with the key of an element changed. An element that passes no neighbour is overwritten at its position.
    /// </summary>
    private static Tree Move(TreeCursor cursor, ReadOnlySpan<byte> key, TreeWriter? writer) => cursor.CanReplaceKey(key)
        ? writer?.Put(ref cursor, key, []) ?? cursor.Put(key, [])
        : (writer?.Remove(ref cursor) ?? cursor.Remove()).Put(key, [], writer);

    private void Copy(RankRange range, TreeBuilder target)
    {
        var cursor = Order.At(range.Start);
        for (var left = range.Count; left > 0; left--, cursor.MoveNext()) target.TryAdd(cursor.Key, [], isOrdered: false);
    }

    private static int Compare(in TreeCursor member, in TreeCursor orderCursor)
    {
        var difference = member.Value.SequenceCompareTo(orderCursor.Key[..NumberBytes]);
        return difference != 0 ? difference : NameTree.At(member).SequenceCompareTo(NameAt(orderCursor));
    }

    /// <summary>Returns the key of a name in <see cref="Order"/>.</summary>
    /// <param name="buffer">Holds the key if it fits; otherwise an array is allocated.</param>
    public static ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> name, ReadOnlySpan<byte> number, Span<byte> buffer)
    {
        var key = NumberBytes + name.Length <= buffer.Length ? buffer[..(NumberBytes + name.Length)] : new byte[NumberBytes + name.Length];
        number.CopyTo(key);
        name.CopyTo(key[NumberBytes..]);
        return key;
    }
}
