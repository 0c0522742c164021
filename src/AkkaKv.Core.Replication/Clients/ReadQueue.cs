using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Reads that could not be served at once (rules R7 and R8). A read first waits for its read index, which comes from the local log under a
/// lease and from the leader otherwise. It is then parked until that index is applied, unless it reads one key or the users, and no
/// unapplied entry marks them. One request to the leader covers all reads that arrived before it was sent.
/// All times are <see cref="ServiceClock"/> times.
/// </summary>
internal sealed class ReadQueue(ReplicationSettings settings, StoreRules rules, long nonce)
{
    private readonly PriorityQueue<PendingRead, long> _parked = new();

    /// <summary>Reads of one key or the users by the leader's read index, until the log reaches it and its marks are known.</summary>
    private readonly PriorityQueue<PendingRead, long> _aheadOfLog = new();
    private readonly PriorityQueue<PendingRead, (long Deadline, long Number)> _byDeadline = new();
    private readonly List<PendingRead> _waiting = [];

    private long _requestId = rules.FirstReadId(nonce);
    private long _added;
    private int _covered;
    private Instant _requestedAt;
    private Instant _commitRequestedAt;

    /// <summary>The number of unanswered reads.</summary>
    public int Count { get; private set; }

    /// <summary>The last large entry whose execution has begun (R27).</summary>
    public LogIndex Executing { get; set; }

    /// <summary>Returns the time at which <see cref="Expire"/> or, if a leader is known, <see cref="SendRequests"/> is due.</summary>
    public Instant NextWake(bool hasLeader)
    {
        var wake = _byDeadline.TryPeek(out var oldest, out _) ? oldest.Deadline : Instant.Never;
        if (!hasLeader) return wake;
        if (_waiting.Count > 0) wake = Instant.Min(wake, _requestedAt + settings.RetryInterval);
        if (_parked.Count > 0) wake = Instant.Min(wake, _commitRequestedAt + settings.CommitRequestDelay);
        return wake;
    }

    /// <summary>Serves, parks or queues a read.</summary>
    public void Add(ClientRead read, KeyValueState state, bool leaseValid, Instant now)
    {
        if (Count >= Limits.PendingReadsMax)
        {
            read.Sink.OnRefused(ReplyStatus.Busy);
            return;
        }

        var pending = new PendingRead(read, now + (read.IsBrief ? settings.Lease : settings.RequestTimeout));
        if (leaseValid && TryServe(pending, IndexOf(read, state), state, now)) return;
        _byDeadline.Enqueue(pending, (pending.Deadline.Nanoseconds, _added++));
        Count++;
        if (leaseValid) return;
        if (read.ReadIndex is { } index) Follow(pending, index, state, now);
        else _waiting.Add(pending);
    }

    /// <summary>Takes the read index of all waiting reads from the local log, because the replica holds a lease (R7).</summary>
    public void OnLease(KeyValueState state, Instant now)
    {
        if (_waiting.Count == 0) return;
        foreach (var read in _waiting) ServeOrPark(read, IndexOf(read.Read, state), state, now);
        _waiting.Clear();
        _covered = 0;
    }

    /// <summary>Processes the leader's read index (R8).</summary>
    public void OnReadIndexed(long requestId, LogIndex index, KeyValueState state, Instant now)
    {
        if (requestId != _requestId || _covered == 0) return; // The request was superseded.
        for (var i = 0; i < _covered; i++) Follow(_waiting[i], index, state, now);
        _waiting.RemoveRange(0, _covered);
        _covered = 0;
    }

    /// <summary>
    /// Serves or parks the reads of one key whose read index the log has reached (R8). A key that no unapplied entry marks already has its
    /// value as of that index, so the read waits neither for a large command nor for a backlog.
    /// </summary>
    /// <param name="received">The last entry that is known to match the leader's log.</param>
    public void OnLogReceived(LogIndex received, KeyValueState state, Instant now)
    {
        while (_aheadOfLog.TryPeek(out var read, out var index) && rules.KnowsMarksUpTo(new LogIndex(index), received))
        {
            _aheadOfLog.Dequeue();
            if (!read.Done) ServeOrPark(read, LogIndex.Min(new LogIndex(index), IndexOf(read.Read, state)), state, now);
        }
    }

    /// <summary>Serves the parked reads whose index is applied.</summary>
    public void OnApplied(KeyValueState state)
    {
        while (_parked.TryPeek(out var read, out var index) && index <= state.AppliedIndex.Value)
        {
            _parked.Dequeue();
            Serve(read, state);
        }
    }

    /// <summary>Returns all parked reads to the waiting state. A new epoch requires it, because it may replace their entries.</summary>
    public void Unpark()
    {
        while (_parked.TryDequeue(out var read, out _) || _aheadOfLog.TryDequeue(out read, out _))
        {
            if (!read.Done) _waiting.Add(read);
        }

        _covered = 0;
    }

    /// <summary>Requests a read index for the waiting reads, and the commit index for reads that have been parked too long.</summary>
    public void SendRequests(Epoch epoch, Ready ready, Instant now)
    {
        if (_waiting.Count > 0 && (_covered == 0 || _requestedAt + settings.RetryInterval <= now))
        {
            // Every request has a new id, because a reply to an earlier request proves nothing about later reads.
            _requestId++;
            _covered = _waiting.Count;
            _requestedAt = now;
            ready.ToLeader(epoch.Leader, new Message.ReadIndex(epoch, _requestId));
        }

        if (_parked.Count > 0 && _commitRequestedAt + settings.CommitRequestDelay <= now)
        {
            _commitRequestedAt = now;
            ready.ToLeader(epoch.Leader, new Message.RequestCommit(epoch));
        }
    }

    /// <summary>Refuses the reads whose deadline has passed.</summary>
    public void Expire(ReplyStatus status, Instant now)
    {
        while (_byDeadline.TryPeek(out var oldest, out _) && (oldest.Done || oldest.Deadline <= now))
        {
            _byDeadline.Dequeue();
            if (!oldest.Done) Refuse(oldest, status);
        }

        // A replica that stays behind would otherwise keep every refused read, and with it its client.
        if (_parked.Count + _aheadOfLog.Count > 2 * Count)
        {
            RemoveDone(_parked);
            RemoveDone(_aheadOfLog);
        }

        if (_waiting.Exists(static read => read.Done))
        {
            _waiting.RemoveAll(static read => read.Done);
            _covered = 0;
        }
    }

    /// <summary>Refuses the reads for which scripts wait, and returns their number.</summary>
    public int KillScripts()
    {
        var killed = _byDeadline.UnorderedItems.Select(static item => item.Element)
            .Where(static read => !read.Done && read.Read.Sink.PrecedesScript).ToList();
        killed.ForEach(read => Refuse(read, ReplyStatus.Killed));
        return killed.Count;
    }

    /// <summary>Refuses all reads.</summary>
    public void RefuseAll(ReplyStatus status)
    {
        while (_byDeadline.TryDequeue(out var read, out _))
        {
            if (!read.Done) Refuse(read, status);
        }

        _waiting.Clear();
        _parked.Clear();
        _aheadOfLog.Clear();
        _covered = 0;
    }

    private static void RemoveDone(PriorityQueue<PendingRead, long> reads)
    {
        var open = reads.UnorderedItems.Where(static item => !item.Element.Done).ToList();
        reads.Clear();
        reads.EnqueueRange(open);
    }

    /// <summary>Returns the last entry of the log that may change what a read depends on.</summary>
    private static LogIndex PendingFor(ClientRead read, KeyValueState state) => read.Scope switch
    {
        ReadScope.Key => state.PendingOf(read.Key.Span),
        ReadScope.Users => state.UsersPending,
        _ => state.LastLogIndex,
    };

    private LogIndex IndexOf(ClientRead read, KeyValueState state) => rules.ReadIndexOf(PendingFor(read, state));

    /// <summary>Returns the large entry that is being executed if a read could see a part of it; otherwise an applied index.</summary>
    private LogIndex ExecutingFor(ClientRead read, KeyValueState state) =>
        Executing > state.AppliedIndex ? LogIndex.Min(Executing, PendingFor(read, state)) : Executing;

    /// <summary>Continues a read that has the leader's read index. That is a committed index, so it holds in later epochs too.</summary>
    private void Follow(PendingRead read, LogIndex index, KeyValueState state, Instant now)
    {
        read.Read.ReadIndex = index;
        if (read.Read.Scope != ReadScope.WholeStore && index > state.AppliedIndex) _aheadOfLog.Enqueue(read, index.Value);
        else ServeOrPark(read, index, state, now);
    }

    private void ServeOrPark(PendingRead read, LogIndex index, KeyValueState state, Instant now)
    {
        index = LogIndex.Max(index, ExecutingFor(read.Read, state));
        if (index <= state.AppliedIndex) Serve(read, state);
        else Park(read, index, now);
    }

    private bool TryServe(PendingRead read, LogIndex index, KeyValueState state, Instant now)
    {
        index = LogIndex.Max(index, ExecutingFor(read.Read, state));
        if (index > state.AppliedIndex)
        {
            Park(read, index, now);
            return false;
        }

        read.Read.Sink.OnReadable(state);
        return true;
    }

    private void Park(PendingRead read, LogIndex index, Instant now)
    {
        if (_parked.Count == 0) _commitRequestedAt = now;
        _parked.Enqueue(read, index.Value);
    }

    private void Serve(PendingRead read, KeyValueState state)
    {
        if (read.Done) return;
        read.Done = true;
        Count--;
        read.Read.Sink.OnReadable(state);
    }

    private void Refuse(PendingRead read, ReplyStatus status)
    {
        read.Done = true;
        Count--;
        read.Read.Sink.OnRefused(status);
    }

    private sealed class PendingRead(ClientRead read, Instant deadline)
    {
        public ClientRead Read { get; } = read;

        public Instant Deadline { get; } = deadline;

        public bool Done { get; set; }
    }
}
