using AkkaKv.Core.State;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>
/// Finds one of the <see cref="ScriptTables"/> outside a command. It hashes the name once, so that looking for an absent table after every
/// entry takes only a few loads.
/// </summary>
internal readonly struct ScriptTableReference(Databases databases, ReadOnlySpan<byte> name)
{
    private readonly byte[] _name = name.ToArray();
    private readonly ulong _hash = databases.First.Table.Hash(name);

    /// <summary>Returns the table; null if it is empty. The instance stays the same until the table is replaced.</summary>
    public CollectionItem? Find() => databases.Find(Databases.ScriptDatabase)?.Table.Find(_name, _hash, ItemAccess.Copy) as CollectionItem;
}
