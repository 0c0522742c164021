using System.Buffers.Binary;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Staging;

/// <summary>
/// Applies a <see cref="RecordKind.Patch"/> record to a staged key. Each record leaves a valid item, so nothing is remembered between the
/// records of one patch, and a snapshot may be taken there. The bytes come from a client or another shard: every edit is validated.
/// </summary>
internal static class ItemPatcher
{
    /// <summary>The cost of an edit of auxiliary elements, in written elements. It copies several paths of a tree.</summary>
    private const int AuxiliaryEditCost = 4;

    /// <summary>Returns the reason why the record is invalid, after which the staging area must be dropped; otherwise null.</summary>
    public static string? Apply(ref Execution x, Databases databases, scoped ReadOnlySpan<byte> body)
    {
        if (ItemHeader.Read(ref body) is not { Database: < Limits.DatabasesMax, Elements: 0, Auxiliary: 0 } header
            || CostOf(body) is not { } cost)
        {
            return "a patch is malformed";
        }

        x.ChargeBytes(cost);
        var store = databases.Open(header.Database);
        var target = store.LookupForWrite(header.Key, timestamp: 0);
        var isApplied = target.Item?.Type == header.Type && (header.Type == ItemType.String
            ? TryPatchString(ref x, store, target, header, body)
            : TryPatchCollection(store, target, header, body, x.Index));
        return isApplied ? null : ItemValidator.Describe(header.Database, header.Key, "does not match its patch");
    }

    /// <summary>Returns the cost of a record's edits; null if they are malformed or too many.</summary>
    private static long? CostOf(ReadOnlySpan<byte> edits)
    {
        var (count, elements) = (0, 0L);
        while (ReceivedEdit.TryTake(ref edits, out var edit))
        {
            if (++count > RecordFormat.FragmentElementsMax) return null;
            elements += edit.Kind is EditKind.PutAuxiliary or EditKind.RemoveAuxiliary ? AuxiliaryEditCost : 1;
        }

        return edits.IsEmpty ? elements * Limits.ElementWriteBytes : null;
    }

    private static bool TryPatchString(
        ref Execution x, ItemStore store, scoped in WriteTarget target, ItemHeader header, scoped ReadOnlySpan<byte> edits)
    {
        var length = target.Item!.Value.Length;
        var rest = edits;
        if (ReceivedEdit.TryTake(ref rest, out var first) && first.Kind == EditKind.Extend)
        {
            if (first.Position != length || first.Count > Limits.UploadedValueBytesMax - length) return false;
            x.ChargeBytes(first.Count);
            length += (int)first.Count;
            edits = rest;
        }

        var value = store.Edit(target, length, x.Index);
        while (ReceivedEdit.TryTake(ref edits, out var edit))
        {
            if (edit.Kind != EditKind.Overwrite || edit.Position > length - edit.Value.Length) return false;
            edit.Value.CopyTo(value[(int)edit.Position..]);
        }

        var edited = store.LookupForWrite(header.Key, timestamp: 0);
        if (edited.Item!.ExpireAt != header.ExpireAt) store.Write(edited, edited.Item, x.Index, header.ExpireAt);
        return true;
    }

    private static bool TryPatchCollection(
        ItemStore store, in WriteTarget target, ItemHeader header, ReadOnlySpan<byte> edits, LogIndex version)
    {
        var item = (CollectionItem)target.Item!;
        var (elements, index, writer) = (item.Elements, item.Index, store.WriterFor(target));
        while (ReceivedEdit.TryTake(ref edits, out var edit))
        {
            var isValid = (edit.Kind, header.Type) switch
            {
                (EditKind.Verify, _) => HasSize(elements, edit),
                (EditKind.VerifyAuxiliary, _) => HasSize(index?.AuxiliaryElements ?? default, edit),
                (EditKind.Insert or EditKind.RemoveRange, ItemType.List) => TryEditList(edit, ref elements, writer),
                (EditKind.Put or EditKind.Remove, not ItemType.List) => TryEditElement(header.Type, edit, ref elements, ref index, writer),
                (EditKind.PutAuxiliary or EditKind.RemoveAuxiliary, ItemType.Hash) => TryEditFieldExpiry(edit, elements, ref index),
                (EditKind.PutAuxiliary or EditKind.RemoveAuxiliary, ItemType.Stream) => TryEditStreamMetadata(edit, ref index),
                _ => false,
            };
            if (!isValid) return false;
        }

        if (elements.IsEmpty && header.Type != ItemType.Stream) return false;
        store.Write(target, header.Type, elements, index, version, header.ExpireAt, isChange: true);
        return true;
    }

    private static bool HasSize(Tree tree, in ReceivedEdit edit) => tree.Count == edit.Count && tree.Bytes == edit.Position;

    private static bool TryEditList(in ReceivedEdit edit, ref Tree elements, TreeWriter writer)
    {
        if (edit.Position > elements.Count || edit.Count > elements.Count - edit.Position) return false;
        var cursor = elements.At(edit.Position);
        if (edit.Kind == EditKind.Insert) elements = writer.Insert(ref cursor, [], edit.Value);
        else if (edit.Count > 0) elements = cursor.RemoveTo(elements.At(edit.Position + edit.Count));
        return true;
    }

    private static bool TryEditElement(
        ItemType type, in ReceivedEdit edit, ref Tree elements, ref ICollectionIndex? index, TreeWriter writer)
    {
        var isPut = edit.Kind == EditKind.Put;
        if (isPut ? !ItemValidator.IsElement(type, edit.Key, edit.Value) : !elements.TryGet(edit.Key, out _)) return false;
        if (type == ItemType.SortedSet)
        {
            var scores = SortedSetValue.Of(elements, index, timestamp: 0).ScoreIndex;
            var member = NameTree.In(edit.Key);
            var set = new SortedSetValue(
                isPut ? scores.Put(member, BinaryPrimitives.ReadUInt64BigEndian(edit.Value), writer) : scores.Remove(member, writer));
            (elements, index) = (set.Elements, set.Index);
            return true;
        }

        elements = isPut ? elements.Put(edit.Key, edit.Value, writer) : elements.Remove(edit.Key, writer);
        if (index is FieldExpiryIndex { Times: var times })
            index = new HashValue(elements, isPut ? times : times.Remove(NameTree.In(edit.Key)), Timestamp: 0).Index;
        return true;
    }

    /// <summary>An expiry that is to be removed may be absent, because it has been removed with its field.</summary>
    private static bool TryEditFieldExpiry(in ReceivedEdit edit, Tree fields, ref ICollectionIndex? index)
    {
        var isPut = edit.Kind == EditKind.PutAuxiliary;
        if (isPut ? !ItemValidator.IsFieldExpiry(fields, edit.Key, edit.Value) : edit.Key.Length < NameTree.HashBytes) return false;
        var times = HashValue.Of(fields, index, timestamp: 0).Times;
        var field = NameTree.In(edit.Key);
        times = isPut ? times.Put(field, BinaryPrimitives.ReadUInt64BigEndian(edit.Value)) : times.Remove(field);
        index = new HashValue(fields, times, Timestamp: 0).Index;
        return true;
    }

    private static bool TryEditStreamMetadata(in ReceivedEdit edit, ref ICollectionIndex? index)
    {
        var metadata = (StreamMetadata)index!;
        index = edit.Kind == EditKind.PutAuxiliary
            ? StreamMetadataPatch.Put(metadata, edit.Key, edit.Value)
            : StreamMetadataPatch.Remove(metadata, edit.Key);
        return index is not null;
    }
}
