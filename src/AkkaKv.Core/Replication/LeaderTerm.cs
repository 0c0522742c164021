using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// One epoch of a leader, from the time it has a majority of promises: adoption (R3), replication (R4), commits (R5), heartbeats (R6) and
/// seeding (R12). It retains only the newest entries. Its log is that of its own replica, with which it exchanges messages like with any
/// other.
/// </summary>
internal sealed partial class LeaderTerm
{
    /// <summary>The most unacknowledged messages with entries per replica.</summary>
    private const int MessagesInFlightMax = 8;

    private readonly ReplicationSettings _settings;
    private readonly ProtocolRules _rules;
    private readonly IClock _clock;
    private readonly ClusterClock _time;
    private readonly Ready _ready;
    private readonly ClusterId _cluster;
    private readonly Epoch _epoch;
    private readonly StoreRegistry _stores;
    private readonly bool[] _knownUninitialized;
    private readonly ReplicaLog _log;
    private readonly Progress[] _progress;
    private readonly RequestQueue _requests;
    private readonly ReadIndexRounds _reads;
    private readonly ChecksumPoll _checksums;

    /// <summary>The uncommitted entries, with the time at which each was appended.</summary>
    private readonly Queue<(LogIndex Index, Instant At)> _uncommitted = new();

    /// <summary>The arrival of the oldest request that is not in an entry yet.</summary>
    private Instant _queuedAt;

    private ReplicaId _best;
    private StoreRegistry _recorded = StoreRegistry.Empty; // As of this term's barrier.
    private long _timestamp;
    private long _transfers;
    private Instant _notBefore;
    private LogIndex _commit;
    private LogIndex _barrier = LogIndex.End;
    private Instant? _agreedAt;
    private Message.Replicate? _newest;

    /// <summary>
    /// While a replica is far behind: the earliest time for the next entry of short requests, and (below) of a long request.
    /// </summary>
    private Instant _sealFrom = LongAgo;
    private Instant _sealLongFrom = LongAgo;

    public LeaderTerm(
        ReplicationSettings settings, ProtocolRules rules, IClock clock, Ready ready, ClusterId cluster, Takeover takeover)
    {
        _settings = settings;
        _rules = rules;
        _clock = clock;
        _time = new ClusterClock(clock);
        _time.Set(takeover.Time);
        _ready = ready;
        _cluster = cluster;
        _epoch = takeover.Epoch;
        _knownUninitialized = takeover.KnownUninitialized;
        _stores = takeover.Stores;
        _best = takeover.BestReplica;
        _timestamp = takeover.Best.LastTimestamp;
        _notBefore = takeover.LeasesEnd;
        _log = new ReplicaLog(takeover.Best.Last, []);
        _requests = new RequestQueue(settings.ReplicaCount, settings.Operations) { Level = takeover.Level };
        _reads = new ReadIndexRounds(rules, ready);
        _checksums = new ChecksumPoll(settings, rules);
        _progress = [.. settings.Replicas.Select(static id => new Progress(id))];
        foreach (var progress in _progress)
        {
            progress.Next = _log.Last.Index.Next;
            progress.ReadmitAfter = settings.ReadmitAfter;
            progress.HasPromised = takeover.HasPromised(progress.Id);
            progress.IsUninitialized = takeover.IsUninitialized(progress.Id);
            progress.Store = takeover.StoreOf(progress.Id);
            progress.AckedAt = progress.HasPromised ? clock.Now : LongAgo;
        }
    }

    /// <summary>A time before any that a clock reports, and far enough from the minimum for arithmetic.</summary>
    public static Instant LongAgo { get; } = new(long.MinValue / 2);

    /// <summary>Whether the own replica has the best log, and the barrier has been appended to it.</summary>
    public bool IsAdopted => _barrier != LogIndex.End;

    public bool IsBarrierCommitted => _barrier <= _commit;

    public LogIndex CommitIndex => _commit;

    public LogPosition Last => _log.Last;

    public long LastTimestamp => _timestamp;

    private Progress Own => _progress[_settings.Self.Slot];

    /// <summary>Copies the best log to the own replica, or appends the barrier at once if the own log is the best.</summary>
    public void Begin()
    {
        var now = _clock.Now;
        if (_best == _settings.Self) BeginWriting(now);
        else SendEntries(Own, now);
    }

    /// <summary>
    /// Processes a promise that arrives after the majority. It counts only if it comes from the store recorded for the slot.
    /// </summary>
    public void OnPromised(ReplicaId from, Message.Promised promised)
    {
        var progress = _progress[from.Slot];
        if (progress.HasPromised) return;
        var known = progress.IsUninitialized ? progress.Store : _stores[from];
        if (known != StoreId.None && known != promised.Store)
        {
            SendReplaced(from, promised.Store);
            return;
        }

        progress.HasPromised = true;
        progress.IsUninitialized = false;
        progress.Store = promised.Store;
        progress.Transfer = 0;
        progress.Rewind(_log.Last.Index.Next);
        progress.AckedAt = _clock.Now;
        if (_rules.AllPromised(_progress.Count(HasNoOldLease), _settings.ReplicaCount)) _notBefore = Instant.Min(_notBefore, _clock.Now);
    }

    public void OnForward(ReplicaId from, Message.Forward forward)
    {
        if (_requests.IsEmpty) _queuedAt = _clock.Now;
        if (!_requests.TryAdd(from, forward)) _ready.Notices.Add(new Notice.BadRequests(from, forward.Requests.Length));
    }

    public void OnReadIndex(ReplicaId from, Message.ReadIndex request) =>
        _reads.Add(from, request.Id, _commit, _barrier, _sequence);

    public void OnRequestCommit(ReplicaId from) => _ready.ToReplica(from, new Message.Advance(_epoch, _commit));

    /// <summary>Commits, appends and sends whatever is ready.</summary>
    public void Flush(Instant now)
    {
        AdvanceCommit(now);
        if (IsAdopted) Seal(now);
        foreach (var progress in _progress) SendEntries(progress, now);
        if (!IsAdopted) return;
        foreach (var progress in _progress)
        {
            if (!progress.HasPromised || progress.SentCommit >= _commit) continue;
            progress.SentCommit = _commit;
            _ready.ToReplica(progress.Id, new Message.Advance(_epoch, _commit));
        }

        if (_reads.Awaited > _sequence && (_byMajority == _sequence || _heartbeatAt <= now)) SendHeartbeats(now);
        RevokeSlowHolders(now);
    }

    /// <summary>
    /// Notifies a replaced store, but only once the replacement is committed. Until then the next leader may not know of it.
    /// </summary>
    private void SendReplaced(ReplicaId replica, StoreId store)
    {
        var recorded = _recorded[replica];
        if (!IsBarrierCommitted || recorded == StoreId.None || recorded == store) return;
        _ready.ToReplica(replica, new Message.Replaced(_epoch, store, recorded));
    }

    private void BeginWriting(Instant now)
    {
        _best = _settings.Self;
        var stores = _stores;
        foreach (var progress in _progress)
        {
            if (progress.Store != StoreId.None) stores = stores.With(progress.Id, progress.Store);
        }

        _recorded = stores;
        AppendEntry(EntryKind.Barrier, stores.Encode());
        _barrier = _log.Last.Index;
        _heartbeatAt = now;
        _ready.Notices.Add(new Notice.Leading(_epoch, _log.Base));
    }

    /// <summary>Appends an entry. Timestamps never decrease, even across leaders (R14).</summary>
    private void AppendEntry(EntryKind kind, ReadOnlyMemory<byte> payload)
    {
        _timestamp = Math.Max(_timestamp, _rules.TimestampOf(_time.NowMilliseconds, _clock.UnixMilliseconds));
        _log.Append(new Entry(new LogPosition(_epoch, _log.Last.Index.Next), _timestamp, kind, payload));
    }

    private void Seal(Instant now)
    {
        var committed = LogIndex.Max(_commit, _barrier.Previous);
        while (!_requests.IsEmpty && _sealFrom <= now)
        {
            var inFlight = _log.Last.Index - committed;
            if (inFlight >= _settings.EntriesInFlightMax || (inFlight > 0 && _requests.Bytes < _settings.OverlapBytes)) return;
            var mayBeLong = _sealLongFrom <= now && _log.BytesAfter(committed) <= Limits.BytesBeforeLongRequestMax;
            var payload = _requests.Take(mayBeLong);
            if (payload.IsEmpty) return;
            AppendEntry(EntryKind.Requests, payload);
            _settings.Times.Queue.Add(_queuedAt, now);
            _uncommitted.Enqueue((_log.Last.Index, now));
            _queuedAt = now;
            if (!IsAnyReplicaFarBehind(now)) continue;
            var next = now + ReplicationSettings.SlowestTransfer(payload.Length);
            if (payload.Length > Limits.EntryBytesTarget) _sealLongFrom = next;
            else _sealFrom = next;
        }
    }

    /// <summary>
    /// Returns true if a responding replica lags by more than half of the log tail. It would soon need a snapshot, so new entries are
    /// limited to the slowest supported transfer rate. Only long requests wait for the transfer time of a long value.
    /// </summary>
    private bool IsAnyReplicaFarBehind(Instant now)
    {
        foreach (var progress in _progress)
        {
            if (!progress.HasPromised || progress.DiskFull || progress.Match == LogIndex.Zero || !IsAlive(progress, now)) continue;
            if (_log.BytesAfter(progress.Match) > _settings.LogTailBytes / 2) return true;
        }

        return false;
    }

    /// <summary>
    /// Advances the commit index (R5). Starting from the majority's index, it is lowered to what every possible lease holder has.
    /// </summary>
    private void AdvanceCommit(Instant now)
    {
        if (!IsAdopted) return;
        Span<LogIndex> matched = stackalloc LogIndex[_progress.Length];
        for (var i = 0; i < _progress.Length; i++) matched[i] = _progress[i].Match;
        var agreed = Quorum.Committed(matched);
        NoteAgreement(agreed, now);
        if (now < _notBefore) return;

        foreach (var progress in _progress)
        {
            if (!_rules.HolderAgrees(agreed, Held(progress), now, progress.LeaseUntil)) agreed = LogIndex.Min(agreed, Held(progress));
        }

        if (agreed <= _commit || !_rules.MayCount(agreed, _barrier)) return;
        Invariant.Holds(agreed <= _log.Last.Index);
        var first = !IsBarrierCommitted;
        _commit = agreed;
        _agreedAt = null;
        while (_uncommitted.TryPeek(out var entry) && entry.Index <= agreed) _settings.Times.Replicate.Add(_uncommitted.Dequeue().At, now);
        NoteAgreement(Quorum.Committed(matched), now);
        _log.Trim(_commit, _settings.LogTailBytes);
        if (!first || !IsBarrierCommitted) return;
        _reads.OnBarrierCommitted(_commit, _barrier, _sequence);
        _ready.Notices.Add(new Notice.BarrierCommitted(_epoch, _barrier));
    }

    /// <summary>Tracks since when a majority has had the next entry to commit.</summary>
    private void NoteAgreement(LogIndex agreed, Instant now)
    {
        if (agreed < NextToCommit) _agreedAt = null;
        else _agreedAt ??= now;
    }

    private LogIndex NextToCommit => LogIndex.Max(_commit.Next, _barrier);

    /// <summary>Returns the last entry that counts for a lease holder: on its disk or, with option R, in its memory.</summary>
    private LogIndex Held(Progress progress) =>
        _settings.CountReceived ? LogIndex.Max(progress.Match, progress.Received) : progress.Match;

    private int PromisedCount() => _progress.Count(static progress => progress.HasPromised);

    private bool HasNoOldLease(Progress progress) =>
        progress.HasPromised || (progress.IsUninitialized && _knownUninitialized[progress.Id.Slot]);
}
