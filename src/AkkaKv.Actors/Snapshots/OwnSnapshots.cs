using Akka.Actor;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Storage;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Actors;

/// <summary>
/// Starts the snapshots of a server's own state and their scrubs when they are due, and reports the results. It is part of the
/// <see cref="KeyValueActor"/>, and runs on its thread.
/// </summary>
internal sealed class OwnSnapshots(
    ReplicaOptions options, SnapshotSchedule schedule, CheckpointTriggers triggers, ReplicaStorage storage, LogWriter writer,
    SnapshotFiles files, IActorRef actor, ILoggingAdapter log)
{
    /// <summary>The first scrub begins, and an incomplete one is repeated, after the interval divided by this number.</summary>
    private const int RetryDivisor = 24;

    /// <summary>Shrinking costs many writes, so it is repeated before its interval only if the data has fallen to this share.</summary>
    private const double ShrunkShare = 0.95;
    private static readonly TimeSpan ShrinkInterval = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan SpillPause = TimeSpan.FromSeconds(2);

    /// <summary>The time between two warnings that a snapshot does not fit, or cannot be sent.</summary>
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    /// <summary>The files that have been counted as damaged. Scrubs and transfers find them again until they are replaced.</summary>
    private readonly HashSet<string> _damaged = [];

    /// <summary>The last transfer to each server.</summary>
    private readonly Dictionary<ReplicaId, SnapshotTransfer> _lastTransfers = [];

    /// <summary>The entry that a snapshot must cover for some requests of <see cref="CompactLog"/>; null if none is awaited.</summary>
    private (LogIndex UpTo, RequestCounter Requests, long Count)? _compaction;

    private readonly Erasure _erasure = new(storage, options.Clock);

    /// <summary>The requests that the running erasure serves; null if none is running.</summary>
    private (RequestCounter Requests, long Count)? _erasureRequests;

    /// <summary>A start verifies no cold value, and a server may be restarted more often than once per interval.</summary>
    private Instant _scrubAt = options.Clock.Now + (options.ScrubInterval / RetryDivisor);

    private Instant _mayWarnAt = options.Clock.Now;
    private Instant _mayReportLossAt = options.Clock.Now;

    /// <summary>The end of a <see cref="ValueSpill"/>, or of the pause after a failed one. No snapshot begins before it.</summary>
    private Instant _spillsUntil = Instant.LongAgo;

    /// <summary>When shrinking last began, and the size of the data then.</summary>
    private (Instant At, long Bytes) _shrunk = (Instant.LongAgo, 0);

    /// <summary>Called between entries, while the state has its items.</summary>
    public void Consider(Replica replica)
    {
        var (state, size) = (replica.State, replica.State.Size);
        storage.SlowestMember = replica.SlowestMember;
        writer.SetStateSize(size, state.AppliedIndex);
        schedule.OnApplied(state.AppliedIndex);
        if (_scrubAt <= options.Clock.Now)
            Scrub();
        if (options.View.History.ErasureTime != 0 && (replica.IsReceivingSnapshot || _erasure.IsUndone(replica)))
            options.View.History = options.View.History with { ErasureTime = 0 };

        // The disk reserve holds one snapshot, and an incoming one is about to replace this state anyway.
        if (replica.IsReceivingSnapshot || storage.Checkpoints.IsBusy || state.Residency?.IsSettled == false)
            return;
        if (options.Clock.Now < _spillsUntil)
            return;
        if (storage.SnapshotSize is { DataFiles: > 0 } current)
            schedule.OnCheckpointSize(size, current.OwnBytes);
        if (replica.AreValuesIntact)
            storage.Snapshots.ReplaceExternalValues(storage.Log.Base.Index);

        var reason = triggers.Find(replica, size);
        if (reason == CheckpointReason.Memory && !state.Features.HasCheckpoints)
        {
            Spill(state);
            return;
        }

        if (AdvanceErasure(replica) || reason != CheckpointReason.None)
            schedule.OnRequested();
        schedule.IsAwaited = reason == CheckpointReason.DiskSpace && replica.WaitsForDisk;
        if (!schedule.IsDue)
            return;
        if (storage.Checkpoints.MissingBytes(size) is > 0 and var missing)
            WaitForSpace(missing);
        else
            Take(replica);
    }

    /// <summary>Has a snapshot cover an entry, and logs when one does.</summary>
    public void Compact(LogIndex upTo, RequestCounter requests)
    {
        _compaction = (upTo, requests, requests.Requested);
        triggers.OnCompactionRequested();
        if (storage.Log.Base.Index < upTo)
            schedule.OnRequested();
        ReportCompaction();
    }

    /// <summary>Has the deleted values removed from the files, and logs when they are.</summary>
    public void Erase(Replica replica, RequestCounter requests)
    {
        _erasureRequests = (requests, requests.Requested);
        _erasure.Begin(replica);
        options.View.History = options.View.History with { Erasure = _erasure.Stage };
    }

    /// <summary>Called when another snapshot has become current.</summary>
    public void ReportCompaction()
    {
        var covered = storage.Log.Base.Index;
        if (_compaction is not var (upTo, requests, count) || covered < upTo)
            return;
        _compaction = null;
        requests.Complete(count);
        log.Info("The requested snapshot is written. A restart replays the log after entry {0}", covered);
    }

    /// <summary>Called when a transfer begins. If it is a repetition, the receiver may lack space, so the snapshot is shrunk.</summary>
    public void OnSending(SnapshotTransfer transfer)
    {
        // The leader repeats an order under its number, but each request of a diverged server gets a new negative one.
        var isRepeated = _lastTransfers.TryGetValue(transfer.Peer, out var last)
            && (last == transfer || (last.Number < 0 && transfer.Number < 0));
        _lastTransfers[transfer.Peer] = transfer;

        // Each new snapshot restarts a failing transfer, so without a pause the two would keep causing each other.
        var bytes = storage.Budget.State.Size.Bytes;
        var pause = bytes < _shrunk.Bytes * ShrunkShare ? options.Replication.TransferTimeout : ShrinkInterval;
        if (!isRepeated || options.Clock.Now < _shrunk.At + pause)
            return;
        _shrunk = (options.Clock.Now, bytes);
        storage.Checkpoints.StartShrinking();
    }

    /// <summary>Has a file replaced that a transfer could not read.</summary>
    public void OnDamage(DamagedDataException damage)
    {
        storage.Snapshots.MarkDamaged(damage);
        Report(damage);
    }

    /// <summary>Ends a transfer of a snapshot that has external values. The order or request for it is repeated.</summary>
    public void OnExternalValues(Replica replica, SnapshotTransfer transfer)
    {
        replica.OnSnapshotUnreadable(transfer);
        _lastTransfers.Remove(transfer.Peer);
        if (options.Clock.Now < _mayReportLossAt || replica.DamagedKey is not { } key)
            return;
        _mayReportLossAt = options.Clock.Now + WarningInterval;
        log.Error(
            "No snapshot is sent to other servers while {0} values are damaged here, such as that of the key '{1}'. Start all other "
            + "servers, which repairs them. Otherwise SET or DEL these keys, or without a majority, use `akkakv recover`",
            replica.DamagedValues, key);
    }

    private static bool IsTemporary(Exception failure) =>
        failure is StorageFailureException { IsDiskFull: true } or InsufficientMemoryException or ColdValueException;

    private static bool IsReadBackFailure(Exception failure) => failure is SnapshotDamagedException or DamagedDataException;

    /// <returns>True if the erasure needs a checkpoint.</returns>
    private bool AdvanceErasure(Replica replica)
    {
        if (_erasureRequests is not var (requests, count))
            return false;
        var needsCheckpoint = _erasure.Advance(replica);
        if (options.View.History.Erasure != _erasure.Stage)
            options.View.History = options.View.History with { Erasure = _erasure.Stage };
        if (_erasure.Stage != ErasureStage.None)
            return needsCheckpoint;
        options.View.History = options.View.History with { ErasureTime = options.View.UnixMicroseconds / 1000 };
        _erasureRequests = null;
        requests.Complete(count);
        log.Info("The deleted values are erased from the snapshot, the data files and the log");
        return false;
    }

    private void WaitForSpace(long bytes)
    {
        schedule.OnRequested(); // The snapshot stays due when the shortage ends.
        if (options.Clock.Now < _mayWarnAt)
            return;
        _mayWarnAt = options.Clock.Now + WarningInterval;
        log.Warning(
            "The next snapshot waits for at least {0} MiB more disk space. Delete recently changed keys, or enlarge the disk",
            (bytes >> 20) + 1);
    }

    private void Take(Replica replica)
    {
        schedule.OnStarted();
        var started = options.Clock.Now;
        options.View.History = options.View.History with { CheckpointStartTime = options.View.UnixMicroseconds / 1000 };
        var checkpoint = storage.Checkpoints.Begin(replica.State);
        if (replica.AwaitsNextSnapshot)
            log.Warning("Large changes have interrupted the last snapshots, so writes wait until this one is written");
        files.TakeAsync(checkpoint).PipeTo(
            actor,
            success: length => Then(() => OnTaken(checkpoint, length, started)),
            failure: failure => IsTemporary(failure) ? Then(() => OnFailed(failure))
                : IsReadBackFailure(failure) ? Then(() => OnUnreadable(failure))
                : new KeyValueActor.Failed(failure));
    }

    private void Spill(KeyValueState state)
    {
        _spillsUntil = Instant.Never;
        files.SpillAsync(state).PipeTo(
            actor,
            success: () => Then(() => _spillsUntil = Instant.LongAgo),
            failure: failure => IsTemporary(failure) || IsReadBackFailure(failure)
                ? Then(() => OnSpillFailed(failure))
                : new KeyValueActor.Failed(failure));
    }

    private void OnSpillFailed(Exception failure)
    {
        log.Warning("Could not move values from memory to the disk: {0}", failure.Message);
        _spillsUntil = options.Clock.Now + SpillPause;
    }

    private void OnTaken(Checkpoint checkpoint, long length, Instant started)
    {
        if (options.View.IsSnapshotUnreadable)
            log.Info("A snapshot has been verified again, so the log before it is no longer kept");
        options.View.IsSnapshotUnreadable = false;
        schedule.OnTaken(length);
        writer.Checkpoint(checkpoint.Position);
        _damaged.Clear();
        var (history, written) = (options.View.History, length - checkpoint.KeptBytes);
        options.View.History = history with
        {
            Checkpoints = history.Checkpoints + 1,
            CheckpointStartTime = 0,
            HasCheckpointFailed = false,
            CheckpointTime = options.View.UnixMicroseconds / 1000,
            CheckpointDuration = options.Clock.Now - started,
            CheckpointBytes = written,
            WrittenBytes = history.WrittenBytes + written,
        };
    }

    private void OnFailed(Exception failure)
    {
        log.Warning("Could not write a snapshot: {0}", failure.Message);
        if (failure is ColdValueException)
            schedule.OnRequested();
        RecordFailure();
    }

    private void OnUnreadable(Exception failure)
    {
        log.Error(
            "A new snapshot did not read back correctly, and was discarded. The previous one and the whole log after it are kept, "
            + "so the log grows until a snapshot succeeds. {0}", failure.Message);
        options.View.IsSnapshotUnreadable = true;
        RecordFailure();
    }

    private void RecordFailure()
    {
        options.View.History = options.View.History with { CheckpointStartTime = 0, HasCheckpointFailed = true };
        schedule.OnFailed();
    }

    private void Scrub()
    {
        _scrubAt = Instant.Never;
        files.ScrubAsync(() => options.View.State, damage => actor.Tell(Then(() => Report(damage)), ActorRefs.NoSender)).PipeTo(
            actor, success: isComplete => Then(() => OnScrubbed(isComplete)), failure: failure => new KeyValueActor.Failed(failure));
    }

    private void OnScrubbed(bool isComplete)
    {
        _scrubAt = options.Clock.Now + (isComplete ? options.ScrubInterval : options.ScrubInterval / RetryDivisor);
        if (isComplete)
            options.View.History = options.View.History with { ScrubTime = options.View.UnixMicroseconds / 1000 };
    }

    private void Report(DamagedDataException damage)
    {
        log.Error("Found {0}. The next snapshot replaces the file. Check the disk and the RAM", damage.Message);
        if (_damaged.Add(damage.File))
            options.View.History = options.View.History with { DamagedFiles = options.View.History.DamagedFiles + 1 };
    }

    private static KeyValueActor.ReplicaCallback Then(Action action) => new(_ => action());
}
