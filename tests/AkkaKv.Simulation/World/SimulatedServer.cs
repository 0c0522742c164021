using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.Tiering;
using AkkaKv.Storage;

namespace AkkaKv.Simulation.World;

/// <summary>
/// One server: the real replica, the real leader, and the real storage on a simulated disk. It takes the role of the product's
/// actors: it delivers messages, flushes, executes the resulting work and runs timers. It can crash and restart at any time.
/// </summary>
internal sealed partial class SimulatedServer
{
    private readonly BacklogCheck _backlog = new();
    private readonly SimulatedCluster _cluster;
    private readonly Prng _random;
    private readonly List<(Outgoing Message, long Generation)> _held = [];
    private Mailbox _replicaMailbox = new();
    private Mailbox _leaderMailbox = new();
    private double _pauseMilliseconds;
    private bool _writesBeforePause;
    private bool _isLeaving;
    private int _sendsBeforePause;

    public SimulatedServer(SimulatedCluster cluster, ReplicaId id, Prng random, Prng tiering)
    {
        _cluster = cluster;
        _random = random;
        Id = id;
        Clock = new SimulatedClock(cluster.Timeline, (1 + random.Next(1_000_000)) * 1_000_000_000L, (random.Next(5_000) - 2_500) / 50);
        Disk = new SimulatedFileSystem(random.NextBits());
        Membership = new ServerMembership(id, cluster.Roster, random);
        Tiering = new ServerTiering(cluster, this, tiering);
        Changes = new ChangeFeed { Subscribers = new PublishRecorder(cluster.Checks.Reference.Published) };
    }

    public ReplicaId Id { get; }

    public SimulatedClock Clock { get; }

    public ServerTiering Tiering { get; }

    public ServerMembership Membership { get; private set; }

    /// <summary>The highest epoch that any storage on this machine has promised.</summary>
    public Epoch HighestPromise { get; private set; }

    /// <summary>The change feed. It outlives the process, like a client that reconnects.</summary>
    public ChangeFeed Changes { get; }

    /// <summary>Incremented at each start and each exit, so that events scheduled by an earlier process are ignored.</summary>
    public int Generation { get; private set; }

    /// <summary>The commands that the running process supports.</summary>
    public OperationSet Software { get; private set; } = OperationSet.Supported;

    /// <summary>Whether the server runs the next version from its next start on.</summary>
    public bool IsUpgraded { get; private set; }

    /// <summary>See <see cref="ConsensusSettings.Build"/>. It takes effect at the next start.</summary>
    public ulong Build { get; set; } = 1;

    /// <summary>See <see cref="ConsensusSettings.RepairAcrossBuilds"/>. It takes effect at the next start.</summary>
    public bool RepairsAcrossBuilds { get; set; }

    /// <summary>The heap of the running process.</summary>
    public HeapTable Heap { get; private set; } = new();

    public bool IsUp => Replica is not null;

    public bool IsPaused { get; private set; }

    public Replica? Replica { get; private set; }

    public LeaderInstance? Leader { get; private set; }

    public bool HostsSingleton { get; private set; }

    /// <summary>The last commit of the current leader instance that the checkers have seen.</summary>
    public LogPosition LeaderCommitSeen { get; set; }

    private Timeline Timeline => _cluster.Timeline;

    /// <summary>Queues a message, and releases one reference to it when it has been processed.</summary>
    public void Deliver(ReplicaId from, Part part, Message message)
    {
        if (Replica is not { } replica || (from != Id && !Membership.Knows(from))) return;
        if (part == Part.Replica)
        {
            PostToReplica(() =>
            {
                replica.Step(from, message);
                message.Release();
            });
        }
        else
        {
            PostToLeader(leader =>
            {
                leader.Step(from, message);
                message.Release();
            });
        }
    }

    /// <summary>Queues an action for the replica's thread.</summary>
    public void PostToReplica(Action action)
    {
        _replicaMailbox.Post(action);
        Schedule(_replicaMailbox, ProcessReplica);
    }

    /// <summary>Starts the dormant leader. A scenario does that itself, so that it decides when the leader changes.</summary>
    public void StartLeader()
    {
        if (!IsUp || _isLeaving || Leader is not null) return;
        var leader = LeaderStore.NewLeader(
            _cluster.SettingsOf(Id), _cluster.NextNonce(), new ClusterId(_random.NextGuid()), Clock, _cluster.RulesFor(Clock.Now));
        Leader = leader;
        LeaderCommitSeen = default;
        _leaderMailbox = new Mailbox();
        _cluster.Trace.Log($"{Id} starts a leader");
        Schedule(_leaderMailbox, ProcessLeader);
    }

    public void SetSingleton(bool isHere)
    {
        if (Leader is null || HostsSingleton == isHere) return;
        HostsSingleton = isHere;
        _cluster.Trace.Log($"the singleton {(isHere ? "starts" : "stops")} at {Id}");
        PostToLeader(leader => leader.OnSingleton(isHere));
    }

    /// <summary>Makes a dormant leader take over without a pre-vote, as if the current leader had handed over to it.</summary>
    public void ForceTakeover() => PostToLeader(leader => leader.Step(Id, new Message.HandOver(Memory!.Promised)));

    /// <summary>Stops the leader, either cleanly or as if its actor had died.</summary>
    public void StopLeader(bool cleanly)
    {
        if (Leader is not { } leader || IsPaused) return;
        _cluster.Trace.Log($"{Id} stops its leader{(cleanly ? " cleanly" : "")}");
        if (cleanly)
        {
            leader.StandDown();
            SendAll(leader.Ready);
        }

        (Leader, HostsSingleton) = (null, false);
    }

    /// <summary>
    /// Pauses the process during its next step: before it writes to disk, before it sends messages, or after it has sent some.
    /// </summary>
    public void PauseSoon(double milliseconds) => _pauseMilliseconds = milliseconds;

    /// <summary>Pauses the process, as SIGSTOP does, until <see cref="Resume"/>.</summary>
    public void Pause()
    {
        if (!IsUp) return;
        IsPaused = true;
        _cluster.Trace.Log($"{Id} is paused");
    }

    /// <summary>Resumes a paused process.</summary>
    public void Resume()
    {
        IsPaused = false;
        foreach (var (message, generation) in _held)
            if (generation == Generation) _cluster.Network.Send(Id, message);
        _held.Clear();
        StartWriting();
        _replicaMailbox.TickDue = _leaderMailbox.TickDue = true;
        Schedule(_replicaMailbox, ProcessReplica);
        Schedule(_leaderMailbox, ProcessLeader);
    }

    /// <summary>Restarts the server with the next version of the software.</summary>
    public void Upgrade(bool cleanly)
    {
        IsUpgraded = true;
        _cluster.Trace.Log($"{Id} is upgraded");
        if (cleanly && IsUp && !IsPaused) StopCleanly();
        else Kill();
    }

    /// <summary>Wipes the machine, and starts it as the member that a roster names for its ordinal.</summary>
    public void Join(Roster roster)
    {
        LoseDisk();
        Rejoin(roster);
    }

    /// <summary>Restarts the server with a fresh hint.</summary>
    public void Rejoin(Roster roster)
    {
        Kill();
        Membership = new ServerMembership(Id, roster, _random);
        _cluster.Trace.Log($"{Id} joins as server {Membership.Self!.Id} of {roster}");
        Start();
    }

    /// <summary>Shuts the process down cleanly (rule R16).</summary>
    public void StopCleanly()
    {
        if (Replica is not { } replica || IsPaused || _isLeaving) return;
        StopLeader(cleanly: true);
        _isLeaving = true;
        _cluster.Trace.Log($"{Id} stops cleanly");
        var generation = Generation;
        Timeline.After(Timeline.Milliseconds(_random.NextDouble() * 20), () =>
        {
            if (generation == Generation) PostToReplica(replica.Stop);
        });
    }

    /// <summary>A removed server answers its clients before it stops.</summary>
    private void StopWhenRunning(int generation) => Timeline.After(Timeline.Milliseconds(_random.Next(300)), () =>
    {
        if (generation != Generation) return;
        if (IsPaused) StopWhenRunning(generation);
        else StopCleanly();
    });

    private void FinishStopping()
    {
        _cluster.Trace.Log($"{Id} has stopped");
        FinishWriting();
        FinishWriting(); // Writes the records that arrived during the first batch.
        if (!IsUp) return;
        Disk.Kill();
        EndProcess();
    }

    private void PostToLeader(Action<LeaderInstance> action)
    {
        if (Leader is not { } leader) return;
        _leaderMailbox.Post(() => action(leader));
        Schedule(_leaderMailbox, ProcessLeader);
    }

    private void Schedule(Mailbox mailbox, Action process)
    {
        if (mailbox.IsScheduled || IsPaused) return;
        mailbox.IsScheduled = true;
        var generation = Generation;
        Timeline.After(Timeline.Milliseconds(0.005 + (_random.NextDouble() * 0.05)), () =>
        {
            mailbox.IsScheduled = false;
            if (generation == Generation && !IsPaused && (mailbox == _replicaMailbox || mailbox == _leaderMailbox)) process();
        });
    }

    private void ProcessReplica()
    {
        var replica = Replica!;
        try
        {
            Tiering.IsOnReplicaThread = true;
            _replicaMailbox.Drain();
        }
        catch (StorageRolledBackException found)
        {
            RefuseDisk(found);
            return;
        }
        catch (TieringRequiredException found)
        {
            Tiering.FixedMode = TieringMode.DropsSome; // The operator follows the message.
            Die($"exits: {found.Message}", static disk => disk.Kill());
            return;
        }
        catch (SoftwareTooOldException found)
        {
            throw new SafetyViolationException($"R22: {Id} received data of an unsupported feature level: {found.Message}", found);
        }
        finally
        {
            Tiering.IsOnReplicaThread = false;
        }

        if (Replica != replica) return;
        _cluster.Search?.BeforeReplicaStep(this);
        Tiering.IsOnReplicaThread = true;
        if (_replicaMailbox.TickDue) replica.Tick();
        else replica.Flush();
        Tiering.AfterReplicaStep(replica);
        Tiering.IsOnReplicaThread = false;
        _backlog.Check(Id, replica, _cluster.Plan);
        _replicaMailbox.TickDue = false;
        Wake(_replicaMailbox, replica.NextWake, ProcessReplica);
        MaybePause();
        ExecuteReady(replica.Ready);
        _cluster.OnReplicaStep(this);
        if (Replica != replica) return;
        if (replica.HasStopped && !IsPaused) FinishStopping();
        else ConsiderSnapshot(replica);
    }

    private void ProcessLeader()
    {
        if (Leader is not { } leader) return;
        _leaderMailbox.Drain();
        if (Leader != leader) return;
        if (_leaderMailbox.TickDue) leader.Tick();
        else leader.Flush();
        _leaderMailbox.TickDue = false;
        Wake(_leaderMailbox, leader.NextWake, ProcessLeader);
        _cluster.Checks.OnLeaderStep(this, leader);
        MaybePause();
        SendAll(leader.Ready);
    }

    private void Wake(Mailbox mailbox, Instant instant, Action process)
    {
        var at = Clock.TrueTimeOf(instant);
        if (at >= mailbox.WakeAt && mailbox.WakeAt > Timeline.Now) return;
        mailbox.WakeAt = at;
        var generation = Generation;
        Timeline.At(at, () =>
        {
            if (generation != Generation || mailbox.WakeAt != at) return;
            mailbox.WakeAt = long.MaxValue;
            mailbox.TickDue = true;
            Schedule(mailbox, process);
        });
    }

    private void MaybePause()
    {
        if (_pauseMilliseconds == 0) return;
        IsPaused = true;
        _writesBeforePause = _random.Chance(0.5);
        _sendsBeforePause = _random.Chance(0.5) ? _random.Next(4) : 0;
        _cluster.Trace.Log($"{Id} is paused for {_pauseMilliseconds:F0} ms");
        var generation = Generation;
        Timeline.After(Timeline.Milliseconds(_pauseMilliseconds), () =>
        {
            if (generation == Generation) Resume();
        });
        _pauseMilliseconds = 0;
    }

    private void ExecuteReady(Ready ready)
    {
        foreach (var original in ready.Persist)
        {
            var record = MirrorLog.WithOwnPayload(original);
            _cluster.Checks.OnRecord(this, record);
            if (record.Kind == DurableRecordKind.Promise)
            {
                _cluster.PromisedBefore[(_storage!.Identity.StoreId, record.Promised)] = Memory!.Promised;
                if (HighestPromise < record.Promised) HighestPromise = record.Promised;
            }

            Memory!.Apply(record);
            _waiting.Add(original);
        }

        if (ready.Persist.Count > 0 && (!IsPaused || _writesBeforePause)) StartWriting();
        foreach (var effect in ready.Effects) ScheduleEffect(effect);
        SendAll(ready);
    }

    private void SendAll(Ready ready)
    {
        foreach (var sent in ready.Send) _cluster.Corruption.OnSend(this, sent.Message);
        foreach (var notice in ready.Notices)
        {
            _cluster.Trace.Log($"{Id} reports {notice}");
            _cluster.Checks.OnNotice(notice);
            _cluster.Corruption.OnNotice(this, notice);
            _cluster.Availability?.OnNotice(this, notice);
            if (notice is Notice.RosterChanged changed) Membership.OnChanged(changed);
            if (notice is Notice.OriginChanged origin) OriginFile.Write(Disk, _storage!.Identity.StoreId, origin.Origin);
            if (notice is Notice.ProofChanged proof && _cluster.Plan.Bootstrap is not null) ProofFile.Write(Disk, proof.Members);
            if (notice is Notice.Removed) StopWhenRunning(Generation);
        }

        foreach (var sent in ready.Send)
        {
            _cluster.Checks.OnSend(this, sent.Message);
            _cluster.Availability?.OnSend(this, sent);
            _cluster.OnSent(Id, sent);
            if (sent.To != Id && !Membership.Knows(sent.To)) continue;
            if (IsPaused && --_sendsBeforePause < 0) _held.Add((sent, Generation));
            else _cluster.Network.Send(Id, sent);
        }

        ready.Clear();
    }

    private void EndProcess()
    {
        Generation++;
        Replica = null;
        (Leader, HostsSingleton) = (null, false);
        IsPaused = false;
        _isLeaving = false;
        _pauseMilliseconds = 0;
        _held.Clear();
        _replicaMailbox = new Mailbox();
        _leaderMailbox = new Mailbox();
        ClearProcessState();
        _cluster.OnDied(this);
    }
}
