using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>Passes the live items of one data file to a loader, each with its <see cref="Place"/>, and skips the dead ones.</summary>
internal sealed class LiveItemLoader : ISnapshotItems
{
    private readonly DataFile _file;
    private readonly FileGroup _group;
    private readonly SnapshotItemLoader _loader;
    private int _nextEntry;
    private bool _isLive;

    /// <param name="values">If not null, the separate values stay in the file.</param>
    public LiveItemLoader(DataFile file, KeyTable table, SnapshotItemLoader loader, ValueStore? values)
    {
        (_file, _loader, _group) = (file, loader, table.Files.AddFile(file.Overrides));
        (_group.Id, _group.Length, _group.KeysOffset) = (file.Id, file.Length, file.KeysOffset);
        (_group.ItemCount, _group.ItemBytes, _group.IsDurable) = (file.Count, file.ItemBytes, true);
        _group.ExternalFiles = file.ExternalFiles;
        if (values is null) return;
        (_group.Values, _group.ValueOffsets) = (new ValueFile(values, file.Id, file.KeysOffset), new int[file.Count]);
    }

    /// <summary>Returns the outline of the next item with its <see cref="ExpiryOverride"/>, if it has one.</summary>
    public ItemOutline OutlineOfNext(in ItemOutline stored) => _file.Overrides?[_nextEntry].ApplyTo(stored) ?? stored;

    /// <summary>Begins an item with a separate value. Returns what receives that; null if it is not needed.</summary>
    public ISnapshotItems? BeginSeparate(in ItemOutline outline, ReadOnlySpan<byte> key, int offset)
    {
        if (!MoveNext()) return null;
        if (_group.Values is not { } values) return _loader;
        _group.ValueOffsets[_loader.Place.Entry] = offset;
        _loader.AddCold(_file.Database, outline, key, new ValueAddress(values, offset));
        return null;
    }

    /// <summary>Adds the stub of an external value, and lists it for repair. Returns false if its file cannot be used.</summary>
    public bool TryAddExternal(in KeyListEntry entry)
    {
        if (!MoveNext()) return true;
        var (id, end, offset) = entry.External;
        if (_group.Values?.Store is not { } store || !_file.ExternalFiles.Contains(id)) return false;
        var address = new ValueAddress(new ValueFile(store, id, end), offset);
        store.Damage.Add(_loader.AddColdItem(_file.Database, entry.Outline, entry.Key, address));
        return true;
    }

    public string? AddString(int database, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, LogIndex version, long expireAt) =>
        MoveNext() ? _loader.AddString(database, key, value, version, expireAt) : null;

    public string? AddLongString(int database, ReadOnlySpan<byte> key, BlockTail value, LogIndex version, long expireAt) =>
        MoveNext() ? _loader.AddLongString(database, key, value, version, expireAt) : null;

    /// <summary>Every collection is offered here before its parts arrive.</summary>
    public int TryAddCollection(int database, ReadOnlySpan<byte> key, in CollectionHeader header, ReadOnlySpan<byte> rest)
    {
        if (MoveNext()) return _loader.TryAddCollection(database, key, header, rest);
        var available = rest.Length;
        for (var left = (long)header.Elements + header.AuxiliaryCount; left > 0; left--)
            if (!Page.TryTake(ref rest, out _, out _)) return 0;
        return available - rest.Length;
    }

    public void BeginCollection(int database, in CollectionHeader header)
    {
        if (_isLive) _loader.BeginCollection(database, header);
    }

    public string? AddElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isAuxiliary) =>
        _isLive ? _loader.AddElement(key, value, isAuxiliary) : null;

    public string? AddLongElement(BlockTail element, bool isAuxiliary) => _isLive ? _loader.AddLongElement(element, isAuxiliary) : null;

    public string? EndCollection() => _isLive ? _loader.EndCollection() : null;

    /// <summary>Begins the next item, and returns true if it is live.</summary>
    private bool MoveNext()
    {
        _loader.Place = new Place(_group.Number, (ushort)_nextEntry);
        return _isLive = _file.IsLive(_nextEntry++);
    }
}
