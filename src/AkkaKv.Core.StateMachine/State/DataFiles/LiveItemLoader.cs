using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>Passes the live items of one data file to a loader, each with its <see cref="Place"/>, and skips the dead ones.</summary>
/// <param name="group">The result of <see cref="AddGroup"/>.</param>
internal sealed class LiveItemLoader(DataFile file, FileGroup group, SnapshotItemLoader loader) : ISnapshotItems
{
    private int _nextEntry;
    private bool _isLive;

    /// <summary>True if the separate values stay in the file.</summary>
    public bool SkipsValues => group.Values is not null;

    /// <summary>Adds the empty group of a file to its table.</summary>
    /// <param name="values">If not null, the separate values stay in the file.</param>
    public static FileGroup AddGroup(DataFile file, KeyTable table, ValueStore? values)
    {
        var group = table.Files.AddFile(file.Overrides);
        (group.Id, group.Length, group.KeysOffset) = (file.Id, file.Length, file.KeysOffset);
        (group.ItemCount, group.ItemBytes, group.IsDurable) = (file.Count, file.ItemBytes, true);
        group.ExternalFiles = file.ExternalFiles;
        if (values is not null) (group.Values, group.ValueOffsets) = (new ValueFile(values, file.Id, file.KeysOffset), new int[file.Count]);
        return group;
    }

    /// <summary>Returns the outline of the next item with its <see cref="ExpiryOverride"/>, if it has one.</summary>
    public ItemOutline OutlineOfNext(in ItemOutline stored) => file.Overrides?[_nextEntry].ApplyTo(stored) ?? stored;

    /// <summary>Begins an item with a separate value. Returns what receives that; null if it is not needed.</summary>
    public ISnapshotItems? BeginSeparate(in ItemOutline outline, ReadOnlySpan<byte> key, int offset)
    {
        if (!MoveNext()) return null;
        if (group.Values is not { } values) return loader;
        group.ValueOffsets[loader.Place.Entry] = offset;
        loader.AddCold(file.Database, outline, key, new ValueAddress(values, offset));
        return null;
    }

    /// <summary>Adds the stub of an external value, and lists it for repair. Returns false if its file cannot be used.</summary>
    public bool TryAddExternal(in KeyListEntry entry)
    {
        if (!MoveNext()) return true;
        var (id, end, offset) = entry.External;
        if (group.Values?.Store is not { } store || !file.ExternalFiles.Contains(id)) return false;
        var address = new ValueAddress(new ValueFile(store, id, end), offset);
        store.Damage.Add(loader.AddColdItem(file.Database, entry.Outline, entry.Key, address));
        return true;
    }

    public string? AddString(int database, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, LogIndex version, long expireAt) =>
        MoveNext() ? loader.AddString(database, key, value, version, expireAt) : null;

    public string? AddLongString(int database, ReadOnlySpan<byte> key, BlockTail value, LogIndex version, long expireAt) =>
        MoveNext() ? loader.AddLongString(database, key, value, version, expireAt) : null;

    /// <summary>Every collection is offered here before its parts arrive.</summary>
    public int TryAddCollection(int database, ReadOnlySpan<byte> key, in CollectionHeader header, ReadOnlySpan<byte> rest)
    {
        if (MoveNext()) return loader.TryAddCollection(database, key, header, rest);
        var available = rest.Length;
        for (var left = (long)header.Elements + header.AuxiliaryCount; left > 0; left--)
            if (!Page.TryTake(ref rest, out _, out _)) return 0;
        return available - rest.Length;
    }

    public void BeginCollection(int database, in CollectionHeader header)
    {
        if (_isLive) loader.BeginCollection(database, header);
    }

    public string? AddElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isAuxiliary) =>
        _isLive ? loader.AddElement(key, value, isAuxiliary) : null;

    public string? AddLongElement(BlockTail element, bool isAuxiliary) => _isLive ? loader.AddLongElement(element, isAuxiliary) : null;

    public string? EndCollection() => _isLive ? loader.EndCollection() : null;

    /// <summary>Begins the next item, and returns true if it is live.</summary>
    private bool MoveNext()
    {
        loader.Place = new Place(group.Number, (ushort)_nextEntry);
        return _isLive = file.IsLive(_nextEntry++);
    }
}
