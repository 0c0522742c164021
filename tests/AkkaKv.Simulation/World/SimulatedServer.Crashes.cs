using System.Runtime.InteropServices;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.Tiering;
using AkkaKv.Storage;

namespace AkkaKv.Simulation.World;

/// <content>Crashes, and their effect on the disk.</content>
internal sealed partial class SimulatedServer
{
    private FileCrash? _crash;

    /// <summary>Kills the process. Its unsynced writes stay in the page cache.</summary>
    public void Kill() => Die("is killed", static disk => disk.Kill());

    /// <summary>Cuts the power to the machine.</summary>
    public void LosePower()
    {
        var loss = (PowerLoss)_random.Next(3);
        Die($"loses power ({loss})", disk => disk.LosePower(loss));
    }

    /// <summary>Arms a crash in the middle of a later file operation.</summary>
    public void CrashInside(FileCrash crash) => _crash = crash;

    public void FailNextSync() => _failsNextSync = true;

    /// <summary>Kills the process and replaces its disk with an empty one.</summary>
    public void LoseDisk()
    {
        Die("loses its disk", static disk => disk.Kill());
        if (Durable?.Mode == StoreMode.Voter) Lost = Durable;
        Durable = null;
        IsDamaged = WasRolledBack = false;
        Disk = new SimulatedFileSystem(_random.NextBits());
    }

    /// <summary>Kills the process and replaces its disk with an older image.</summary>
    public void RollBackDisk(SimulatedFileSystem image)
    {
        Die("is killed, and its disk is rolled back", static disk => disk.Kill());
        if (Durable?.Mode == StoreMode.Voter) Lost = Durable;
        Durable = null;
        WasRolledBack = true;
        _storageBeforeRollback = _storageOnDisk;
        _cluster.DiskRollbacks++;
        IsDamaged = _discards = false;
        Disk = image;
    }

    /// <summary>
    /// Kills the process and flips a bit on its disk. The storage is first opened and closed, because only the next batch records that the
    /// previous one was synced: a flipped bit in the last batch is indistinguishable from a torn write.
    /// </summary>
    public void FlipBit()
    {
        Die("is killed, and a bit flips on its disk", static disk => disk.Kill());
        var capacity = Disk.CapacityBytes;
        Disk.CapacityBytes = long.MaxValue; // Opening storage on a full disk may fail.
        var storage = ReplicaStorage.Open(Disk, Options());
        var recovered = Load(storage);
        _cluster.Checks.OnRecovered(this, recovered, _writing);
        _writing.Clear();
        Durable = new MirrorLog(recovered);
        storage.Dispose();
        Disk.Kill();
        Disk.CapacityBytes = capacity;
        var files = Disk.Names.Where(static name => !name.Contains('/', StringComparison.Ordinal)
            && (name.EndsWith(".wal", StringComparison.Ordinal) || name.EndsWith(".kv", StringComparison.Ordinal))).ToList();
        if (files.Count == 0) return;
        var file = files[_random.Next(files.Count)];
        var content = Disk.Content(file);
        var used = Array.FindLastIndex(content, static value => value != 0) + 1;
        Disk.FlipBit(file, _random.Next(used * 8));
        IsDamaged = true;
    }

    /// <summary>Damages the files so that the next start is certain to refuse them.</summary>
    public void DamageIdentity()
    {
        Disk.FlipBit("identity", 0);
        IsDamaged = true;
    }

    private void RefuseDisk(StorageRolledBackException found)
    {
        if (!WasRolledBack)
            throw new SafetyViolationException($"H33: {Id} refuses a disk that was not rolled back: {found.Message}", found);
        _storage!.MarkDistrusted(found.Message);
        _cluster.DiskRollbacksDetected++;
        HasRefusedDisk = IsDamaged = true;
        Durable = null;
        Die($"exits: {found.Message}", static disk => disk.Kill());
    }

    private StorageOptions Options() => new()
    {
        Server = Id,
        NewStoreId = new StoreId(_random.NextGuid()),
        SegmentBytes = _cluster.Plan.SegmentBytes,
        ReserveBytes = 16 * 1024,
        DataFileBytes = _cluster.Plan.DataFileBytes ?? 500,
        CheckpointMarginBytes = 4L * (_cluster.Plan.DataFileBytes ?? StorageOptions.DataFileBytesMax),
        CreateValueStore = Tiering.OnStarting() ?? (_cluster.Plan.HasTiering ? CreateUntieredStore : null),
        Preload = new PreloadRule(Tiering.Mode != TieringMode.Off, BytesMin: 0, ItemBytesMin: 0),
        PrepareInBackground = false,
    };

    private ValueStore CreateUntieredStore(IDataFiles files) => new(new SimulatedDataFiles(files, Disk), Tiering, cacheBytesMax: 4_000);

    private void Die(string how, Action<SimulatedFileSystem> loses)
    {
        if (!IsUp)
        {
            loses(Disk);
            return;
        }

        _cluster.Trace.Log($"{Id} {how}");
        _cluster.Trace.Add(3, Id.Ordinal);
        if (_isWriting && _writing.Count > 0 && !_cluster.Plan.IsScenario && _random.Chance(0.6)) WritePartially();
        Disk.Inject = null;
        loses(Disk);
        EndProcess();
    }

    /// <summary>Runs a file operation during which an armed crash can happen.</summary>
    /// <exception cref="SimulatedCrashException">The process crashed.</exception>
    private void RunFileWork(FileWork kind, Action work)
    {
        if (_crash is not { } crash || crash.Work != kind)
        {
            work();
            return;
        }

        var before = Disk.Inject;
        Disk.Inject = operation =>
            crash.Next(operation) is { Kind: not FaultKind.None } fault ? fault : before?.Invoke(operation) ?? default;
        try
        {
            work();
        }
        finally
        {
            Disk.Inject = before;
        }
    }

    /// <summary>Runs work that accesses the files of the running process.</summary>
    /// <returns>False if the process crashed, or exited because its disk failed.</returns>
    private bool TryRun(Action work)
    {
        try
        {
            work();
            return true;
        }
        catch (StorageFailureException failure)
        {
            _isWriting = false; // Recovery determines how much of the batch reached the disk.
            Die($"exits: {failure.Message}", static disk => disk.Kill());
        }
        catch (SimulatedCrashException)
        {
            _isWriting = false;
            var crash = TakeCrash();
            Die($"{crash}", crash.Apply);
        }

        return false;
    }

    /// <summary>Disarms and counts the crash that has just happened.</summary>
    private FileCrash TakeCrash()
    {
        var crash = _crash!;
        _crash = null;
        _cluster.Crashes[(int)crash.Work]++;
        return crash;
    }

    /// <summary>Writes the batch in flight up to a random file system call.</summary>
    private void WritePartially()
    {
        var left = 1 + _random.Next(6);
        var kind = _random.Chance(0.5) ? FaultKind.CrashBefore : FaultKind.CrashAfter;
        Disk.Inject = _ => --left == 0 ? new FileFault(kind) : default;
        try
        {
            _storage!.Log.Write(CollectionsMarshal.AsSpan(_writing));
        }
        catch (SimulatedCrashException)
        {
            // The expected crash.
        }
    }
}
