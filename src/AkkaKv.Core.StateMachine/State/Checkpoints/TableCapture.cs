namespace AkkaKv.Core.State;

/// <summary>
/// The keys of one table that a checkpoint writes, as they were when it began, for one reader on any thread. The reader moves each key into
/// the group of a new file as it takes it. If the writer changes a key first, it hands over the old version, as for a
/// <see cref="TableView"/>. That version is written too, and is dead in the next checkpoint.
/// </summary>
internal sealed class TableCapture : ITableReader
{
    /// <summary>The limits of a batch, which the reader copies while the writer may be waiting for the lock.</summary>
    private const int BatchCountMax = 64;
    private const int BatchBytesMax = 32 * 1024;

    private readonly TableFiles _files;
    private readonly Action<long> _onPreserved;
    private readonly PreservedItems _preserved = new(ItemAccess.Copy);
    private readonly RecordCopies _copies = new();
    private readonly RecordItem _view = new();
    private readonly List<FileGroup> _written = [];
    private readonly KeyGroup _dirty;

    /// <summary>The live keys of cleaned files. They are likely to stay unchanged, so they share no file with the dirty ones.</summary>
    private readonly KeyGroup _copied = new();

    /// <summary>The preserved items that the reader has taken, and the blocks that it has found. Neither are in a file yet.</summary>
    private readonly List<Item> _old = [];
    private readonly Queue<BlockAddress> _found = new();

    /// <summary>The files of the stubs that it may take.</summary>
    private readonly DataFileHold? _coldFiles;

    private readonly long _fileBytesMax;
    private KeyTable? _table;
    private KeyGroup _current;
    private IEnumerator<BlockAddress> _search;
    private FileGroup? _file;

    /// <summary>Begins the capture, on the replica's thread.</summary>
    /// <param name="onPreserved">Gets the size of each item that the writer has handed over.</param>
    public TableCapture(int database, KeyTable table, CleaningPlan plan, Action<long> onPreserved)
    {
        (Database, _table, _files, _fileBytesMax, _onPreserved) = (database, table, table.Files, plan.FileBytesMax, onPreserved);
        _coldFiles = table.Heap.Stubs.Hold();
        var files = _files.ListFiles();
        lock (_files.Gate)
        {
            _current = _dirty = _files.BeginCapture(this);
            foreach (var file in files)
            {
                // The key of an external value is a stub for as long as its item is live.
                if (file.ExternalFiles.Count > 0) file.ExternalFiles = [.. file.ExternalFiles.Intersect(_coldFiles?.Ids ?? [])];
                if (plan.Replaces(file)) _files.Dissolve(file, into: _copied);
                else KeptFiles.Enqueue(file.Describe(database));
            }

            _search = Search(_current);
        }
    }

    public int Database { get; }

    /// <summary>Null unless values may be cold.</summary>
    public ValueStore? Values { get; init; }

    /// <summary>The files of earlier checkpoints that this one refers to. The reader takes them.</summary>
    public Queue<DataFile> KeptFiles { get; } = [];

    /// <summary>True once all keys have been taken, or the capture has been abandoned.</summary>
    public bool IsClosed => Volatile.Read(ref _table) is null;

    public long RetainedBytes
    {
        get
        {
            lock (_files.Gate) return _table is null ? 0 : _preserved.Bytes;
        }
    }

    public void Measure(KeyValueState state)
    {
        if (Volatile.Read(ref _table) is { } table) _preserved.Measure(state, table);
    }

    /// <summary>Returns true if the reader has yet to take a block. The caller holds the lock.</summary>
    public bool Contains(BlockAddress address) =>
        _table is not null && _files.GroupAt(address) is var group && (group == _dirty || group == _copied);

    /// <summary>Hands over a key that is about to change, if the reader still needs it. The caller holds the lock.</summary>
    public bool TryPreserve(ulong hash, BlockAddress address, BlockAddress replacement)
    {
        if (!Contains(address)) return false;
        _preserved.Add(_table!.Heap.Read(address, hash, _view)!, replacement);
        return true;
    }

    /// <summary>Follows a successful <see cref="TryPreserve"/>, outside the lock.</summary>
    public void OnPreserved(long memoryBytes) => _onPreserved(memoryBytes);

    /// <summary>Replaces the contents of a list with the next items of the current file. They are valid until the next call.</summary>
    /// <returns>False at the end of a file. If that has any items, <see cref="EndFile"/> must follow.</returns>
    public bool TryTake(List<Item> items)
    {
        items.Clear();
        _copies.Clear();
        var isAtEnd = false;
        while (items.Count == 0 && !isAtEnd && Volatile.Read(ref _table) is { } table)
        {
            while (_found.Count < BatchCountMax && _search.MoveNext())
            {
                _found.Enqueue(_search.Current);
                table.Heap.Prefetch(_search.Current);
            }

            lock (_files.Gate) isAtEnd = _table is null || !TryFill(table, items);
        }

        return items.Count > 0;
    }

    /// <summary>Records that the items since the last call have become a file.</summary>
    public DataFile EndFile(DataFileId id, long length, long keysOffset, DataFileEncoder encoder)
    {
        lock (_files.Gate)
        {
            var file = _file!;
            (file.Id, file.Length, file.KeysOffset, file.ExternalFiles, _file) = (id, length, keysOffset, encoder.ExternalFiles, null);
            if (Values is not null) (file.Values, file.ValueOffsets) = (new ValueFile(Values, id, keysOffset), [.. encoder.ValueOffsets]);
            return file.DescribeAsNew(Database);
        }
    }

    /// <summary>Lets the next capture begin. Unless the manifest is durable, all captured keys become dirty.</summary>
    public void End(bool isDurable)
    {
        Dispose();
        _coldFiles?.Dispose();
        lock (_files.Gate) _written.ForEach(file => file.IsDurable = isDurable);
        _files.EndCapture([_dirty, _copied, .. isDurable ? [] : _written]);
    }

    public void Dispose()
    {
        lock (_files.Gate)
        {
            Volatile.Write(ref _table, null);
            _preserved.Clear();
            _old.Clear();
            _view.Clear();
        }
    }

    /// <summary>Adds a batch of items, which may be empty. Returns false if the file can get no more.</summary>
    private bool TryFill(KeyTable table, List<Item> items)
    {
        if (_old.Count == 0) _preserved.Take(_old);
        if (_old.Count > 0)
        {
            for (; _old is [.., var last] && TryAddEntry(last, out _); _old.RemoveAt(_old.Count - 1)) items.Add(last);
            return _old.Count == 0;
        }

        if (_found.Count == 0)
        {
            // No key may be left that points into a file which this checkpoint replaces.
            Invariant.Holds(_current.Count == 0);
            if (_current == _copied) Dispose();
            else _search = Search(_current = _copied);
            return false;
        }

        for (var bytes = 0L; bytes < BatchBytesMax && _found.TryPeek(out var address); _found.Dequeue())
        {
            if (_files.GroupAt(address) != _current) continue;
            var item = table.Heap.Read(address, hash: 0, _view)!;
            if (!TryAddEntry(item, out var place)) return false;
            _files.Move(address, item, place);
            if (address.IsObject) _preserved.HoldForReader(item);
            _file!.HasCopiedStubs |= item is ColdItem;
            items.Add(item == _view ? _copies.Add(_view) : item);
            bytes += item.SnapshotBytes;
        }

        return true;
    }

    /// <summary>An item that exceeds the size of a file gets one of its own, which never needs cleaning.</summary>
    private bool TryAddEntry(Item item, out Place place)
    {
        if (_file is null) _written.Add(_file = _files.AddFile(overrides: null));
        place = new Place(_file.Number, (ushort)_file.ItemCount);
        var bytes = _file.ItemBytes + item.SnapshotBytes;
        if (_file.ItemCount == DataFile.CountMax || (_file.ItemCount > 0 && bytes > _fileBytesMax)) return false;
        (_file.ItemCount, _file.ItemBytes) = (_file.ItemCount + 1, bytes);
        return true;
    }

    private IEnumerator<BlockAddress> Search(KeyGroup group) =>
        (group.Count == 0 ? [] : _files.Places.Search(_files.NumbersOf(group))).GetEnumerator();
}
