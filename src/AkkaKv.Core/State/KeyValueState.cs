using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Staging;

namespace AkkaKv.Core.State;

/// <summary>
/// The replicated state: the map, the sessions and the registry of stores, as the committed log makes them, and the marks of
/// what the log holds beyond that. One writer, the replica's thread; the members under "Readers" may be called from any thread.
/// <para>
/// How a reader on another thread gets an answer that belongs to one instant (rule R7). The writer works in this order:
/// (1) appending entry i to the log: marks of its keys, then <see cref="LastLogIndex"/>, and only then is the append acknowledged
/// to anybody; (2) applying it: the sequence becomes odd, items, <see cref="AppliedIndex"/>, the sequence becomes even. A reader
/// loads the sequence, then the mark, then AppliedIndex, then the item, then the sequence again. Every store
/// is a release and every load an acquire, so these orders hold on every processor. If the mark is above AppliedIndex, it gives up:
/// a write to the key may be visible elsewhere. If not, the item holds every write up to the mark, and because the sequence did not
/// move, nothing was applied between: an entry that was being applied all the while had marked its keys before, so
/// it does not touch this one. Half of an entry is thus never seen, nor an older item than the mark allows. Who finds
/// LastLogIndex applied need not wait for the mark to come from memory: if it is higher, that append was not acknowledged when he began.
/// </para>
/// <para>
/// Every entry also ends the time of keys, by its stamp (rule R14): marking it stores that beside the marks, applying it among the items.
/// So a reader who finds an item with an expiry asks both stamps: one that the applied log has reached is gone; one that only the rest of
/// the log has reached may be gone elsewhere, and he gives up as if it were marked.
/// </para>
/// <para>
/// Values are overwritten in place, by plain stores, so what a reader takes from an item counts only if the sequence did not move
/// until he was done: he takes it between the two loads of the sequence, with a barrier on either side of these stores and loads. Until he
/// knows, it may be half of one value and half of the next, never more bytes than the item has. Who needs long for a value keeps the item
/// (<see cref="Item.Pin"/>), and takes his time when he knows that it counts.
/// A tree that is half changed could not be read at all, so collections do not change while anybody looks (<see cref="TreeOwnership"/>).
/// Source: H.-J. Boehm, "Can seqlocks get along with programming language memory models?", 2012.
/// </para>
/// </summary>
public sealed partial class KeyValueState
{
    /// <summary>One more than the largest SCAN cursor.</summary>
    public const int ScanCursors = KeyTable.PartitionCount;

    private const int ReadAttempts = 8;

    private readonly PendingMarks _pending = new();

    /// <summary>That of database 0, so that its readers come to it at once.</summary>
    private readonly KeyTable _table;
    private long _applied;
    private long _lastLog;
    private long _timestamp;
    private long _expiryTime;
    private long _lastLogTimestamp;
    private uint _usageClock;
    private UserList? _users;

    /// <summary>The last entry in the log that changes who may do what.</summary>
    private long _usersPending;

    /// <summary>Odd while an entry is being applied; never the same again afterwards.</summary>
    private long _sequence;

    /// <summary>An empty state, before the first entry.</summary>
    /// <param name="cluster">Decides how keys are spread, the same way on all servers.</param>
    public KeyValueState(ClusterId cluster)
    {
        Cluster = cluster;
        _databases = new Databases(cluster);
        _staging = new StagingState(_databases);
        _table = _databases.First.Table;
    }

    public ClusterId Cluster { get; }

    internal RemovalHistory Removals => _databases.Removals;

    internal ScriptEnginePool ReadingEngines { get; } = new();

    /// <summary>
    /// It has all that its snapshot holds but the items: it stands for them until they are loaded, when there is no room for two maps.
    /// Nobody may read it.
    /// </summary>
    public bool IsHollow { get; init; }

    /* Readers. */

    /// <summary>The last entry applied: all of it and everything before it is visible.</summary>
    public LogIndex AppliedIndex => new(Volatile.Read(ref _applied));

    /// <summary>The last entry in this replica's log, committed or not, or <see cref="AppliedIndex"/> if that is later.</summary>
    public LogIndex LastLogIndex => new(Volatile.Read(ref _lastLog));

    /// <summary>The last entry of the snapshot that this state was loaded from; listeners were not notified of entries up to it.</summary>
    public LogIndex RestoredIndex { get; private set; }

    /// <summary>The stamp of the last entry applied, Unix milliseconds: what expires by then is gone. 0 before the first.</summary>
    public long Stamp => Volatile.Read(ref _timestamp);

    /// <summary>Keys and fields whose expiry is at or before this time are gone: <see cref="Stamp"/>, or 0 while expiry is held.</summary>
    public long ExpiryTime => Volatile.Read(ref _expiryTime);

    /// <summary>Who may do what, as far as it is applied; null as long as nobody has changed it.</summary>
    public UserList? Users => Volatile.Read(ref _users);

    /// <summary>True if the log says more about that: a change may already hold at other servers.</summary>
    public bool AreUsersChanging => Volatile.Read(ref _usersPending) > Volatile.Read(ref _applied);

    /// <summary>Keys that are there, those included whose time is over and that are still to be removed.</summary>
    public long Count => _databases.Count;

    /// <summary>The same of one database, and how many of them have an expiry.</summary>
    public (long Keys, long Expiring) CountOf(int database) =>
        _databases.Find(database) is { } store ? (store.Table.Count, store.Expiries.Count) : default;

    /// <summary>How many keys made room for others since this server has the state.</summary>
    public long EvictedCount => _databases.Evicted;

    /// <summary>How many keys were removed in that time because theirs was over.</summary>
    public long ExpiredCount => _databases.Expired;

    /// <summary>The same of fields of hashes.</summary>
    public long ExpiredFieldsCount => _databases.ExpiredFields;

    /// <summary>What is kept of scripts, the same on all replicas, and the memory that it takes.</summary>
    public (long Scripts, long Libraries, long Functions, long MemoryBytes) ScriptsKept
    {
        get
        {
            var (loaded, recent) = (Find(ScriptStore.Loaded, Databases.ScriptDatabase), Find(ScriptStore.Recent, Databases.ScriptDatabase));
            var (libraries, functions) =
                (Find(Libraries.All, Databases.ScriptDatabase), Find(Libraries.Functions, Databases.ScriptDatabase));
            return (
                (loaded?.ElementCount ?? 0) + (recent?.ElementCount ?? 0), libraries?.ElementCount ?? 0, functions?.ElementCount ?? 0,
                new[] { loaded, recent, libraries, functions }.Sum(static item => item?.MemoryBytes ?? 0));
        }
    }

    /// <summary>When the keys of a database that have an expiry reach it on average, Unix milliseconds, within a second.</summary>
    public long MeanExpiryOf(int database) => _databases.Find(database)?.Expiries.Mean ?? 0;

    /// <summary>The present for <see cref="ReadEnvironment.UsageClock"/>.</summary>
    public uint UsageClock => Volatile.Read(ref _usageClock);

    /// <summary>
    /// Bytes that the state takes on the heap, within a few percent. They follow from what is in it, so all replicas agree, also one that
    /// has restored a snapshot.
    /// </summary>
    public long MemoryBytes => _databases.MemoryBytes + _sessions.MemoryBytes + StagedBytes;

    /// <summary>The part of <see cref="MemoryBytes"/> that a restore or import has staged and not yet committed.</summary>
    public long StagedBytes => _staging.MemoryBytes;

    /// <summary>
    /// Reads one key, provided that nothing in the log that touches it is still to be applied. Lock-free and without allocation.
    /// The caller checks its lease before and after.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="read">
    /// Takes what is wanted from what the key holds, which is null when it is absent. It may run more than once, and what it took in a run
    /// before the last, or if the result is false, must be forgotten; it looks at the value only once and does not throw on one that
    /// changes meanwhile. Who looks at elements afterwards keeps the item before it returns.
    /// </param>
    /// <param name="pending">On false: the key is readable when this index is applied.</param>
    /// <param name="database">Where the key is.</param>
    public bool TryReadOne(ReadOnlySpan<byte> key, Action<Item?> read, out LogIndex pending, int database = 0)
    {
        var hash = _table.Hash(key);
        for (var attempt = 0; attempt < ReadAttempts; attempt++)
        {
            var sequence = Volatile.Read(ref _sequence);
            var isAllApplied = Volatile.Read(ref _lastLog) <= Volatile.Read(ref _applied);
            pending = isAllApplied ? LogIndex.Zero : _pending.Of(hash);
            if (pending.Value > Volatile.Read(ref _applied)) return false;

            var item = TableOf(database)?.Find(key, hash);
            if (item is not null && item.DueAt <= Volatile.Read(ref _lastLogTimestamp))
            {
                var timestamp = ExpiryTime;
                // Its time may be over elsewhere, and is not here.
                if (item.ChangesBetween(timestamp, Volatile.Read(ref _lastLogTimestamp))) break;
                item = item.AsOf(timestamp);
            }

            var collection = item as CollectionItem;
            if (collection?.Ownership.TryEnterRead() == false) continue;
            try
            {
                read(item);
            }
            finally
            {
                collection?.Ownership.ExitRead(); // Or no loan would ever end.
            }

            if (IsUnchanged(sequence)) return true;
        }

        pending = LastLogIndex;
        return false;
    }

    /// <summary>
    /// The highest index in the log that touches the key or ends its time, applied or not, in whatever database. The replica's thread only.
    /// </summary>
    public LogIndex PendingOf(ReadOnlySpan<byte> key)
    {
        var hash = _table.Hash(key);
        var pending = _pending.Of(hash);

        // What is still to be applied may give the key an expiry that a later entry of the log has reached.
        if (pending.Value > _applied) return LastLogIndex;
        for (var database = 0; database < Limits.DatabasesMax; database++)
        {
            if (TableOf(database)?.Find(key, hash) is { } item && item.DueAt <= _lastLogTimestamp) return LastLogIndex;
        }

        return pending;
    }

    /// <summary>
    /// The highest index in the log of an entry that may write to the key. As long as it stays the same, an absent key stays absent.
    /// </summary>
    public LogIndex LastWriteTo(ReadOnlySpan<byte> key) => _pending.Of(_table.Hash(key));

    /// <summary>
    /// Begins to read several keys as of one moment: false while entries are still to be applied. Then any number of
    /// <see cref="Find"/>, and what they found counts if <see cref="IsUnchanged"/> says so at the end.
    /// </summary>
    public bool TryBeginRead(out long token)
    {
        token = Volatile.Read(ref _sequence);
        return (token & 1) == 0 && Volatile.Read(ref _lastLog) <= Volatile.Read(ref _applied);
    }

    /// <summary>True if nothing was applied since <see cref="TryBeginRead"/> gave this token.</summary>
    public bool IsUnchanged(long token)
    {
        Volatile.ReadBarrier(); // What was read from items comes before this.
        return Volatile.Read(ref _sequence) == token;
    }

    /// <summary>
    /// What the key holds now. On the replica's thread this is the applied state, until the next entry is applied; on others it is for use
    /// between <see cref="TryBeginRead"/> and <see cref="IsUnchanged"/>, like <see cref="TryReadOne"/>'s. A collection stays as it is
    /// found, so its next writes have to copy; one that is being written just now is not found.
    /// </summary>
    public Item? Find(ReadOnlySpan<byte> key, int database = 0)
    {
        var item = Peek(key, database);
        return item is CollectionItem collection && !collection.Ownership.TryPin() ? null : item;
    }

    /// <summary>The same at no cost to writes: for the replica's thread, and for those who do not look at elements.</summary>
    public Item? Peek(ReadOnlySpan<byte> key, int database = 0)
    {
        var item = TableOf(database)?.Find(key, _table.Hash(key));
        return item?.DueAt <= ExpiryTime ? item.AsOf(ExpiryTime) : item;
    }

    /// <summary>
    /// Walks over the keys in pieces. A key that is present from the first call of a walk to the last is given out, at least once;
    /// others may be. Cursors mean the same on every server of the cluster.
    /// </summary>
    /// <param name="cursor">0 to begin, then what the last call returned. Beyond <see cref="ScanCursors"/> the walk is over.</param>
    /// <param name="count">
    /// Stop when so many items were looked at; whole shards are, so it may be a few more. Those whose time is over are not given out.
    /// </param>
    /// <param name="into">Receives the items; their elements are not to be looked at.</param>
    /// <param name="database">Whose keys.</param>
    /// <returns>Where to go on; 0 when the walk is over.</returns>
    public long Scan(long cursor, int count, List<Item> into, int database = 0) =>
        TableOf(database)?.Scan(cursor, count, ExpiryTime, into) ?? 0;

    /// <summary>The same in all databases.</summary>
    internal ulong HashOf(ReadOnlySpan<byte> key) => _table.Hash(key);

    internal KeyTable? TableOf(int database) => database == 0 ? _table : _databases.Find(database)?.Table;
}
