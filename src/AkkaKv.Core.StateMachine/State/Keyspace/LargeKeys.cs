namespace AkkaKv.Core.State;

/// <summary>
/// Lists the keys of a table that exceed a size. It searches all objects only for the first question, and when the size has changed much.
/// Used by the replica's thread only.
/// </summary>
/// <param name="includesSeparate">False to list only keys whose values can never be cold.</param>
internal sealed class LargeKeys(KeyTable table, bool includesSeparate)
{
    /// <summary>The linked objects of more than <see cref="_threshold"/> bytes, by the index of their address.</summary>
    private readonly SortedDictionary<int, Item> _objects = [];
    private long _threshold = long.MaxValue;

    /// <summary>Records that an item which is stored as an object has entered or left the table.</summary>
    public void OnChange(Item item, long bytes, bool isLinked)
    {
        if (bytes <= _threshold) return;
        if (isLinked && (includesSeparate || !DataFileFormat.IsSeparate(item))) _objects[item.Location.Address.Index] = item;
        else _objects.Remove(item.Location.Address.Index);
    }

    /// <summary>Returns the objects of more than this many bytes.</summary>
    public IEnumerable<Item> Above(long bytes)
    {
        if (bytes < _threshold || bytes / 4 > _threshold) Search(bytes / 2);
        return _objects.Count == 0 ? [] : _objects.Values.Where(item => item.Memory.Bytes > bytes);
    }

    private void Search(long threshold)
    {
        _objects.Clear();
        _threshold = threshold;
        foreach (var item in table.Heap.Objects)
        {
            // The heap may still hold objects that the table has replaced.
            var bytes = item.Memory.Bytes;
            if (bytes > threshold && ReferenceEquals(table.FindStored(item.Key, item.Hash), item)) OnChange(item, bytes, true);
        }
    }
}
