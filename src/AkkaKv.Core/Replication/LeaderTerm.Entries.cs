namespace AkkaKv.Core.Replication;

/// <content>How every replica gets the entries it lacks.</content>
internal sealed partial class LeaderTerm
{
    public void OnAcknowledged(ReplicaId from, Message.Acknowledged acknowledged)
    {
        var progress = _progress[from.Slot];
        if (!progress.HasPromised) return;
        UpdateProgress(progress, acknowledged.Match, acknowledged.Received, acknowledged.Incarnation);

        // The replica replied, so its log matches, and pipelining can resume.
        if (progress.Mode != ProgressMode.Stream) Resume(progress, acknowledged.Received);
        SendEntries(progress, _clock.Now);
    }

    public void OnDiverged(ReplicaId from, Message.Diverged diverged)
    {
        var progress = _progress[from.Slot];
        if (!progress.HasPromised || progress.Mode == ProgressMode.Snapshot || diverged.Previous <= progress.Match) return;
        if (progress.Mode == ProgressMode.Probe && progress.Probing != diverged.Previous) return; // Reply to an earlier probe.
        var agree = LogIndex.Max(progress.Match, LogIndex.Min(diverged.Hint, diverged.Previous.Previous));
        progress.Rewind(LogIndex.Min(agree, _log.Last.Index).Next);
        progress.LastProgressAt = _clock.Now;
        SendEntries(progress, _clock.Now);
    }

    public void OnFetched(Message.Fetched fetched)
    {
        if (fetched.For.Slot >= _progress.Length) return;
        var progress = _progress[fetched.For.Slot];
        if (!progress.Fetching || fetched.Previous.Index.Next != progress.Next) return;
        if (fetched.Entries.IsEmpty || fetched.Entries[^1].Index > _log.Last.Index) return;
        progress.Fetching = false;
        Send(progress, new Message.Replicate(_epoch, fetched.Previous, fetched.Entries, _commit), _clock.Now);
        SendEntries(progress, _clock.Now);
    }

    public void OnFetchMissed(Message.FetchMissed missed)
    {
        if (missed.For.Slot >= _progress.Length) return;
        var progress = _progress[missed.For.Slot];
        if (!progress.Fetching || missed.After.Next != progress.Next) return;
        progress.Fetching = false;
        OrderSnapshot(progress, StoreId.None, _clock.Now);
    }

    /// <summary>Sends again what has not been acknowledged in time.</summary>
    private void Retransmit(Instant now)
    {
        foreach (var progress in _progress)
        {
            if (progress.LastProgressAt + _settings.RetryAfter(progress.BytesInFlight, progress.Retries) > now) continue;
            if (progress.Mode == ProgressMode.Snapshot && (progress.HasPromised || MaySeed(progress)))
            {
                OrderSnapshot(progress, progress.HasPromised ? StoreId.None : progress.Store, now);
            }
            else if (progress.HasPromised && IsAlive(progress, now))
            {
                progress.Retries++;
                if (progress.Probing is { } probed) progress.Rewind(probed.Next);
                else if (progress.Fetching) progress.Rewind(progress.Next);
                else if (progress.Match.Next < progress.Next) progress.Rewind(progress.Match.Next);
                progress.LastProgressAt = now;
            }
        }
    }

    private void UpdateProgress(Progress progress, LogIndex match, LogIndex received, long incarnation)
    {
        Invariant.Holds(match <= _log.Last.Index);
        progress.Received = _rules.Received(progress.Received, progress.Incarnation, received, incarnation);
        if (incarnation > progress.Incarnation)
        {
            // A restarted replica accepts no commit index until its log has been compared with the leader's again.
            if (progress.Incarnation != 0) progress.Rewind(_log.Last.Index.Next);
            progress.Incarnation = incarnation;
        }

        if (match > progress.Match)
        {
            progress.Match = match;
            progress.LastProgressAt = _clock.Now;
            progress.Retries = 0;
            progress.Transfer = 0;
        }

        var answered = LogIndex.Max(progress.Match, progress.Received);
        progress.OnAcknowledged(answered);
        if (progress.BatchEnd <= answered)
        {
            progress.Throttle.EndBatch(_clock.Now, answered, _log.Last.Index);
            progress.BatchEnd = null;
        }

        if (progress.Next <= progress.Match) progress.Next = progress.Match.Next;
        if (!IsAdopted && progress == Own && _log.Base.Index <= Own.Match) BeginWriting(_clock.Now);
    }

    private void Resume(Progress progress, LogIndex agrees)
    {
        if (progress.Mode == ProgressMode.Snapshot)
        {
            progress.Rewind(LogIndex.Max(progress.Match, LogIndex.Min(agrees, _log.Last.Index)).Next);
            return;
        }

        if (progress.Probing is not { } probed || agrees < probed) return; // Reply to an earlier message.
        progress.Probing = null;
        progress.Mode = ProgressMode.Stream;
    }

    /// <summary>Sends the entries that the replica lacks, as far as flow control allows.</summary>
    private void SendEntries(Progress progress, Instant now)
    {
        if (!progress.HasPromised || (!IsAdopted && progress != Own)) return;
        while (progress.Mode != ProgressMode.Snapshot && progress.Probing is null && !progress.Fetching)
        {
            var isProbe = progress.Mode == ProgressMode.Probe;
            if (progress.Next > _log.Last.Index && !isProbe) return;
            if (progress.MessagesInFlight >= MessagesInFlightMax || progress.BytesInFlight >= Limits.EntryBytesInFlightMax) return;
            var after = progress.Next.Previous;
            if (!MaySend(progress, after, now)) return;
            if (_log.KnowsPosition(after)) Send(progress, MessageAfter(after, progress), now);
            else Fetch(progress, after, now);
        }
    }

    /// <summary>Returns false while a replica that is far behind has a batch in flight or is pausing.</summary>
    private bool MaySend(Progress progress, LogIndex after, Instant now)
    {
        if (!_settings.IsFarBehind(_log, after))
        {
            progress.Throttle.Reset();
            progress.BatchEnd = null;
            return true;
        }

        if (progress.Throttle.IsPaused(now) || (progress.Throttle.Divisor > 1 && progress.MessagesInFlight > 0)) return false;
        if (progress.BatchEnd is not null) return true;
        progress.Throttle.BeginBatch(now, after, _log.Last.Index);
        return true;
    }

    /// <summary>Returns the next message for a replica. Replicas at the same index share one object, which is encoded once.</summary>
    private Message.Replicate MessageAfter(LogIndex after, Progress progress)
    {
        var fits = _newest is { } newest && newest.Previous.Index == after && newest.Commit == _commit
            && after + newest.Entries.Length == _log.Last.Index;
        if (!fits)
        {
            var entries = _log.Read(after, _settings.BatchBytes(progress.Throttle));
            _newest = new Message.Replicate(_epoch, _log.PositionOf(after), entries, _commit);
        }

        return _newest!;
    }

    private void Send(Progress progress, Message.Replicate message, Instant now)
    {
        if (progress.MessagesInFlight == 0) progress.LastProgressAt = now;
        if (progress.Mode == ProgressMode.Probe) progress.Probing = message.Previous.Index;
        if (!message.Entries.IsEmpty)
        {
            progress.OnSent(message.Entries[^1].Index, message.Entries.Sum(static entry => entry.EncodedLength));
            if (progress.Throttle.IsActive) progress.BatchEnd ??= message.Entries[^1].Index;
        }

        progress.SentCommit = LogIndex.Max(progress.SentCommit, message.Commit);
        _ready.ToReplica(progress.Id, message);
    }

    private void Fetch(Progress progress, LogIndex after, Instant now)
    {
        progress.Fetching = true;
        progress.LastProgressAt = now;
        var source = SourceFor(progress);
        var bytes = _settings.BatchBytes(progress.Throttle);
        _ready.ToReplica(source, new Message.Fetch(_epoch, progress.Id, after, KnownUpTo(source), bytes));
    }

    /// <summary>
    /// Returns how far a replica's log is known to match the leader's. The best log does not change before adoption, and the own log
    /// follows the leader exactly. Any other may end in stale entries, even at indexes that this epoch has reused.
    /// </summary>
    private LogIndex KnownUpTo(ReplicaId source) =>
        source == _best || source == _settings.Self ? _log.Last.Index : _progress[source.Slot].Match;

    private void OrderSnapshot(Progress progress, StoreId seed, Instant now)
    {
        progress.Mode = ProgressMode.Snapshot;
        progress.LastProgressAt = now;
        var source = SnapshotSourceFor(progress);
        if (progress.Transfer == 0)
        {
            progress.Transfer = ++_transfers;
            _ready.Notices.Add(new Notice.SnapshotOrdered(progress.Id, source));
        }

        _ready.ToReplica(source, new Message.SendSnapshot(_epoch, progress.Id, progress.Transfer, seed));
    }

    /// <summary>R25: a diverged replica still serves its log, but sends no snapshot.</summary>
    private ReplicaId SnapshotSourceFor(Progress progress)
    {
        var source = SourceFor(progress);
        if (!_checksums.IsDiverged(source)) return source;
        var healthy = _progress.Where(other => other != progress && other.HasPromised && !_checksums.IsDiverged(other.Id));
        return healthy.MaxBy(static other => other.Match)?.Id ?? source;
    }

    /// <summary>
    /// Returns the replica to fetch from: the one with the best log until adoption, then the own replica unless that lags.
    /// </summary>
    private ReplicaId SourceFor(Progress progress)
    {
        if (_best != progress.Id && (!IsAdopted || _log.Base.Index <= Own.Match)) return _best;
        var source = Own;
        foreach (var other in _progress)
        {
            if (other != progress && (source == progress || other.Match > source.Match)) source = other;
        }

        return source.Id;
    }
}
