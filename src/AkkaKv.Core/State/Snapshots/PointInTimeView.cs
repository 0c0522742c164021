using AkkaKv.Core.Sharding;

namespace AkkaKv.Core.State;

/// <summary>
/// A consistent view of the state as of one log entry, which stays readable while the writer continues. Snapshots and KEYS use it. The view
/// is copy-on-write by partition: before the writer first changes a partition that the view has not read yet, it copies the item references
/// of that partition. The items themselves are not modified in place while a view may hold them. Several views may be open at once.
/// <para>
/// <see cref="KeyValueState.OpenView"/> opens a view on the replica's thread; any single thread may then read it. The lock is held only to
/// copy the references of one partition, never while encoding. Dispose a view that is not read to the end, or it retains the preserved
/// items.
/// </para>
/// </summary>
internal sealed class PointInTimeView : IDisposable
{
    /// <summary>The most empty partitions that are skipped while the lock is held, which takes about a microsecond.</summary>
    private const int SkipsMax = 1024;

    private readonly object _gate = new();
    private List<DatabaseView>? _databases = [];
    private int _databaseIndex;
    private int _nextPartition;

    public required ClusterId Cluster { get; init; }

    /// <summary>The last entry that the view includes.</summary>
    public required LogPosition Position { get; init; }

    /// <summary>The timestamp of the entry at <see cref="Position"/>.</summary>
    public required long Timestamp { get; init; }

    /// <summary>See <see cref="KeyValueState.ExpiryTime"/>.</summary>
    public long ExpiryTime { get; init; }

    public required StoreRegistry Registry { get; init; }

    public required Rules Rules { get; init; }

    /// <summary>See <see cref="KeyValueState.Shard"/>.</summary>
    public required ShardState? Shard { get; init; }

    /// <summary>See <see cref="KeyValueState.Checksum"/>. It has no meaning below feature level 3.</summary>
    public StateChecksum Checksum { get; init; }

    /// <summary>The small parts of the state. Like the members up to <see cref="Outcomes"/>, it is empty for a single database.</summary>
    public IReadOnlyList<CapturedPart> Parts { get; init; } = [];

    /// <summary>The pieces of an incomplete record in the staging area.</summary>
    public IReadOnlyList<byte[]> StagedBytes { get; init; } = [];

    public IReadOnlyList<Upload> Uploads { get; init; } = [];

    public IReadOnlyList<SessionImage> Sessions { get; init; } = [];

    public OutcomesImage? Outcomes { get; init; }

    public required long LastSessionId { get; init; }

    /// <summary>The number of items in the view.</summary>
    public long Count { get; private set; }

    internal bool IsClosed => Volatile.Read(ref _databases) is null;

    /// <summary>The database of the items that <see cref="TryNext"/> returned last.</summary>
    internal int Database { get; private set; }

    /// <summary>Returns the items of the next non-empty partition. At the end, returns false and closes the view.</summary>
    /// <param name="items">At least one item. The caller owns the array.</param>
    public bool TryNext(out ReadOnlyMemory<Item> items)
    {
        items = default;
        while (true)
        {
            // The lock is released in between, so that the writer never waits for a scan of all empty partitions.
            lock (_gate)
            {
                if (_databases is null) return false;
                if (_databaseIndex == _databases.Count)
                {
                    Close();
                    return false;
                }

                var (database, partitions, preserved) = _databases[_databaseIndex];
                var (number, last) = (_nextPartition, Math.Min(_nextPartition + SkipsMax, KeyTable.PartitionCount - 1));
                while (number < last && partitions[number] is null && preserved[number] is null) number++;
                _nextPartition = number + 1;
                if (_nextPartition == KeyTable.PartitionCount) (_databaseIndex, _nextPartition) = (_databaseIndex + 1, 0);
                var found = preserved[number] ?? partitions[number]?.ToArray() ?? [];
                preserved[number] = null;
                if (found.Length == 0) continue;
                Database = database;
                items = found;
                return true;
            }
        }
    }

    /// <summary>Returns false for an item that has expired, or whose slot has moved to another shard.</summary>
    public bool IsVisible(Item item) => !item.IsExpired(ExpiryTime) && Shard?.IsLeftover(item.Key) != true;

    /// <summary>Closes the view and releases the unread items. Thread-safe and idempotent.</summary>
    public void Dispose()
    {
        lock (_gate) Close();
    }

    /// <summary>Adds a database to the view. Must be called before reading starts.</summary>
    internal void Add(int database, TableContents contents)
    {
        _databases!.Add(new DatabaseView(database, contents.Partitions, new Item[]?[KeyTable.PartitionCount]));
        Count += contents.Count;
    }

    /// <summary>
    /// Copies the item references of a partition that the writer is about to change, unless the view has read it already. Returns false if
    /// the view is closed and needs no further calls.
    /// </summary>
    internal bool Preserve(KeyPartition?[] current, int number)
    {
        lock (_gate)
        {
            if (_databases is null) return false;

            // Match by array identity: after FLUSHALL the writer uses a new array of partitions, and the view's array no longer changes.
            for (var i = _databaseIndex; i < _databases.Count; i++)
            {
                var (_, partitions, preserved) = _databases[i];
                if (!ReferenceEquals(partitions, current) || (i == _databaseIndex && number < _nextPartition)) continue;
                preserved[number] ??= partitions[number]?.ToArray() ?? [];
            }

            return true;
        }
    }

    private void Close() => Volatile.Write(ref _databases, null);

    private readonly record struct DatabaseView(int Database, KeyPartition?[] Partitions, Item[]?[] Preserved);
}
