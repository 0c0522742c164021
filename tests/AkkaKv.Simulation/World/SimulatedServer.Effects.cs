using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Simulation.Search;
using AkkaKv.Storage;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Storage.Snapshots;

namespace AkkaKv.Simulation.World;

/// <content>The replica's slow effects: reading the log, and writing, sending and receiving snapshots.</content>
internal sealed partial class SimulatedServer
{
    /// <summary>A log read includes the preceding entry, so it asks for this much more. Its result may be longer by as much.</summary>
    public const int PreviousEntryBytes = 1024;

    private readonly Dictionary<SnapshotTransfer, SnapshotExport> _readers = [];
    private readonly Dictionary<SnapshotTransfer, MemoryStream> _received = [];
    private ClusterId _receivedCluster;
    private LogPosition? _checkpoint;
    private LogIndex _snapshotAt;
    private long _effectsUntil;

    /// <summary>The number of snapshot files that are being sent or received.</summary>
    public int TransferFiles => _readers.Count + _received.Count;

    private void ScheduleEffect(Effect effect)
    {
        var generation = Generation;
        var duration = Timeline.Milliseconds(_random.NextDouble() * (_random.Chance(0.1) ? 50 : 2));
        _effectsUntil = Math.Max(_effectsUntil, Timeline.Now + duration); // Effects run in order, as on one thread.
        Timeline.At(_effectsUntil, () =>
        {
            if (generation == Generation) TryRun(() => ExecuteEffect(effect, Replica!));
        });
    }

    private void ExecuteEffect(Effect effect, Replica replica)
    {
        switch (effect)
        {
            case Effect.ReadLog read:
                ReadLog(read, replica);
                break;
            case Effect.OpenSnapshot open:
                OpenSnapshot(open, replica);
                break;
            case Effect.ReadSnapshot read when _readers.TryGetValue(read.Transfer, out var reader):
                var chunk = new byte[read.Length];
                var count = reader.Read(read.Offset, chunk);
                PostToReplica(() => replica.OnSnapshotRead(read.Transfer, read.Offset, chunk.AsMemory(0, count)));
                break;
            case Effect.CloseSnapshot close:
                if (_readers.Remove(close.Transfer, out var closed)) closed.Dispose();
                break;
            case Effect.WriteSnapshot write:
                WriteSnapshot(write, replica);
                break;
            case Effect.DiscardSnapshot:
                _received.Clear();
                break;
            case Effect.InstallSnapshot install:
                InstallSnapshot(install, replica);
                break;
            case Effect.CheckpointSnapshot checkpoint:
                Checkpoint(checkpoint.Position);
                break;
            case Effect.LoadSnapshot load:
                using (var file = _storage!.Snapshots.Open(load.Position))
                {
                    var loaded = LoadState(file);
                    PostToReplica(() => replica.OnSnapshotLoaded(loaded));
                }

                break;
            case StoreEffect.ExecuteLargeWork large:
                ExecuteLargeWork(large.Work, large.IsBrief, replica);
                break;
            case StoreEffect.RunOnReader run:
                run.Start();
                break;
            case StoreEffect.LoadValues load:
                load.Values.Load(isForLog: true, () => PostToReplica(replica.OnValuesLoaded));
                break;
            default:
                break;
        }
    }

    /// <summary>Executes the entry now and completes it later, so that reads, messages and crashes fall in between.</summary>
    private void ExecuteLargeWork(ILargeWork work, bool isBrief, Replica replica)
    {
        work.Execute();
        _cluster.Search?.Count(SearchEvent.OffThreadStep, work is RunningWork { Work: LargeDerivationStep });
        _cluster.LargeEntries++;
        var generation = Generation;
        Timeline.After(Timeline.Milliseconds(_random.NextDouble() * (_random.Chance(0.1) ? 600 : 20) / (isBrief ? 20 : 1)), () =>
        {
            if (generation == Generation) PostToReplica(replica.OnLargeWorkExecuted);
        });
    }

    private void ReadLog(Effect.ReadLog read, Replica replica)
    {
        var entries = read.After > LogIndex.Zero ? _storage!.Log.Read(read.After, read.BytesMax + PreviousEntryBytes) : [];
        LogPosition? previous = null;
        if (entries.Count > 0 && entries[0].Index == read.After)
        {
            // A large previous entry can use up the byte limit, so that the requested entries need a second read.
            previous = entries[0].Position;
            entries = entries.Count > 1 ? [.. entries.Skip(1)] : _storage!.Log.Read(read.After.Next, read.BytesMax);
        }
        else if (_storage!.Log.Base.Index == read.After)
        {
            previous = _storage.Log.Base;
            entries = _storage.Log.Read(read.After.Next, read.BytesMax);
        }

        ImmutableArray<Entry> result = previous is null ? [] : [.. entries];
        PostToReplica(() => replica.OnLogRead(read.Ticket, previous ?? default, result));
    }

    private void OpenSnapshot(Effect.OpenSnapshot open, Replica replica)
    {
        var position = _storage!.Log.Base;
        if (position != LogPosition.Start && open.AtLeast <= position.Index)
        {
            if (_readers.ContainsKey(open.Transfer)) return;
            try
            {
                var reader = new SnapshotExport(_storage.Snapshots.Open(position));
                _readers.Add(open.Transfer, reader);
                PostToReplica(() => replica.OnSnapshotOpened(open.Transfer, position, reader.Length));
            }
            catch (ExternalValuesException)
            {
                PostToReplica(() => replica.OnSnapshotUnreadable(open.Transfer));
            }

            return;
        }

        BeginSnapshot(replica);
        ScheduleEffect(open); // Retry until a snapshot exists.
    }

    private void WriteSnapshot(Effect.WriteSnapshot write, Replica replica)
    {
        if (write.Offset == 0)
        {
            _received.Clear();
            _received[write.Transfer] = new MemoryStream();
            _receivedCluster = write.Cluster;
        }

        if (!_received.TryGetValue(write.Transfer, out var file)) return;
        file.Position = write.Offset;
        file.Write(write.Bytes.Span);
        var written = file.Length;
        PostToReplica(() => replica.OnSnapshotWritten(write.Transfer, written));
    }

    private void InstallSnapshot(Effect.InstallSnapshot install, Replica replica)
    {
        if (!_received.Remove(install.Transfer, out var file)) return;
        try
        {
            RunFileWork(FileWork.Installation, () =>
            {
                using var import = new SnapshotImport(_storage!.Snapshots, _receivedCluster, install.Position);
                import.Append(file.ToArray());
                import.Complete();
            });
        }
        catch (StorageFailureException failure) when (failure.IsDiskFull)
        {
            PostToReplica(() => replica.OnSnapshotFailed(install.Transfer));
            return;
        }

        using var reader = _storage!.Snapshots.Open(install.Position);
        var state = reader.ReadState(new SnapshotReader(loadsItems: false) { SupportedOperations = Software });
        PostToReplica(() => replica.OnSnapshotInstalled(install.Transfer, install.Position, state));
    }

    private void ConsiderSnapshot(Replica replica)
    {
        if (!replica.State.IsMetadataOnly && !replica.IsExecutingLargeWork)
            _storage!.Budget.State = (replica.State.Size, replica.State.AppliedIndex);
        if (_storage!.Budget.IsUpdateDue && !TryRun(CleanUp)) return;
        if (replica.IsReceivingSnapshot) return;
        if (replica.AreValuesIntact) _storage.Snapshots.ReplaceExternalValues(_storage.Log.Base.Index);
        if (_storage.IsSnapshotDamaged) BeginSnapshot(replica);
        if (MayBeginSnapshot(replica) && _triggers?.Find(replica, replica.State.Size) is > CheckpointReason.None)
            BeginSnapshot(replica, isRequested: true);

        // The server that drops everything always wants one. That is slow, and only needed under a memory limit.
        var isLimited = _cluster.Plan is not { MemoryBytesMax: 0, SmallHeapBytes: 0, ChangesSettings: false };
        if (replica.WantsCheckpoint && isLimited) BeginSnapshot(replica);

        // Take no snapshots after healing. With such a short log tail, a lagging replica would otherwise never catch up.
        if (_cluster.IsHealed && _cluster.Plan.Has(Faults.CrashInside)) return;
        var isShort = _reportedSpace <= DiskRoom.Short
            && (replica.State.AppliedIndex > _snapshotAt || (replica.WaitsForDisk && _triggers is null));
        if (isShort || replica.State.AppliedIndex - _snapshotAt >= _cluster.Plan.EffectiveEntriesPerSnapshot) BeginSnapshot(replica);
    }

    private bool MayBeginSnapshot(Replica replica) =>
        !replica.State.IsMetadataOnly && _checkpoint is null && Memory!.Mode == StoreMode.Voter
        && !replica.IsExecutingLargeWork && !_storage!.Checkpoints.IsBusy && replica.State.Residency?.IsSettled != false;

    /// <summary>Opens a point-in-time view now, and writes it later, after the state has changed.</summary>
    private void BeginSnapshot(Replica replica, bool isRequested = false)
    {
        if (!MayBeginSnapshot(replica)) return;
        var isAwaited = _storage!.IsSnapshotDamaged || replica.WantsCheckpoint
            || (replica.WaitsForDisk && _reportedSpace <= DiskRoom.Short);
        if (replica.State.AppliedIndex <= _storage.Log.Base.Index && !isAwaited && !isRequested) return;
        Tiering.TryRead(() => _cluster.SnapshotContents.OnBegun(replica.State));
        var snapshot = _storage.Checkpoints.Begin(replica.State);
        _snapshotAt = snapshot.Position.Index;
        var (generation, check) = (Generation, (Action?)null);
        Tiering.TryRead(() => check = Checks.ReferenceState.WatchCollections(replica.State));
        Timeline.After(Timeline.Milliseconds(_random.NextDouble() * _cluster.Plan.SnapshotMilliseconds), () =>
        {
            if (generation != Generation) return;
            check?.Invoke();
            TryRun(() => WriteOwnSnapshot(snapshot));
        });
    }

    private void WriteOwnSnapshot(Checkpoint snapshot)
    {
        try
        {
            RunFileWork(FileWork.Snapshot, () => snapshot.Write(Software));
        }
        catch (Exception failure) when (failure is StorageFailureException { IsDiskFull: true } or InsufficientMemoryException)
        {
            return; // The next snapshot tries again.
        }

        _cluster.Snapshots++;
        Checkpoint(snapshot.Position);
    }

    private void Checkpoint(LogPosition position)
    {
        if (_checkpoint is not { } waiting || waiting.Index < position.Index) _checkpoint = position;
        ActivateCheckpoint();
    }

    /// <summary>
    /// Activates the pending snapshot, unless the log on disk has not reached it or a pending write replaces entries that it covers.
    /// </summary>
    private void ActivateCheckpoint()
    {
        if (_checkpoint is not { } position || _storage!.Log.Last < position.Index) return;
        if (_writing.Concat(_waiting).Any(record => Replaces(record, position))) return;
        if (position.Index <= _storage.Log.Base.Index)
        {
            _checkpoint = null;
            CleanUp();
            return;
        }

        RunFileWork(FileWork.Cleanup, () =>
        {
            if (!_storage.Log.TryCheckpoint(position)) return;
            _checkpoint = null;
            _cluster.Trace.Log($"{Id} has a snapshot up to {position}");
            var replica = Replica!;
            PostToReplica(() => replica.OnSnapshotTaken(position));
            CleanUp();
        });
    }

    private static bool Replaces(in DurableRecord record, LogPosition position) =>
        record.Kind == DurableRecordKind.Restart || (record.Kind == DurableRecordKind.Truncate && record.From <= position.Index);
}
