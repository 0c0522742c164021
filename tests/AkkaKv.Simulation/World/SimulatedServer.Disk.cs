using System.Runtime.InteropServices;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Simulation.Checks;
using AkkaKv.Storage;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Storage.Snapshots;

namespace AkkaKv.Simulation.World;

/// <content>The disk: pending writes, failures and recovery.</content>
internal sealed partial class SimulatedServer
{
    private const int NoSpaceRetryMilliseconds = 1_000;

    private readonly List<DurableRecord> _waiting = [];
    private List<DurableRecord> _writing = [];
    private ReplicaStorage? _storage;
    private CheckpointTriggers? _triggers;
    private bool _isWriting;
    private bool _isFull;
    private bool _hangs;
    private bool _isHeldBack;
    private DiskRoom _spaceAfterCleanup = DiskRoom.Enough;
    private DiskRoom _reportedSpace = DiskRoom.Enough;
    private bool _discards;
    private bool _failsNextSync;
    private int _discarded;
    private StoreId _storageOnDisk;
    private StoreId _storageBeforeRollback;

    public SimulatedFileSystem Disk { get; private set; }

    /// <summary>The mirror of the replica's log in memory.</summary>
    public MirrorLog? Memory { get; private set; }

    /// <summary>The mirror of the disk: everything that was reported as durable.</summary>
    public MirrorLog? Durable { get; private set; }

    /// <summary>The content of the lost disk; null if none was lost, or if the server is a voter again.</summary>
    public MirrorLog? Lost { get; private set; }

    /// <summary>Whether the files were corrupted, so that the next start may refuse them.</summary>
    public bool IsDamaged { get; private set; }

    /// <summary>Whether the disk holds undamaged storage of a voter.</summary>
    public bool HasVoterOnDisk => Durable?.Mode == StoreMode.Voter && !IsDamaged;

    /// <summary>Whether the disk was rolled back to an older copy and has not caught up yet.</summary>
    public bool WasRolledBack { get; private set; }

    /// <summary>The factor by which syncs are slowed down.</summary>
    public double DiskSlowness { get; set; } = 1;

    /// <summary>Whether the server detected that its disk was rolled back, and exited.</summary>
    public bool HasRefusedDisk { get; private set; }

    /// <summary>Starts the process on the current disk. A failed start is retried, as an operator would.</summary>
    public void Start()
    {
        if (IsUp || !Membership.MayStart || _cluster.IsPoweredOff) return;
        Membership.OnStarted();
        var isCurrent = _cluster.Plan.IsCurrentLevel || _cluster.Plan.Scripters + _cluster.Plan.Watchers > 0;
        var original = isCurrent ? OperationSet.Supported : _cluster.Plan.Upgrades ? Upgrades.OldestRolling : Upgrades.First;
        Software = _cluster.Mutant.Operations ?? (IsUpgraded ? Upgrades.Next : original);
        ReplicaStorage? storage = null;
        var options = Options() with { DiscardDamagedInto = _discards ? $"damaged-{++_discarded}" : null };
        try
        {
            RunFileWork(FileWork.Start, () => storage = ReplicaStorage.Open(_cluster.DiskFor(Disk), options));
        }
        catch (SimulatedCrashException)
        {
            var crash = TakeCrash();
            _cluster.Trace.Log($"{Id} {crash}");
            Disk.Inject = null;
            crash.Apply(Disk);
            Timeline.After(Timeline.Milliseconds(5 + _random.Next(200)), Start);
            return;
        }
        catch (DamagedDataException problem)
        {
            if (!IsDamaged) throw new SafetyViolationException($"{Id} refuses undamaged files: {problem.Message}", problem);
            _cluster.Trace.Log($"{Id} refuses to start: {problem.Message}");
            _discards = true;
            Disk.Kill();
            Timeline.After(Timeline.Milliseconds(100), Start);
            return;
        }
        catch (Exception problem) when (problem is StorageFailureException { IsDiskFull: true }
            || (problem is StorageRefusedException && Disk.CapacityBytes < long.MaxValue))
        {
            Disk.Kill();
            Timeline.After(Timeline.Milliseconds(NoSpaceRetryMilliseconds), Start);
            return;
        }

        Recover(storage!);
    }

    public string DescribeDisk()
    {
        var (state, budget) = (Replica!.State, _storage!.Budget);
        return $"space: {_storage.Checkpoints.Measure(state)}, {_reportedSpace}, {budget.ReservedBytes} reserved, {budget.FreeBytes} free, "
            + $"{state.Size.DirtyBytes} dirty, last checkpoint: {budget.LastCheckpoint?.Stage}";
    }

    /// <summary>Simulates another process that takes all free disk space, or releases it.</summary>
    public void Fill(bool isFull)
    {
        Disk.CapacityBytes = isFull ? Disk.UsedBytes : long.MaxValue;
        if (!isFull) StartWriting();
    }

    /// <summary>Makes syncs hang until <see cref="Heal"/>, also after a restart.</summary>
    public void HangDisk()
    {
        _hangs = true;
        _cluster.Trace.Log($"the disk of {Id} hangs");
    }

    /// <summary>Ends all faults of this machine.</summary>
    public void Heal()
    {
        Fill(isFull: false);
        DiskSlowness = 1;
        _failsNextSync = false;
        _crash = null;
        _hangs = false;
        if (_isHeldBack) FinishWriting();
        if (IsPaused) Resume();
    }

    private void Recover(ReplicaStorage storage)
    {
        _storage = storage;
        _storageOnDisk = storage.Identity.StoreId;
        var recovered = Load(storage);

        // A start that quarantined damaged files may have had no space for new storage, which a later start then created.
        var discarded = storage.DiscardedInto is not null || (_discards && recovered.Mode == StoreMode.Blank);
        if (discarded && Durable is not null)
        {
            if (Durable.Mode == StoreMode.Voter) Lost = Durable;
            Durable = null;
        }

        if (discarded) WasRolledBack = false;
        if (WasRolledBack) Durable ??= new MirrorLog(recovered);
        _cluster.Checks.OnRecovered(this, recovered, _writing);
        _writing.Clear();
        _discards = IsDamaged = false;
        Memory = new MirrorLog(recovered);
        Durable = Memory.Copy();
        Generation++;
        var nonce = (long)(_random.NextBits() >> 1) | 1;
        if (_cluster.Plan.Bootstrap is { } mode)
        {
            var origin = OriginFile.Prepare(Disk, recovered.StoreId, recovered.Mode, mayBootstrapItself: mode == BootstrapMode.Automatic);
            recovered = recovered with { Origin = origin, Proven = ProofFile.Read(Disk) };
        }

        var settings = _cluster.SettingsOf(Id);
        Heap = settings.Heap;
        recovered = recovered with { Entries = storage.Load(_ => recovered.State, settings.Log.ReplicaTailBytes).Entries };
        Replica = new Replica(settings, recovered, nonce, Clock, _cluster.RulesFor(Clock.Now))
        {
            Changes = Changes,
            Disk = storage.Checkpoints,
        };
        _snapshotAt = recovered.Snapshot.Index;
        _triggers = _cluster.Plan.DataFileBytes is null ? null : new CheckpointTriggers(storage, recovered.State, Clock);
        _cluster.Trace.Log($"{Id} starts, run {recovered.Incarnation}, {recovered.Mode}, promised {Memory.Promised}, log to {Memory.Last}");
        _cluster.Trace.Add(1, Id.Ordinal, recovered.Incarnation, Memory.Last.Index.Value);
        Schedule(_replicaMailbox, ProcessReplica);
        if (!_cluster.Plan.IsScenario || _cluster.IsHealed) StartLeader();
        if (_cluster.Plan.CrashesInReuse && !_cluster.IsHealed && _random.Chance(0.7)) CrashInside(FileCrash.DrawForReuse(_random));
        TryRun(CleanUp);
    }

    /// <summary>Returns whether the log and the promise are at least as recent as before the same storage was rolled back.</summary>
    private bool HasCaughtUp() => Lost is null
        || (_storageBeforeRollback == _storageOnDisk && Lost.Promised <= Durable!.Promised && Durable.Last.IsAtLeast(Lost.Last));

    /// <summary>Reads the entries only once, although several checkers enumerate them.</summary>
    private RecoveredReplica Load(ReplicaStorage storage) => storage.Load(LoadState) with { Entries = [.. storage.Entries] };

    private KeyValueState LoadState(SnapshotFileReader? reader)
    {
        if (reader is null) return new KeyValueState(_storage?.Log.ClusterId ?? Durable!.Cluster);
        var state = reader.ReadState(new SnapshotReader { SupportedOperations = Software });
        Tiering.TryRead(() => _cluster.SnapshotContents.OnLoaded(state));
        return state;
    }

    private void StartWriting()
    {
        if (_isWriting || _waiting.Count == 0 || !IsUp) return;
        _isWriting = true;
        _writing.Clear();
        _writing.AddRange(_waiting);
        _waiting.Clear();
        var generation = Generation;
        Timeline.After(SyncTime(), () =>
        {
            if (generation == Generation) FinishWriting();
        });
    }

    private long SyncTime()
    {
        var milliseconds = _cluster.Plan.SyncMilliseconds * (0.3 + (1.4 * _random.NextDouble()));
        if (_random.Chance(0.02)) milliseconds *= 10;
        return Timeline.Milliseconds(milliseconds * DiskSlowness);
    }

    private void FinishWriting()
    {
        _isHeldBack = _hangs && _isWriting;
        if (!_isWriting || !IsUp || _hangs) return;
        if (_failsNextSync)
        {
            _failsNextSync = false;
            Disk.Inject = operation => operation.Call == FileCall.Sync ? new FileFault(FaultKind.Error, SimulatedFileSystem.IoError)
                : default;
        }

        if (!TryRun(() => RunFileWork(FileWork.Reuse, Write))) return;
        Disk.Inject = null; // Disarms a sync fault that was not triggered.
        _isWriting = false;
        if (!_isFull) StartWriting();
    }

    private void Write()
    {
        var needsCleanup = false;
        while (_writing.Count > 0)
        {
            var records = CollectionsMarshal.AsSpan(_writing);
            var count = _storage!.Log.Write(records);
            if (count == 0) break;
            foreach (ref readonly var record in records[..count])
            {
                Durable!.Apply(MirrorLog.WithOwnPayload(record));
                needsCleanup |= record.Kind is DurableRecordKind.Restart or DurableRecordKind.Identity;
                if (Durable.Mode == StoreMode.Voter && (!WasRolledBack || HasCaughtUp())) (Lost, WasRolledBack) = (null, false);
            }

            var replica = Replica!;
            var ticket = records[count - 1].Ticket;
            _writing.RemoveRange(0, count);
            _cluster.Trace.Add(2, Id.Ordinal, ticket);
            PostToReplica(() => replica.OnPersisted(ticket));
        }

        var isFull = _writing.Count > 0;
        _waiting.InsertRange(0, _writing);
        _writing.Clear();
        SetFull(isFull);
        if (needsCleanup || _storage!.Budget.IsUpdateDue) CleanUp();
        ActivateCheckpoint();
        if (_waiting.Count == 0 && _random.Chance(0.5)) _storage!.Log.MarkDurable();
    }

    private void CleanUp() => RunFileWork(FileWork.Cleanup, () =>
    {
        _spaceAfterCleanup = _storage!.CleanUp();
        ReportDiskSpace();
        if (_spaceAfterCleanup != DiskRoom.Enough) RetryLater(() => TryRun(CleanUp));
    });

    private void SetFull(bool isFull)
    {
        if (isFull) RetryLater(StartWriting); // Retry the pending records later, or when new ones arrive.
        _isFull = isFull;
        ReportDiskSpace();
    }

    private void RetryLater(Action act)
    {
        var generation = Generation;
        Timeline.After(Timeline.Milliseconds(NoSpaceRetryMilliseconds), () =>
        {
            if (generation == Generation) act();
        });
    }

    private void ReportDiskSpace()
    {
        var replica = Replica!;
        var space = _isFull ? DiskRoom.None : _spaceAfterCleanup;
        if (_reportedSpace == space) return;
        _reportedSpace = space;
        _cluster.Trace.Log($"{Id} reports disk space: {space}");
        PostToReplica(() => replica.OnDiskSpace(space));
    }

    private void ClearProcessState()
    {
        _storage = null;
        _isWriting = _isHeldBack = _isFull = _failsNextSync = false;
        _spaceAfterCleanup = _reportedSpace = DiskRoom.Enough;
        _waiting.Clear();
        _checkpoint = null;
        _readers.Clear();
        _received.Clear();
    }
}
