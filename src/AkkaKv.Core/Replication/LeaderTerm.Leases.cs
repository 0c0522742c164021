using System.Buffers;
using System.Collections.Immutable;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Replication;

/// <content>Heartbeats and what rides on them: leases (R6), slow holders (R10), departures (R16), blank stores (R12).</content>
internal sealed partial class LeaderTerm
{
    private ulong _sequence;
    private ulong _byMajority;
    private Instant _heartbeatAt = LongAgo;
    private LogIndex _commitAtHeartbeat;
    private long _revocations;

    /// <summary>
    /// A store that was found uninitialized during this epoch and that a new epoch could seed, because all others respond; or null.
    /// </summary>
    public Progress? RejoinCandidate
    {
        get
        {
            if (!IsBarrierCommitted) return null;
            var now = _clock.Now;
            Progress? candidate = null;
            foreach (var progress in _progress)
            {
                if (!progress.IsUninitialized && !(progress.HasPromised && IsAlive(progress, now))) return null;
                if (progress.IsUninitialized && !_knownUninitialized[progress.Id.Slot]) candidate ??= progress;
            }

            return candidate;
        }
    }

    /// <summary>The uninitialized stores, for the next epoch, which may seed them.</summary>
    public UninitializedStores UninitializedStores =>
        new(_epoch, [.. _progress.Select(static progress => progress.IsUninitialized ? progress.Store : StoreId.None)]);

    /// <summary>The last time by which both a majority and the own replica had responded.</summary>
    public Instant LastQuorumContact
    {
        get
        {
            Span<long> heard = stackalloc long[_progress.Length];
            for (var i = 0; i < heard.Length; i++) heard[i] = _progress[i].AckedAt.Nanoseconds;
            heard.Sort();
            return Instant.Min(Own.AckedAt, new Instant(heard[heard.Length - Quorum.Size(heard.Length)]));
        }
    }

    /// <summary>
    /// Whether another server should lead: the others continue without this server's disk (R19), or its replica stays diverged and
    /// therefore proposes no expiry or eviction (R25).
    /// </summary>
    public bool ShouldStepDown => (HasLasted(Own.DiskFullSince) && !AreDisksFull(_clock.Now)) || HasLasted(_checksums.OwnDivergedSince);

    /// <summary>Returns the time at which <see cref="Tick"/> is due.</summary>
    public Instant NextWake(Instant now)
    {
        var wake = IsAdopted ? _heartbeatAt : now + _settings.HeartbeatInterval;
        if (now < _sealFrom && !_requests.IsEmpty) wake = Instant.Min(wake, _sealFrom);
        if (now < _sealLongFrom && !_requests.IsEmpty) wake = Instant.Min(wake, _sealLongFrom);
        foreach (var progress in _progress)
        {
            if (progress.Throttle.PausedUntil is { } rested && now < rested) wake = Instant.Min(wake, rested);
        }

        if (_log.Last.Index <= _commit) return wake;
        if (_agreedAt is { } agreed && now < agreed + _settings.SlowHolder) wake = Instant.Min(wake, agreed + _settings.SlowHolder);
        if (now < _notBefore) wake = Instant.Min(wake, _notBefore);
        foreach (var progress in _progress)
        {
            if (now < progress.LeaseUntil) wake = Instant.Min(wake, progress.LeaseUntil);
        }

        return wake;
    }

    public void Tick(Instant now)
    {
        if (IsAdopted && _heartbeatAt <= now) SendHeartbeats(now);
        Retransmit(now);
    }

    public void OnHeartbeatAcknowledged(ReplicaId from, Message.HeartbeatAcknowledged acknowledged)
    {
        var progress = _progress[from.Slot];
        if (!progress.HasPromised || acknowledged.Sequence > _sequence) return;
        var now = _clock.Now;
        progress.AckedAt = now;
        progress.DiskFullSince = acknowledged.DiskFull ? progress.DiskFullSince ?? now : null;
        progress.ClockSkew = acknowledged.Clock - _time.Now;
        progress.Level = acknowledged.Levels.Known;
        _checksums.OnReport(from, acknowledged.Sequence, acknowledged.Checksum, now);
        _requests.Level = Math.Max(_requests.Level, acknowledged.Levels.Agreed);
        progress.AckSequence = Math.Max(progress.AckSequence, acknowledged.Sequence);
        UpdateProgress(progress, acknowledged.Match, acknowledged.Received, acknowledged.Incarnation);
        if (progress.Candidate is null && !progress.IsSuspended && acknowledged.Incarnation > progress.LeftIncarnation)
            progress.Candidate = new Candidate(acknowledged.Sequence, acknowledged.Incarnation, _sequence, now);

        Span<ulong> sequences = stackalloc ulong[_progress.Length];
        for (var i = 0; i < _progress.Length; i++) sequences[i] = _progress[i].AckSequence;
        _byMajority = Quorum.Acknowledged(sequences);
        _reads.OnAcknowledged(_epoch, _byMajority);
    }

    /// <summary>Cancels the next grant. An earlier grant may still be in flight, so the assumed end of the lease does not change.</summary>
    public void OnDeclineLease(ReplicaId from) => _progress[from.Slot].Candidate = null;

    public void OnMemoryMeasured(ReplicaId from, Message.MemoryMeasured measured) => _progress[from.Slot].Memory = measured.Memory;

    public void OnRevoked(ReplicaId from, Message.Revoked revoked)
    {
        var progress = _progress[from.Slot];

        // A reply to an earlier revocation proves nothing about leases granted since.
        if (!progress.IsSuspended || progress.Revocation == 0 || revoked.Revocation != progress.Revocation) return;
        progress.Revocation = 0;
        progress.LeaseUntil = LongAgo;
        progress.Candidate = null;
    }

    public void OnLeave(ReplicaId from, Message.Leave leave)
    {
        var progress = _progress[from.Slot];
        if (leave.Incarnation < progress.Incarnation) return; // The replica has already restarted.
        progress.LeftIncarnation = leave.Incarnation;
        progress.LeaseUntil = LongAgo;
        progress.Candidate = null;
    }

    public void OnUninitialized(ReplicaId from, Message.Uninitialized uninitialized)
    {
        var progress = _progress[from.Slot];
        if (progress.HasPromised && progress.AckedAt + _settings.LeaseWait > _clock.Now) return; // The old store may hold a lease.
        progress.HasPromised = false;
        progress.IsUninitialized = true;
        progress.Match = progress.Received = LogIndex.Zero; // The lost disk's entries no longer count.
        if (progress.Store != uninitialized.Store) _knownUninitialized[from.Slot] = false;
        progress.Store = uninitialized.Store;
        if (progress.Mode != ProgressMode.Snapshot && MaySeed(progress)) OrderSnapshot(progress, uninitialized.Store, _clock.Now);
    }

    /// <summary>Notifies all replicas that the leader stops (R16).</summary>
    public void StandDown()
    {
        foreach (var progress in _progress) _ready.ToReplica(progress.Id, new Message.StandDown(_epoch));
    }

    private bool HasLasted(Instant? since) => since is { } start && start + (_settings.TakeoverTimeout * 5) <= _clock.Now;

    private bool MaySeed(Progress progress) =>
        progress.IsUninitialized && IsBarrierCommitted && _rules.MaySeed(
            _knownUninitialized[progress.Id.Slot], PromisedCount(), _progress.Count(static other => other.IsUninitialized),
            _settings.ReplicaCount);

    private bool IsAlive(Progress progress, Instant now) => !IsAdopted || now < progress.AckedAt + (_settings.Lease * 2);

    private void SendHeartbeats(Instant now)
    {
        _sequence++;
        _heartbeatAt = now + _settings.HeartbeatInterval;
        CountClocks(now);
        RaiseLevel(now);
        var peers = Describe(now);
        var full = AreDisksFull(now);
        var memory = ClusterMemory(now);
        var checksums = _checksums.NextRound(_commit, now);
        foreach (var progress in _progress)
        {
            if (!progress.HasPromised)
            {
                _ready.ToReplica(progress.Id, new Message.Prepare(_epoch, _cluster, _settings.Configuration));
                continue;
            }

            if (progress.IsSuspended) ConsiderReadmission(progress, now);
            var grant = GrantFor(progress, now);
            progress.SentCommit = LogIndex.Max(progress.SentCommit, _commit);
            _ready.ToReplica(progress.Id, new Message.Heartbeat(
                _epoch, _sequence, _commit, grant, _cluster, _settings.Configuration, full, _time.Now, peers)
            {
                Checksums = checksums,
            });
            if (memory.Max > 0) _ready.ToReplica(progress.Id, new Message.LimitMemory(_epoch, memory));
        }

        _commitAtHeartbeat = _commit;
    }

    /// <summary>R19: returns true if a majority responds, but fewer than a majority have free disk space.</summary>
    private bool AreDisksFull(Instant now)
    {
        var (alive, withSpace) = (0, 0);
        foreach (var progress in _progress)
        {
            if (!progress.HasPromised || !IsAlive(progress, now)) continue;
            alive++;
            if (!progress.DiskFull) withSpace++;
        }

        return withSpace < _settings.Majority && _settings.Majority <= alive;
    }

    /// <summary>R22: logs a higher feature level once all servers support it. Its commands are accepted after that entry.</summary>
    private void RaiseLevel(Instant now)
    {
        var level = _progress.Min(progress => progress.HasPromised && IsAlive(progress, now) ? progress.Level : 0);
        if (level <= _requests.Level) return;
        var writer = new OperationWriter();
        Operations.Server.RaiseLevel.Write(writer, level);
        var request = new ArrayBufferWriter<byte>();
        RequestCodec.Write(request, 0, 0, 0, writer.Count, writer.Written);
        _requests.Add(request.WrittenMemory);
        _requests.Level = level;
        _ready.Notices.Add(new Notice.LevelRaised(level));
    }

    /// <summary>R14: steers cluster time. A server that is not responding votes for no change.</summary>
    private void CountClocks(Instant now)
    {
        Span<long> votes = stackalloc long[_progress.Length];
        for (var i = 0; i < votes.Length; i++) votes[i] = IsAlive(_progress[i], now) ? _progress[i].ClockSkew : 0;
        var change = _time.Steer(votes);
        foreach (var progress in _progress) progress.ClockSkew -= change;
    }

    /// <summary>R23: all servers hold the same data, so the smallest limit among the responding servers applies to all.</summary>
    private MemoryStatus ClusterMemory(Instant now)
    {
        long max = 0;
        foreach (var progress in _progress)
        {
            if (progress.HasPromised && IsAlive(progress, now)) max = MemoryStatus.SmallerMax(max, progress.Memory.Max);
        }

        return Own.Memory with { Max = max };
    }

    /// <summary>R6: returns the grant for the heartbeat that is about to be sent.</summary>
    private LeaseGrant GrantFor(Progress progress, Instant now)
    {
        if (progress.Candidate is not { } candidate || _settings.Reads != ReadMode.Lease) return default;
        if (candidate.Time + _settings.Lease <= now)
        {
            progress.Candidate = null;
            return default;
        }

        if (progress.IsSuspended || !_rules.HasEvidence(_byMajority, candidate.SentSequence)) return default;
        var until = Instant.Max(progress.LeaseUntil, _rules.AssumeLeaseUntil(candidate.Time, _settings.LeaseWait));
        if (_rules.IsCaughtUp(Held(progress), _commit, _barrier))
        {
            progress.LeaseUntil = until;
            progress.Candidate = null;
            return new LeaseGrant(candidate.Sequence, candidate.Incarnation);
        }

        // Under load a replica may always be slightly behind a majority that does not wait for it. Waiting for it as if it held a lease
        // lets it catch up, and the next heartbeat grants the lease.
        if (IsBarrierCommitted && _commitAtHeartbeat <= Held(progress)) progress.LeaseUntil = until;
        return default;
    }

    /// <summary>R10: revokes the lease of each possible holder that lacks an entry which a majority has had for too long.</summary>
    private void RevokeSlowHolders(Instant now)
    {
        if (_agreedAt is not { } agreed || now < agreed + _settings.SlowHolder || now < _notBefore) return;
        foreach (var progress in _progress)
        {
            if (progress.IsSuspended || progress.LeaseUntil <= now || NextToCommit <= Held(progress)) continue;
            var missingBytes = Math.Min(_log.BytesAfter(Held(progress)), Limits.EntryBytesInFlightMax);
            if (now < agreed + _settings.SlowHolder + ReplicationSettings.SlowestTransfer(missingBytes)) continue;
            progress.IsSuspended = true;
            progress.Revocation = ++_revocations;
            progress.CaughtUpSince = null;
            progress.Candidate = null;
            _ready.ToReplica(progress.Id, new Message.Revoke(_epoch, progress.Revocation));
            _ready.Notices.Add(new Notice.HolderSuspended(progress.Id, progress.ReadmitAfter));
        }
    }

    private void ConsiderReadmission(Progress progress, Instant now)
    {
        if (progress.Revocation != 0 && now < progress.LeaseUntil)
            _ready.ToReplica(progress.Id, new Message.Revoke(_epoch, progress.Revocation));

        if (Held(progress) < _commitAtHeartbeat || !IsAlive(progress, now))
        {
            progress.CaughtUpSince = null;
            return;
        }

        progress.CaughtUpSince ??= now;
        if (now < progress.CaughtUpSince.Value + progress.ReadmitAfter) return;
        progress.IsSuspended = false;
        progress.Revocation = 0;
        var doubled = progress.ReadmitAfter * 2;
        progress.ReadmitAfter = doubled < _settings.ReadmitAfterMax ? doubled : _settings.ReadmitAfterMax;
        _ready.Notices.Add(new Notice.HolderReadmitted(progress.Id));
    }

    private ImmutableArray<PeerStatus> Describe(Instant now)
    {
        var peers = ImmutableArray.CreateBuilder<PeerStatus>(_progress.Length);
        foreach (var progress in _progress)
        {
            var reachable = progress.HasPromised && now < progress.AckedAt + _settings.Lease;
            peers.Add(new PeerStatus(progress.Id, progress.Match, now < progress.LeaseUntil, reachable));
        }

        return peers.MoveToImmutable();
    }
}
