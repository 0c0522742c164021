using AkkaKv.Core.Access;
using AkkaKv.Core.Staging;

namespace AkkaKv.Core.State;

/// <summary>
/// The state as of one entry, while the writer goes on: what snapshots, KEYS and everything else that must see one moment read.
/// It costs the writer one copy of the references of a shard, the first time it changes that shard after the capture
/// began and before the capture came by. Several captures may be open at once.
/// <para>
/// Begun on the replica's thread (<see cref="KeyValueState.BeginCapture"/>); read from any one thread, the replica's or another.
/// The lock is held for the copy of one shard's references and never while anything is encoded. Close it when it is not read to
/// the end, or it keeps what it preserved.
/// </para>
/// </summary>
public sealed class PointInTimeView : IDisposable
{
    private readonly object _gate = new();
    private List<DatabaseView>? _databases = [];
    private int _databaseIndex;
    private int _nextPartition;

    internal PointInTimeView(
        ClusterId cluster, LogPosition position, long timestamp, StoreRegistry stores, int level, UserList? users,
        IReadOnlyList<SessionImage> sessions, long lastSessionId, OutcomesImage? outcomes = null)
    {
        Cluster = cluster;
        Position = position;
        Timestamp = timestamp;
        Stores = stores;
        Level = level;
        Users = users;
        Sessions = sessions;
        LastSessionId = lastSessionId;
        Outcomes = outcomes;
    }

    public ClusterId Cluster { get; }

    /// <summary>The last entry that is in it.</summary>
    public LogPosition Position { get; }

    /// <summary>The stamp of that entry.</summary>
    public long Timestamp { get; }

    /// <summary>See <see cref="KeyValueState.ExpiryTime"/>.</summary>
    public long ExpiryTime { get; internal init; }

    /// <summary>The staging state; null if staging was never used, or if the capture covers a single database.</summary>
    internal StagingImage? Staging { get; init; }

    public StoreRegistry Stores { get; }

    /// <summary>See <see cref="KeyValueState.Level"/>.</summary>
    public int Level { get; }

    /// <summary>See <see cref="KeyValueState.Users"/>.</summary>
    public UserList? Users { get; }

    /// <summary>See <see cref="KeyValueState.Checksum"/>. It has no meaning below feature level 3.</summary>
    public StateChecksum Checksum { get; internal init; }

    /// <summary>How many items it will give out.</summary>
    public long Count { get; private set; }

    /// <summary>The encoded <see cref="RemovalHistory"/>.</summary>
    internal ReadOnlyMemory<byte> Removals { get; init; }

    internal IReadOnlyList<SessionImage> Sessions { get; }

    internal long LastSessionId { get; }

    /// <summary>Null in one that is about a single database.</summary>
    internal OutcomesImage? Outcomes { get; }

    internal bool IsClosed => Volatile.Read(ref _databases) is null;

    /// <summary>The database of the items that were given out last.</summary>
    internal int Database { get; private set; }

    /// <summary>Takes the next items, one shard at a time in the order of shards; false at the end, which closes the capture.</summary>
    /// <param name="items">One item or more; the array belongs to the caller.</param>
    public bool TryNext(out ReadOnlyMemory<Item> items)
    {
        items = default;
        while (true)
        {
            // Released between shards, so that the writer never waits for a walk over many empty ones.
            lock (_gate)
            {
                if (_databases is null) return false;
                if (_databaseIndex == _databases.Count)
                {
                    Close();
                    return false;
                }

                var (database, partitions, preserved) = _databases[_databaseIndex];
                var number = _nextPartition++;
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

    /// <summary>Gives up what is left. Callable from any thread, any number of times.</summary>
    public void Dispose()
    {
        lock (_gate) Close();
    }

    /// <summary>Adds a database, before anybody reads.</summary>
    internal void Add(int database, TableContents contents)
    {
        _databases!.Add(new DatabaseView(database, contents.Partitions, new Item[]?[KeyTable.PartitionCount]));
        Count += contents.Count;
    }

    /// <summary>Called by the writer before it changes a shard. False when the capture is closed and need not be called again.</summary>
    internal bool Preserve(KeyPartition?[] current, int number)
    {
        lock (_gate)
        {
            if (_databases is null) return false;

            // After FLUSHALL the writer works on other shards, and those of the capture stay as they are.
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

    private readonly record struct DatabaseView(int Database, KeyPartition?[] Shards, Item[]?[] Preserved);
}
