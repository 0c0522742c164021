using System.Buffers.Binary;
using AkkaKv.Resp;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Names, each with a number, and all of them in the order of these numbers as well; of equal numbers, in that of their bytes.
/// </summary>
/// <param name="Members">The numbers, by name.</param>
/// <param name="Order">The names behind their numbers. It follows from the members.</param>
internal readonly record struct Ranking(Tree Members, Tree Order)
{
    /// <summary>In front of each name in the order.</summary>
    public const int NumberBytes = sizeof(ulong);

    /// <summary>Keys up to this length are put together on the stack.</summary>
    public const int RoomBytes = 256;

    public bool IsEmpty => Members.IsEmpty;

    public long Count => Members.Count;

    /// <summary>The ranking that has these members.</summary>
    public static Ranking Of(Tree members)
    {
        var numbers = new ulong[members.Count];
        var names = new NameInPage[members.Count];
        var place = members.First;
        for (var i = 0; place.IsFound; i++, place.MoveNext())
            (numbers[i], names[i]) = (BinaryPrimitives.ReadUInt64BigEndian(place.Value), new NameInPage(place.InPage, place.Start));
        Array.Sort(numbers, names);

        Span<byte> room = stackalloc byte[RoomBytes];
        Span<byte> number = stackalloc byte[NumberBytes];
        var order = new TreeBuilder();
        for (var start = 0; start < numbers.Length;)
        {
            var equal = numbers.AsSpan(start).IndexOfAnyExcept(numbers[start]);
            var tied = equal < 0 ? names.AsSpan(start) : names.AsSpan(start, equal);
            if (tied.Length > 1) tied.Sort(static (left, right) => left.Name.SequenceCompareTo(right.Name));
            BinaryPrimitives.WriteUInt64BigEndian(number, numbers[start]);
            foreach (var name in tied) order.TryAdd(KeyOf(name.Name, number, room), [], isOrdered: false);
            start += tied.Length;
        }

        return new Ranking(members, order.Complete());
    }

    public static ulong NumberAt(in Place placeInOrder) => BinaryPrimitives.ReadUInt64BigEndian(placeInOrder.Key);

    public static ReadOnlySpan<byte> NameAt(in Place placeInOrder) => placeInOrder.Key[NumberBytes..];

    public bool TryGet(ReadOnlySpan<byte> name, out ulong number)
    {
        number = 0;
        if (IsEmpty || !Members.TryGet(Names.KeyOf(name, stackalloc byte[RoomBytes]), out var value)) return false;
        number = BinaryPrimitives.ReadUInt64BigEndian(value);
        return true;
    }

    /// <summary>How many come before a name in the order; -1 if it is not there.</summary>
    public long RankOf(ReadOnlySpan<byte> name)
    {
        Span<byte> room = stackalloc byte[RoomBytes];
        return Members.TryGet(Names.KeyOf(name, room), out var number) ? Order.CountBefore(KeyOf(name, number, room)) : -1;
    }

    /// <summary>Where a name stands among the members, or would.</summary>
    public Place PlaceOf(ReadOnlySpan<byte> name) => new Names(Members).Find(name);

    public Ranking Put(ReadOnlySpan<byte> name, ulong number, TreeWriter? writer = null)
    {
        var member = PlaceOf(name);
        return Put(ref member, name, number, writer);
    }

    /// <param name="member">What <see cref="PlaceOf"/> says of the name.</param>
    public Ranking Put(ref Place member, ReadOnlySpan<byte> name, ulong number, TreeWriter? writer)
    {
        Span<byte> room = stackalloc byte[RoomBytes];
        Span<byte> bytes = stackalloc byte[NumberBytes];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number);
        var order = member.IsFound
            ? Move(Order.Find(KeyOf(name, member.Value, room)), KeyOf(name, bytes, room), writer)
            : Order.Put(KeyOf(name, bytes, room), [], writer);
        var key = Names.KeyOf(name, room);
        return new Ranking(writer?.Put(ref member, key, bytes) ?? member.Put(key, bytes), order);
    }

    /// <summary>Without a name, if it is there.</summary>
    public Ranking Remove(ReadOnlySpan<byte> name, TreeWriter? writer = null)
    {
        if (IsEmpty) return this;
        var place = PlaceOf(name);
        if (!place.IsFound) return this;
        var order = Order.Remove(KeyOf(name, place.Value, stackalloc byte[RoomBytes]), writer);
        return new Ranking(writer?.Remove(ref place) ?? place.Remove(), order);
    }

    /// <summary>With one number for many names, see <see cref="Names.Remove(RequestArguments, int, TreeWriter)"/>.</summary>
    public Ranking Put(RequestArguments names, int step, ulong number)
    {
        using var edit = new RankingEdit(this, names.Count);
        for (var i = 0; i < names.Count; i += step) edit.Put(names[i], number);
        return edit.Complete();
    }

    /// <summary>Without any of these names, see <see cref="Names.Remove(RequestArguments, int, TreeWriter)"/>.</summary>
    public Ranking Remove(RequestArguments names, int step)
    {
        if (IsEmpty || names.Count == 0) return this;
        using var edit = new RankingEdit(this, names.Count);
        for (var i = 0; i < names.Count; i += step) edit.Remove(names[i]);
        return edit.Complete();
    }

    /// <summary>The first place in the order whose number is this or more; the end if there is none.</summary>
    public Place From(ulong number)
    {
        var place = Find([], number);
        if (!place.IsFound) place.MoveNext();
        return place;
    }

    /// <summary>Where a name with this number stands in the order, or would.</summary>
    public Place Find(ReadOnlySpan<byte> name, ulong number)
    {
        Span<byte> room = stackalloc byte[RoomBytes];
        Span<byte> bytes = stackalloc byte[NumberBytes];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number);
        return Order.Find(KeyOf(name, bytes, room));
    }

    /// <summary>Those of a stretch alone, or all others: a walk over all of them.</summary>
    /// <param name="stretch">One name or more.</param>
    public Ranking Filter(Stretch stretch, bool keeps)
    {
        var order = new TreeBuilder();
        if (keeps) Copy(stretch, order);
        else Copy(new Stretch(0, stretch.Start), order);
        if (!keeps) Copy(new Stretch(stretch.End, Count), order);

        var members = new TreeBuilder();
        var (first, last) = (Order.At(stretch.Start), Order.At(stretch.End - 1));
        for (var place = Members.First; place.IsFound; place.MoveNext())
        {
            var isInside = Compare(place, first) >= 0 && Compare(place, last) <= 0;
            if (isInside == keeps) members.TryAdd(place.Key, place.Value, isOrdered: false);
        }

        return new Ranking(members.Complete(), order.Complete());
    }

    /// <summary>The order with another key for an element. One that passes no neighbour stays where it is.</summary>
    private static Tree Move(Place place, ReadOnlySpan<byte> key, TreeWriter? writer) => place.IsAlsoPlaceOf(key)
        ? writer?.Put(ref place, key, []) ?? place.Put(key, [])
        : (writer?.Remove(ref place) ?? place.Remove()).Put(key, [], writer);

    private void Copy(Stretch stretch, TreeBuilder target)
    {
        var place = Order.At(stretch.Start);
        for (var left = stretch.Count; left > 0; left--, place.MoveNext()) target.TryAdd(place.Key, [], isOrdered: false);
    }

    private static int Compare(in Place member, in Place placeInOrder)
    {
        var difference = member.Value.SequenceCompareTo(placeInOrder.Key[..NumberBytes]);
        return difference != 0 ? difference : Names.At(member).SequenceCompareTo(NameAt(placeInOrder));
    }

    /// <summary>What a name has as its key in the order.</summary>
    /// <param name="room">Takes it, if it is not too long.</param>
    public static ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> name, ReadOnlySpan<byte> number, Span<byte> room)
    {
        var key = NumberBytes + name.Length <= room.Length ? room[..(NumberBytes + name.Length)] : new byte[NumberBytes + name.Length];
        number.CopyTo(key);
        name.CopyTo(key[NumberBytes..]);
        return key;
    }

    /// <summary>Where an element lies whose key is a name.</summary>
    private readonly record struct NameInPage(byte[] Page, int At)
    {
        public ReadOnlySpan<byte> Name => Names.In(Collections.Page.KeyAt(Page, At));
    }
}
