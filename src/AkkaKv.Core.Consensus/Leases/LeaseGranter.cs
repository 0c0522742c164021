namespace AkkaKv.Core.Replication;

/// <summary>
/// The leader's side of leases in one term: grants them (R6), holds back commits that a possible holder lacks (R3, R5), and revokes the
/// leases of slow holders (R10).
/// </summary>
internal sealed class LeaseGranter(
    ConsensusSettings settings, ProtocolRules rules, Ready ready, TermLog term, ProgressTracker replicas, OldLeases oldLeases)
{
    private readonly Holder[] _holders = [.. Enumerable.Range(0, replicas.OrdinalCount).Select(static _ => new Holder())];
    private readonly LatenessMonitor _lateness = new(rules, replicas.OrdinalCount);

    /// <summary>The time since which a majority has had the next entry to commit; null if it does not have it.</summary>
    private Instant? _agreedAt;

    /// <summary>The last entry that a majority had one heartbeat interval ago. A replica that lacks this entry is stalled.</summary>
    private LogIndex _agreedEarlier;

    /// <summary>The next value of <see cref="_agreedEarlier"/>, and the time at which it was taken.</summary>
    private (LogIndex Index, Instant At) _agreedRecently = (LogIndex.Zero, Instant.LongAgo);

    private long _revocations;

    public bool MayHoldLease(ReplicaId replica, Instant now) => now < _holders[replica.Ordinal].LeaseUntil;

    /// <summary>Returns true if the replica has lost its lease for slowness, and has not been readmitted (R10).</summary>
    public bool IsSuspended(ReplicaId replica) => _holders[replica.Ordinal].IsSuspended;

    /// <summary>Returns the next time at which a lease expires or a slow holder is due to be revoked.</summary>
    public Instant NextWake(Instant now)
    {
        var wake = Instant.Never;
        if (_agreedAt is { } agreed && now < agreed + settings.SlowHolder) wake = agreed + settings.SlowHolder;
        if (now < oldLeases.End) wake = Instant.Min(wake, oldLeases.End);
        foreach (var holder in _holders)
        {
            if (now < holder.LeaseUntil) wake = Instant.Min(wake, holder.LeaseUntil);
        }

        return wake;
    }

    /// <summary>Returns, for each ordinal, the time until which it may hold a lease of this term (M6).</summary>
    public Instant[] LeasesUntil() =>
        [.. Enumerable.Range(0, Limits.ReplicasMax)
            .Select(ordinal => ordinal < _holders.Length ? _holders[ordinal].LeaseUntil : Instant.LongAgo)];

    /// <summary>
    /// R5: lowers the majority's index to what every possible lease holder has. Returns zero while older leases may be valid.
    /// </summary>
    public LogIndex LimitCommit(LogIndex agreed, Instant now)
    {
        TrackAgreement(agreed, now);
        if (now < oldLeases.End) return LogIndex.Zero;
        foreach (var progress in replicas.All)
        {
            var held = replicas.Held(progress);
            if (!rules.HolderAgrees(agreed, held, now, _holders[progress.Id.Ordinal].LeaseUntil)) agreed = LogIndex.Min(agreed, held);
        }

        return agreed;
    }

    /// <summary>Restarts the slow-holder timer for the entry after the new commit index.</summary>
    public void OnCommitted(LogIndex agreed, Instant now)
    {
        _agreedAt = null;
        TrackAgreement(agreed, now);
    }

    /// <summary>Makes an acknowledged heartbeat the candidate for the replica's next lease, unless it already has a candidate.</summary>
    public void OnHeartbeatAcknowledged(ReplicaId from, Message.HeartbeatAcknowledged acknowledged, ulong lastSent, Instant now)
    {
        var holder = _holders[from.Ordinal];
        if (!rules.MayHoldLease(replicas.Roster, from)) return;
        if (holder.Candidate is null && !holder.IsSuspended && acknowledged.Incarnation > holder.LeftIncarnation)
            holder.Candidate = new Candidate(acknowledged.Sequence, acknowledged.Incarnation, lastSent, now);
    }

    /// <summary>Prepares a round of heartbeats. Reads without a lease may cause many rounds within one heartbeat interval.</summary>
    public void OnHeartbeatDue(Instant now)
    {
        if (now < _agreedRecently.At + settings.HeartbeatInterval) return;
        (_agreedEarlier, _agreedRecently) = (_agreedRecently.Index, (replicas.MatchedByMajority(), now));
    }

    /// <summary>Cancels the next grant. An earlier grant may still be in flight, so the assumed end of the lease does not change.</summary>
    public void OnDeclineLease(ReplicaId from) => _holders[from.Ordinal].Candidate = null;

    public void OnRevoked(ReplicaId from, Message.Revoked revoked)
    {
        var holder = _holders[from.Ordinal];

        // A reply to an earlier revocation proves nothing about leases granted since.
        if (!holder.IsSuspended || holder.Revocation == 0 || revoked.Revocation != holder.Revocation) return;
        holder.Revocation = 0;
        holder.LeaseUntil = Instant.LongAgo;
        holder.Candidate = null;
    }

    public void OnLeave(ReplicaId from, Message.Leave leave)
    {
        var holder = _holders[from.Ordinal];
        if (leave.Incarnation < replicas[from].Incarnation) return; // The replica has already restarted.
        holder.LeftIncarnation = leave.Incarnation;
        holder.LeaseUntil = Instant.LongAgo;
        holder.Candidate = null;
    }

    /// <summary>R6: returns the grant for the heartbeat that is about to be sent. A suspended replica may be readmitted first.</summary>
    public LeaseGrant GrantFor(Progress progress, ulong acknowledgedByMajority, Instant now)
    {
        var holder = _holders[progress.Id.Ordinal];
        if (holder.IsSuspended) ConsiderReadmission(progress, holder, now);
        if (holder.Candidate is not { } candidate || settings.Reads != ReadMode.Lease) return default;
        if (candidate.Time + settings.Lease <= now)
        {
            holder.Candidate = null;
            return default;
        }

        if (holder.IsSuspended || !rules.HasEvidence(acknowledgedByMajority, candidate.SentSequence)) return default;
        var until = Instant.Max(holder.LeaseUntil, rules.AssumeLeaseUntil(candidate.Time, settings.LeaseWait));
        if (rules.IsCaughtUp(replicas.Held(progress), term.Commit, term.Barrier))
        {
            holder.LeaseUntil = until;
            holder.Candidate = null;
            return new LeaseGrant(candidate.Sequence, candidate.Incarnation);
        }

        // Under load a replica may always be slightly behind a majority that does not wait for it. Waiting for it as if it held a lease
        // lets it catch up, and the next heartbeat grants the lease. If it is too slow for that, it is suspended like a holder.
        if (term.IsBarrierCommitted && _agreedEarlier <= replicas.Held(progress)) holder.LeaseUntil = until;
        return default;
    }

    /// <summary>R10: revokes the lease of each possible holder that stalls a write or is consistently late.</summary>
    public void RevokeSlowHolders(Instant now)
    {
        if (now < oldLeases.End) return;
        MeasureLateness(now);
        foreach (var progress in replicas.All)
        {
            var holder = _holders[progress.Id.Ordinal];
            if (holder.IsSuspended || holder.LeaseUntil <= now) continue;
            if (_lateness.IsConsistentlyLate(progress.Id) || StallsWrite(progress, now)) Suspend(progress.Id, holder, now);
        }
    }

    /// <summary>Measures holders and suspended replicas. Any other replica delays no write, and counts as being on time.</summary>
    private void MeasureLateness(Instant now)
    {
        if (!term.IsBarrierCommitted) return;
        Span<LogIndex> held = stackalloc LogIndex[_holders.Length];
        held.Fill(LogIndex.End);
        foreach (var progress in replicas.All)
        {
            if (IsSuspended(progress.Id) || MayHoldLease(progress.Id, now)) held[progress.Id.Ordinal] = replicas.Held(progress);
        }

        _lateness.OnProgress(replicas.MatchedByMajority(), held, now);
        if (term.Commit < term.Log.Last.Index) _lateness.OnLogEnd(term.Log.Last.Index, term.Log.BytesAfter(term.Commit), now);
    }

    /// <summary>Returns true if the replica lacks an entry that a majority has had for too long.</summary>
    private bool StallsWrite(Progress progress, Instant now)
    {
        if (_agreedAt is not { } agreed || term.NextToCommit <= replicas.Held(progress)) return false;
        var missingBytes = Math.Min(term.Log.BytesAfter(replicas.Held(progress)), Limits.EntryBytesInFlightMax);
        return agreed + settings.SlowHolder + ConsensusSettings.SlowestTransfer(missingBytes) <= now;
    }

    private void Suspend(ReplicaId replica, Holder holder, Instant now)
    {
        var wait = now < holder.ReadmittedAt + settings.ReadmitAfterMax ? holder.ReadmitAfter * 2 : settings.ReadmitAfter;
        holder.ReadmitAfter = wait < settings.ReadmitAfterMax ? wait : settings.ReadmitAfterMax;
        holder.IsSuspended = true;
        holder.Revocation = ++_revocations;
        holder.CaughtUpSince = null;
        holder.Candidate = null;
        ready.ToReplica(replica, new Message.Revoke(term.Epoch, holder.Revocation));
        ready.Notices.Add(new Notice.HolderSuspended(replica, holder.ReadmitAfter));
    }

    private void ConsiderReadmission(Progress progress, Holder holder, Instant now)
    {
        if (holder.Revocation != 0 && now < holder.LeaseUntil)
            ready.ToReplica(progress.Id, new Message.Revoke(term.Epoch, holder.Revocation));

        var wasLate = holder.CaughtUpSince < _lateness.LastLateAt(progress.Id);
        var isTooDistant = _lateness.IsTooDistant(progress.RoundTrip.Shortest, replicas.RoundTripToMajority(now));
        if (replicas.Held(progress) < _agreedEarlier || !replicas.IsAlive(progress, now) || !rules.KeepsUp(wasLate, isTooDistant))
        {
            holder.CaughtUpSince = null;
            return;
        }

        holder.CaughtUpSince ??= now;
        if (now < holder.CaughtUpSince.Value + holder.ReadmitAfter) return;
        holder.IsSuspended = false;
        holder.Revocation = 0;
        holder.ReadmittedAt = now;
        _lateness.OnReadmitted(progress.Id);
        ready.Notices.Add(new Notice.HolderReadmitted(progress.Id));
    }

    private void TrackAgreement(LogIndex agreed, Instant now) => _agreedAt = agreed < term.NextToCommit ? null : _agreedAt ?? now;

    /// <summary>An acknowledged heartbeat that may become the start of a lease (R6).</summary>
    /// <param name="Sequence">The heartbeat's number.</param>
    /// <param name="Incarnation">The incarnation that saw it.</param>
    /// <param name="SentSequence">The newest heartbeat that had been sent when the acknowledgement arrived.</param>
    /// <param name="Time">The time at which the acknowledgement arrived.</param>
    private sealed record Candidate(ulong Sequence, long Incarnation, ulong SentSequence, Instant Time);

    /// <summary>The leader's view of one replica's lease.</summary>
    private sealed class Holder
    {
        public Candidate? Candidate { get; set; }

        /// <summary>The time on the leader's clock until which the replica may hold a lease.</summary>
        public Instant LeaseUntil { get; set; } = Instant.LongAgo;

        /// <summary>The last incarnation that has left (R16). It gets no further lease.</summary>
        public long LeftIncarnation { get; set; }

        /// <summary>Whether the lease was revoked for slowness, and the replica has not been readmitted (R10).</summary>
        public bool IsSuspended { get; set; }

        /// <summary>The number of the unacknowledged revocation; 0 for none.</summary>
        public long Revocation { get; set; }

        /// <summary>How long the replica must keep up before it is readmitted.</summary>
        public TimeSpan ReadmitAfter { get; set; }

        /// <summary>The end of the last suspension.</summary>
        public Instant ReadmittedAt { get; set; } = Instant.LongAgo;

        /// <summary>The time since which a suspended replica has kept up.</summary>
        public Instant? CaughtUpSince { get; set; }
    }
}
