using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.Staging;
using AkkaKv.Resp;

namespace AkkaKv.Core.State;

/// <content>The writer's side: marks, application, captures. The replica's thread only.</content>
public sealed partial class KeyValueState
{
    private readonly Databases _databases;
    private readonly StagingState _staging;
    private OperationReader _reader = new();
    private OperationReader _queuedReader = new();
    private readonly ReplyWriter _replies = RecordedReplies.NewWriter();
    private readonly SessionTable _sessions = new();

    private readonly Prefetcher _prefetcher = new();

    /// <summary>Commands of the entry that the prefetcher has seen, and that are still to come.</summary>
    private int _lookedAhead;

    /// <summary>No command of the entry was executed yet.</summary>
    private bool _isFirst;

    /// <summary>Bytes that the requests of the entry before this one have made, in values and replies.</summary>
    private long _work;
    private StateChecksum _checksum;
    private Instant? _startedAt;
    private EntryBudget _budget = EntryBudget.Default;

    /// <summary>What all entries did that were applied to this map, as <see cref="EntryBudget"/> counts it.</summary>
    public long WorkDone { get; private set; }

    /// <summary>How much one entry may do. Only simulations have another one, and then all their replicas have.</summary>
    internal EntryBudget Budget
    {
        get => _databases.Budget;
        set => _databases.Budget = value;
    }

    /// <summary>Who is told of changes once they are applied; null for nobody.</summary>
    public ChangeFeed? Feed
    {
        get => _databases.Notifier.Feed;
        set => _databases.Notifier.Feed = value;
    }

    /// <summary>
    /// Up to here the log is older than this replica's run: what scripts published then is not said again, or so late, to clients who have
    /// come since.
    /// </summary>
    public LogIndex OldUpTo { get; set; }

    /// <summary>What this server's software knows. Only simulations have something else.</summary>
    internal OperationSet Operations
    {
        get;
        set
        {
            field = value;
            (_reader, _queuedReader) = (new OperationReader(value), new OperationReader(value));
        }
    } = OperationSet.Supported;

    /// <summary>What became of the commands in the log.</summary>
    internal Outcomes Outcomes => _databases.Outcomes;

    /// <summary>Commands of higher feature levels are not in the log yet, nor what they make in the state (rule R22).</summary>
    public int Level { get; private set; } = 1;

    /// <summary>The checksum of all results up to <see cref="Applied"/> (rule R25); null below feature level 3.</summary>
    public StateChecksum? Checksum => Level >= FeatureLevel.V3 ? _checksum : null;

    /// <summary>The last entry applied.</summary>
    public LogPosition Applied { get; private set; }

    /// <summary>Which store each slot has.</summary>
    public StoreRegistry Stores { get; private set; } = StoreRegistry.Empty;

    /// <summary>The earliest time at which a key or staging expires, in Unix milliseconds; <see cref="Item.NoExpiry"/> if none.</summary>
    public long SoonestExpiry => Math.Min(_staging.Deadline, _databases.IsExpiryHeld ? Item.NoExpiry : _databases.SoonestExpiry);

    internal StagingState Staging => _staging;

    /// <summary>
    /// Notes that an entry is in the log, before its append is acknowledged to anybody, and for every entry after the snapshot when a
    /// replica starts.
    /// </summary>
    /// <exception cref="InvariantException">The payload is malformed; whoever let it into the log did not validate it.</exception>
    /// <exception cref="SoftwareTooOldException">What follows it may be unknown to this software.</exception>
    public void MarkPending(Entry entry)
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

    /// <summary>Notes that the entries after <paramref name="last"/>, none of them applied, are no longer in the log.</summary>
    /// <param name="last">What is the last entry now.</param>
    /// <param name="timestamp">Its stamp.</param>
    public void TruncateAfter(LogIndex last, long timestamp)
    {
        Invariant.Holds(last.Value >= _applied);
        if (last.Value >= _lastLog) return;
        _pending.TruncateAfter(last);
        Volatile.Write(ref _usersPending, Math.Min(_usersPending, last.Value));
        Volatile.Write(ref _lastLogTimestamp, timestamp);
        Volatile.Write(ref _lastLog, last.Value);
    }

    /// <summary>Applies the next committed entry, and says what became of each request in it.</summary>
    /// <exception cref="InvariantException">It is not the next entry, its stamp goes back, or its payload is malformed.</exception>
    public void Apply(Entry entry, IResultSink sink)
    {
        Invariant.Holds(!IsHollow);
        Invariant.Holds(entry.Index.Value == _applied + 1);
        Invariant.Holds(entry.Timestamp >= Stamp);
        _databases.Notifier.Begin();
        Volatile.Write(ref _sequence, _sequence + 1);
        Volatile.WriteBarrier(); // What is overwritten in place comes after this.
        _staging.Expire(entry.Timestamp);
        if (entry.Kind == EntryKind.Barrier) ApplyBarrier(entry);
        else ApplyRequests(entry, sink);
        _databases.Outcomes.End(entry.Position);
        _databases.Writer.SetItem(null);
        if (Level >= FeatureLevel.V3) _checksum = _checksum.WithEntry(entry.Index, Count);

        Applied = entry.Position;
        Volatile.Write(ref _timestamp, entry.Timestamp);
        Volatile.Write(ref _expiryTime, _databases.IsExpiryHeld ? 0 : entry.Timestamp);
        Volatile.Write(ref _applied, entry.Index.Value);
        if (_lastLog < _applied) Volatile.Write(ref _lastLog, _applied);
        Volatile.Write(ref _sequence, _sequence + 1);
        _databases.Notifier.Notify(entry.Index, deliversMessages: entry.Index > OldUpTo);
    }

    /// <summary>
    /// Appends items whose expiry has passed, at most so many and all of one database, for which to propose <c>ExpireIfUnchanged</c>. Until
    /// such a proposal is applied the same items are found again.
    /// </summary>
    /// <returns>The database.</returns>
    public int CollectExpired(long nowUnixMilliseconds, int max, List<Item> into)
    {
        for (var database = 0; database < Limits.DatabasesMax && !_databases.IsExpiryHeld; database++)
        {
            _databases.Find(database)?.Expiries.Collect(nowUnixMilliseconds, max, into);
            if (into.Count > 0) return database;
        }

        return 0;
    }

    /// <summary>The expiries of a database, for who samples them; null when nothing was ever in it.</summary>
    internal ExpiryIndex? ExpiriesOf(int database) => _databases.Find(database)?.Expiries;

    /// <summary>Tells the time by which uses of items are counted.</summary>
    public void SetTime(Instant now)
    {
        _startedAt ??= now;
        var clock = Usage.ClockAfter(now - _startedAt.Value);
        if (clock == _usageClock) return;
        _databases.SetClock(clock);
        _staging.Area?.Databases.SetClock(clock);
        Volatile.Write(ref _usageClock, clock);
    }

    /// <summary>
    /// Gives some items other places in memory, between two entries. Nobody can tell, but where items have come and gone for long, what is
    /// left of old ones lies scattered, and the room between them is of no use to new ones: the process grows to several times its data.
    /// </summary>
    /// <param name="cursor">0 to begin, then what the last call returned.</param>
    /// <param name="items">About how many to look at.</param>
    /// <param name="upTo">Those that were written later stay where they are.</param>
    /// <returns>Where to go on; 0 when all have been looked at.</returns>
    public int Move(int cursor, int items, LogIndex upTo)
    {
        for (; cursor < Limits.DatabasesMax * KeyTable.PartitionCount && items > 0; cursor++)
        {
            if (_databases.Find(cursor / KeyTable.PartitionCount) is { } store)
            {
                items -= 1 + store.Relocate(cursor % KeyTable.PartitionCount, upTo);
            }
            else
            {
                cursor += KeyTable.PartitionCount - 1;
            }
        }

        return cursor < Limits.DatabasesMax * KeyTable.PartitionCount ? cursor : 0;
    }

    /// <summary>Begins to read the state as it is now, while the writer goes on. Close it when it is not read to the end.</summary>
    /// <param name="only">The database that it is about; null for all.</param>
    public PointInTimeView BeginCapture(int? only = null)
    {
        Invariant.Holds(!IsHollow);
        var outcomes = only is null ? _databases.Outcomes.ToImage() : null;
        var view = new PointInTimeView(Cluster, Applied, Stamp, Stores, Level, _users, _sessions.ToImages(), _sessions.LastId, outcomes)
        {
            Checksum = _checksum,
            Removals = only is null ? Removals.Encode() : default,
            ExpiryTime = ExpiryTime,
            Staging = only is null ? _staging.ToImage() : null,
        };
        _databases.Attach(view, only, only is null ? _staging.Area?.Databases : null);
        return view;
    }

    /// <summary>Makes an empty state what the head of a snapshot says; the items follow by <see cref="OpenForRestore"/>.</summary>
    internal void Restore(
        LogPosition position, long timestamp, StoreRegistry stores, long lastSessionId, IEnumerable<SessionImage> sessions,
        OutcomesImage? outcomes)
    {
        Invariant.Holds(_applied == 0 && _lastLog == 0);
        Applied = position;
        RestoredIndex = position.Index;
        _timestamp = _lastLogTimestamp = timestamp;
        _expiryTime = _databases.IsExpiryHeld ? 0 : timestamp;
        Stores = stores;
        _sessions.Restore(lastSessionId, sessions);
        _databases.Outcomes.Restore(position, outcomes);
        _pending.MarkAll(position.Index); // Who watched an absent key on the map before this one cannot know what became of it.
        Volatile.Write(ref _lastLog, position.Index.Value);
        Volatile.Write(ref _applied, position.Index.Value);
    }

    /// <summary>The same for the feature level, before anything that needs it.</summary>
    internal void RestoreLevel(int level)
    {
        RequireLevel(level);
        Level = level;
    }

    internal void Restore(UserList users) => _users = users;

    internal void Restore(StateChecksum checksum) => _checksum = checksum;

    /// <summary>Returns the store for a database number of a snapshot.</summary>
    internal ItemStore OpenForRestore(int database) =>
        database < Databases.FirstStaged ? _databases.Open(database) : _staging.Area!.Databases.Open(database - Databases.FirstStaged);

    private void RequireLevel(int level)
    {
        if (Operations.Level < level) throw new SoftwareTooOldException(level, Operations.Level);
    }

    /// <summary>The requests of an entry that is no barrier, for <see cref="RequestCodec"/>.</summary>
    internal static ReadOnlyMemory<byte> RequestsOf(Entry entry) =>
        entry.Kind == EntryKind.UnboundedRequests ? LegacyRequestFormat.Translate(entry.Payload.Span) : entry.Payload;

    /// <summary>What only reads may remove keys whose time is over, but nobody can see that: it is over for readers as well.</summary>
    private void Mark(in OperationFrame command, LogIndex index)
    {
        if (command.Operation.Is(CommandFlags.ReadOnly)) return;
        if (command.Operation.Is(CommandFlags.ChangesUsers)) Volatile.Write(ref _usersPending, index.Value);
        if (command.Operation is RaiseLevel && RespNumber.TryParse(command.Arguments[1], out var level)) RequireLevel((int)level);
        if (command.Operation is Transaction)
        {
            var queued = Transaction.CommandsOf(command.Arguments);
            while (_queuedReader.TryRead(ref queued, out var inner))
            {
                if (inner.Operation.Keys.IsIncomplete) _pending.MarkAll(index); // A script, which may write to any key there.
                Mark(inner, index);
            }

            return;
        }

        var keys = command.Operation.Keys;
        if (keys.IsWholeStore) _pending.MarkAll(index);
        var last = keys.LastIn(command.Arguments);
        for (var i = keys.FirstIn(command.Arguments); i <= last; i += keys.Step)
            _pending.Mark(_table.Hash(command.Arguments[i]), index);

        var target = keys.DestinationIn(command.Arguments);
        if (target > 0) _pending.Mark(_table.Hash(command.Arguments[target]), index);
    }

    private void ApplyBarrier(Entry entry)
    {
        Invariant.Holds(StoreRegistry.TryDecode(entry.Payload.Span, out var stores));
        Stores = stores;
    }

    private void ApplyRequests(Entry entry, IResultSink sink)
    {
        _isFirst = true;
        Removals.Begin(entry.Index, Level);
        _work = _lookedAhead = 0;
        _budget = entry.Kind == EntryKind.UnboundedRequests ? EntryBudget.Legacy : Budget;
        var payload = RequestsOf(entry).Span;
        while (!payload.IsEmpty)
        {
            Invariant.Holds(RequestCodec.TryRead(ref payload, out var request));
            if (_databases.Notifier.HasListeners) _databases.Notifier.Origin = sink.OriginOf(request.SessionId, request.Sequence);
            var before = WorkDone;
            var outcome = ApplyRequest(entry, request, payload, out var results);
            if (outcome != RequestOutcome.Executed) Skip(request.Commands);
            if (Level >= FeatureLevel.V3) _checksum = _checksum.WithResult(outcome, results.Span, WorkDone - before);
            sink.OnResult(request.SessionId, request.Sequence, outcome, results, WorkDone - before);
        }
    }

    /// <summary>Rule R9, line by line.</summary>
    /// <param name="later">The requests behind it.</param>
    private RequestOutcome ApplyRequest(Entry entry, in RequestFrame request, ReadOnlySpan<byte> later, out ReadOnlyMemory<byte> results)
    {
        results = default;
        if (request.SessionId == 0)
        {
            results = Execute(entry, request, later, null);
            return RequestOutcome.Executed;
        }

        if (_sessions.Find(request.SessionId) is not { } session) return RequestOutcome.UnknownSession;
        if (request.Sequence < session.Low) return RequestOutcome.Stale;
        if (session.TryGetResults(request.Sequence, out results)) return RequestOutcome.Repeated;

        // What its server needs no more makes room for what comes now.
        session.DiscardBelow(Math.Min(request.Low, request.Sequence));
        results = Execute(entry, request, later, session);
        session.Record(request.Sequence, results);
        return RequestOutcome.Executed;
    }

    /// <summary>Executes the commands of a request, or as many of them as the budget allows: the rest has no replies.</summary>
    private ReadOnlyMemory<byte> Execute(Entry entry, in RequestFrame request, ReadOnlySpan<byte> later, Session? session)
    {
        var commands = request.Commands;
        var x = new Execution(_databases, _sessions, entry.Index, entry.Timestamp, _replies)
        {
            Users = _users,
            Level = Level,
            Staging = _staging,
        };
        for (var i = 0; i < request.Count && MayExecute(session, x.Work); i++)
        {
            if (--_lookedAhead < 0) _lookedAhead = LookAhead(commands, later) - 1;
            var number = _databases.Outcomes.Next;
            Invariant.Holds(_reader.TryRead(ref commands, out var command));
            Invariant.Holds(command.Operation.IsInternal == (request.SessionId == 0));
            x.EnterNext(command);
            command.Operation.Apply(ref x);
            if (command.Operation is Transaction) _databases.Outcomes.SkipTo(number + 1 + Transaction.CountIn(command));
            _isFirst = false;
            if (!x.IsDeferred) continue;
            _replies.Raw(ScriptOnAnyKeys.Mark);
            break;
        }

        if (!commands.IsEmpty) Skip(commands);
        Level = x.Level;
        if (x.Users != _users) Volatile.Write(ref _users, x.Users);
        _work += x.Work;
        WorkDone += x.Work;
        return RecordedReplies.Take(_replies);
    }

    /// <summary>Fetches what the next commands need, those of later requests included.</summary>
    /// <returns>How many it has seen.</returns>
    private int LookAhead(ReadOnlySpan<byte> commands, ReadOnlySpan<byte> later)
    {
        var seen = 0;
        while (seen < Prefetcher.KeysMax && !_prefetcher.IsFull)
        {
            if (commands.IsEmpty && RequestCodec.TryRead(ref later, out var request)) commands = request.Commands;
            if (!_reader.TryRead(ref commands, out var command)) break;
            _prefetcher.Add(this, command.Operation, command.Arguments, command.Database);
            seen++;
        }

        _prefetcher.Fetch(this);
        return seen;
    }

    /// <summary>Commands that are not executed have numbers all the same.</summary>
    private void Skip(ReadOnlySpan<byte> commands)
    {
        var next = _databases.Outcomes.Next;
        while (_reader.TryRead(ref commands, out var command)) next += 1 + Transaction.CountIn(command);
        _databases.Outcomes.SkipTo(next);
    }

    private bool MayExecute(Session? session, long work)
    {
        if (!_isFirst && _work + work >= _budget.WorkBytes) return false;
        if (session is null) return true;
        var recorded = session.ResultBytes + _replies.Length;
        return recorded == 0 || recorded < _budget.SessionResultBytes;
    }
}
