using System.Collections.Immutable;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Replication;

/// <content>What a leader orders within its epoch: entries (R4), commits, heartbeats and leases (R6, R10, R16), reads of the log.</content>
public sealed partial class Replica
{
    /// <summary>
    /// A replica retains this fraction of the leader's log tail. It is asked for entries only when the leader's tail is too short, mainly
    /// after a failover, when followers lack what was in flight.
    /// </summary>
    private const int TailDivisor = 8;

    /// <summary>The last durable entry that is known to match the log of this epoch's leader.</summary>
    private LogIndex _verified;

    /// <summary>The last entry in memory that is known to match the log of this epoch's leader.</summary>
    private LogIndex _received;

    /// <summary>The highest commit index that this epoch's leader has announced.</summary>
    private LogIndex _announced;

    /// <summary>Whether any leader has announced a commit index since this replica started.</summary>
    private bool _hasLearnedCommit;

    /// <summary>Whether this epoch's leader has committed its barrier, and so can commit client writes.</summary>
    private bool _isBarrierCommitted;

    private readonly CatchUpThrottle _throttle = new();
    private readonly ClockSkewMonitor _clockSkew = new();
    private Epoch _heardEpoch;
    private Instant _heardAt;

    /// <summary>R19: whether fewer than a majority of servers have free disk space. Null until this epoch's first heartbeat.</summary>
    private bool? _areDisksFull;

    private ImmutableArray<PeerStatus> _peers = [];

    /// <summary>
    /// Whether a majority responds to this epoch's leader, according to its heartbeats. Before the first one, its promises imply it.
    /// </summary>
    private bool _leaderHasQuorum = true;

    private readonly SortedDictionary<long, Message.Fetch> _fetches = [];
    private long _fetchTicket;

    /// <summary>Receives the result of <see cref="Effect.ReadLog"/>.</summary>
    /// <param name="ticket">The effect's ticket.</param>
    /// <param name="previous">The position before the first entry; unspecified if there is none.</param>
    /// <param name="entries">Consecutive entries; empty if the log no longer has them.</param>
    public void OnLogRead(long ticket, LogPosition previous, ImmutableArray<Entry> entries)
    {
        if (!_fetches.Remove(ticket, out var fetch) || fetch.Epoch != _promised) return;
        if (entries.IsEmpty || previous.Index != fetch.After) SendFetchMissed(fetch);
        else SendFetched(fetch, previous, entries);
    }

    private void OnReplicate(Message.Replicate replicate)
    {
        if (!Accepts(replicate) || !IsWellFormed(replicate)) return;
        RecordLeaderContact(replicate.Epoch);
        var last = replicate.Previous.Index + replicate.Entries.Length;
        if (_log.Last.Index < last && !AcceptsEntries) return;
        if (!Matches(replicate.Previous))
        {
            var hint = HintFor(replicate.Previous);
            Ready.ToLeader(replicate.Epoch.Leader, new Message.Diverged(replicate.Epoch, replicate.Previous.Index, hint));
            return;
        }

        foreach (var entry in replicate.Entries) Append(entry);
        Verify(LogIndex.Max(last, Applied));
        LearnCommit(replicate.Commit);
        AdvanceCommit();
    }

    /// <summary>
    /// R19: while a majority continues without this disk, its remaining space is reserved for when it is needed for a quorum.
    /// </summary>
    private bool AcceptsEntries => DiskSpace >= DiskSpace.Low || (DiskSpace == DiskSpace.Short && _areDisksFull != false);

    private bool RefusesGrowth => _areDisksFull == true && LeaderHeard;

    /// <summary>
    /// Returns true if the log matches the leader's at a position. Committed entries always match, even if no longer in memory.
    /// </summary>
    private bool Matches(LogPosition previous)
    {
        if (_log.KnowsPosition(previous.Index))
        {
            var matches = _log.PositionOf(previous.Index) == previous;
            Invariant.Holds(matches || Applied < previous.Index);
            return matches;
        }

        return previous.Index <= Applied;
    }

    /// <summary>
    /// Returns the index to retry after. It skips the whole epoch of the conflicting entry, whose other entries probably conflict too.
    /// </summary>
    private LogIndex HintFor(LogPosition previous)
    {
        if (_log.Last.Index < previous.Index) return _log.Last.Index;
        var index = previous.Index;
        var epoch = _log.PositionOf(index).Epoch;
        while (Applied < index && _log.PositionOf(index).Epoch == epoch) index = index.Previous;
        return index;
    }

    private void Append(Entry entry)
    {
        if (entry.Index <= Applied) return;
        if (entry.Index <= _log.Last.Index)
        {
            if (_log.PositionOf(entry.Index) == entry.Position) return;
            Truncate(entry.Index);
        }

        _log.Append(entry);
        _tracer.OnReceived(entry.Index);
        _state.MarkPending(entry);
        Persist(new DurableRecord { Kind = DurableRecordKind.Append, Ticket = ++_ticket, Entry = entry });
    }

    private void Truncate(LogIndex from)
    {
        Invariant.Holds(Applied < from);
        Invariant.Holds(_received < from);
        Ready.Notices.Add(new Notice.LogTruncated(from, _log.Last.Index));
        _log.TruncateFrom(from);
        _state.TruncateAfter(from.Previous, Math.Max(_log.LastTimestamp, _state.Timestamp));
        Persist(new DurableRecord { Kind = DurableRecordKind.Truncate, Ticket = ++_ticket, From = from });
    }

    /// <summary>
    /// Records that the log matches the leader's up to <paramref name="upTo"/>, and acknowledges that once all pending records are durable.
    /// </summary>
    private void Verify(LogIndex upTo)
    {
        _received = LogIndex.Max(_received, upTo);
        if (_settings.CountReceived && IsSettled && !_rules.IsDurable(_ticket, _persisted)) Acknowledge();
        Hold(HeldKind.Acknowledged, _promised, upTo);
    }

    private void Acknowledge() =>
        Ready.ToLeader(_promised.Leader, new Message.Acknowledged(_promised, _verified, _received, _incarnation));

    private void LearnCommit(LogIndex commit)
    {
        _announced = LogIndex.Max(_announced, commit);
        if (commit == LogIndex.Zero) return; // The leader has not committed its barrier yet.
        _isBarrierCommitted = true;
        if (!_hasLearnedCommit) _state.ReplayedUpTo = LogIndex.Max(_state.ReplayedUpTo, commit);
        _hasLearnedCommit = true;
    }

    private void OnAdvance(Message.Advance advance)
    {
        if (!Accepts(advance)) return;
        LearnCommit(advance.Commit);
        AdvanceCommit();
    }

    /// <summary>
    /// Applies one batch of committed entries, bounded by bytes and by work. A starting replica may have minutes of entries to apply, and
    /// must acknowledge heartbeats meanwhile. <see cref="Flush"/> continues, after a pause if the replica is catching up without a lease.
    /// </summary>
    private void AdvanceCommit()
    {
        var (commit, before) = (Committed, Applied);
        if (commit <= before) return;
        var isFarBehind = _settings.IsFarBehind(_log, before);
        if (!isFarBehind) _throttle.Reset();
        else if (IsApplyPaused) return;
        else _throttle.BeginBatch(_clock.Now, before, _announced);

        var bytesMax = _settings.BatchBytes(_throttle);
        var (bytes, workMax, began) = (0L, _state.WorkDone + Limits.EntryWorkBytesMax, _clock.Now);
        for (var index = Applied.Next; index <= commit && bytes < bytesMax && _state.WorkDone < workMax; index = index.Next)
        {
            var entry = _log[index];
            _tracer.OnApplying(index, began);
            _state.Apply(entry, _forwarder);
            _divergence.OnApplied(_state);
            StopServingIfDiverged();
            bytes += entry.EncodedLength;
        }

        var now = _clock.Now;
        _settings.Times.Apply.Add(began, now);
        if (LargeRequestQueue.SlowThreshold <= now - began) _forwarder.PauseLargeRequests(now, now - began);
        _log.Trim(Applied, _settings.LogTailBytes / TailDivisor);
        if (isFarBehind) _throttle.EndBatch(_clock.Now, Applied, _announced);
        _reads.OnApplied(_state);
    }

    private bool IsStateFarBehind => _state.IsMetadataOnly || _settings.IsFarBehind(_log, Applied);

    private void OnHeartbeat(Message.Heartbeat heartbeat)
    {
        if (RefuseIdentity(heartbeat.Epoch, heartbeat.Cluster, heartbeat.Configuration)) return;
        ThrowIfStoreRolledBack(heartbeat);
        if (!Accepts(heartbeat)) return;
        var now = _clock.Now;
        LearnCommit(heartbeat.Commit);
        if (_leases.Observe(heartbeat.Sequence, now))
        {
            _lastAck = now;
            _time.Follow(heartbeat.Time);
            _clockSkew.Check(_time, now, Ready.Notices);
            if (heartbeat.DiskFull && _areDisksFull != true) _forwarder.RefuseUnsent(CommandFlags.DenyOutOfMemory, ReplyStatus.DiskFull);
            _areDisksFull = heartbeat.DiskFull;
            _peers = heartbeat.Peers;
            _leaderHasQuorum = _peers.Count(static peer => peer.Reachable) >= _settings.Majority;
            RecordLeaderContact(heartbeat.Epoch);
            if (heartbeat.Checksums is { } round) CompareChecksums(round, now);
            AdvanceCommit();
            if (_settings.Reads == ReadMode.Lease && !_state.IsMetadataOnly && !IsDiverged) _leases.Accept(heartbeat.Grant, now);
            Ready.ToLeader(_promised.Leader, new Message.HeartbeatAcknowledged(
                _promised, heartbeat.Sequence, _verified, _received, _incarnation, DiskSpace <= DiskSpace.Short, _time.Wall, Levels)
            {
                Checksum = _divergence.Report(heartbeat.Checksums),
            });
            if ((IsStateFarBehind || IsDiverged) && !_leases.IsValid(now))
                Ready.ToLeader(_promised.Leader, new Message.DeclineLease(_promised));
            if (_memory.MaxAt(now) > 0) Ready.ToLeader(_promised.Leader, new Message.MemoryMeasured(_promised, _memory.Measure(_state)));
            if (_statusDue <= now) Publish(now);
        }
        else
        {
            AdvanceCommit();
        }
    }

    /// <summary>R25: compares the state with the majority's, and drives its repair if it differs.</summary>
    private void CompareChecksums(ChecksumRound round, Instant now)
    {
        _divergence.OnRound(round);
        StopServingIfDiverged();
        if (!IsDiverged) return;
        if (_divergence.TryClearAlarm(_snapshot, _persisted)) Publish(now);
        if (_divergence.Repair.Advance(round, _peers, _log.BytesAfter(Applied), now) is not { } source) return;
        Ready.ToReplica(source, new Message.RequestSnapshot(_promised, Applied.Next));
        if (_log.Last.Index == Applied) _forwarder.ProposeNoOp(_promised, Ready, now);
    }

    /// <summary>
    /// R12, hazard H33: detects a store that was restored from an older copy. Heartbeats go only to replicas that promised their epoch, and
    /// report each replica's match index. Both were durable before the leader learned of them, and nothing acknowledged is truncated within
    /// an epoch. A lost disk is uninitialized, and votes only in a later epoch. So a voter that lacks either was rolled back.
    /// </summary>
    private void ThrowIfStoreRolledBack(Message.Heartbeat heartbeat)
    {
        if (_mode != StoreMode.Voter || heartbeat.Epoch < _promised) return;
        if (_promised < heartbeat.Epoch)
        {
            throw new StoreRolledBackException(
                $"The store {_store} promised {heartbeat.Epoch} to its leader, and now knows of no promise after {_promised}: "
                + "an older copy of its files was put back");
        }

        foreach (var peer in heartbeat.Peers)
        {
            if (peer.Id != _settings.Self) continue;
            if (peer.Match <= _log.Last.Index) continue;
            throw new StoreRolledBackException(
                $"The store {_store} acknowledged entries up to {peer.Match} to the leader of {heartbeat.Epoch}, and now its log ends at "
                + $"{_log.Last}: an older copy of its files was put back");
        }
    }

    private void OnLimitMemory(Message.LimitMemory limit)
    {
        if (Accepts(limit)) _memory.OnLimit(limit.Memory, _clock.Now);
    }

    private void OnRevoke(Message.Revoke revoke)
    {
        if (!Accepts(revoke)) return;
        _leases.Revoke();
        Ready.ToLeader(_promised.Leader, new Message.Revoked(_promised, revoke.Revocation));
    }

    private void OnStandDown(Message.StandDown standDown)
    {
        if (!Accepts(standDown)) return;
        _leases.RevokeForEpoch();
        _heardEpoch = Epoch.None;
    }

    private void OnReadIndexed(Message.ReadIndexed indexed)
    {
        if (Accepts(indexed)) _reads.OnReadIndexed(indexed.Id, indexed.Index, _state, _clock.Now);
    }

    private void OnFetch(Message.Fetch fetch)
    {
        if (!Accepts(fetch)) return;
        var bytesMax = Math.Min(fetch.BytesMax, _settings.MessageBytes);
        if (_log.Base.Index <= fetch.After && fetch.After < _log.Last.Index)
        {
            SendFetched(fetch, _log.PositionOf(fetch.After), _log.Read(fetch.After, bytesMax));
        }
        else if (fetch.After < _log.Last.Index)
        {
            _fetches.Add(++_fetchTicket, fetch);
            Ready.Effects.Add(new Effect.ReadLog(_fetchTicket, fetch.After, bytesMax));
        }
    }

    private void SendFetched(Message.Fetch fetch, LogPosition previous, ImmutableArray<Entry> entries)
    {
        var known = (int)Math.Clamp(fetch.UpTo - fetch.After, 0, entries.Length);
        Ready.ToLeader(fetch.Epoch.Leader, new Message.Fetched(fetch.Epoch, fetch.For, previous, entries[..known]));
    }

    private void SendFetchMissed(Message.Fetch fetch) =>
        Ready.ToLeader(fetch.Epoch.Leader, new Message.FetchMissed(fetch.Epoch, fetch.For, fetch.After));

    /// <summary>
    /// R4: returns true if the message's epoch is the durably promised one. A later epoch must be promised first, and an earlier one is
    /// refused.
    /// </summary>
    private bool Accepts(Message message)
    {
        if (RejectIfUninitialized(message.Epoch)) return false;
        if (message.Epoch == _promised) return IsSettled;
        if (message.Epoch < _promised) Ready.ToLeader(message.Epoch.Leader, new Message.Refused(message.Epoch, _promised));
        return false;
    }

    private void RecordLeaderContact(Epoch epoch)
    {
        _heardEpoch = epoch;
        _heardAt = _clock.Now;
    }

    /// <summary>Validates input from the network: indexes are consecutive, and epochs neither decrease nor exceed the leader's.</summary>
    private static bool IsWellFormed(Message.Replicate replicate)
    {
        var previous = replicate.Previous;
        foreach (var entry in replicate.Entries)
        {
            if (entry.Index != previous.Index.Next || entry.Epoch < previous.Epoch || replicate.Epoch < entry.Epoch) return false;
            previous = entry.Position;
        }

        return true;
    }
}
