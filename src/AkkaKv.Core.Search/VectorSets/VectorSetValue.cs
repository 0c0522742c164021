using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search.VectorSets;

/// <summary>A vector set. The key of an element is four zero bytes and its name, so the tree is in the order of VRANGE.</summary>
/// <param name="Elements">One element for each <see cref="Member"/>.</param>
internal readonly record struct VectorSetValue(Tree Elements, SetHeader Header) : ICollectionValue<VectorSetValue>
{
    public static ItemType Type => ItemType.VectorSet;

    public SetFormat Format => Header.Format;

    public bool IsEmpty => Elements.IsEmpty;

    public ICollectionIndex? Index => Header.For(Elements);

    public static VectorSetValue Of(Tree elements, ICollectionIndex? index, long timestamp) =>
        new(elements, index as SetHeader ?? SetHeader.Absent);

    /// <summary>Returns the cursor at which a name is or would be.</summary>
    public TreeCursor Find(ReadOnlySpan<byte> name) => Elements.Find(NameTree.KeyOf(0, name, stackalloc byte[NameTree.StackBufferBytes]));

    public Member MemberAt(in TreeCursor cursor) => new(Format, cursor.Value);

    /// <summary>Returns the set with a member added or replaced.</summary>
    /// <param name="cursor">The result of <see cref="Find"/> for the name.</param>
    public VectorSetValue Put(TreeCursor cursor, ReadOnlySpan<byte> name, Member member, TreeWriter? writer)
    {
        var header = Header.WithMoreAttributes((member.Attributes.IsEmpty ? 0 : 1) - AttributesAt(cursor));
        var key = NameTree.KeyOf(0, name, stackalloc byte[NameTree.StackBufferBytes]);
        return new VectorSetValue(writer?.Put(ref cursor, key, member.Value) ?? cursor.Put(key, member.Value), header);
    }

    /// <summary>Returns the set without the member at a cursor.</summary>
    public VectorSetValue Remove(TreeCursor cursor, TreeWriter writer)
    {
        var header = Header.WithMoreAttributes(-AttributesAt(cursor));
        return new VectorSetValue(writer.Remove(ref cursor), header);
    }

    private int AttributesAt(in TreeCursor cursor) => cursor.IsFound && !MemberAt(cursor).Attributes.IsEmpty ? 1 : 0;
}
