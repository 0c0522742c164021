namespace AkkaKv.Core.Replication;

/// <summary>
/// Sends each replica the entries that it lacks (R4): from the leader's memory, fetched from another replica, or as a snapshot.
/// </summary>
internal sealed class LogReplicator(
    ConsensusSettings settings, ProtocolRules rules, IClock clock, Ready ready, TermLog term, ProgressTracker replicas,
    ChecksumPoll checksums, ReplicaId best)
{
    /// <summary>The most unacknowledged messages with entries per replica. Each uncommitted entry may need its own.</summary>
    private const int MessagesInFlightMax = EntryWindow.EntriesMax + 4;

    private long _transfers;
    private Message.Replicate? _newest;

    /// <summary>The replica with the complete log: the one with the best promise until adoption, then the leader's own.</summary>
    private ReplicaId Best => term.IsAdopted ? settings.Self : best;

    /// <summary>Continues to send after an acknowledgement, which shows that the replica's log matches.</summary>
    public void OnAcknowledged(Progress progress, LogIndex received)
    {
        if (progress.Mode != ProgressMode.Stream) Resume(progress, received);
        SendEntries(progress, clock.Now);
    }

    public void OnDiverged(ReplicaId from, Message.Diverged diverged)
    {
        var progress = replicas[from];
        if (!progress.HasPromised || progress.Mode == ProgressMode.Snapshot || diverged.Previous <= progress.Match) return;
        if (progress.Mode == ProgressMode.Probe && progress.Probing != diverged.Previous) return; // Reply to an earlier probe.
        var agree = LogIndex.Max(progress.Match, LogIndex.Min(diverged.Hint, diverged.Previous.Previous));
        progress.Rewind(LogIndex.Min(agree, term.Log.Last.Index).Next);
        progress.LastProgressAt = clock.Now;
        SendEntries(progress, clock.Now);
    }

    public void OnFetched(Message.Fetched fetched)
    {
        if (replicas.Find(fetched.For) is not { } progress) return;
        if (!progress.Fetching || fetched.Previous.Index.Next != progress.Next) return;
        if (fetched.Entries.IsEmpty || fetched.Entries[^1].Index > term.Log.Last.Index) return;
        progress.Fetching = false;
        Send(progress, new Message.Replicate(term.Epoch, fetched.Previous, fetched.Entries, term.Commit), clock.Now);
        SendEntries(progress, clock.Now);
    }

    public void OnFetchMissed(Message.FetchMissed missed)
    {
        if (replicas.Find(missed.For) is not { } progress) return;
        if (!progress.Fetching || missed.After.Next != progress.Next) return;
        progress.Fetching = false;
        OrderSnapshot(progress, StoreId.None, clock.Now);
    }

    /// <summary>Sends the commit index to the replicas that have not received it with another message.</summary>
    public void AnnounceCommit()
    {
        foreach (var progress in replicas.All)
        {
            if (!progress.HasPromised || progress.SentCommit >= term.Commit) continue;
            progress.SentCommit = term.Commit;
            ready.ToReplica(progress.Id, new Message.Advance(term.Epoch, term.Commit));
        }
    }

    /// <summary>Sends again what has not been acknowledged in time.</summary>
    public void Retransmit(Instant now)
    {
        foreach (var progress in replicas.All)
        {
            if (progress.LastProgressAt + settings.RetryAfter(progress.BytesInFlight, progress.Retries) > now) continue;
            if (!progress.HasPromised || !replicas.IsAlive(progress, now)) continue;
            if (progress.Mode == ProgressMode.Snapshot)
            {
                OrderSnapshot(progress, StoreId.None, now);
                continue;
            }

            progress.Retries++;

            // A probe that has yet to be sent stays: the match index is zero until the replica's first acknowledgement.
            if (progress.Probing is { } probed) progress.Rewind(probed.Next);
            else if (progress.Fetching) progress.Rewind(progress.Next);
            else if (progress.Mode == ProgressMode.Stream && progress.Match.Next < progress.Next) progress.Rewind(progress.Match.Next);
            progress.LastProgressAt = now;
        }
    }

    public void UpdateProgress(Progress progress, LogIndex match, LogIndex received, long incarnation)
    {
        Invariant.Holds(match <= term.Log.Last.Index);
        progress.Received = rules.Received(progress.Received, progress.Incarnation, received, incarnation);
        if (incarnation > progress.Incarnation)
        {
            // A restarted replica accepts no commit index until its log has been compared with the leader's again.
            if (progress.Incarnation != 0) progress.Rewind(term.Log.Last.Index.Next);
            progress.Incarnation = incarnation;
        }

        if (match > progress.Match)
        {
            progress.Match = match;
            progress.Gain.OnDurable(match);
            progress.LastProgressAt = clock.Now;
            progress.Retries = 0;
            progress.Transfer = 0;
        }

        progress.OnAcknowledged(LogIndex.Max(progress.Match, progress.Received));
        if (progress.Next <= progress.Match) progress.Next = progress.Match.Next;
    }

    /// <summary>Sends the entries that the replica lacks, as far as flow control allows.</summary>
    public void SendEntries(Progress progress, Instant now)
    {
        if (!progress.HasPromised || (!term.IsAdopted && progress != replicas.Own)) return;
        while (progress.Mode != ProgressMode.Snapshot && progress.Probing is null && !progress.Fetching)
        {
            var isProbe = progress.Mode == ProgressMode.Probe;
            if (progress.Next > term.Log.Last.Index && !isProbe) return;
            if (progress.MessagesInFlight >= MessagesInFlightMax || progress.BytesInFlight >= settings.Log.InFlightBytes) return;
            var after = progress.Next.Previous;
            if (term.Log.KnowsPosition(after)) Send(progress, MessageAfter(after), now);
            else Fetch(progress, after, now);
        }
    }

    public void OrderSnapshot(Progress progress, StoreId seed, Instant now)
    {
        progress.Mode = ProgressMode.Snapshot;
        progress.LastProgressAt = now;
        var source = SnapshotSourceFor(progress);
        if (progress.Transfer == 0)
        {
            progress.Transfer = ++_transfers;
            ready.Notices.Add(new Notice.SnapshotOrdered(progress.Id, source));
        }

        ready.ToReplica(source, new Message.SendSnapshot(term.Epoch, progress.Id, progress.Transfer, seed));
    }

    private void Resume(Progress progress, LogIndex agrees)
    {
        if (progress.Mode == ProgressMode.Snapshot)
        {
            progress.Rewind(LogIndex.Max(progress.Match, LogIndex.Min(agrees, term.Log.Last.Index)).Next);
            return;
        }

        if (progress.Probing is not { } probed || agrees < probed) return; // Reply to an earlier message.
        progress.Probing = null;
        progress.Mode = ProgressMode.Stream;
    }

    /// <summary>Returns the next message for a replica. Replicas at the same index share one object, which is encoded once.</summary>
    private Message.Replicate MessageAfter(LogIndex after)
    {
        var fits = _newest is { } newest && newest.Previous.Index == after && newest.Commit == term.Commit
            && after + newest.Entries.Length == term.Log.Last.Index;
        if (!fits)
        {
            var entries = term.Log.Read(after, settings.MessageBytes);
            _newest = new Message.Replicate(term.Epoch, term.Log.PositionOf(after), entries, term.Commit);
        }

        return _newest!;
    }

    private void Send(Progress progress, Message.Replicate message, Instant now)
    {
        if (progress.MessagesInFlight == 0) progress.LastProgressAt = now;
        if (progress.Mode == ProgressMode.Probe) progress.Probing = message.Previous.Index;
        if (!message.Entries.IsEmpty)
            progress.OnSent(message.Entries[^1].Index, LengthOf(message.Entries.AsSpan()));

        progress.SentCommit = LogIndex.Max(progress.SentCommit, message.Commit);
        ready.ToReplica(progress.Id, message);
    }

    private void Fetch(Progress progress, LogIndex after, Instant now)
    {
        progress.Fetching = true;
        progress.LastProgressAt = now;
        var source = SourceFor(progress);
        ready.ToReplica(source, new Message.Fetch(term.Epoch, progress.Id, after, KnownUpTo(source), settings.MessageBytes));
    }

    /// <summary>
    /// Returns how far a replica's log is known to match the leader's. The best log does not change before adoption, and the own log
    /// follows the leader exactly. Any other may end in stale entries, even at indexes that this epoch has reused.
    /// </summary>
    private LogIndex KnownUpTo(ReplicaId source) =>
        source == Best || source == settings.Self ? term.Log.Last.Index : replicas[source].Match;

    /// <summary>R25: a diverged replica still serves its log, but sends no snapshot.</summary>
    private ReplicaId SnapshotSourceFor(Progress progress)
    {
        var source = SourceFor(progress);
        if (!checksums.IsDiverged(source)) return source;
        var healthy = replicas.All.Where(other => other != progress && other.HasPromised && !checksums.IsDiverged(other.Id));
        return healthy.MaxBy(static other => other.Match)?.Id ?? source;
    }

    /// <summary>
    /// Returns the replica to fetch from: the one with the best log until adoption, then the own replica unless that lags.
    /// </summary>
    private ReplicaId SourceFor(Progress progress)
    {
        if (Best != progress.Id && (!term.IsAdopted || term.Log.Base.Index <= replicas.Own.Match)) return Best;
        var source = replicas.Own;
        foreach (var other in replicas.All)
        {
            if (other != progress && other.HasPromised && (source == progress || other.Match > source.Match)) source = other;
        }

        return source.Id;
    }

    private static int LengthOf(ReadOnlySpan<Entry> entries)
    {
        var bytes = 0;
        foreach (var entry in entries) bytes += entry.EncodedLength;
        return bytes;
    }
}
