using AkkaKv.Core.DataTypes;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Staging;

/// <summary>
/// Computes the edits that turn one pinned version of a key into another. The key is a valid item after each of them, so a patch may be
/// divided into records anywhere.
/// </summary>
internal static class ItemDiff
{
    /// <summary>The edits of a longer patch are computed a second time when they are sent, instead of being kept in memory.</summary>
    private const int RetainedEditsMax = 16 * 1024;

    /// <summary>A changed range of a string ends at this many unchanged bytes, which cost more than another edit.</summary>
    private const int UnchangedBytesMin = 16;

    /// <summary>The length at which a changed range of a string is divided, so that records stay short.</summary>
    private const int OverwriteBytesMax = 32 * 1024;

    /// <summary>Returns the bytes of an item's value when it is sent whole.</summary>
    public static long BytesOf(Item item) =>
        item is CollectionItem collection ? collection.Elements.Bytes + AuxiliaryOf(collection).Bytes : item.Value.Length;

    /// <summary>Returns at least one edit, and the length of all; null if the current value should be sent whole.</summary>
    public static (IEnumerable<PatchEdit> Edits, long Bytes)? Between(Item old, Item current)
    {
        if (old.Type != current.Type || old.Value.Length > current.Value.Length) return null;

        // A name that has moved would occur twice on the way, or lose its expiry. Sequenced values are small, so little is lost.
        if (IsSequenced(old) || IsSequenced(current)) return null;
        var edits = current is CollectionItem collection
            ? OfCollection((CollectionItem)old, collection)
            : OfString(old.ValueMemory, current.ValueMemory);

        // A patch that keeps no element is never smaller, so no accepted patch empties a collection on the way.
        var bytes = 0L;
        var wholeBytes = BytesOf(current);
        var retained = new List<PatchEdit>();
        foreach (var edit in edits)
        {
            bytes += edit.Bytes;
            if (bytes >= wholeBytes) return null;
            if (retained.Count <= RetainedEditsMax) retained.Add(edit);
        }

        return (retained.Count <= RetainedEditsMax ? retained : edits, bytes);
    }

    /// <summary>Returns the edits between two trees whose elements have keys.</summary>
    public static IEnumerable<PatchEdit> OfTree(Tree old, Tree current, EditKind put, EditKind remove) =>
        TreeDiff.FindChanges(old, current)
            .Select(change => new PatchEdit(change.IsRemoved ? remove : put, Key: change.Key, Value: change.Value));

    private static bool IsSequenced(Item item) =>
        item is CollectionItem collection && DataTypeTable.Of(collection).SequencedMax > 0 && new NameMap(collection.Elements).IsSequenced;

    private static Tree AuxiliaryOf(CollectionItem item) => item.Index?.AuxiliaryElements ?? default;

    private static IEnumerable<PatchEdit> OfCollection(CollectionItem old, CollectionItem current)
    {
        var type = DataTypeTable.Of(current);
        var elements = current.Elements;
        var auxiliary = AuxiliaryOf(current);
        var edits = type.IsPositional
            ? ListDiff.Between(old.Elements, elements)
            : OfTree(old.Elements, elements, EditKind.Put, EditKind.Remove);
        return edits.Concat(type.Auxiliary?.EditsBetween(AuxiliaryOf(old), auxiliary) ?? [])
            .Append(new PatchEdit(EditKind.Verify, elements.Bytes, elements.Count))
            .Append(new PatchEdit(EditKind.VerifyAuxiliary, auxiliary.Bytes, auxiliary.Count));
    }

    private static IEnumerable<PatchEdit> OfString(ReadOnlyMemory<byte> old, ReadOnlyMemory<byte> current)
    {
        yield return new PatchEdit(EditKind.Extend, old.Length, current.Length - old.Length);
        var start = FindDifference(old.Span, current.Span, start: 0);
        while (start < current.Length)
        {
            var end = start + 1;
            while (end - start < OverwriteBytesMax)
            {
                var next = Math.Min(end + UnchangedBytesMin, current.Length);
                if (FindDifference(old.Span, current.Span[..next], end) == next) break;
                end = next;
            }

            yield return new PatchEdit(EditKind.Overwrite, start, Value: current[start..end]);
            start = FindDifference(old.Span, current.Span, end);
        }
    }

    /// <summary>Returns the next offset at which a string differs from the old one extended with zeroes; otherwise its length.</summary>
    private static int FindDifference(ReadOnlySpan<byte> old, ReadOnlySpan<byte> current, int start)
    {
        if (start < old.Length) start += old[start..].CommonPrefixLength(current[start..]);
        if (start < old.Length) return start;
        var zeroes = current[start..].IndexOfAnyExcept((byte)0);
        return zeroes < 0 ? current.Length : start + zeroes;
    }
}
