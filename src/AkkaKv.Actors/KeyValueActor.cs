using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Akka.Actor;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Storage;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Storage.Snapshots;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Actors;

/// <summary>
/// One server's replica. Turns messages into calls on the pure <see cref="Replica"/>, and executes the resulting disk writes, messages and
/// background tasks. All protocol decisions are made by <see cref="Replica"/>.
/// </summary>
internal sealed class KeyValueActor : ReplicationShell
{
    private readonly SnapshotSchedule _schedule;
    private readonly RosterFollower _rosters;
    private readonly List<Effect.OpenSnapshot> _waitingForSnapshot = [];

    /// <summary>The last claim that has arrived while the storage was being recovered.</summary>
    private Claim? _earlyClaim;
    private EraseDeleted? _earlyErasure;

    // Null until the storage is recovered.
    private Replica? _replica;
    private ReplicaStorage? _storage;
    private LogWriter? _writer;
    private SnapshotFiles? _snapshots;
    private OwnSnapshots? _own;
    private SnapshotTransfer? _lastRejectedTransfer;
    private IActorRef? _stopRequester;
    private DiskRoom _room = DiskRoom.Enough;
    private bool _stopped;

    /// <summary>Use <see cref="Props"/>. The constructor is public only because Akka.NET requires it.</summary>
    public KeyValueActor(ReplicaOptions options)
        : base(options, Part.Replica)
    {
        _schedule = new SnapshotSchedule(options.SnapshotAfter, SelfId, options.Peers.Roster.Ordinals, options.Clock);
        _rosters = new RosterFollower(options, Peers, Log);
    }

    /// <summary>
    /// Stops the replica gracefully: it gives up its lease and notifies the leader, or the next leader if there is none (rule R16). The
    /// reply is <see cref="Done"/>.
    /// </summary>
    public sealed record Stop
    {
        public static readonly Stop Instance = new();

        /// <summary>The replica has stopped and sends no further messages.</summary>
        public sealed record Done;
    }

    public static Props Props(ReplicaOptions options) =>
        Akka.Actor.Props.Create(() => new KeyValueActor(options)).WithDispatcher(ReplicationThread.Dispatcher);

    /// <inheritdoc/>
    protected override void PreStart()
    {
        Peers.SetLocal(Part.Replica, Self);
        try
        {
            Peers.Listen();
        }
        catch (SocketException taken)
        {
            var own = Options.Peers[SelfId]!;
            var host = Options.BindHost ?? own.Host;
            Fail(new IOException($"The stream port {host}:{own.StreamPort} cannot be used: {taken.Message}", taken));
            return;
        }

        var settings = Options.Replication with { ListeningSince = Options.Clock.Now };
        Options.Storage.Take((storage, recovered) => CreateReplica(settings, storage, recovered))
            .PipeTo(Self, success: recovered => recovered, failure: failure => new Failed(failure));
    }

    /// <inheritdoc/>
    protected override void PostStop()
    {
        Options.View.Clear();
        if (_writer is not null)
            Options.Storage.Watch?.Stop(); // The writer may be waiting for lost files.
        _writer?.Dispose();
        Options.Replication.Heap.Report(HeapShare.OldVersions, 0); // The readers of this state are never measured again.
    }

    private protected override void Handle(object message)
    {
        if (_replica is null || _stopped)
            HandleWithoutReplica(message);
        else
            HandleWithReplica(_replica, message);
    }

    private void HandleWithReplica(Replica replica, object message)
    {
        switch (message)
        {
            case ClientRequest request:
                replica.Submit(request);
                break;
            case ClientRead read:
                replica.Read(read);
                break;
            case PeerMessage peer:
                replica.Step(peer.From, peer.Message);
                peer.Message.Release();
                break;
            case Flush:
                replica.Flush();
                ExecuteReady(replica);
                return;
            case Persisted persisted:
                replica.OnPersisted(persisted.Ticket);
                break;
            case Tick:
                replica.Tick();
                ExecuteReady(replica);
                return;
            case Stop:
                OnStop(replica);
                return;
            default:
                if (!TryHandleInfrequent(replica, message))
                    Unhandled(message);
                break;
        }

        RequestFlush();
    }

    private bool TryHandleInfrequent(Replica replica, object message)
    {
        switch (message)
        {
            case KillScripts kill:
                replica.Kill(kill);
                return true;
            case CompactLog compaction:
                _own!.Compact(replica.State.AppliedIndex, compaction.Requests);
                return true;
            case EraseDeleted erasure:
                _own!.Erase(replica, erasure.Requests);
                return true;
            case ChangeMembers change:
                replica.ChangeMembers(change);
                return true;
            case Claim claim:
                replica.OnClaim(claim);
                return true;
            case JoinAttempted attempt:
                replica.OnJoinProblem(attempt.Problem);
                return true;
            case InitStore init:
                OnInit(replica, init);
                return true;
            case LogRead read:
                replica.OnLogRead(read.Ticket, read.Previous, read.Entries);
                return true;
            case DiskSpaceChanged change:
                NoticeLog.WriteDiskSpace(Log, before: _room, change.Value);
                _room = change.Value;
                _schedule.OnDiskSpaceChanged(change.Value);
                ReportRoom(replica);
                return true;
            case TransferDamaged damaged:
                _own!.OnDamage(damaged.Damage);
                replica.OnSnapshotUnreadable(damaged.Transfer);
                return true;
            case SnapshotRejected refused:
                // The sender retries the transfer, so log each transfer only once.
                if (_lastRejectedTransfer != refused.Transfer)
                    NoticeLog.WriteSnapshotRejection(Log, Options.Peers.Roster, refused.Transfer.Peer, refused.Reason);
                _lastRejectedTransfer = refused.Transfer;
                replica.OnSnapshotFailed(refused.Transfer);
                return true;
            case Checkpointed checkpointed:
                replica.OnSnapshotTaken(checkpointed.Position);
                OpenRequestedSnapshots();
                _own!.ReportCompaction();
                return true;
            case ReplicaCallback step:
                step.Apply(replica);
                return true;
            case Failed failed:
                Fail(failed.Failure);
                return true;
            default:
                return false;
        }
    }

    private void HandleWithoutReplica(object message)
    {
        switch (message)
        {
            case RecoveryResult recovered:
                OnRecovered(recovered);
                break;
            case Failed failed:
                Fail(failed.Failure);
                break;
            case ClientRequest request:
                request.Sink.OnReply(new ClientReply(ReplyStatus.Loading, default));
                break;
            case ClientRead read:
                read.Sink.OnRefused(ReplyStatus.Loading);
                break;
            case ChangeMembers change:
                change.Done("this server is not ready");
                break;
            case InitStore init:
                init.Done("this server is starting or stopping");
                break;
            case Claim claim:
                _earlyClaim = claim;
                break;
            case EraseDeleted erasure:
                _earlyErasure = erasure;
                break;
            case CompactLog compaction:
                compaction.Requests.Complete(compaction.Requests.Requested); // Nothing is applied beyond the snapshot.
                break;
            case Stop:
                _stopped = true;
                Sender.Tell(new Stop.Done());
                break;
            default:
                // Peer messages are dropped while there is no replica. Peers retransmit the ones that matter.
                break;
        }
    }

    private Replica CreateReplica(ReplicationSettings settings, ReplicaStorage storage, RecoveredReplica recovered) =>
        new(settings, recovered, RandomNonce(), Options.Clock)
        {
            Changes = Options.View.Changes,
            Log = storage.Log,
            Disk = storage.Checkpoints,
        };

    private void OnRecovered(RecoveryResult recovered)
    {
        if (_stopped)
            return;

        var (storage, state) = (recovered.Storage, recovered.Replica.State);
        if (storage.DiscardedInto is { } folder)
            Log.Warning("Moved damaged data to {0}. This server is now empty", folder);
        Log.Info(
            "Recovered {0} keys from the snapshot at entry {1}, and {2} later log entries, in {3:F0} ms",
            state.Count, state.AppliedIndex, state.LastLogIndex - state.AppliedIndex, recovered.Duration.TotalMilliseconds);
        _storage = storage;
        _writer = recovered.StartWriter(new LogWriterRelay(Self, Log, Options.OnFatal));
        var self = Self;
        Options.View.LostFiles = null;
        Options.Storage.Watch?.Start(lost => OnLostFiles(lost, self));
        long? snapshotLength = storage.Log.Base == LogPosition.Start ? null : storage.SnapshotSize.Bytes;
        _schedule.OnRecovered(storage.Log.Base.Index, snapshotLength, recovered.Replica.RecoveredBytes, state.LastLogIndex);
        _snapshots = recovered.Snapshots;
        var triggers = new CheckpointTriggers(storage, state, Options.Clock);
        _own = new OwnSnapshots(Options, _schedule, triggers, storage, _writer, _snapshots, Self, Log);
        _replica = recovered.Replica;
        if (_earlyClaim is not null)
            _replica.OnClaim(_earlyClaim);
        if (_earlyErasure is not null)
            _own.Erase(_replica, _earlyErasure.Requests);
        Options.View.Set(_replica, _writer, new StorageMeter(storage, state.AppliedIndex));
        _replica.Flush();
        ExecuteReady(_replica);
    }

    /// <summary>Runs on the thread that has checked the directory.</summary>
    private void OnLostFiles(LostFiles? lost, IActorRef self)
    {
        Options.View.LostFiles = lost;
        if (lost is null)
            Log.Warning("The data directory is complete again, and this server continues. Find out what has removed its files");
        else
            Log.Error("This server acknowledges nothing, because {0}. {1}", lost.Cause, lost.Advice);
        self.Tell(new ReplicaCallback(ReportRoom), ActorRefs.NoSender);
    }

    /// <summary>A server that waits for its files acts as on a full disk: it takes no entries, which would hold up its reads.</summary>
    private void ReportRoom(Replica replica) =>
        replica.OnDiskSpace(Options.View.LostFiles is { NeedsOperator: true } ? DiskRoom.None : _room);

    /// <summary>The reply waits for the origin file, so that a store that the operator has confirmed stays so after a restart.</summary>
    private void OnInit(Replica replica, InitStore init)
    {
        var refusal = replica.Init(init.IsForced);
        ExecuteReady(replica);
        Options.Storage.Origins.Attempted.ContinueWith(_ => init.Done(refusal), TaskScheduler.Default);
    }

    private void OnStop(Replica replica)
    {
        _stopRequester = Sender;
        Options.View.Clear();
        replica.Stop();
        ExecuteReady(replica);
    }

    /// <summary>Executes the work that the replica has queued. All I/O starts here.</summary>
    private void ExecuteReady(Replica replica)
    {
        replica.IsDraining = Options.View.IsDraining;
        var ready = replica.Ready;
        if (!ready.IsEmpty)
        {
            if (ready.Persist.Count > 0)
                _writer!.Enqueue(CollectionsMarshal.AsSpan(ready.Persist));
            if (_rosters.TryFollow(ready.Notices))
                _schedule.Members = Options.Peers.Roster.Ordinals;
            if (ready.Notices.FindLast(static notice => notice is Notice.OriginChanged) is Notice.OriginChanged changed)
                Options.Storage.Origins.Write(changed.Origin, Log);
            if (ready.Notices.FindLast(static notice => notice is Notice.ProofChanged) is Notice.ProofChanged proof)
                Options.Storage.Proofs.Write(proof.Members, Log);
            Send(ready.Send);
            foreach (var effect in ready.Effects)
                Start(effect);
            NoticeLog.Write(Log, Options.Peers.Roster, ready.Notices);
            _schedule.Count(ready.Persist, replica.State.WorkDone);
            ready.Clear();
        }

        if (_stopRequester is not null)
        {
            if (replica.HasStopped)
            {
                _stopped = true;
                _stopRequester.Tell(new Stop.Done());
            }
        }
        else if (!replica.State.IsMetadataOnly && !replica.IsExecutingLargeWork && Options.View.LostFiles is null)
        {
            _own!.Consider(replica);
        }

        if (!replica.IsExecutingLargeWork)
            Options.BetweenEntries?.Invoke(replica.State);
        BufferPool.LimitBytes = Options.Replication.Log.PooledBytes;
        LogMemory.Bytes = replica.LogBytes + Peers.QueuedBytesBeside(replica.State.AppliedIndex) + BufferPool.Bytes;
        if (replica.MustFlushAgain)
            RequestFlushAfterOthers();
        TickAt(replica.NextWake);
    }

    private void Start(Effect effect)
    {
        var (work, storage) = (_snapshots!, _storage!);
        switch (effect)
        {
            case Effect.ReadLog e:
                Run(() => LogRead.From(storage, e), read => read);
                break;
            case Effect.OpenSnapshot e:
                _own!.OnSending(e.Transfer);
                OpenSnapshot(e);
                break;
            case Effect.ReadSnapshot e:
                RunOutgoing(e.Transfer, () => work.Read(e.Transfer, e.Offset, e.Length), bytes => new ReplicaCallback(
                    replica => replica.OnSnapshotRead(e.Transfer, e.Offset, bytes)));
                break;
            case Effect.CloseSnapshot e:
                work.Outgoing.Add(() => work.Close(e.Transfer));
                break;
            case Effect.WriteSnapshot e:
                RunIncoming(e.Transfer, () => work.Write(e), written => new ReplicaCallback(
                    replica => replica.OnSnapshotWritten(e.Transfer, written)));
                break;
            case Effect.DiscardSnapshot:
                work.Incoming.Add(work.Discard);
                break;
            case Effect.InstallSnapshot e:
                RunIncoming(e.Transfer, () => work.Install(e.Transfer, e.Position), loaded => new ReplicaCallback(
                    replica => OnInstalled(replica, e, loaded.State, loaded.Length)));
                break;
            case Effect.CheckpointSnapshot e:
                _writer!.Checkpoint(e.Position);
                break;
            case Effect.LoadSnapshot e:
                work.Incoming.Add(() => work.Load(e.Position), done => done.PipeTo(
                    Self,
                    success: state => new ReplicaCallback(replica => replica.OnSnapshotLoaded(state)),
                    failure: failure => new Failed(failure)));
                break;
            case StoreEffect.LoadValues e:
                var self = Self;
                e.Values.Load(isForLog: true, () => self.Tell(new ReplicaCallback(static replica => replica.OnValuesLoaded()), self));
                break;
            case StoreEffect.RunOnReader e:
                e.Start();
                break;
            case StoreEffect.ExecuteLargeWork e:
                Execute(e).PipeTo(
                    Self,
                    success: () => new ReplicaCallback(static replica => replica.OnLargeWorkExecuted()),
                    failure: failure => new Failed(failure));
                break;
            default:
                throw new InvalidOperationException($"Unknown effect {effect}.");
        }
    }

    private Task Execute(StoreEffect.ExecuteLargeWork effect)
    {
        var task = new Task(effect.Work.Execute, TaskCreationOptions.LongRunning);
        if (effect.IsBrief)
            _storage!.Snapshots.DataFiles.Values!.Readers.Start(task.RunSynchronously, isForLog: true);
        else
            task.Start(TaskScheduler.Default);
        return task;
    }

    private void OnInstalled(Replica replica, Effect.InstallSnapshot effect, KeyValueState state, long length)
    {
        replica.OnSnapshotInstalled(effect.Transfer, effect.Position, state);
        if (replica.State == state)
            _schedule.OnInstalled(length, effect.Transfer.Peer);
        else
            _snapshots!.Incoming.Add(() => _snapshots.Reject(effect.Position));
    }

    /// <summary>Opens the latest snapshot for a transfer. If it is too old, a new one is taken first.</summary>
    private void OpenSnapshot(Effect.OpenSnapshot effect)
    {
        var (work, position) = (_snapshots!, _storage!.Log.Base);
        if (position == LogPosition.Start || position.Index < effect.AtLeast)
        {
            _waitingForSnapshot.Add(effect);
            _schedule.OnRequested();
            return;
        }

        RunOutgoing(effect.Transfer, () => work.Open(effect.Transfer), opened => new ReplicaCallback(
            replica => replica.OnSnapshotOpened(effect.Transfer, opened.Position, opened.Length)));
    }

    private void OpenRequestedSnapshots()
    {
        var waiting = _waitingForSnapshot.ToArray();
        _waitingForSnapshot.Clear();
        foreach (var effect in waiting)
            OpenSnapshot(effect);
    }

    private void Run<T>(Func<T> work, Func<T, object> success) =>
        Task.Run(work).PipeTo(Self, success: success, failure: failure => new Failed(failure));

    // A file that cannot be read is replaced by a new snapshot.
    private void RunOutgoing<T>(SnapshotTransfer transfer, Func<T> work, Func<T, object> success) =>
        _snapshots!.Outgoing.Add(work, done => done.PipeTo(
            Self, success: success,
            failure: failure => failure switch
            {
                ExternalValuesException => new ReplicaCallback(replica => _own!.OnExternalValues(replica, transfer)),
                _ when Scrubber.AsDamage(failure) is { } damage => new TransferDamaged(transfer, damage),
                _ => new Failed(failure),
            }));

    // Received bytes may be corrupt and a full disk may be freed, so neither is fatal: the transfer is retried.
    private void RunIncoming<T>(SnapshotTransfer transfer, Func<T> work, Func<T, object> success) =>
        _snapshots!.Incoming.Add(work, done => done.PipeTo(
            Self, success: success,
            failure: failure => failure is SnapshotDamagedException or DamagedDataException or StorageFailureException { IsDiskFull: true }
                ? new SnapshotRejected(transfer, failure.Message)
                : new Failed(failure)));

    private protected override void Fail(Exception failure)
    {
        if (_stopped)
            return;

        // An embedded server that has run out of memory needs that of its state in order to stop.
        (_stopped, _replica) = (true, null);
        if (failure is StorageRolledBackException back && _storage is { } storage)
        {
            Options.View.Clear();
            failure = storage.MarkDistrusted(back.Message);
        }

        if (failure is TieringRequiredException)
            failure = new StorageRefusedException(failure.Message, failure);
        base.Fail(failure is ColdValueException unreadable ? OfflineValues.Translate(unreadable) : failure);
    }

    private static long RandomNonce() => 1 + (BitConverter.ToInt64(RandomNumberGenerator.GetBytes(8)) & (long.MaxValue >> 1));

    internal sealed record Failed(Exception Failure);

    internal sealed record JoinAttempted(string? Problem);

    internal sealed record Persisted(long Ticket);

    internal sealed record DiskSpaceChanged(DiskRoom Value);

    internal sealed record Checkpointed(LogPosition Position);

    private sealed record SnapshotRejected(SnapshotTransfer Transfer, string Reason);

    private sealed record TransferDamaged(SnapshotTransfer Transfer, DamagedDataException Damage);

    internal sealed record ReplicaCallback(Action<Replica> Apply);
}
