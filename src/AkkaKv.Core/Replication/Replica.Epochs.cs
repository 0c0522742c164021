using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <content>How an epoch begins: promises (R1), blank stores (R12), genesis (R15), identity (R17).</content>
public sealed partial class Replica
{
    private readonly Queue<HeldReply> _held = new();
    private readonly ConfigurationMismatchLog _mismatches = new();

    /// <summary>The ticket of the newest promise or identity record.</summary>
    private long _settlesAt;

    private Instant _lastAck;

    /// <summary>The reply that is sent once its records are durable.</summary>
    private enum HeldKind : byte
    {
        Promised,
        Nominated,
        Promoted,
        Acknowledged,
    }

    private bool IsSettled => _rules.IsDurable(_settlesAt, _persisted);

    /// <summary>Records that all records up to <paramref name="ticket"/> are durable, and sends the replies that waited for them.</summary>
    public void OnPersisted(long ticket)
    {
        if (_stopped) return;
        Invariant.Holds(ticket <= _ticket);
        if (ticket <= _persisted) return;
        _persisted = ticket;
        Release();
    }

    private void OnPrepare(Message.Prepare prepare)
    {
        if (RefuseIdentity(prepare.Epoch, prepare.Cluster, prepare.Configuration)) return;
        if (RejectIfUninitialized(prepare.Epoch)) return;
        if (prepare.Epoch < _promised)
        {
            Ready.ToLeader(prepare.Epoch.Leader, new Message.Refused(prepare.Epoch, _promised));
            return;
        }

        if (prepare.Epoch > _promised) Promise(prepare.Epoch);
        else if (IsSettled) SendPromised();
    }

    /// <summary>
    /// R12, hazard H33: another store has replaced this one. A majority has recorded that, so no leader will count this store again.
    /// </summary>
    private void OnReplaced(Message.Replaced replaced)
    {
        if (_mode != StoreMode.Voter || replaced.Store != _store || replaced.Epoch != _promised) return;
        throw new StoreRolledBackException(
            $"The leader of {replaced.Epoch} knows the store {replaced.Known} of this server, which took the place of {_store}: "
            + "an older copy of its files was put back");
    }

    private void Promise(Epoch epoch)
    {
        EnterEpoch(epoch);
        _settlesAt = Persist(new DurableRecord { Kind = DurableRecordKind.Promise, Ticket = ++_ticket, Promised = epoch });
        Hold(HeldKind.Promised, epoch, default);
        Ready.Notices.Add(new Notice.EpochPromised(epoch));
    }

    /// <summary>Discards all volatile state of the previous epoch (R1). The caller persists the promise.</summary>
    private void EnterEpoch(Epoch epoch)
    {
        Invariant.Holds(_promised < epoch);
        _promised = epoch;
        _leases.Reset();
        _verified = _received = _announced = Applied;
        _areDisksFull = null;
        _peers = [];
        _leaderHasQuorum = true;
        _isBarrierCommitted = false;
        _reads.OnEpoch();
        _sender.CloseAll();
    }

    private void SendPromised()
    {
        var sinceAck = _rules.SinceAck(_clock.Now, _lastAck);
        var timestamp = Math.Max(_log.LastTimestamp, _state.Timestamp);
        Ready.ToLeader(
            _promised.Leader,
            new Message.Promised(_promised, _store, _log.Last, timestamp, sinceAck, NewestStores(), _time.Reading, Levels));
    }

    private FeatureLevels Levels => new(_settings.Operations.Level, _state.Level);

    /// <summary>Returns the store registry of the newest barrier in the log, committed or not.</summary>
    private StoreRegistry NewestStores()
    {
        for (var index = _log.Last.Index; Applied < index; index = index.Previous)
        {
            var entry = _log[index];
            if (entry.Kind == EntryKind.Barrier && StoreRegistry.TryDecode(entry.Payload.Span, out var stores)) return stores;
        }

        return _state.Stores;
    }

    private void OnInspect(Message.Inspect inspect)
    {
        if (RefuseIdentity(inspect.Epoch, ClusterId.None, inspect.Configuration)) return;
        if (!IsSettled) return;
        var hearsLeader = LeaderHeard && _promised.Nonce != inspect.Epoch.Nonce;
        Ready.ToLeader(inspect.Epoch.Leader, new Message.Inspected(inspect.Epoch, _mode, _store, _cluster, hearsLeader));
    }

    private void OnNominate(Message.Nominate nominate)
    {
        if (nominate.Store != _store || _mode != StoreMode.Blank || nominate.Cluster == ClusterId.None) return;

        // Two leaders may bootstrap concurrently. The greater nomination wins, and both learn of it.
        if (_cluster.Value.CompareTo(nominate.Cluster.Value) < 0)
        {
            _cluster = nominate.Cluster;
            _settlesAt = PersistIdentity();
        }

        Hold(HeldKind.Nominated, nominate.Epoch, default);
    }

    private void OnPromote(Message.Promote promote)
    {
        if (promote.Store != _store || _cluster == ClusterId.None) return;
        if (_mode == StoreMode.Blank && (promote.Proven || promote.Cluster == _cluster))
        {
            _mode = StoreMode.Voter;
            _cluster = promote.Cluster;
            _settlesAt = PersistIdentity();
            ReplaceState(new KeyValueState(_cluster));
            Ready.Notices.Add(new Notice.ClusterBootstrapped(_cluster));
        }

        if (_mode == StoreMode.Voter) Hold(HeldKind.Promoted, promote.Epoch, default);
    }

    private long PersistIdentity() =>
        Persist(new DurableRecord { Kind = DurableRecordKind.Identity, Ticket = ++_ticket, Mode = _mode, ClusterId = _cluster });

    private void ReplaceState(KeyValueState state)
    {
        _leases.Revoke();
        state.ReplayedUpTo = _state.ReplayedUpTo;
        _state = state;
        _state.Budget = _settings.Budget;
        _state.Operations = _settings.Operations;
        _state.Feed = Changes;
        _localReads.State = state;
        _divergence.OnState(state);
        _reads.OnEpoch();
        Changes?.NotifyReplaced();
    }

    /// <summary>Returns true, and notifies the leader, if it has another configuration or cluster id (rule R17).</summary>
    private bool RefuseIdentity(Epoch epoch, ClusterId cluster, ulong configuration)
    {
        var otherCluster = _mode == StoreMode.Voter && cluster != ClusterId.None && cluster != _cluster;
        if (!otherCluster && configuration == _settings.Configuration) return false;
        Ready.ToLeader(epoch.Leader, new Message.Misconfigured(epoch, _cluster, _settings.Configuration));
        _mismatches.Report(
            Ready.Notices,
            new Notice.ConfigurationRefused(epoch.Leader, _cluster, cluster, _settings.Configuration, configuration),
            _clock.Now);
        return true;
    }

    /// <summary>Returns true, and notifies the leader, if this store may not vote (rule R12).</summary>
    private bool RejectIfUninitialized(Epoch epoch)
    {
        if (_rules.MayVote(_mode)) return false;
        if (IsSettled) Ready.ToLeader(epoch.Leader, new Message.Uninitialized(epoch, _store, _cluster));
        return true;
    }

    private void Hold(HeldKind kind, Epoch epoch, LogIndex upTo)
    {
        _held.Enqueue(new HeldReply(_ticket, kind, epoch, upTo));
        Release();
    }

    /// <summary>
    /// Sends the held replies whose records are durable. A promise or acknowledgement of a past epoch is dropped, because another entry may
    /// have taken the same index since (hazard H22).
    /// </summary>
    private void Release()
    {
        var acknowledge = false;
        while (_held.TryPeek(out var held) && _rules.IsDurable(held.Ticket, _persisted))
        {
            _held.Dequeue();
            switch (held.Kind)
            {
                case HeldKind.Nominated:
                    Ready.ToLeader(held.Epoch.Leader, new Message.Nominated(held.Epoch, _store, _cluster));
                    break;
                case HeldKind.Promoted:
                    Ready.ToLeader(held.Epoch.Leader, new Message.Promoted(held.Epoch, _store, _cluster));
                    break;
                case HeldKind.Promised when held.Epoch == _promised:
                    SendPromised();
                    break;
                case HeldKind.Acknowledged when held.Epoch == _promised:
                    _verified = LogIndex.Max(_verified, held.UpTo);
                    _tracer.OnDurable(_verified);
                    acknowledge = true;
                    break;
                default:
                    break;
            }
        }

        if (!acknowledge) return;
        Acknowledge();
        AdvanceCommit();
    }

    private readonly record struct HeldReply(long Ticket, HeldKind Kind, Epoch Epoch, LogIndex UpTo);
}
