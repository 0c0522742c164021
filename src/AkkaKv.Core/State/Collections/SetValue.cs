using AkkaKv.Resp;

namespace AkkaKv.Core.State.Collections;

/// <summary>A Redis set.</summary>
internal readonly record struct SetValue(Tree Elements) : ICollectionValue<SetValue>
{
    public static ItemType Type => ItemType.Set;

    public NameTree Members => new(Elements);

    public long Count => Elements.Count;

    public bool IsEmpty => Elements.IsEmpty;

    public ICollectionIndex? Index => null;

    public static SetValue Of(Tree elements, ICollectionIndex? index, long timestamp) => new(elements);

    public bool Has(ReadOnlySpan<byte> member) =>
        Elements.TryGet(NameTree.KeyOf(member, stackalloc byte[NameTree.StackBufferBytes]), out _);

    /// <summary>Returns the set with a member added, or the same set if the member exists.</summary>
    public SetValue Add(ReadOnlySpan<byte> member, TreeWriter? writer = null)
    {
        var key = NameTree.KeyOf(member, stackalloc byte[NameTree.StackBufferBytes]);
        var cursor = Elements.Find(key);
        return cursor.IsFound ? this : new SetValue(writer?.Put(ref cursor, key, []) ?? cursor.Put(key, []));
    }

    /// <summary>Returns the set with several members added. Existing members are ignored.</summary>
    public SetValue Add(RequestArguments members, TreeWriter? writer = null)
    {
        if (members.Count == 1) return Add(members[0], writer);
        using var edit = new TreeEdit(members.Count);
        for (var i = 0; i < members.Count; i++) NameTree.Put(edit, members[i], []);
        return new SetValue(edit.ApplyTo(Elements));
    }

    /// <summary>Returns the set without the given members.</summary>
    public SetValue Remove(RequestArguments members, TreeWriter? writer = null) => new(Members.Remove(members, step: 1, writer).Tree);
}
