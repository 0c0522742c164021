using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>Reads and replaces whole <see cref="SystemTable"/>s.</summary>
internal static class SystemTableAccess
{
    public static HashValue GetTable(this scoped in Execution x, SystemTable table) =>
        HashValue.Of((x.State?.FindTable(table) as CollectionItem)?.Elements ?? default, null, x.Now);

    public static void SetTable(this scoped ref Execution x, SystemTable table, HashValue content)
    {
        x.Budget.ChargeBytes(Limits.ElementWriteBytes);
        x.Log.Databases.StoreTable(table, content, x.Index, x.Now);
    }

    /// <summary>Replaces a table without a charge, for an entry with this index and timestamp.</summary>
    public static void StoreTable(this Databases databases, SystemTable table, HashValue content, LogIndex index, long now)
    {
        var keyspace = databases.Open(Databases.SystemDatabase);
        var target = keyspace.LookupForWrite(table.Name, now);
        var lineage = new Lineage(target.Item, Limits.ElementWriteBytes);
        if (!content.IsEmpty)
            keyspace.Write(target, ItemType.Hash, content.Elements, null, index, Item.NoExpiry, isChange: false, lineage);
        else if (target.Item is not null)
            keyspace.Remove(target.Item);

        // One command may replace a table a million times, and each old version has the pages that the next one has copied.
        if (target.Item is { } old) databases.Reclaimer.ReclaimObject(keyspace.Table.Heap, old.Location.Address);
    }
}
