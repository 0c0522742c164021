namespace AkkaKv.Core.State;

/// <summary>
/// Finds a key of a table that exceeds a size, usually in constant time. It remembers the largest object that was written, and searches the
/// others only after that one has shrunk below the size or was removed. Used by the replica's thread only.
/// </summary>
internal sealed class LargestKey(KeyTable table)
{
    private byte[] _key = [];

    /// <summary>No object of the table is larger than this.</summary>
    private long _bytesMax;

    /// <summary>Records an item that is stored as an object.</summary>
    public void OnLinked(Item item, long bytes)
    {
        if (bytes > _bytesMax) (_key, _bytesMax) = (item.KeyArray ?? item.Key.ToArray(), bytes);
    }

    /// <summary>Returns an object of more than this many bytes; null if there is none.</summary>
    public Item? FindAbove(long bytes)
    {
        if (_bytesMax <= bytes) return null;
        if (Find(_key) is { } known && known.Memory.Bytes > bytes) return known;

        // The heap may still hold objects that the table has replaced.
        (_key, _bytesMax) = ([], 0);
        foreach (var item in table.Heap.Objects)
        {
            if (item.Memory.Bytes > _bytesMax && ReferenceEquals(Find(item.Key), item)) OnLinked(item, item.Memory.Bytes);
        }

        return _bytesMax > bytes ? Find(_key) : null;
    }

    private Item? Find(ReadOnlySpan<byte> key) =>
        table.Find(key, table.Hash(key), ItemAccess.View) is { Location.Address.IsObject: true } item ? item : null;
}
