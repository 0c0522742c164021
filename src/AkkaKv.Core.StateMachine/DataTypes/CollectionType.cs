using AkkaKv.Core.Access;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.DataTypes;

/// <summary>
/// A type whose value is a <see cref="Tree"/> of elements, which gives it snapshots, rollback, COPY, backups and slot moves. The defaults
/// suit a type that has no <see cref="ICollectionIndex"/>.
/// </summary>
/// <remarks>
/// Elements that come from a file, a client or another shard are validated. The rules must accept everything that the type's commands can
/// create, and nothing that they could fail on.
/// </remarks>
internal abstract class CollectionType(ItemType code, string name, KeyEvents events, params (string Name, Categories Category)[] groups)
    : DataType(code, name, events, groups)
{
    /// <summary>
    /// True if elements have no keys and are found by their position. Otherwise they are in the order of their keys, which are unique and
    /// have at least four bytes.
    /// </summary>
    public virtual bool IsPositional => false;

    /// <summary>The format of what a value stores beside its elements; null if it stores nothing.</summary>
    public virtual AuxiliaryFormat? Auxiliary => null;

    /// <summary>
    /// True if a key can exist without elements. Every value then has auxiliary elements, and their format has a
    /// <see cref="AuxiliaryFormat.Placeholder"/>.
    /// </summary>
    public virtual bool MayBeEmpty => false;

    /// <summary>The most elements of a value in the sequenced form of a <see cref="NameMap"/>; 0 if the type has no such form.</summary>
    public virtual int SequencedMax => 0;

    /// <summary>True if a value without auxiliary elements has no index, so that a small one loads as a copy of its bytes.</summary>
    public virtual bool HasOnlyElements => false;

    /// <summary>True if a value can have <see cref="ICollectionIndex.ReservedBytes"/>.</summary>
    public virtual bool ReservesMemory => false;

    /// <summary>Returns true if a value may have these numbers of elements and auxiliary elements.</summary>
    public bool IsShape(long elements, long auxiliary) =>
        MayBeEmpty ? elements >= 0 && auxiliary > 0 : elements > 0 && (auxiliary == 0 || (auxiliary > 0 && Auxiliary is not null));

    /// <summary>Returns true for a valid element.</summary>
    public abstract bool IsElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    /// <summary>Returns true if valid elements are also valid together.</summary>
    /// <param name="allowsSequenced">False if they must not have the sequenced form of a <see cref="NameMap"/>.</param>
    public bool AreConsistent(Tree elements, bool allowsSequenced) => SequencedMax == 0 || new NameMap(elements).IsValid(allowsSequenced);

    /// <summary>Rebuilds the index of a value that has been read whole. Returns false if that is impossible.</summary>
    /// <param name="buildsIndex">False if the caller only validates the value.</param>
    public virtual bool TryRestoreIndex(Tree elements, Tree auxiliary, bool buildsIndex, out ICollectionIndex? index)
    {
        index = null;
        return auxiliary.IsEmpty || Auxiliary!.TryRestore(elements, auxiliary, out index);
    }

    /// <summary>Adds valid elements to a value that is being staged. An element replaces one with the same key.</summary>
    /// <param name="fragment">The elements, encoded as in a <see cref="Page"/>.</param>
    public virtual void Add(ReadOnlySpan<byte> fragment, int count, ref Tree elements, ref ICollectionIndex? index, TreeWriter writer)
    {
        if (IsPositional)
        {
            while (Page.TryTake(ref fragment, out _, out var value))
                elements = new ListValue(elements).Push(value, isLeft: false, writer).Elements;
            return;
        }

        using var edit = new TreeEdit(count);
        while (Page.TryTake(ref fragment, out var key, out var value)) edit.Put(key, value);
        elements = edit.ApplyTo(elements);
    }

    /// <summary>Applies a patch's edit that puts a valid element, or removes one that exists. Not used for a positional type.</summary>
    public virtual void Edit(in ReceivedEdit edit, ref Tree elements, ref ICollectionIndex? index, TreeWriter writer) =>
        elements = edit.Kind == EditKind.Put ? elements.Put(edit.Key, edit.Value, writer) : elements.Remove(edit.Key, writer);

    /// <summary>Decodes an RDB value for RESTORE or an import. Malformed bytes must not throw.</summary>
    /// <param name="content">The value, without type byte and footer.</param>
    /// <param name="now">Parts of the value that expire at this Unix time in milliseconds, or earlier, are left out.</param>
    public abstract DecodedCollection Decode(DumpType encoding, ReadOnlySpan<byte> content, DumpLimits limits, long now);

    /// <summary>Returns the error reply for an RDB value before it is logged; null if it may be valid.</summary>
    public virtual string? Check(DumpType encoding, ReadOnlySpan<byte> content, DumpLimits limits) =>
        Decode(encoding, content, limits, now: 0).Error;
}
