using System.Globalization;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Sets;

/// <summary>A Redis set. A small set of integers is stored like any other, and sorted when it is listed.</summary>
internal readonly record struct SetValue(Tree Elements) : ICollectionValue<SetValue>
{
    /// <summary>The most members of a set that is listed in numerical order: Redis's <c>set-max-intset-entries</c>.</summary>
    public const int SortedIntegersMax = 512;

    public static ItemType Type => ItemType.Set;

    public NameMap Members => new(Elements);

    public long Count => Elements.Count;

    public bool IsEmpty => Elements.IsEmpty;

    public ICollectionIndex? Index => null;

    public static SetValue Of(Tree elements, ICollectionIndex? index, long timestamp) => new(elements);

    public bool Has(ReadOnlySpan<byte> member) => Members.Has(member);

    /// <summary>Returns the set with a member added, or the same set if the member exists.</summary>
    /// <param name="keepsOrder">
    /// True if a small set keeps its members in insertion order. The first member that is no integer follows the sorted integers.
    /// </param>
    public SetValue Add(ReadOnlySpan<byte> member, bool keepsOrder, TreeWriter? writer = null)
    {
        if (keepsOrder && (IsEmpty || Members.MayBeSequenced || MayBeIntegers(NameMap.SequencedMembersMax)))
            return AddInOrder(member, writer);

        var key = NameTree.KeyOf(member, stackalloc byte[NameTree.StackBufferBytes]);
        var cursor = Elements.Find(key);
        return cursor.IsFound ? this : new SetValue(writer?.Put(ref cursor, key, []) ?? cursor.Put(key, []));
    }

    /// <summary>Returns the set with several members added. Existing members are ignored.</summary>
    /// <param name="keepsOrder">As for one member.</param>
    public SetValue Add(RequestArguments members, bool keepsOrder, TreeWriter? writer = null)
    {
        if (members.Count == 1 || (keepsOrder && members.Count <= NameMap.SequencedMembersMax && Count <= NameMap.SequencedMembersMax))
        {
            var set = this;
            for (var i = 0; i < members.Count; i++) set = set.Add(members[i], keepsOrder, writer);
            return set;
        }

        using var edit = new TreeEdit(members.Count);
        for (var i = 0; i < members.Count; i++) NameTree.Put(edit, members[i], []);
        return new SetValue(edit.ApplyTo(Members.ToHashed()));
    }

    /// <summary>Returns the set without the given members.</summary>
    public SetValue Remove(RequestArguments members, TreeWriter? writer = null) => new(Members.Remove(members, step: 1, writer));

    /// <summary>
    /// Returns the set in the sequenced form and in numerical order; null unless it has from one to <paramref name="countMax"/> members,
    /// which are all integers.
    /// </summary>
    public SetValue? SortIntegers(int countMax = SortedIntegersMax) => MayBeIntegers(countMax) ? Sort() : null;

    /// <summary>Cheaply rules out large sets and most sets of strings.</summary>
    private bool MayBeIntegers(int countMax) =>
        !IsEmpty && Elements.Bytes <= countMax * (2 + NameTree.HashBytes + RespNumber.DigitsMax)
        && RespNumber.TryParse(NameTree.In(Page.KeyAt(Elements.FirstPage, 0)), out _) && Count <= countMax;

    private SetValue AddInOrder(ReadOnlySpan<byte> member, TreeWriter? writer)
    {
        if (Has(member)) return this;
        var set = RespNumber.TryParse(member, out _) ? this : SortIntegers(NameMap.SequencedMembersMax) ?? this;
        return new SetValue(set.Members.Put(member, [], NameMap.SequencedMembersMax, writer));
    }

    private SetValue? Sort()
    {
        var member = Elements.First;
        Span<long> numbers = stackalloc long[(int)Count];
        for (var i = 0; member.IsFound; i++, member.MoveNext())
        {
            if (!RespNumber.TryParse(NameTree.At(member), out numbers[i])) return null;
        }

        numbers.Sort();
        Span<byte> text = stackalloc byte[RespNumber.DigitsMax];
        var sorted = new TreeBuilder();
        foreach (var number in numbers)
        {
            _ = number.TryFormat(text, out var length, provider: CultureInfo.InvariantCulture);
            NameMap.Append(sorted, text[..length], []);
        }

        return new SetValue(sorted.Complete());
    }
}
