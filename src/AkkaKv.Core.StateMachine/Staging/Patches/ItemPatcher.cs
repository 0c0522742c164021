using AkkaKv.Core.DataTypes;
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
        if (ItemHeader.Read(ref body, x.Features) is not { Database: < Limits.DatabasesMax, Elements: 0, Auxiliary: 0 } header
            || CostOf(body) is not { } cost)
        {
            return "a patch is malformed";
        }

        x.Budget.ChargeBytes(cost);
        var keyspace = databases.Open(header.Database);
        var target = keyspace.LookupForWrite(header.Key, timestamp: 0);
        x.Log.Loads.CountKept(target.Item, holders: 1);
        if (x.Features.ChargesAllWork && AdmitExtension(ref x, target.Item, body) is { } problem) return problem;
        var isApplied = target.Item?.Type == header.Type.Code && (target.Item is CollectionItem
            ? TryPatchCollection(keyspace, target, header, body, x.Index)
            : TryPatchString(ref x, keyspace, target, header, body));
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

    /// <summary>Charges for the copy that extending a string takes. Returns the reason why it cannot be made; otherwise null.</summary>
    private static string? AdmitExtension(ref Execution x, Item? item, scoped ReadOnlySpan<byte> edits)
    {
        if (item?.Type != ItemType.String || !ReceivedEdit.TryTake(ref edits, out var edit) || edit.Kind != EditKind.Extend) return null;
        var addedBytes = Math.Min(edit.Count, Limits.UploadedValueBytesMax);
        var length = item.Value.Length + addedBytes;
        x.Budget.ChargeBytes(StringAccess.WorkOfGrowth(length, addedBytes));
        return RecordBuffer.CheckMemory(length, length, x.Log.Allowance.StagedCopyBytes);
    }

    private static bool TryPatchString(
        ref Execution x, Keyspace keyspace, scoped in WriteTarget target, ItemHeader header, scoped ReadOnlySpan<byte> edits)
    {
        var length = target.Item!.Value.Length;
        var rest = edits;
        if (ReceivedEdit.TryTake(ref rest, out var first) && first.Kind == EditKind.Extend)
        {
            if (first.Position != length || first.Count > Limits.UploadedValueBytesMax - length) return false;
            x.Budget.ChargeBytes(first.Count);
            length += (int)first.Count;
            edits = rest;
        }

        var value = keyspace.Edit(target, length, x.Index);
        while (ReceivedEdit.TryTake(ref edits, out var edit))
        {
            if (edit.Kind != EditKind.Overwrite || edit.Position > length - edit.Value.Length) return false;
            edit.Value.CopyTo(value[(int)edit.Position..]);
        }

        keyspace.EndEdit(target, value);
        var edited = keyspace.LookupForWrite(header.Key, timestamp: 0);
        if (edited.Item!.ExpireAt != header.ExpireAt) keyspace.Write(edited, edited.Item, x.Index, header.ExpireAt);
        return true;
    }

    private static bool TryPatchCollection(
        Keyspace keyspace, in WriteTarget target, ItemHeader header, ReadOnlySpan<byte> edits, LogIndex version)
    {
        var item = (CollectionItem)target.Item!;
        var type = DataTypeTable.Of(item);
        var elements = item.Elements;
        var index = item.Index;
        var writer = keyspace.WriterFor(target);
        while (ReceivedEdit.TryTake(ref edits, out var edit))
        {
            var isValid = edit.Kind switch
            {
                EditKind.Verify => HasSize(elements, edit),
                EditKind.VerifyAuxiliary => HasSize(index?.AuxiliaryElements ?? default, edit),
                EditKind.Insert or EditKind.RemoveRange => type.IsPositional && TryEditByPosition(type, edit, ref elements, writer),
                EditKind.Put or EditKind.Remove => !type.IsPositional && TryEditByKey(type, edit, ref elements, ref index, writer),
                EditKind.PutAuxiliary or EditKind.RemoveAuxiliary => type.Auxiliary?.TryEdit(edit, elements, ref index) == true,
                _ => false,
            };
            if (!isValid) return false;
        }

        if ((elements.IsEmpty && !type.MayBeEmpty) || !type.AreConsistent(elements, allowsSequenced: true)) return false;
        keyspace.Write(target, type.Code, elements, index, version, header.ExpireAt, isChange: true);
        return true;
    }

    private static bool HasSize(Tree tree, in ReceivedEdit edit) => tree.Count == edit.Count && tree.Bytes == edit.Position;

    private static bool TryEditByPosition(CollectionType type, in ReceivedEdit edit, ref Tree elements, TreeWriter writer)
    {
        if (edit.Kind == EditKind.Insert && !type.IsElement([], edit.Value)) return false;
        if (edit.Position > elements.Count || edit.Count > elements.Count - edit.Position) return false;
        var cursor = elements.At(edit.Position);
        if (edit.Kind == EditKind.Insert) elements = writer.Insert(ref cursor, [], edit.Value);
        else if (edit.Count > 0) elements = cursor.RemoveTo(elements.At(edit.Position + edit.Count));
        return true;
    }

    private static bool TryEditByKey(
        CollectionType type, in ReceivedEdit edit, ref Tree elements, ref ICollectionIndex? index, TreeWriter writer)
    {
        if (edit.Kind == EditKind.Put ? !type.IsElement(edit.Key, edit.Value) : !elements.TryGet(edit.Key, out _)) return false;
        type.Edit(edit, ref elements, ref index, writer);
        return true;
    }
}
