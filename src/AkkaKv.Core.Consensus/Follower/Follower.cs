using System.Collections.Immutable;
using System.Diagnostics;

namespace AkkaKv.Core.Replication;

/// <summary>
/// One server's side of consensus: its promise, its log and its lease. It acknowledges what is durable, and says how far the log is
/// <see cref="Committed"/>. It applies nothing. Its owner calls <see cref="TakeChanges"/> after each input, and acts on the result.
/// </summary>
internal sealed class Follower
{
    private readonly ConsensusSettings _settings;
    private readonly ProtocolRules _rules;
    private readonly IClock _clock;
    private readonly IStateMachine _state;
    private readonly Ready _ready;
    private readonly long _incarnation;
    private readonly FollowerLog _matching;
    private readonly FetchResponder _fetches;
    private readonly WallClockFilter _wall;
    private readonly ClockSkewMonitor _clockSkew = new();
    private FollowerChanges _changes;

    /// <param name="state">The state of the recovered snapshot. It is first used by <see cref="Recover"/>.</param>
    public Follower(
        ConsensusSettings settings, ProtocolRules rules, IClock clock, RecoveredFollower recovered, IStateMachine state, Ready ready)
    {
        Invariant.Holds(settings.Roster.Find(settings.Self) is not null);
        _settings = settings;
        _rules = rules;
        _clock = clock;
        _state = state;
        _ready = ready;
        _incarnation = recovered.Incarnation;
        Time = new ClusterClock(clock);
        _wall = new WallClockFilter(clock, rules.DelayOfClockStep(settings.ClockStepDelay));
        Log = new ReplicaLog(recovered.Snapshot);
        Entries = new LogReloader(settings, ready, Log);
        Tracer = new EntryTracer(settings.Times, clock);
        Leases = new LeaseHolder(rules, settings.Lease, _incarnation);
        Disk = new PersistQueue(settings, rules, clock, ready);
        Contacts = new PeerContacts(settings, clock);
        Election = new ElectionContacts(settings, clock);
        Acceptor = new Acceptor(settings, rules, clock, ready, Disk);
        Rosters = new RosterView(settings, ready, Acceptor);
        Bootstrap = new BootstrapGuard(settings, rules, clock, ready, Acceptor, Rosters, recovered.Origin, recovered.HasDiscardedData);
        Proven = new ProvenMembers(settings, recovered.Proven, rules, ready, clock.Now);
        Claims = new MemberClaims(settings, ready, Acceptor, Rosters, Bootstrap);
        Leader = new LeaderView(settings, rules, clock, Acceptor);
        Watch = new LeaderWatch(settings, rules, clock);
        Repair = new StateRepair(settings);
        _matching = new FollowerLog(rules, Log, state, Disk, Tracer, ready);
        _fetches = new FetchResponder(settings, ready, Acceptor, Log);
        Snapshots = new SnapshotExchange(settings, rules, clock, ready, Acceptor, _matching, Repair);
        Shutdown = new CleanShutdown(settings, ready, Acceptor, Leader, _incarnation);
    }

    public ClusterClock Time { get; }

    public ReplicaLog Log { get; }

    public LogReloader Entries { get; }

    public EntryTracer Tracer { get; }

    public LeaseHolder Leases { get; }

    public PersistQueue Disk { get; }

    public PeerContacts Contacts { get; }

    public ElectionContacts Election { get; }

    public Acceptor Acceptor { get; }

    public RosterView Rosters { get; }

    public BootstrapGuard Bootstrap { get; }

    public ProvenMembers Proven { get; }

    public MemberClaims Claims { get; }

    public LeaderView Leader { get; }

    public LeaderWatch Watch { get; }

    public StateRepair Repair { get; }

    public SnapshotExchange Snapshots { get; }

    public CleanShutdown Shutdown { get; }

    /// <summary>The last entry that is committed, and that <see cref="Entries"/> can hand over now.</summary>
    public LogIndex Committed =>
        Repair.IsFetching ? Applied : LogIndex.Min(_rules.CommitUpTo(Leader.Commit, Matched), Entries.AvailableUpTo(Applied));

    /// <inheritdoc cref="FollowerLog.Received"/>
    public LogIndex Received => _matching.Received;

    /// <summary>
    /// The last entry that may be unloaded. Uncommitted entries are few and about to be applied, except before the leader's barrier is
    /// committed: that may wait for this replica to receive a long log.
    /// </summary>
    public LogIndex Unloadable => Leader.IsBarrierCommitted ? LogIndex.Min(Leader.Commit, _matching.Verified) : _matching.Verified;

    private LogIndex Applied => _matching.Applied;

    /// <summary>The last entry that is known to match the log of the leader: on disk or, with option R, in memory.</summary>
    private LogIndex Matched => _settings.CountReceived ? _matching.Received : _matching.Verified;

    /// <summary>
    /// R19: while a majority continues without this disk, its remaining space is reserved for when it is needed for a quorum.
    /// </summary>
    private bool AcceptsEntries => Disk.Room >= DiskRoom.Low || (Disk.Room == DiskRoom.Short && Leader.AreDisksFull != false);

    /// <summary>Each epoch has one roster, so the leader's is known once an entry of its epoch has been applied.</summary>
    private bool IsRosterCurrent =>
        _state.Applied.Epoch == Acceptor.Promised && (_state.Stores.Roster?.Version ?? 0) == Rosters.Newest.Version && Leader.IsServing;

    private Eligibility Eligibility => Shutdown.HasBegun ? Eligibility.Leaving
        : Disk.Room <= DiskRoom.Short || Repair.IsDiverged ? Eligibility.Impaired
        : _state.Eligibility switch
        {
            Eligibility.Healthy when Leader.OwnCondition != PeerCondition.Healthy => Eligibility.Eligible,
            var ofState => ofState,
        };

    /// <summary>Loads the recovered promise and entries (rule R11). Returns the size of the entries.</summary>
    public long Recover(RecoveredFollower recovered)
    {
        var bytes = recovered.OmittedBytes;
        foreach (var entry in recovered.Entries)
        {
            if (Log.Last.Index < entry.Index.Previous)
            {
                _state.MarkAllPending(entry.Index.Previous);
                Log.AppendUnloaded(entry.Index.Previous, entry.Timestamp);
            }

            _state.MarkPending(entry);
            bytes += entry.EncodedLength;
            Log.Append(entry);
            Log.Unload(_settings.Log.ReplicaTailBytes);
        }

        Acceptor.Recover(recovered);
        Snapshots.OnTaken(recovered.Snapshot);
        return bytes;
    }

    /// <summary>Returns what has changed since the last call.</summary>
    public FollowerChanges TakeChanges()
    {
        var changes = _changes;
        _changes = FollowerChanges.None;
        return changes;
    }

    /// <summary>Returns false if messages from an ordinal are ignored. A store that has yielded ignores all (R15).</summary>
    public bool ListensTo(ReplicaId from) => from.Ordinal < Limits.ReplicasMax && !Shutdown.IsComplete && !Bootstrap.HasYielded;

    /// <summary>Processes a message of the protocol, other than a heartbeat or the reply to a read.</summary>
    public void Step(ReplicaId from, Message message)
    {
        switch (message)
        {
            case Message.Replicate replicate: OnReplicate(replicate); break;
            case Message.Advance advance: OnAdvance(advance); break;
            case Message.Prepare prepare: OnPrepare(prepare); break;
            case Message.Replaced replaced: Acceptor.OnReplaced(replaced); break;
            case Message.Revoke revoke: OnRevoke(revoke); break;
            case Message.StandDown standDown: OnStandDown(standDown); break;
            case Message.Fetch fetch: _fetches.OnFetch(fetch); break;
            case Message.SendSnapshot send: Snapshots.OnSendSnapshot(send); break;
            case Message.RequestSnapshot request: Snapshots.OnRequestSnapshot(from, request); break;
            case Message.SnapshotChunk chunk: OnSnapshotChunk(from, chunk); break;
            case Message.SnapshotAcknowledged acknowledged: Snapshots.Sender.OnAcknowledged(from, acknowledged, _clock.Now); break;
            case Message.Inspect inspect: OnInspect(from, inspect); break;
            case Message.AnnounceRoster announced: Rosters.OnAnnounced(announced); break;
            case Message.ClaimMember claim: OnClaim(claim); break;
            case Message.Nominate nominate: OnNominate(nominate); break;
            case Message.Promote promote: OnPromote(promote); break;
            default: throw new UnreachableException($"{message.GetType().Name} is not for a replica.");
        }
    }

    /// <summary>Processes a heartbeat (R6). Returns true if it is a new one, for which <see cref="Acknowledge"/> must follow.</summary>
    public bool OnHeartbeat(Message.Heartbeat heartbeat, Instant now)
    {
        Bootstrap.OnContact(heartbeat.Cluster, heartbeat.Configuration);
        if (Acceptor.RefuseIdentity(heartbeat.Epoch, heartbeat.Cluster, heartbeat.Configuration)) return false;
        OnLeader(heartbeat.Epoch, heartbeat.Configuration);
        Acceptor.ThrowIfStorageRolledBack(heartbeat, Log.Last);
        if (!Acceptor.Accepts(heartbeat)) return false;
        LearnCommit(heartbeat.Commit);
        if (!Leases.Observe(heartbeat.Sequence, now)) return false;

        Time.Follow(heartbeat.Time);
        Leader.OnHeartbeat(heartbeat, now);
        Watch.OnHeartbeat(heartbeat);
        return true;
    }

    /// <summary>Takes the lease that a new heartbeat grants, and replies to it.</summary>
    public void Acknowledge(Message.Heartbeat heartbeat, in StateReport report, Instant now)
    {
        if (_settings.Reads == ReadMode.Lease && report.AcceptsLease) Leases.Accept(heartbeat.Grant, now);
        var isDiskFull = Disk.Room <= DiskRoom.Short;
        var wall = _wall.Read();
        var lead = Time.Now - wall;
        _clockSkew.Check(Leader.ClockLead!.Value - TimeSpan.FromMicroseconds(lead), _wall.IgnoredStep, now, _ready.Notices);
        ToLeader(new Message.HeartbeatAcknowledged(
            heartbeat.Epoch, heartbeat.Sequence, _matching.Verified, _matching.Received, _incarnation, isDiskFull, wall, _state.Levels)
        {
            ClockLead = lead,
            Checksum = report.Checksum,
            CommandMemoryBytesMax = report.CommandMemoryBytesMax,
            Health = new ReplicaHealth(Disk.Wait, Contacts.Recent),
            Primary = Leader.LastPrimary,
            IsDraining = report.IsDraining,
            AwaitsFirstLevel = report.AwaitsFirstLevel,
        });
        if (report.DeclinesLease && !Leases.IsValid(now)) ToLeader(new Message.DeclineLease(Acceptor.Promised));
    }

    /// <summary>Records that all records up to <paramref name="ticket"/> are durable, and sends the replies that waited for them.</summary>
    public void OnPersisted(long ticket)
    {
        if (Shutdown.IsComplete || !Disk.TryAdvance(ticket)) return;
        Release();
        _matching.ReportIgnored(Acceptor.Promised);
    }

    /// <summary>Receives the result of <see cref="Effect.ReadLog"/>.</summary>
    /// <param name="ticket">The effect's ticket.</param>
    /// <param name="previous">The position before the first entry; unspecified if there is none.</param>
    /// <param name="entries">Consecutive entries; empty if the log no longer has them.</param>
    public void OnLogRead(long ticket, LogPosition previous, ImmutableArray<Entry> entries)
    {
        if (ticket == LogReloader.Ticket) Entries.OnLogRead(entries);
        else _fetches.OnLogRead(ticket, previous, entries);
    }

    /// <summary>Continues after <see cref="SnapshotExchange.TryInstall"/>, once the state has been replaced.</summary>
    public void OnSnapshotInstalled(SnapshotTransfer transfer, LogPosition position, ClusterId? seeded)
    {
        if (seeded is { } cluster)
        {
            EnterEpoch(transfer.Epoch);
            Acceptor.BecomeVoter(cluster);
            Bootstrap.Confirm();
        }

        Verify(position.Index);
        _ready.Notices.Add(seeded is not null ? new Notice.StorageSeeded(position) : new Notice.SnapshotInstalled(position));
    }

    /// <summary>Unloads the entries that wait in too much memory, and reads the next ones back (R11).</summary>
    public void PrepareEntries()
    {
        if (_rules.UnloadsBacklog) Entries.UnloadBacklog(Applied, Unloadable);
        Entries.ReadAhead(Applied);
    }

    /// <summary>Takes in the rosters of the state and of the log.</summary>
    public void UpdateRosters() => Rosters.Update(_state.Stores.Roster, _matching.NewestRegistry().Roster);

    /// <summary>Notes which members the leader has reached at their addresses (R15).</summary>
    public void ObserveMembers(Instant now)
    {
        if (Acceptor.Mode == StoreMode.Voter) Proven.Observe(Rosters.Newest, IsRosterCurrent, Leader.Peers, now);
    }

    /// <summary>Begins a <see cref="CleanShutdown"/>. The lease ends for good.</summary>
    public void BeginShutdown(Instant now)
    {
        Shutdown.Begin(Rosters.Newest.Voters, now);
        Leases.Close();
    }

    /// <summary>Ends the lease and the outgoing snapshots of a state that must not be served.</summary>
    public void StopServing()
    {
        Leases.Revoke();
        Snapshots.Sender.CloseAll();
    }

    /// <summary>Sends a message to the leader of the epoch that it names.</summary>
    public void ToLeader(Message message) => _ready.ToLeader(message.Epoch.Leader, message);

    // Starting an epoch (R1, R15).

    private void OnClaim(Message.ClaimMember claim)
    {
        if (Bootstrap.OnClaim(claim)) _changes |= FollowerChanges.Yielded;
    }

    private void OnPrepare(Message.Prepare prepare)
    {
        Bootstrap.OnContact(prepare.Cluster, prepare.Configuration);
        if (Acceptor.RefuseIdentity(prepare.Epoch, prepare.Cluster, prepare.Configuration)) return;
        OnLeader(prepare.Epoch, prepare.Configuration);
        if (Acceptor.RejectIfUninitialized(prepare.Epoch)) return;
        if (prepare.Epoch < Acceptor.Promised)
        {
            Acceptor.Refuse(prepare.Epoch);
            return;
        }

        if (prepare.Epoch == Acceptor.Promised)
        {
            if (Acceptor.IsSettled) SendPromised();
            else if (Disk.Wait >= _settings.Lease) ToLeader(new Message.PromiseDelayed(prepare.Epoch, Disk.Wait));
            return;
        }

        EnterEpoch(prepare.Epoch);
        Hold(HeldKind.Promised, prepare.Epoch, default);
        _ready.Notices.Add(new Notice.EpochPromised(prepare.Epoch));
    }

    private void OnLeader(Epoch epoch, ulong configuration)
    {
        Election.OnLeader(epoch.Leader);
        Rosters.OnLeader(configuration);
        if (!Rosters.LacksRoster) Bootstrap.OnLeader();
    }

    /// <summary>Promises an epoch, and discards all volatile state of the previous one (R1).</summary>
    private void EnterEpoch(Epoch epoch)
    {
        Acceptor.Promise(epoch);
        Leases.Reset();
        _matching.OnEpoch();
        Leader.OnEpoch(Applied);
        _changes |= FollowerChanges.EpochEntered;
        Snapshots.Sender.CloseAll();
    }

    private void SendPromised()
    {
        var sinceAck = _rules.SinceAck(_clock.Now, Leader.LastAck);
        var timestamp = Math.Max(Log.LastTimestamp, _state.Timestamp);
        var (epoch, registry) = (Acceptor.Promised, _matching.NewestRegistry());
        var clocks = Time.ReadWith(_wall.Read());
        ToLeader(new Message.Promised(epoch, Acceptor.Storage, Log.Last, timestamp, sinceAck, registry, clocks, _state.Levels));
    }

    /// <summary>R29: a replica with a stalled disk abstains, because a takeover could not use its promise.</summary>
    private void OnInspect(ReplicaId from, Message.Inspect inspect)
    {
        if (from != _settings.Self) Rosters.OnInspect(from, inspect);
        Bootstrap.OnContact(inspect.Cluster, inspect.Configuration);
        if (Acceptor.RefuseIdentity(inspect.Epoch, inspect.Cluster, inspect.Configuration)) return;
        Election.OnInspect(from, inspect.Cluster);
        if (!Acceptor.IsSettled || Disk.IsStalled) return;
        var election = new ElectionStatus(Acceptor.Promised, Watch.TimeoutLeft, Eligibility, Leader.IsStandby)
        {
            Roster = Rosters.Newest,
            CommittedVersion = Rosters.Committed.Version,
            LacksRoster = Rosters.LacksRoster,
        };
        var isLed = election.TimeoutLeft > TimeSpan.Zero;
        ToLeader(new Message.Inspected(inspect.Epoch, Acceptor.Mode, Acceptor.Storage, Acceptor.Cluster, isLed)
        {
            Election = election,
            DeclinesBootstrap = Acceptor.Mode == StoreMode.Blank && !Bootstrap.Consents,
        });
    }

    private void OnNominate(Message.Nominate nominate)
    {
        if (!Bootstrap.Consents || !Acceptor.TryNominate(nominate)) return;
        Bootstrap.OnNominated();
        Hold(HeldKind.Nominated, nominate.Epoch, default);
    }

    private void OnPromote(Message.Promote promote)
    {
        if (promote.Storage != Acceptor.Storage || Acceptor.Cluster == ClusterId.None) return;
        if (Acceptor.Mode == StoreMode.Blank && (promote.Proven || (promote.Cluster == Acceptor.Cluster && Bootstrap.Consents)))
        {
            Acceptor.BecomeVoter(promote.Cluster);
            _changes |= FollowerChanges.Bootstrapped;
            _ready.Notices.Add(new Notice.ClusterBootstrapped(Acceptor.Cluster));
        }

        if (Acceptor.Mode == StoreMode.Voter) Hold(HeldKind.Promoted, promote.Epoch, default);
    }

    // Following the leader (R4, R6, R10, R16).

    private void OnReplicate(Message.Replicate replicate)
    {
        if (!Acceptor.Accepts(replicate) || !FollowerLog.IsWellFormed(replicate)) return;
        Leader.OnContact();
        var last = replicate.Previous.Index + replicate.Entries.Length;
        if (Log.Last.Index < last && (!AcceptsEntries || _matching.TryIgnore(last))) return;
        if (!_matching.Matches(replicate.Previous))
        {
            var hint = _matching.HintFor(replicate.Previous);
            ToLeader(new Message.Diverged(replicate.Epoch, replicate.Previous.Index, hint));
            return;
        }

        foreach (var entry in replicate.Entries) _matching.Append(entry);
        Verify(LogIndex.Max(last, Applied));
        LearnCommit(replicate.Commit);
    }

    private void OnAdvance(Message.Advance advance)
    {
        if (!Acceptor.Accepts(advance)) return;
        LearnCommit(advance.Commit);
    }

    private void LearnCommit(LogIndex commit)
    {
        Leader.OnCommit(commit);
        _changes |= FollowerChanges.CommitAdvanced;
    }

    private void OnRevoke(Message.Revoke revoke)
    {
        if (!Acceptor.Accepts(revoke)) return;
        Leases.Revoke();
        ToLeader(new Message.Revoked(Acceptor.Promised, revoke.Revocation));
    }

    private void OnStandDown(Message.StandDown standDown)
    {
        if (!Acceptor.Accepts(standDown)) return;
        Leases.RevokeForEpoch();
        Leader.OnStandDown();
        Watch.OnStandDown();
        _ready.ToLeader(_settings.Self, standDown);
    }

    private void OnSnapshotChunk(ReplicaId from, Message.SnapshotChunk chunk)
    {
        if (!_rules.AcceptsSnapshot(Rosters.LacksRoster)) return;
        if (Snapshots.OnChunk(from, chunk)) Verify(LogIndex.Max(chunk.Position.Index, Applied));
    }

    /// <summary>
    /// Records that the log matches the leader's up to <paramref name="upTo"/>, and acknowledges that once all pending records are durable.
    /// </summary>
    private void Verify(LogIndex upTo)
    {
        _matching.OnReceived(upTo);
        if (_settings.CountReceived && Acceptor.IsSettled && !Disk.IsDurable(Disk.LastTicket)) AcknowledgeEntries();
        Hold(HeldKind.Acknowledged, Acceptor.Promised, upTo);
    }

    private void AcknowledgeEntries() =>
        ToLeader(new Message.Acknowledged(Acceptor.Promised, _matching.Verified, _matching.Received, _incarnation));

    private void Hold(HeldKind kind, Epoch epoch, LogIndex upTo)
    {
        Disk.Hold(kind, epoch, upTo);
        Release();
    }

    /// <summary>
    /// Sends the held replies whose records are durable. A promise or acknowledgement of a past epoch is dropped, because another entry may
    /// have taken the same index since (hazard H22).
    /// </summary>
    private void Release()
    {
        var acknowledge = false;
        while (Disk.TryRelease(out var held))
        {
            switch (held.Kind)
            {
                case HeldKind.Nominated:
                    ToLeader(new Message.Nominated(held.Epoch, Acceptor.Storage, Acceptor.Cluster));
                    break;
                case HeldKind.Promoted:
                    ToLeader(new Message.Promoted(held.Epoch, Acceptor.Storage, Acceptor.Cluster));
                    break;
                case HeldKind.Promised when held.Epoch == Acceptor.Promised:
                    Watch.OnPromised();
                    SendPromised();
                    break;
                case HeldKind.Acknowledged when held.Epoch == Acceptor.Promised:
                    _matching.OnDurable(held.UpTo);
                    acknowledge = true;
                    break;
                default:
                    break;
            }
        }

        if (!acknowledge) return;
        AcknowledgeEntries();
        _changes |= FollowerChanges.CommitAdvanced;
    }
}
