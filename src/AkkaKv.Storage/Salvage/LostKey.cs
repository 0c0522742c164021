using AkkaKv.Core.State;
using AkkaKv.Storage.Checkpoints;

namespace AkkaKv.Storage.Salvage;

/// <summary>A key whose value is damaged on disk.</summary>
/// <param name="Database">The number that the table had when the key was found.</param>
internal sealed record LostKey(int Database, KeyTable Table, byte[] Key)
{
    /// <summary>True if a later command has set or deleted the whole key, so that it no longer depends on the lost value.</summary>
    public bool IsOverwritten { get; set; }

    /// <summary>Reads all cold values of a state.</summary>
    /// <exception cref="ColdValueException">A read has failed for another reason than damage.</exception>
    public static IEnumerable<LostKey> FindAll(KeyValueState state) =>
        from found in state.Tables
        from item in OfflineValues.ListStored(found.Table).OfType<ColdItem>()
        where IsDamaged(item)
        select new LostKey(found.Database, found.Table, item.KeyArray);

    /// <summary>Finds the key of a stub from an earlier load of the same checkpoint, unless it has been written since.</summary>
    public static IEnumerable<LostKey> Find(KeyValueState state, ColdItem stub) =>
        from found in state.Tables
        where (found.Table.FindStored(stub.Key, found.Table.Hash(stub.Key)) as ColdItem)?.Address == stub.Address
        select new LostKey(found.Database, found.Table, stub.KeyArray);

    /// <summary>Removes the key if it exists. Its table may have been swapped or flushed since.</summary>
    public void Drop(KeyValueState state)
    {
        var (database, table) = state.Tables.FirstOrDefault(found => found.Table == Table);
        if (table?.FindStored(Key, table.Hash(Key)) is not { } item) return;

        // A search index would read the value, so it is built again instead.
        (var observer, table.Observer) = (table.Observer, null);
        state.OpenForRestore(database).Drop(item);
        table.Observer = observer;
        if (observer is not null) state.Derived.Reset();
    }

    private static bool IsDamaged(ColdItem item)
    {
        try
        {
            item.Read(ItemAccess.View);
            return false;
        }
        catch (ColdValueException failure) when (failure.IsDamage)
        {
            return true;
        }
    }
}
