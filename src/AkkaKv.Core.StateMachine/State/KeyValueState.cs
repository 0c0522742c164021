using AkkaKv.Core.Access;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Sharding;

namespace AkkaKv.Core.State;

/// <summary>
/// The replicated state machine: the databases, sessions, users and store registry that result from the committed log, and the pending
/// marks of entries that are logged but not yet applied. The replica's thread is the only writer. The members in the "Readers" section may
/// be called from any thread, without locks.
/// </summary>
/// <remarks>
/// <para>
/// A read on another thread must return the state at one instant, and must not miss a write that is already visible on another server
/// (rule R7). The protocol is a seqlock combined with per-key pending marks. All stores below are releases and all loads are acquires, so
/// the order holds on every CPU.
/// </para>
/// <code>
/// writer, appending entry i   1. mark the keys of the entry with i
///                             2. store LastLogIndex = i; only then is the append acknowledged
/// writer, applying entry i    3. increment the sequence counter (now odd)
///                             4. change the items
///                             5. store AppliedIndex = i
///                             6. increment the sequence counter (now even)
/// reader of one key           load the sequence counter, the key's mark, AppliedIndex, the item, the sequence counter again
/// </code>
/// <para>
/// If the mark is above AppliedIndex, a write to the key is in the log and may be visible elsewhere, so the read fails. Otherwise the item
/// contains every write up to the mark (4 precedes 5). If both loads of the counter are equal, no entry began or ended during the read. The
/// counter may be odd: an entry that was being applied throughout had marked its keys earlier (1 precedes 3), so it does not write this
/// key. The reader therefore never sees part of an entry, or an item older than the mark. A reader that finds LastLogIndex already applied
/// skips loading the mark, which saves a cache miss: a higher mark belongs to an append that was unacknowledged when the read began.
/// </para>
/// <para>
/// Expiry. The timestamp of any entry can expire keys that the entry does not mark (rule R14). Step 2 therefore also publishes the
/// timestamp of the last logged entry, and step 5 that of the last applied entry. An item that is due by the applied timestamp is absent.
/// An item that is due only by the logged timestamp may already be gone elsewhere, so the read fails as if the key were marked.
/// </para>
/// <para>
/// In-place writes. Strings are edited, and freed records are reused, with plain stores. A write barrier after step 3 and a read barrier
/// before the reader's last load keep these accesses between the counter operations. Until that load validates it, a value may be a mix of
/// two versions, but its span never exceeds the item. A reader that needs a value for longer calls <see cref="Item.Pin"/> before it
/// validates. A partly modified tree could not even be traversed safely, so collections never change under a reader
/// (<see cref="TreeOwnership"/>).
/// </para>
/// <para>Source: H.-J. Boehm, "Can seqlocks get along with programming language memory models?", 2012.</para>
/// </remarks>
public sealed partial class KeyValueState : IWholeState
{
    /// <summary>One more than the largest SCAN cursor.</summary>
    public const int ScanCursors = KeyTable.PartitionCount;

    private const int ReadAttempts = 8;

    private readonly PendingMarks _pending = new();

    private long _applied;
    private long _lastLog;
    private long _timestamp;
    private long _expiryTime;
    private long _lastLogTimestamp;
    private uint _usageClock;

    /// <summary>The index of the last logged entry that changes ACL users.</summary>
    private long _usersPending;

    /// <summary>The seqlock counter. It only increases, and is odd while an entry is being applied.</summary>
    private long _sequence;

    /// <summary>Creates the empty state that precedes the first entry.</summary>
    /// <param name="cluster">The key of the hash function, which is the same on all servers.</param>
    public KeyValueState(ClusterId cluster)
    {
        Cluster = cluster;
        _databases = new Databases(cluster);
        Parts = new StateParts(_databases);
        _executor = new EntryExecutor(this, new ApplyContext(_databases, _sessions, Parts));
        Reads = new KeyReads(this);
    }

    public ClusterId Cluster { get; }

    internal StateParts Parts { get; }

    internal RemovalHistory Removals => _databases.Removals;

    internal KeyReads Reads { get; }

    /// <summary>Null unless values may be cold. Whoever replaces the state must dispose it.</summary>
    internal Residency? Residency { get; set; }

    internal DerivedState Derived => _databases.Derived;

    internal ScriptEnginePool ReadingEngines { get; } = new();

    /// <summary>
    /// True if the state has everything from a snapshot except the items. It is a placeholder until they are loaded, used when memory does
    /// not allow two full states. A state to which an entry could not be applied (rule R38) is one too. It must not serve reads.
    /// </summary>
    public bool IsMetadataOnly { get; internal set; }

    [Obsolete("Use IsMetadataOnly.")]
    public bool IsHollow => IsMetadataOnly;

    /* Readers. */

    /// <summary>The index of the last applied entry. That entry and all earlier ones are fully visible.</summary>
    public LogIndex AppliedIndex => new(Volatile.Read(ref _applied));

    /// <summary>The last entry in this replica's log, committed or not, or <see cref="AppliedIndex"/> if that is later.</summary>
    public LogIndex LastLogIndex => new(Volatile.Read(ref _lastLog));

    /// <summary>The last entry of the snapshot that this state was loaded from; listeners were not notified of entries up to it.</summary>
    public LogIndex RestoredIndex { get; private set; }

    /// <summary>The timestamp of the last applied entry in Unix milliseconds; 0 before the first entry.</summary>
    public long Timestamp => Volatile.Read(ref _timestamp);

    [Obsolete("Use Timestamp.")]
    public long Stamp => Timestamp;

    /// <summary>
    /// Keys and fields whose expiry is at or before this time are gone: <see cref="Timestamp"/>, or 0 while expiry is held.
    /// </summary>
    public long ExpiryTime => Volatile.Read(ref _expiryTime);

    /// <summary>The ACL users as of the last applied entry; null until an entry changes them.</summary>
    public UserList? Users => Parts.Users.Published;

    /// <summary>The settings that CONFIG SET replicates, as of the last applied request.</summary>
    internal ClusterSettings Settings => Parts.Settings.Published ?? ClusterSettings.Default;

    /// <summary>The state of the shard as of the last applied request; null if the store is not part of a deployment.</summary>
    internal ShardState? Shard => Parts.Shard.Published;

    /// <summary>True if the log holds an unapplied change to the users, which may already be in effect on other servers.</summary>
    public bool AreUsersChanging => Volatile.Read(ref _usersPending) > Volatile.Read(ref _applied);

    /// <summary>The highest log index, applied or not, that may change the users.</summary>
    internal LogIndex UsersPending => new(Volatile.Read(ref _usersPending));

    /// <summary>The number of keys, including expired keys that have not been removed yet.</summary>
    public long Count => _databases.Count;

    /// <summary>Returns the number of keys in one database, and how many of them have an expiry.</summary>
    public (long Keys, long Expiring) CountOf(int database) =>
        _databases.Find(database) is { } keyspace ? (keyspace.Table.Count, keyspace.Expiries.Count) : default;

    /// <summary>The number of keys evicted since this state was created or loaded.</summary>
    public long EvictedCount => _databases.Evicted;

    /// <summary>The number of keys removed by expiry since this state was created or loaded.</summary>
    public long ExpiredCount => _databases.Expired;

    /// <summary>The number of hash fields removed by expiry since this state was created or loaded.</summary>
    public long ExpiredFieldsCount => _databases.ExpiredFields;

    /// <summary>
    /// The numbers of stored scripts, libraries and functions, and their memory. The values are the same on all replicas.
    /// </summary>
    public (long Scripts, long Libraries, long Functions, long MemoryBytes) ScriptsKept
    {
        get
        {
            var (loaded, recent) = (FindTable(SystemTables.LoadedScripts), FindTable(SystemTables.RecentScripts));
            var (libraries, functions) = (FindTable(SystemTables.Libraries), FindTable(SystemTables.Functions));
            return (
                (loaded?.ElementCount ?? 0) + (recent?.ElementCount ?? 0), libraries?.ElementCount ?? 0, functions?.ElementCount ?? 0,
                new[] { loaded, recent, libraries, functions }.Sum(item => item?.Memory.At(Features) ?? 0));
        }
    }

    /// <summary>Returns the mean expiry of the expiring keys of a database, in Unix milliseconds, accurate to one second.</summary>
    public long MeanExpiryOf(int database) => _databases.Find(database)?.Expiries.Mean ?? 0;

    /// <summary>The clock with which readers record key accesses, see <see cref="Usage.ClockAfter"/>.</summary>
    public uint UsageClock => Volatile.Read(ref _usageClock);

    /// <summary>
    /// The heap bytes of the state, accurate to a few percent. The estimate depends only on the contents, so all replicas agree, including
    /// one that has loaded a snapshot, once they have built their derived state. Only <see cref="SurplusSlabBytes"/> can differ.
    /// </summary>
    public long MemoryBytes => StoredBytes + Derived.MemoryBytes + SurplusSlabBytes;

    /// <summary>What <see cref="MemoryBytes"/> takes of this server's heap. That is less if values stay cold.</summary>
    internal long ResidentBytes => Residency is { HasTiering: true } residency && Tiers is var tiers
        ? MemoryBytes + residency.OwnBytes + tiers.OverrideBytes - tiers.SavedBytes
        : MemoryBytes;

    /// <summary>
    /// The part of <see cref="MemoryBytes"/> that counts toward <c>max-memory</c>. With tiering, that is what can never be cold, and the
    /// room that is kept for the other values. Unlike <see cref="ResidentBytes"/>, it reaches the limit only when memory is short.
    /// </summary>
    internal long RequiredBytes => MemoryBytes - (IsTiered && MemoryLimits is { } limits ? new MemoryUse(this, limits).UncountedBytes : 0);

    internal TierSize Tiers => _databases.Tiers + (Staging.Area?.Databases.Tiers ?? default);

    internal bool HasColdValues => Residency is not null && Tiers.Stubs > 0;

    /// <summary>What slabs take beside their records, beyond what the share for the runtime covers. It differs between servers.</summary>
    internal long SurplusSlabBytes =>
        Math.Max(0, _databases.SlabOverheadBytes + (Staging.Area?.Databases.SlabOverheadBytes ?? 0) - HeapSize.UncountedSlabBytes);

    /// <summary><see cref="MemoryBytes"/> without derived state and unused slabs. It is the same on all replicas.</summary>
    internal long StoredBytes => _databases.Memory.At(Features) + SessionBytes + StagedBytes + UserBytes;

    /// <summary>The part of <see cref="MemoryBytes"/> that uploads and recorded results occupy.</summary>
    internal long SessionBytes => _sessions.MemoryBytes;

    /// <summary>The part of <see cref="MemoryBytes"/> that users occupy.</summary>
    internal long UserBytes => Users is { } users && Features.HasMemoryLimits ? users.MemoryBytes : 0;

    /// <summary>The logged memory limits as of the last applied request; null until the leader's server has logged any.</summary>
    internal MemoryLimits? MemoryLimits => Parts.MemoryLimits.Published?.Value;

    /// <summary>Tests <see cref="MemoryLimits"/> without copying them.</summary>
    internal bool HasMemoryLimits => Parts.MemoryLimits.Published is not null;

    /// <summary>True if the logged limits let the data exceed memory, because all servers have tiering.</summary>
    internal bool IsTiered => Parts.MemoryLimits.Published?.Value.Servers.IsTiered == true;

    /// <summary>What the data takes on disk.</summary>
    internal StateSize Size => _databases.Size + StateSize.Dirty(_sessions.MemoryBytes) + StagedSize + OverridesSize;

    /// <summary>Every checkpoint writes all <see cref="ExpiryOverride"/>s, as it may write all large values.</summary>
    private StateSize OverridesSize => Residency?.OverrideBytesMax is > 0 and var bytes ? new(bytes, 0, LargeBytes: bytes) : default;

    /// <summary>A restore ends by taking over whole tables with their files, but a slot move by copying each key.</summary>
    private StateSize StagedSize => Staging.Area is not { } area ? default : Shard?.Incoming is null ? area.Size : area.Size.AsLarge();

    /// <inheritdoc cref="Databases.ListTables"/>
    internal IEnumerable<(int Database, KeyTable Table)> Tables => _databases.ListTables(Staging.Area?.Databases);

    /// <summary>The part of <see cref="MemoryBytes"/> that keys, derived state, scripts and functions occupy.</summary>
    internal long DataBytes => _databases.Memory.At(Features) + Derived.MemoryBytes;

    /// <summary>The memory of the collections that are no records, including staged ones.</summary>
    internal long LargeCollectionBytes => _databases.LargeCollectionBytes + (Staging.Area?.Databases.LargeCollectionBytes ?? 0);

    /// <summary>The part of <see cref="DataBytes"/> that locks occupy (rule R32).</summary>
    internal long LockBytes => _databases.LockMemory.At(Features);

    /// <summary>The part of <see cref="MemoryBytes"/> that a restore or import has staged and not yet committed.</summary>
    public long StagedBytes => Staging.Memory.At(Features);

    /// <summary>
    /// Reads one key, unless an unapplied entry affects it. Lock-free. The caller must check its lease before and after.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="read">
    /// Extracts the result from the item, which is null if the key is absent. It may run several times; only its last run counts, and only
    /// if the method returns true. It must read the value only once and must not throw if the value changes concurrently. To access
    /// collection elements afterwards, it must pin the item before it returns.
    /// </param>
    /// <param name="pending">If the method returns false, the index that must be applied before the key is readable.</param>
    /// <param name="database">The database of the key.</param>
    public bool TryReadOne(ReadOnlySpan<byte> key, Action<Item?> read, out LogIndex pending, int database = 0) =>
        TryReadOne(key, read, view: null, out pending, database);

    /// <summary>Reads one key like the public overload, but with a view it lends a string, and loads no cold value.</summary>
    /// <param name="view">The instance that stands for the string during the callback; null to get a copy.</param>
    internal bool TryReadOne(ReadOnlySpan<byte> key, Action<Item?> read, RecordItem? view, out LogIndex pending, int database)
    {
        var hash = HashOf(key);
        for (var attempt = 0; attempt < ReadAttempts; attempt++)
        {
            var sequence = Volatile.Read(ref _sequence);
            var isAllApplied = Volatile.Read(ref _lastLog) <= Volatile.Read(ref _applied);
            pending = isAllApplied ? LogIndex.Zero : _pending.Of(hash);
            if (pending.Value > Volatile.Read(ref _applied)) return false;

            var table = TableOf(database);
            var item = view is null ? table?.Find(key, hash, ItemAccess.Copy) : table?.FindStored(key, hash, ItemAccess.Open, view);
            if (item is not null && item.DueAt <= Volatile.Read(ref _lastLogTimestamp))
            {
                var timestamp = ExpiryTime;
                // The key may already have expired on another server.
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
                collection?.Ownership.ExitRead(); // A leaked reader count would keep the trees borrowed forever.
            }

            // An entry that does not write the key may still move its record.
            if (IsUnchanged(sequence) && (item as RecordItem)?.Stamp.IsCurrent != false) return true;
        }

        pending = LastLogIndex;
        return false;
    }

    /// <summary>
    /// Returns the highest log index, applied or not, that may write or expire the key in any database. Called on the replica's thread
    /// only.
    /// </summary>
    public LogIndex PendingOf(ReadOnlySpan<byte> key)
    {
        var hash = HashOf(key);
        var pending = _pending.Of(hash);

        // An unapplied write may give the key an expiry that a later logged entry has already reached.
        if (pending.Value > _applied) return LastLogIndex;
        for (var database = 0; database < Limits.DatabasesMax; database++)
        {
            if (TableOf(database)?.FindStored(key, hash)?.DueAt <= _lastLogTimestamp) return LastLogIndex;
        }

        return pending;
    }

    /// <summary>Returns the highest log index that may write to the key. While it stays the same, an absent key stays absent.</summary>
    public LogIndex LastWriteTo(ReadOnlySpan<byte> key) => _pending.Of(HashOf(key));

    /// <summary>
    /// Begins a consistent read of several keys. Returns false while any logged entry is unapplied. The results of the following calls to
    /// <see cref="Find(ReadOnlySpan{byte}, int)"/> are valid only if <see cref="IsUnchanged"/> returns true afterwards.
    /// </summary>
    public bool TryBeginRead(out long token)
    {
        token = Volatile.Read(ref _sequence);
        return (token & 1) == 0 && Volatile.Read(ref _lastLog) <= Volatile.Read(ref _applied);
    }

    /// <summary>Returns true if the sequence counter has not changed since <see cref="TryBeginRead"/> returned this token.</summary>
    public bool IsUnchanged(long token)
    {
        Volatile.ReadBarrier(); // Reads of items must not be reordered after the validation.
        return Volatile.Read(ref _sequence) == token;
    }

    /// <summary>
    /// Returns the item of a key, or null. On the replica's thread the result is valid until the next entry is applied. Other threads must
    /// call this between <see cref="TryBeginRead"/> and <see cref="IsUnchanged"/>. A collection is pinned, which makes its next writes
    /// copy. A collection that is being written returns null, and validation then fails.
    /// </summary>
    public Item? Find(ReadOnlySpan<byte> key, int database = 0) =>
        Find(key, database, ItemAccess.Copy) is var item && item is ColdItem cold ? cold.Load(ItemAccess.Copy) : item;

    /// <summary>Like the public overload, but the result may be a <see cref="ColdItem"/>.</summary>
    internal Item? Find(ReadOnlySpan<byte> key, int database, ItemAccess access)
    {
        var item = Peek(key, database, access);
        return item is CollectionItem collection && !collection.Ownership.TryPin() ? null : item;
    }

    /// <summary>
    /// Returns the item of a key like <see cref="Find(ReadOnlySpan{byte}, int)"/>, but without pinning it. Only the replica's thread may
    /// access the elements of the result.
    /// </summary>
    public Item? Peek(ReadOnlySpan<byte> key, int database = 0) =>
        Peek(key, database, ItemAccess.Copy) is var item && item is ColdItem cold ? cold.Load(ItemAccess.Copy) : item;

    /// <summary>Like the public overload, but the result may be a <see cref="ColdItem"/>.</summary>
    internal Item? Peek(ReadOnlySpan<byte> key, int database, ItemAccess access)
    {
        var item = TableOf(database)?.FindStored(key, HashOf(key), access);
        return item?.DueAt <= ExpiryTime ? item.AsOf(ExpiryTime) : item;
    }

    /// <summary>
    /// Returns the next batch of keys of a scan. A key that is present from the first call to the last is returned at least once; other
    /// keys may or may not be. Cursors are valid on every server of the cluster.
    /// </summary>
    /// <param name="cursor">
    /// 0 to begin, then the result of the previous call. A value of <see cref="ScanCursors"/> or more ends the scan.
    /// </param>
    /// <param name="count">
    /// The number of items to visit. Partitions are visited whole, so it may be exceeded. Expired items count but are not returned.
    /// </param>
    /// <param name="into">
    /// Receives the items. Their collection elements must not be accessed. A string may show a part of a concurrent edit, such as APPEND.
    /// </param>
    /// <param name="database">The database to scan.</param>
    /// <returns>The next cursor; 0 when the scan is complete.</returns>
    public long Scan(long cursor, int count, List<Item> into, int database = 0) =>
        TableOf(database)?.Scan(cursor, count, ExpiryTime, into, ItemAccess.Copy) ?? 0;

    /// <summary>Returns the hash of a key, which is the same in all databases.</summary>
    internal ulong HashOf(ReadOnlySpan<byte> key) => _databases.First.Table.Hash(key);

    /// <inheritdoc cref="BlockReclaimer.Hold"/>
    internal BlockHold HoldRecords() => _databases.Reclaimer.Hold(AppliedIndex);

    /// <summary>Returns the number of keys that all databases have in a hash slot, counted like <see cref="Count"/>.</summary>
    internal long CountIn(int slot) => _databases.CountIn(slot);

    internal long CountIn(SlotSet slots) => _databases.CountIn(slots);

    internal KeyTable? TableOf(int database) => _databases.Find(database)?.Table;

    Features IWholeState.Features => Features;

    ClusterSettings IWholeState.Settings => Settings;

    ShardState? IWholeState.Shard => Shard;

    RemovalHistory IWholeState.Removals => Removals;

    KeyTable? IWholeState.TableOf(int database) => TableOf(database);

    Item? IWholeState.FindTable(SystemTable table) => FindTable(table);

    /// <inheritdoc cref="IWholeState.FindTable"/>
    internal Item? FindTable(SystemTable table) => Find(table.Name, Databases.SystemDatabase);
}
