namespace AkkaKv.Core.State;

/// <summary>One change of a key. It is computed once, and every account of the <see cref="KeyTable"/> reads its figures from it.</summary>
/// <param name="old">The current item; null for a new key.</param>
/// <param name="item">The next item, which has its address; null if the key is removed.</param>
internal readonly struct TableChange(Item? old, Item? item)
{
    public readonly ulong Hash = (item ?? old)!.Hash;
    public readonly KeyVersion Old = new(old);
    public readonly KeyVersion New = new(item);
}

/// <summary>What the accounts of a table need to know of one version of a key. An absent key has no address, size or expiry.</summary>
internal readonly struct KeyVersion
{
    public readonly BlockAddress Address;

    /// <inheritdoc cref="Item.ExpireAt"/>
    public readonly long ExpireAt = Item.NoExpiry;

    /// <inheritdoc cref="Item.DueAt"/>
    public readonly long DueAt = Item.NoExpiry;

    public readonly MemoryEstimate Memory;
    public readonly KeySize Size;

    /// <inheritdoc cref="Item.IsLock"/>
    public readonly bool IsLock;

    public KeyVersion(Item? item)
    {
        if (item is null) return;
        Address = item.Location.Address;
        if (Address.IsObject)
        {
            (ExpireAt, DueAt, IsLock) = (item.ExpireAt, item.DueAt, item.IsLock);
            (Memory, Size) = (item.Memory, KeySize.OfObject(item));
            return;
        }

        // A view, a copy and a stub of a record all have its header, from which everything follows.
        var header = item is RecordItem view ? view.Record.Header : item.Header!.Value;
        (ExpireAt, DueAt, IsLock) = (header.ExpireAt, header.ExpireAt, header.IsLock);
        (Memory, Size) = (MemoryEstimate.Of(header), KeySize.OfRecord(header));
    }

    public bool Exists => Address != default;
}
