using System.Collections.Concurrent;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Staging;
using AkkaKv.Resp;

namespace AkkaKv.Core.State;

/// <content>The writer's side: marking pending keys, applying entries and opening views. Used on the replica's thread only.</content>
public sealed partial class KeyValueState
{
    /// <summary>Moving this many bytes of records takes about half a millisecond.</summary>
    private const int CompactedBytesPerStep = 1024 * 1024;

    private readonly Databases _databases;
    private OperationReader _reader = new();
    private OperationReader _queuedReader = new();
    private readonly SessionTable _sessions = new();
    private readonly EntryExecutor _executor;
    private Instant? _startedAt;
    private long _appliedBytes;

    /// <summary>The last entry in the log that may contain a large command.</summary>
    private LogIndex _lastLarge;

    /// <summary>The total work of all entries applied to this instance, in the units of <see cref="EntryBudget"/>.</summary>
    public long WorkDone => _executor.WorkDone;

    /// <summary>The step that is running, or that has thrown. Other threads may read it for diagnosis.</summary>
    internal RunningStep Running => _executor.Running is { } command
        ? new() { Command = command, Position = new(Context.Index, _executor.RunningNumber), Limits = Context.LargeLimits }
        : Derived.Running;

    /// <inheritdoc cref="EntryExecutor.Skipped"/>
    internal SkippedCommands? Skipped
    {
        get => _executor.Skipped;
        set => _executor.Skipped = value;
    }

    /// <summary>The limits on the work of one entry. Only simulations change them, and then on all replicas.</summary>
    internal EntryBudget Budget
    {
        get => _databases.Budget;
        set => _databases.Budget = value;
    }

    /// <summary>The listeners that are notified of applied changes; null if there are none.</summary>
    public ChangeFeed? Feed
    {
        get => _databases.Notifier.Feed;
        internal set => _databases.Notifier.Feed = value;
    }

    /// <summary>
    /// The last entry that predates the start of this replica. Messages that scripts publish in entries up to it are not delivered, because
    /// the current subscribers connected later.
    /// </summary>
    public LogIndex ReplayedUpTo { get; internal set; }

    /// <summary>True while the log has unapplied entries that predate the start of this replica.</summary>
    internal bool IsReplaying => AppliedIndex < LogIndex.Min(ReplayedUpTo, LastLogIndex);

    [Obsolete("Use ReplayedUpTo.")]
    public LogIndex OldUpTo => ReplayedUpTo;

    /// <summary>The commands that this build supports. Only simulations use a different set.</summary>
    internal OperationSet Operations
    {
        get => field ??= OperationSet.Supported;
        set
        {
            field = value;
            (_reader, _queuedReader) = (new OperationReader(value), new OperationReader(value));
            _executor.Reader = new OperationReader(value);
        }
    }

    /// <summary>Records which commands of the applied log changed nothing.</summary>
    internal Outcomes Outcomes => _databases.Outcomes;

    /// <summary>
    /// The feature level that the applied log has reached. Neither the log nor the state holds anything of a higher level (rule R22).
    /// </summary>
    public int Level => Features.Level;

    internal Features Features => _executor.Context.Features;

    internal ApplyContext Context => _executor.Context;

    /// <summary>The checksum of all results up to <see cref="Applied"/> (rule R25); null below feature level 3.</summary>
    internal StateChecksum? Checksum => Features.HasChecksum ? _executor.Checksum : null;

    /// <summary>The position of the last applied entry.</summary>
    public LogPosition Applied { get; private set; }

    /// <summary>The storage id of each replica, and the roster.</summary>
    public StoreRegistry Stores { get; private set; } = StoreRegistry.Empty;

    /// <summary>The earliest time at which anything expires, in Unix milliseconds; <see cref="Item.NoExpiry"/> if nothing does.</summary>
    public long SoonestExpiry => Math.Min(StagingDeadline, _databases.IsExpiryHeld ? Item.NoExpiry : _databases.SoonestExpiry);

    internal WriteObservers Observers => _databases.Observers;

    /// <summary>The observer of written keys while this server copies slots to another shard; otherwise null.</summary>
    internal WriteTracker? Tracker => Observers.Find<WriteTracker>();

    internal StagingState Staging => Parts.Staging;

    internal SessionTable Sessions => _sessions;

    internal UploadTable Uploads => _sessions.Uploads;

    /// <summary>Returns the bytes of the results that a session has recorded for retries.</summary>
    internal long ResultBytesOf(long session) => _sessions.Find(session)?.ResultBytes ?? 0;

    /// <summary>The earliest log time at which a staging area or an upload is dropped as abandoned.</summary>
    internal long StagingDeadline => Math.Min(Staging.Deadline, Uploads.Deadline);

    /// <summary>
    /// Marks the keys of a logged entry as pending. Must be called before the append is acknowledged, and at startup for every entry after
    /// the snapshot.
    /// </summary>
    /// <exception cref="InvariantException">The payload is malformed, so it was logged without validation.</exception>
    /// <exception cref="SoftwareTooOldException">The entry raises the feature level beyond what this build supports.</exception>
    internal void MarkPending(Entry entry)
    {
        Invariant.Holds(entry.Index.Value > _lastLog);
        if (entry.Kind != EntryKind.Barrier)
        {
            var payload = RequestsOf(entry).Span;
            while (!payload.IsEmpty)
            {
                Invariant.Holds(RequestCodec.TryRead(ref payload, out var request));
                var commands = request.Commands;
                while (_reader.TryRead(ref commands, out var command)) Mark(command, entry.Index);
                Invariant.Holds(commands.IsEmpty);
            }
        }

        Volatile.Write(ref _lastLogTimestamp, entry.Timestamp);
        Volatile.Write(ref _lastLog, entry.Index.Value);
    }

    /// <summary>Marks all keys as pending up to an index, in place of entries that recovery has omitted (rule R11).</summary>
    internal void MarkAllPending(LogIndex last)
    {
        Invariant.Holds(last.Value > _lastLog);
        _pending.MarkAll(last);
        Volatile.Write(ref _lastLog, last.Value);
    }

    /// <summary>Marks all keys as pending up to an index, in place of unloaded entries that another state has marked.</summary>
    internal void MarkAllPending(LogIndex last, KeyValueState marked)
    {
        MarkAllPending(last);
        _lastLarge = marked._lastLarge;
        _usersPending = marked._usersPending;
        _lastLogTimestamp = marked._lastLogTimestamp;
    }

    /// <summary>Records that the entries after <paramref name="last"/>, none of them applied, were removed from the log.</summary>
    /// <param name="last">The new last entry.</param>
    /// <param name="timestamp">The timestamp of that entry.</param>
    internal void TruncateAfter(LogIndex last, long timestamp)
    {
        Invariant.Holds(last.Value >= _applied);
        if (last.Value >= _lastLog) return;
        _pending.TruncateAfter(last);
        Volatile.Write(ref _usersPending, Math.Min(_usersPending, last.Value));
        Volatile.Write(ref _lastLogTimestamp, timestamp);
        Volatile.Write(ref _lastLog, last.Value);
    }

    /// <summary>Applies the next committed entry, and reports the outcome of each of its requests to the sink.</summary>
    /// <exception cref="InvariantException">The entry is out of order, its timestamp decreases, or its payload is malformed.</exception>
    internal void Apply(Entry entry, IResultSink sink)
    {
        Execute(entry, sink, isOffThread: false);
        Publish(entry);
    }

    /// <summary>
    /// Returns true if a marked entry should be executed off the replication thread: it contains a large command, or it may have to wait
    /// for derived state (rule R34).
    /// </summary>
    /// <param name="isUpload">True if the first large command is the commit of an upload.</param>
    internal bool IsLarge(Entry entry, out bool isUpload)
    {
        isUpload = false;
        if (entry.Kind != EntryKind.Requests) return false;
        var isDelayed = Derived.DelaysEntries || (Derived.DelaysQueriesIn(entry) && MayQuery(entry));
        if (entry.Index > _lastLarge) return isDelayed;
        for (var payload = entry.Payload.Span; RequestCodec.TryRead(ref payload, out var request);)
        {
            var commands = request.Commands;
            if (!_reader.BeginsLarge(commands) || !_reader.TryRead(ref commands, out var first)) continue;
            isUpload = first.Operation is UploadCommit;
            return true;
        }

        return isDelayed;
    }

    /// <summary>Returns true if an entry has a query of derived state, or a script, which may call one.</summary>
    internal bool MayQuery(Entry entry)
    {
        for (var payload = entry.Payload.Span; RequestCodec.TryRead(ref payload, out var request);)
        {
            for (var commands = request.Commands; _reader.TryRead(ref commands, out var command);)
            {
                if (command.Operation.MayUseDerivedState) return true;
                foreach (var inner in command.Operation.InnerCommandsOf(command.Arguments, _queuedReader))
                    if (inner.Operation.MayUseDerivedState) return true;
            }
        }

        return false;
    }

    /// <summary>
    /// The first half of <see cref="Apply"/>, which may run on another thread. Until <see cref="Publish"/>, the replica's thread may only
    /// mark and truncate entries, and use the members for readers.
    /// </summary>
    internal void Execute(Entry entry, IResultSink sink, bool isOffThread = true)
    {
        Invariant.Holds(!IsMetadataOnly);
        Invariant.Holds(entry.Index.Value == _applied + 1);
        Invariant.Holds(entry.Timestamp >= Timestamp);
        _databases.Notifier.Begin();
        BeginWrite();
        Derived.SetDocumentMemory(Context.DocumentBytesMax = DocumentMemory.Of(Features, MemoryLimits));
        Derived.BeginEntry(entry, Features, isOffThread);
        Staging.Expire(entry.Timestamp);
        Uploads.Expire(entry.Timestamp);
        if (entry.Kind == EntryKind.Barrier) ApplyBarrier(entry);
        else _executor.Execute(entry, sink);
        Derived.EndCommands(entry);
        _databases.Outcomes.End(entry.Position);
        _databases.Writer.SetItem(null);
        var commandBytes = MemoryLimits is { } limits ? new MemoryUse(this, limits).CommandBytes : long.MaxValue;
        _databases.TrimScripts(commandBytes);
        Staging.Area?.Databases.TrimScripts(commandBytes);
        try
        {
            var mayReadValues = Derived.DamagedValue is null && (isOffThread || !HasColdValues);
            Derived.EndEntry(mayBuild: entry.Index > ReplayedUpTo && mayReadValues);
        }
        catch (ColdValueException failure)
        {
            Derived.OnUnreadable(failure);
        }

        _databases.RecordViews.EndEntry();
        CompactSlabs();
        if (Features.HasChecksum) _executor.Checksum = _executor.Checksum.WithEntry(entry.Index, Count);
    }

    /// <summary>The second half of <see cref="Apply"/>: makes an executed entry visible to readers and notifies listeners.</summary>
    internal void Publish(Entry entry)
    {
        Applied = entry.Position;
        _appliedBytes += entry.Payload.Length;
        Volatile.Write(ref _timestamp, entry.Timestamp);
        Volatile.Write(ref _expiryTime, _databases.IsExpiryHeld ? 0 : entry.Timestamp);
        Volatile.Write(ref _applied, entry.Index.Value);
        if (_lastLog < _applied) Volatile.Write(ref _lastLog, _applied);
        Volatile.Write(ref _sequence, _sequence + 1);
        _databases.Notifier.Notify(entry.Index, deliversMessages: entry.Index > ReplayedUpTo);
        if (Outcomes.Last.Index == entry.Index) Feed?.NotifyAnyChange();
    }

    /// <summary>
    /// Appends up to <paramref name="max"/> expired items of one database to a list, for the caller to propose <c>ExpireIfUnchanged</c>.
    /// The same items are found again until that proposal is applied.
    /// </summary>
    /// <returns>The database of the items.</returns>
    internal int CollectExpired(long nowUnixMilliseconds, int max, List<Item> into)
    {
        for (var database = 0; database < Limits.DatabasesMax && !_databases.IsExpiryHeld; database++)
        {
            if (_databases.Find(database)?.Table is not { } table || table.Expiries.Soonest > nowUnixMilliseconds) continue;
            var (due, view) = (new List<BlockAddress>(), new RecordItem());
            table.Expiries.Collect(nowUnixMilliseconds, max, due);
            foreach (var address in due) into.Add(table.Heap.KeyAt(address, view));
            if (into.Count > 0) return database;
        }

        return 0;
    }

    /// <summary>Advances the clock with which key accesses are recorded for eviction.</summary>
    internal void SetTime(Instant now)
    {
        _startedAt ??= now;
        var clock = Usage.ClockAfter(now - _startedAt.Value);
        if (clock == _usageClock) return;
        _databases.SetClock(clock);
        Staging.Area?.Databases.SetClock(clock);
        Volatile.Write(ref _usageClock, clock);
    }

    /// <summary>
    /// Continues between entries what each entry ends with: it moves some records out of sparse slabs, so that memory also falls when no
    /// write follows a mass deletion. Clients see no change.
    /// </summary>
    /// <returns>True if there is more to do.</returns>
    internal bool Compact()
    {
        _databases.Reclaimer.Reclaim();
        if (!_databases.IsSparse) return false;
        BeginWrite();
        var budget = CompactSlabs();
        Volatile.Write(ref _sequence, _sequence + 1);
        return budget <= 0 && _databases.IsSparse;
    }

    /// <summary>Calls <see cref="KeyTable.Exchange"/> between entries. Clients see no change.</summary>
    internal void Exchange(KeyTable table, Item old, Item item)
    {
        BeginWrite();
        if (old.Location.Address.IsObject) _appliedBytes += old.MemoryBytes; // A reader may now be the only owner of a dropped value.
        table.Exchange(old, item);
        _databases.Reclaimer.Retire(table.Heap, old);
        _databases.Reclaimer.Reclaim();
        Volatile.Write(ref _sequence, _sequence + 1);
    }

    /// <summary>
    /// Releases the memory of deleted data between two commands, because the next ones may take its place. It is otherwise kept by free
    /// blocks in the slabs and by views, until after the entry. Clients see no change.
    /// </summary>
    internal void ReleaseDeletedData()
    {
        CompactSlabs(long.MaxValue);
        _databases.Views.AbandonExceeded(this);
    }

    /// <summary>
    /// Opens a view of the current state, which stays readable while the writer continues. Dispose the view if it is not read to the end.
    /// </summary>
    /// <param name="only">The single database whose keys to include, without their values; null for everything.</param>
    internal PointInTimeView OpenView(int? only = null)
    {
        Invariant.Holds(!IsMetadataOnly);
        var view = OpenViewWithoutItems(isWhole: only is null);
        _databases.Attach(view, only, only is null ? Staging.Area?.Databases : null);
        NewReaders.Enqueue(view);
        return view;
    }

    /// <summary>Opens the view of a checkpoint. Each capture must be ended before the next checkpoint begins.</summary>
    internal (PointInTimeView View, List<TableCapture> Tables) OpenCheckpoint(CleaningPlan plan)
    {
        Invariant.Holds(!IsMetadataOnly);
        var view = OpenViewWithoutItems();
        var tables = Tables.Select(found => view.Capture(found.Database, found.Table, plan, Residency?.Values)).ToList();
        _databases.Views.Add(view);
        NewReaders.Enqueue(view);
        return (view, tables);
    }

    /// <summary>The readers that the replica has not begun to watch. Any thread may add one.</summary>
    internal ConcurrentQueue<OldVersionReader> NewReaders { get; } = new();

    /// <summary>About the most bytes that the applied entries have written: their work, and the values that they carried.</summary>
    internal long WrittenBytes => WorkDone + _appliedBytes;

    /// <summary>Returns true if a table is part of this state, which it is not after a flush.</summary>
    internal bool Contains(KeyTable table) => _databases.Contains(table) || Staging.Area?.Databases.Contains(table) == true;

    /// <summary>Returns the memory of a view's uploads, recorded results and staged parts that this state no longer shares.</summary>
    internal long DroppedBytesOf(PointInTimeView view)
    {
        var bytes = _sessions.DroppedBytesOf(view.Sessions) + Uploads.DroppedBytesOf(view.Uploads);
        if (view.StagedBytes is [var first, ..] parts && Staging.Area?.Pending.BeginsWith(first) != true)
            bytes += parts.Sum(static part => HeapSize.OfBytes(part.Length));
        return bytes;
    }

    /// <summary>Opens a view of everything except the items. It need not be disposed.</summary>
    /// <param name="isWhole">False to leave out what only a snapshot needs.</param>
    internal PointInTimeView OpenViewWithoutItems(bool isWhole = true)
    {
        return new PointInTimeView
        {
            Cluster = Cluster,
            Position = Applied,
            Timestamp = Timestamp,
            ExpiryTime = ExpiryTime,
            Registry = Stores,
            Features = Features,
            Shard = Shard,
            Checksum = _executor.Checksum,
            Parts = isWhole ? Parts.Capture() : [],
            StagedBytes = isWhole ? Staging.Area?.Pending.ToArray() ?? [] : [],
            Uploads = isWhole ? Uploads.ToImages() : [],
            Sessions = isWhole ? _sessions.ToImages() : [],
            Outcomes = isWhole ? Outcomes.ToImage() : null,
            LastSessionId = _sessions.LastId,
        };
    }

    /// <summary>
    /// Opens a view with which a new cluster begins. It omits what only the old cluster's servers and connections could continue: sessions,
    /// uploads, staging, outcomes, the removal history and the memory limits. Snapshots store no key hashes, so the items load under any
    /// cluster id. Limits with tiering are kept, because they tell a server without it that the data may not fit.
    /// </summary>
    /// <param name="cluster">The new cluster's id.</param>
    /// <param name="position">A position after <see cref="Applied"/>.</param>
    /// <param name="registry">The new cluster's storage ids and its roster, which needs feature level 4.</param>
    internal PointInTimeView OpenViewForNewCluster(ClusterId cluster, LogPosition position, StoreRegistry registry)
    {
        Invariant.Holds(!IsMetadataOnly && cluster != Cluster && position.Index > AppliedIndex);
        var import = Shard?.Incoming is null ? null : Staging.Area; // It may hold the only copy of released slots.
        var features = Features.HasRosters ? Features : Features.V4;
        var view = new PointInTimeView
        {
            Cluster = cluster,
            Position = position,
            Timestamp = Timestamp,
            Registry = registry,
            Features = features,
            Shard = Shard,
            Parts = Parts.Capture().FindAll(part => part.Block != SnapshotBlock.Removals
                && (part.Block != SnapshotBlock.MemoryLimits || IsTiered)
                && (part.Block != Staging.Block || import is not null)),
            StagedBytes = import?.Pending.ToArray() ?? [],
            LastSessionId = _sessions.LastId,
        };
        _databases.Attach(view, only: null, import?.Databases);
        return view;
    }

    /// <summary>Frees the blocks of the items that were replaced outside an entry.</summary>
    internal void ReclaimBlocks() => _databases.Reclaimer.Reclaim();

    /// <summary>Ends a <see cref="TimeReset"/>.</summary>
    internal void ResetTimestamp(long timestamp) => _timestamp = _lastLogTimestamp = _expiryTime = timestamp;

    /// <summary>
    /// Turns the state of a stopped shard into that of a store outside any deployment, with the keys of the shard's slots.
    /// </summary>
    internal void Detach()
    {
        const int KeysPerPage = 4096;

        var (shard, items) = (Shard!, new List<Item>());
        for (var database = 0; database < Limits.DatabasesMax; database++)
        {
            if (_databases.Find(database) is not { } keyspace) continue;
            var cursor = 0L;
            do
            {
                items.Clear();
                cursor = keyspace.Table.Scan(cursor, KeysPerPage, timestamp: 0, items);
                foreach (var item in items)
                    if (shard.IsLeftover(item.Key)) keyspace.Drop(item);
                _databases.Reclaimer.Reclaim();
            }
            while (cursor != 0);
        }

        Parts.Shard.Reset(null);
    }

    /// <summary>
    /// Initializes an empty state from the metadata of a snapshot. The items are added afterwards through <see cref="OpenForRestore"/>.
    /// </summary>
    internal void Restore(
        LogPosition position, long timestamp, StoreRegistry registry, long lastSessionId, IEnumerable<SessionImage> sessions,
        OutcomesImage? outcomes)
    {
        Invariant.Holds(_applied == 0 && _lastLog == 0);
        Applied = position;
        RestoredIndex = position.Index;
        _timestamp = _lastLogTimestamp = timestamp;
        _expiryTime = _databases.IsExpiryHeld ? 0 : timestamp;
        Stores = registry;
        _sessions.Restore(lastSessionId, sessions);
        _databases.Outcomes.Restore(position, outcomes);
        // A client that watched an absent key before the snapshot was installed must assume that it changed.
        _pending.MarkAll(position.Index);
        Volatile.Write(ref _lastLog, position.Index.Value);
        Volatile.Write(ref _applied, position.Index.Value);
    }

    /// <summary>Sets the feature level from a snapshot. Must be called before anything that depends on the level is restored.</summary>
    internal void RestoreLevel(int level)
    {
        RequireLevel(level);
        _executor.Context.Features = Features.At(level);
    }

    internal void Restore(StateChecksum checksum) => _executor.Checksum = checksum;

    /// <summary>Returns the keyspace for a database number of a snapshot.</summary>
    internal Keyspace OpenForRestore(int database) =>
        database < Databases.FirstStaged ? _databases.Open(database) : Staging.Area!.Databases.Open(database - Databases.FirstStaged);

    /// <summary>
    /// Makes the sequence counter odd. Neither writes in place nor the check for a <see cref="BlockHold"/> may be reordered before that.
    /// </summary>
    private void BeginWrite() => Interlocked.Increment(ref _sequence);

    /// <summary>Frees the blocks that nothing needs any more, and moves some records into free blocks.</summary>
    /// <returns>The rest of the step's budget.</returns>
    private long CompactSlabs(long budget = CompactedBytesPerStep)
    {
        _databases.Reclaimer.Reclaim();
        budget = _databases.Compact(budget);
        budget = Staging.Area?.Databases.Compact(budget) ?? budget;
        if (budget > 0) _databases.Reclaimer.FreedBytes = 0;
        return budget;
    }

    private void RequireLevel(int level)
    {
        if (Operations.Level < level) throw new SoftwareTooOldException(level, Operations.Level);
    }

    /// <summary>Returns the requests of a non-barrier entry in the format of <see cref="RequestCodec"/>.</summary>
    internal static ReadOnlyMemory<byte> RequestsOf(Entry entry) =>
        entry.Kind == EntryKind.UnboundedRequests ? LegacyRequestFormat.Translate(entry.Payload.Span) : entry.Payload;

    /// <summary>Marks what a command may write. Replication's <c>NotableEntries</c> must find all that is more than keys.</summary>
    private void Mark(in OperationFrame command, LogIndex index)
    {
        if (command.Operation is LargeCommand or UploadCommit) _lastLarge = index;
        if (command.Operation is RaiseLevel && RespNumber.TryParse(command.Arguments[1], out var level)) RequireLevel((int)level);
        var scope = WrittenKeys.Collect(command, _queuedReader, new KeyMarker(this, index));
        if ((scope & WriteScope.AllKeys) != 0) _pending.MarkAll(index);
        if ((scope & WriteScope.Users) != 0) Volatile.Write(ref _usersPending, index.Value);
    }

    private void ApplyBarrier(Entry entry)
    {
        Invariant.Holds(StoreRegistry.TryDecode(entry.Payload.Span, out var registry));
        if (registry.Roster is { } roster) _sessions.CloseAllExcept(roster.Ordinals);
        Stores = registry;
    }

    private readonly struct KeyMarker(KeyValueState state, LogIndex index) : IKeySink
    {
        public void Add(ReadOnlySpan<byte> key) => state._pending.Mark(state.HashOf(key), index);
    }
}
