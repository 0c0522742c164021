using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations;

/// <summary>Reads and writes collections for a command, with the charges and keyspace events of that.</summary>
internal static class CollectionAccess
{
    /// <summary>
    /// Gets the collection of a key, or an empty one if the key is absent. For another type, it replies WRONGTYPE and returns false.
    /// </summary>
    public static bool TryFind<T>(this scoped ref Execution x, scoped ReadOnlySpan<byte> key, out T value)
        where T : struct, ICollectionValue<T> => TryOpen(ref x, key, x.Find(key), out value);

    /// <summary>Gets the collection of a key that the command will write, like <see cref="TryFind"/>.</summary>
    public static bool TryLookupForWrite<T>(this scoped ref Execution x, ReadOnlySpan<byte> key, out WriteTarget target, out T value)
        where T : struct, ICollectionValue<T>
    {
        target = x.LookupForWrite(key);
        return TryOpen(ref x, key, target.Item, out value);
    }

    /// <summary>
    /// Gets the collection of a key with a writer that changes single elements in place. The old value must not be used afterwards, and
    /// every change must be stored with <see cref="Write{T}"/>.
    /// </summary>
    public static bool TryLookupForWrite<T>(
        this scoped ref Execution x, ReadOnlySpan<byte> key, out WriteTarget target, out T value, out TreeWriter writer)
        where T : struct, ICollectionValue<T>
    {
        target = x.LookupForWrite(key);
        writer = x.Keyspace.WriterFor(target);
        return TryOpen(ref x, key, target.Item, out value);
    }

    /// <summary>
    /// Checks that the heap has room for changing the elements that the arguments name, see <see cref="CommandBudget.TryFit"/>. The old
    /// pages stay until the command ends, and a batch holds the elements once more while they are sorted.
    /// </summary>
    /// <param name="trees">The number of trees that hold each element.</param>
    public static bool TryAdmitEdit(this scoped ref Execution x, scoped in WriteTarget target, long elements, int trees = 1)
    {
        const int FreeElements = 64, FreeBytes = 64 * 1024, BatchBytesPerElement = 64;

        var inputBytes = x.InputBytes;
        if (elements <= FreeElements && inputBytes <= FreeBytes) return true;
        var batchBytes = (elements > 1 || trees > 1 ? 2 * inputBytes : inputBytes) + (BatchBytesPerElement * elements);
        return x.Budget.TryFit(PagesOf(target.Item, elements * trees) + (trees * batchBytes));
    }

    /// <summary>Estimates the memory that writing this many elements at random places copies from an item.</summary>
    public static long PagesOf(Item? item, long writes) =>
        item is null ? 0 : Math.Min(UndoLog.BytesOf(item), writes * Limits.ElementWriteBytes);

    /// <summary>Stores a changed collection and keeps the key's expiry. An empty collection removes the key.</summary>
    /// <param name="value">
    /// A value derived from the key's own collection. One that may share a tree with another key needs <see cref="Replace{T}"/>.
    /// </param>
    /// <param name="elements">The number of elements that were written or removed; 0 changes nothing.</param>
    /// <param name="copiedBytes">The pages that were copied, if they are not about one for each element.</param>
    public static void Write<T>(this scoped ref Execution x, scoped in WriteTarget target, T value, long elements, long? copiedBytes = null)
        where T : struct, ICollectionValue<T>
    {
        if (elements == 0) return;
        x.Budget.ChargeBytes(elements * Limits.ElementWriteBytes);

        // A rebuilt tree costs its bytes, however few elements it has.
        if (x.Features.ChargesAllWork && copiedBytes - (elements * Limits.ElementWriteBytes) is > 0 and var excess)
            x.Budget.ChargeBytes(excess / 2);
        if (x.Features.ChargesAllWork && target.Item is CollectionItem { Index: SortedOrder or FieldExpiryIndex } old)
        {
            // The second tree has each name too, so a name is copied to find it there, even if it is only removed.
            x.Budget.ChargeBytes(x.InputBytes + Math.Max(0, old.Elements.Bytes - value.Elements.Bytes));
        }

        if (!value.IsEmpty)
        {
            if (x.Log.Databases.UndoLog.IsRecording) copiedBytes ??= x.Operation!.WritesAtEnds ? 0 : x.CopiedBytesOf(target.Item, elements);
            x.WriteCharged(target, T.Type, value.Elements, value.Index, copiedBytes ?? 0);
            return;
        }

        var item = target.Item;
        x.Log.Databases.Writer.SetItem(null);
        if (item is not null) x.Events?.OnWritten(target, type: null);
        x.Remove(item);
    }

    /// <summary>Stores a collection that is not empty like <see cref="Write{T}"/>, for a command that has charged its work.</summary>
    public static void WriteCharged(
        this scoped in Execution x, scoped in WriteTarget target, ItemType type, Tree elements, ICollectionIndex? index, long copiedBytes)
    {
        var (expireAt, lineage) = (target.Item?.ExpireAt ?? Item.NoExpiry, new Lineage(target.Item, copiedBytes));
        x.Keyspace.Write(target, type, elements, index, x.Index, expireAt, isChange: true, lineage);
        x.Events?.OnWritten(target, type);
    }

    /// <summary>Replaces the value of a key with a collection. An empty collection, or an expiry in the past, removes the key.</summary>
    public static void Replace<T>(this scoped ref Execution x, scoped in WriteTarget target, T value, long expireAt = Item.NoExpiry)
        where T : struct, ICollectionValue<T> => x.Replace(target, T.Type, value.Elements, value.Index, value.IsEmpty, expireAt);

    /// <inheritdoc cref="Replace{T}"/>
    public static void Replace(
        this scoped ref Execution x, scoped in WriteTarget target, ItemType type, Tree elements, ICollectionIndex? index, bool isEmpty,
        long expireAt)
    {
        x.Budget.ChargeBytes(elements.Bytes);
        if (isEmpty || expireAt <= x.ExpiryTime)
        {
            x.Remove(target.Item);
            return;
        }

        x.Keyspace.Write(target, type, elements, index, x.Index, expireAt, isChange: false);
        x.Events?.OnOverwritten(target, type);
        x.Events?.OnWritten(target, type);
    }

    /// <summary>
    /// Like <see cref="PagesOf"/>, after the write. A long value has a page of its own, and is among the arguments. A changed score or
    /// expiry also moves in the tree that is ordered by it.
    /// </summary>
    private static long CopiedBytesOf(this scoped in Execution x, Item? item, long elements) =>
        PagesOf(item, item is CollectionItem { Index: SortedOrder or FieldExpiryIndex } ? 3 * elements : elements) + x.InputBytes;

    /// <summary>
    /// A small hash or set is searched from its beginning for each name (see <see cref="NameMap"/>), and any argument after the first key
    /// may be one. A command charges for its own lookups in further keys.
    /// </summary>
    private static bool TryOpen<T>(scoped ref Execution x, scoped ReadOnlySpan<byte> key, Item? item, out T value)
        where T : struct, ICollectionValue<T>
    {
        const int WorkPerComparison = 2;
        if (!TryRead(x, item, out value)) return false;
        if (T.Type is ItemType.Hash or ItemType.Set && x.Features.ChargesAllWork && value.Elements.Count <= NameMap.SequencedFieldsMax
            && x.Count > 2 && key == x[1])
        {
            x.Budget.ChargeBytes(WorkPerComparison * value.Elements.Count * (x.Count - 2));
        }

        return true;
    }

    /// <summary>Gets the collection of an item that has been looked up, like <see cref="TryFind"/>.</summary>
    public static bool TryRead<T>(this scoped in Execution x, Item? item, out T value)
        where T : struct, ICollectionValue<T>
    {
        var collection = item as CollectionItem;
        value = T.Of(collection?.Elements ?? default, collection?.Index, x.ExpiryTime);
        if (item is null || collection?.Type == T.Type) return true;
        x.Reply.Error(Errors.WrongType);
        return false;
    }
}
