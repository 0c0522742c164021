using AkkaKv.Resp;

namespace AkkaKv.Core.State.Collections;

/// <summary>Members, each once.</summary>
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

    /// <summary>With a member, unless it is there.</summary>
    public SetValue Add(ReadOnlySpan<byte> member, TreeWriter? writer = null)
    {
        var key = NameTree.KeyOf(member, stackalloc byte[NameTree.StackBufferBytes]);
        var cursor = Elements.Find(key);
        return cursor.IsFound ? this : new SetValue(writer?.Put(ref cursor, key, []) ?? cursor.Put(key, []));
    }

    /// <summary>With all of these members, whichever of them are there already.</summary>
    public SetValue Add(RequestArguments members, TreeWriter? writer = null)
    {
        if (members.Count == 1) return Add(members[0], writer);
        using var edit = new TreeEdit(members.Count);
        for (var i = 0; i < members.Count; i++) NameTree.Put(edit, members[i], []);
        return new SetValue(edit.ApplyTo(Elements));
    }

    /// <summary>Without any of these members.</summary>
    public SetValue Remove(RequestArguments members, TreeWriter? writer = null) => new(Members.Remove(members, step: 1, writer).Tree);
}
