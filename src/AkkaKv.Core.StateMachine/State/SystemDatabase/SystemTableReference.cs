namespace AkkaKv.Core.State;

/// <summary>
/// Finds a <see cref="SystemTable"/> outside a command. It hashes the name once, so that looking for an absent table after every
/// entry takes only a few loads.
/// </summary>
internal readonly struct SystemTableReference(Databases databases, SystemTable table)
{
    private readonly ulong _hash = databases.First.Table.Hash(table.Name);

    /// <summary>Returns the table; null if it is empty. The instance stays the same until the table is replaced.</summary>
    public CollectionItem? Find() =>
        databases.Find(Databases.SystemDatabase)?.Table.Find(table.Name, _hash, ItemAccess.Copy) as CollectionItem;
}
