namespace AkkaKv.Core.Replication;

/// <summary>
/// Turns forwarded requests into log entries. Requests accumulate while entries are uncommitted, for less time on a long link, and entries
/// are throttled while a replica that is far behind catches up (R18).
/// </summary>
internal sealed class EntryBatcher(
    ConsensusSettings settings, ProtocolRules rules, IClock clock, Ready ready, TermLog term, ProgressTracker replicas,
    IRequestQueue requests)
{
    /// <summary>Beyond this many uncommitted bytes, throughput limits a long link, and more entries would not hide its latency.</summary>
    private const int ShortBacklogBytesMax = 2 * 1024 * 1024;

    /// <summary>The uncommitted entries, with the time at which each was appended.</summary>
    private readonly Queue<(LogIndex Index, Instant At)> _uncommitted = new();

    /// <summary>The arrival of the oldest request that is not in an entry yet.</summary>
    private Instant _queuedAt;

    /// <summary>The earliest time for the next entry, while a replica is far behind.</summary>
    private Instant _sealFrom = Instant.LongAgo;

    /// <summary>The time at which the last entry was appended.</summary>
    private Instant _sealedAt = Instant.LongAgo;

    /// <summary>The payload bytes of all entries of this term.</summary>
    private long _bytesAppended;

    /// <summary>The feature level that a replica has applied, so that it is committed (R22).</summary>
    public int AgreedLevel { get; private set; } = requests.Level;

    /// <inheritdoc cref="IRequestQueue.Bytes"/>
    public long QueuedBytes => requests.Bytes;

    /// <summary>Returns the next time at which a waiting request may be appended without a commit.</summary>
    public Instant NextWake(Instant now)
    {
        if (requests.IsEmpty) return Instant.Never;
        var spaced = _sealedAt + rules.WindowFor(replicas.RoundTripToMajority(now)).Spacing;
        return Instant.Min(IfLater(spaced), IfLater(_sealFrom));

        Instant IfLater(Instant time) => now < time ? time : Instant.Never;
    }

    public void OnForward(ReplicaId from, Message.Forward forward)
    {
        if (requests.Bytes >= settings.Log.LeaderQueueBytes) return; // The origin retransmits.
        if (requests.IsEmpty) _queuedAt = clock.Now;
        if (!requests.TryAdd(from, forward)) ready.Notices.Add(new Notice.BadRequests(from, forward.Requests.Length));
    }

    /// <summary>Records the latency of the entries that have just been committed.</summary>
    public void OnCommitted(Instant now)
    {
        while (_uncommitted.TryPeek(out var entry) && entry.Index <= term.Commit)
            settings.Times.Replicate.Add(_uncommitted.Dequeue().At, now);
    }

    /// <summary>Accepts the commands of a feature level that a replica has found in the log (R22).</summary>
    public void OnLevelAgreed(int level) =>
        (AgreedLevel, requests.Level) = (Math.Max(AgreedLevel, level), Math.Max(requests.Level, level));

    /// <summary>R22: logs a higher feature level once the servers support it. Its commands are accepted after that entry.</summary>
    public void RaiseLevel(Instant now)
    {
        var isFirstLevel = requests.Level == FeatureLevel.Initial && replicas.Own.AwaitsFirstLevel;
        var level = replicas.SupportedLevel(isFirstLevel, now);
        if (level <= requests.Level) return;
        if (requests.IsEmpty) _queuedAt = now;
        requests.AddLevel(level);
        ready.Notices.Add(new Notice.LevelRaised(level));
    }

    /// <summary>Appends as many entries as the queued requests and the limits allow.</summary>
    public void Seal(Instant now)
    {
        var committed = LogIndex.Max(term.Commit, term.Barrier.Previous);
        while (!requests.IsEmpty && _sealFrom <= now)
        {
            var isBacklogShort = term.Log.BytesAfter(committed) <= ShortBacklogBytesMax;
            if (!MayAppend(term.Log.Last.Index - committed, isBacklogShort, now)) return;
            var payload = requests.Take();
            term.Append(EntryKind.Requests, payload);
            PooledBuffer.Release(payload);
            settings.Times.Queue.Add(_queuedAt, now);
            _uncommitted.Enqueue((term.Log.Last.Index, now));
            _queuedAt = _sealedAt = now;
            _bytesAppended += payload.Length;
            if (IsAnyReplicaCatchingUp(now)) _sealFrom = now + ConsensusSettings.SlowestTransfer(payload.Length);
        }
    }

    /// <summary>Returns true if another entry may join the uncommitted ones. A long link allows more while they are small.</summary>
    private bool MayAppend(long inFlight, bool isBacklogShort, Instant now)
    {
        if (inFlight == 0 || (inFlight < settings.EntriesInFlightMax && requests.Bytes >= settings.OverlapBytes)) return true;
        var window = rules.WindowFor(replicas.RoundTripToMajority(now));
        return window.Entries > 0 && inFlight < settings.EntriesInFlightMax + window.Entries && isBacklogShort
            && _sealedAt + window.Spacing <= now;
    }

    /// <summary>
    /// Returns true if a responding voter lags by more than half of the log tail, but is gaining. It would soon need a snapshot, so new
    /// entries are limited to the slowest supported transfer rate.
    /// </summary>
    private bool IsAnyReplicaCatchingUp(Instant now)
    {
        var isAnyCatchingUp = false;
        foreach (var voter in replicas.Roster.Voters)
        {
            var progress = replicas[voter];
            var responds = progress.HasPromised && !progress.DiskFull && progress.Match != LogIndex.Zero && replicas.IsAlive(progress, now);
            if (!responds || term.Log.BytesAfter(progress.Match) <= settings.LogTailBytes / 2)
            {
                progress.Gain.Reset();
                continue;
            }

            progress.Gain.OnFarBehind(_bytesAppended, now);
            isAnyCatchingUp |= rules.ThrottlesFor(progress.Gain.IsGaining);
        }

        return isAnyCatchingUp;
    }
}
