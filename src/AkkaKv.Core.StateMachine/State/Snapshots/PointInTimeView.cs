using AkkaKv.Core.Sharding;

namespace AkkaKv.Core.State;

/// <summary>
/// A consistent view of the state as of one log entry, which stays readable while the writer continues. Snapshots and KEYS use it. It has a
/// <see cref="TableView"/> for each database. Several views may be open at once.
/// <para>
/// <see cref="KeyValueState.OpenView"/> opens a view on the replica's thread; any single thread may then read it. Dispose a view that is
/// not read to the end, or it retains the old item of every key that is written.
/// </para>
/// </summary>
internal sealed class PointInTimeView : OldVersionReader
{
    /// <summary>The bytes that the writer hands over between two looks at their sum.</summary>
    private const int UncheckedBytesMax = 256 * 1024;

    private readonly List<(int Database, TableView View)> _tables = [];
    private readonly List<ITableReader> _readers = [];
    private readonly List<Item> _batch = [];
    private int _current;
    private long _uncheckedBytes;

    /// <summary>The memory of the <see cref="StagedBytes"/>, <see cref="Uploads"/> and results that the state no longer has.</summary>
    private long _droppedBytes;

    public required ClusterId Cluster { get; init; }

    /// <summary>The last entry that the view includes.</summary>
    public required LogPosition Position { get; init; }

    /// <summary>The timestamp of the entry at <see cref="Position"/>.</summary>
    public required long Timestamp { get; init; }

    /// <summary>See <see cref="KeyValueState.ExpiryTime"/>.</summary>
    public long ExpiryTime { get; init; }

    public required StoreRegistry Registry { get; init; }

    public required Features Features { get; init; }

    /// <summary>See <see cref="KeyValueState.Shard"/>.</summary>
    public required ShardState? Shard { get; init; }

    /// <summary>See <see cref="KeyValueState.Checksum"/>. It has no meaning below feature level 3.</summary>
    public StateChecksum Checksum { get; init; }

    /// <summary>The small parts of the state. Like the members up to <see cref="Outcomes"/>, it is empty for a single database.</summary>
    public IReadOnlyList<CapturedPart> Parts { get; init; } = [];

    /// <summary>The pieces of an incomplete record in the staging area.</summary>
    public byte[][] StagedBytes { get; set; } = [];

    public IReadOnlyList<Upload> Uploads { get; set; } = [];

    public IReadOnlyList<SessionImage> Sessions { get; set; } = [];

    public OutcomesImage? Outcomes { get; init; }

    public required long LastSessionId { get; init; }

    /// <summary>The number of items in the view.</summary>
    public long Count { get; private set; }

    public override long RetainedBytes
    {
        get
        {
            var bytes = Volatile.Read(ref _droppedBytes);
            foreach (var reader in _readers) bytes += reader.RetainedBytes;
            return bytes;
        }
    }

    public override bool KeepsFiles => _tables.Exists(static table => table.View.KeepsFiles);

    /// <summary>The database of the items that <see cref="TryNext"/> returned last.</summary>
    internal int Database { get; private set; }

    /// <summary>Returns the next items of one database, in no particular order. At the end, returns false and closes the view.</summary>
    /// <param name="items">At least one item. The caller owns the array.</param>
    /// <exception cref="InsufficientMemoryException">The view has been abandoned.</exception>
    public bool TryNext(out ReadOnlyMemory<Item> items)
    {
        items = default; // The caller's previous value must not stay in memory while the next is loaded.
        for (; _current < _tables.Count; _current++)
        {
            if (!_tables[_current].View.TryNext(_batch)) continue;
            (Database, items) = (_tables[_current].Database, _batch.ToArray());
            LoadedBytes = _tables[_current].View.LoadedBytes;
            _batch.Clear();
            return true;
        }

        ThrowIfAbandoned();
        Dispose();
        return false;
    }

    public override void Measure(KeyValueState state)
    {
        foreach (var reader in _readers) reader.Measure(state);
        Volatile.Write(ref _droppedBytes, state.DroppedBytesOf(this));
    }

    /// <summary>Abandons the view if it keeps more than <see cref="OldVersionReader.RetainedBytesMax"/>. For the writer.</summary>
    public void AbandonIfExceeded()
    {
        _uncheckedBytes = 0;
        if (RetainedBytes > RetainedBytesMax) Abandon("more data was changed at once than the heap has room to keep for it");
    }

    /// <summary>
    /// Lets go of the uploads and results once they have been read or the view has ended, because the state soon drops them. The writer may
    /// abandon a view at any time, so a reader must fetch each list once for each step.
    /// </summary>
    public void ReleaseSessions()
    {
        StagedBytes = [];
        Uploads = [];
        Sessions = [];
        Volatile.Write(ref _droppedBytes, 0);
    }

    /// <summary>Returns false for an item that has expired, or whose slot has moved to another shard.</summary>
    public bool IsVisible(Item item) => !item.IsExpired(ExpiryTime) && Shard?.IsLeftover(item.Key) != true;

    /// <summary>Adds a database to the view. Must be called before reading starts.</summary>
    internal void Add(int database, KeyTable table, ItemAccess access)
    {
        _tables.Add((database, table.OpenView(access, OnPreserved)));
        _readers.Add(_tables[^1].View);
        Count += table.Count;
    }

    /// <summary>Adds a database to the view of a checkpoint. Its items are read from the result, and not from the view.</summary>
    internal TableCapture Capture(int database, KeyTable table, CleaningPlan plan, ValueStore? values)
    {
        var capture = new TableCapture(database, table, plan, OnPreserved) { Values = values };
        _readers.Add(capture);
        Count += table.Count;
        return capture;
    }

    /// <summary>An abandoned view stays open, so that the items which its reader has already taken do not change.</summary>
    private protected override void Release()
    {
        foreach (var reader in _readers) reader.Dispose();
        ReleaseSessions();
    }

    /// <summary>One short command can delete any number of records, each of which is copied for the view.</summary>
    private void OnPreserved(long bytes)
    {
        if ((_uncheckedBytes += bytes) > UncheckedBytesMax) AbandonIfExceeded();
    }
}
