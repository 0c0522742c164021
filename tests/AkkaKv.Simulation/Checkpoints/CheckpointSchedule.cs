using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.State;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.Tiering;
using AkkaKv.Storage;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Snapshots;

namespace AkkaKv.Simulation.Checkpoints;

/// <summary>
/// A seeded history of one <see cref="CheckpointedStore"/>. Entries are applied between the file operations of checkpoints and scrubs, and
/// any operation of a checkpoint or an import may crash or find the disk full.
/// </summary>
internal sealed class CheckpointSchedule
{
    private const int Keys = 150;
    private const string SecondCheckpoint = "second checkpoint";

    private readonly Random _random;
    private readonly RandomCommands _commands;
    private readonly CheckpointedStore _store;
    private readonly SimulatedFileSystem _receiver;

    public CheckpointSchedule(int seed, CheckpointMutant? mutant = null, bool hasTiering = false)
    {
        Tiering = hasTiering ? new StoreTiering(new Random(~seed), mutant ?? CheckpointMutant.None) : null;
        _random = new Random(seed);
        _commands = new RandomCommands(_random);
        _store = new CheckpointedStore(new SimulatedFileSystem((ulong)seed), mutant, tiering: Tiering);
        _receiver = new SimulatedFileSystem((ulong)seed);
    }

    /// <summary>What has happened, for checks of the coverage.</summary>
    public SortedSet<string> Events { get; } = [];

    public StoreTiering? Tiering { get; }

    public void Run(int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            for (var entries = _random.Pick([0, 1, 5, 30, 150]); entries > 0; entries--) Change();
            switch (_random.Next(10))
            {
                case 0: _store.Restart(); break;
                case 1: Transfer(); break;
                case 2: Scrub(); break;
                case 3: CleanWhileIdle(); break;
                case < 7 when _store.State.Residency is { HasTiering: false }: CleanWhilePreloading(); break;
                case 7 when _store.State.HasColdValues: LoseFileForSomeTime(); break;
                default: Checkpoint(); break;
            }
        }

        Tiering?.CloseView();
        _store.Checkpoint();
        if (Tiering is not null)
        {
            StoreTiering.Settle(_store.State);
            _store.Storage.CleanUp();
        }

        var files = _store.Disk.Names.Count(static name => name.Contains(".kv", StringComparison.Ordinal) || name.Contains("-part-"));
        if (files != 1 + _store.Storage.SnapshotSize.DataFiles) throw new SafetyViolationException("R37: unused files remain");
        _store.Restart();
    }

    private void Change()
    {
        var (key, few) = ($"key{_random.Next(Keys)}", _random.Next(3));
        switch (_random.Next(100))
        {
            case < 25: _store.Apply(writer => RandomCommands.Write(writer, _commands.Next(), _random.Pick([0, 0, 0, 1]))); break;
            case < 55: _store.Do("SET", key, new string('v', _random.Pick([3, 40, 41, 130, 200]))); break;
            case < 62: _store.Do("DEL", key); break;
            case < 68: _store.Do("SETRANGE", key, "1", $"{_random.Next(10)}"); break;
            case < 74: _store.Do("PEXPIRE", key, $"{_random.Next(1, 2_000)}"); break;
            case < 76: _store.Do("SETRANGE", "long", "95000", $"{_random.Next(10)}"); break;
            case < 82: _store.Do("ZADD", "large", $"{_random.Next(99)}", $"{_random.Next(12)}".PadRight(700)); break;
            case < 88: _store.Do("HSETEX", $"fields{few}", "PX", $"{_random.Next(1, 300)}", "FIELDS", "1", key, "v"); break;
            case < 94: RemoveExpired(); break;
            case < 97: ChangeBlocks(); break;
            case < 99: RollBack(key); break;
            case 99 when Tiering is not null && few == 0: _store.Do(_random.Pick(["FLUSHDB", "FLUSHALL"])); break;
            default: _store.Do("SWAPDB", "0", "1"); break;
        }
    }

    /// <summary>Writes or deletes so many records of one size that the slabs are compacted.</summary>
    private void ChangeBlocks()
    {
        var deletes = _random.Next(2) == 0;
        _store.Apply(writer =>
        {
            for (var i = 0; i < (deletes ? 9 : 12); i++)
                writer.Add(deletes ? ["DEL", $"block{i}"] : ["SETRANGE", $"block{i}", "2000", "x"]);
        });
    }

    /// <summary>A script that exceeds its budget is rolled back.</summary>
    private void RollBack(string key)
    {
        var first = _random.Pick(["'del', KEYS[1]", "'set', KEYS[1], 'x'", "'flushall'", "'zrem', 'large', string.format('%-99d', 1)"]);
        _store.Do("EVAL", $"redis.call({first}) return string.rep('x', 1e9)", "2", key, "large");
    }

    private void RemoveExpired()
    {
        var due = new List<Item>();
        var database = _store.State.CollectExpired(_store.Timestamp, max: 5, due);
        if (due.Count == 0 && KeysOf(_store.State.TableOf(0)!).Exists(item => item.DueAt <= _store.Timestamp))
            throw new SafetyViolationException("R14: a key is due, but is not found");
        foreach (var item in due) _store.Apply(writer => RemovalIfUnchanged.Write<ExpireIfUnchanged>(writer, item, database), session: 0);
    }

    public static List<Item> KeysOf(KeyTable table)
    {
        var items = new List<Item>();
        table.Scan(0, int.MaxValue, timestamp: 0, items);
        return items;
    }

    private void Checkpoint()
    {
        var isSameEntry = _store.State.AppliedIndex == _store.Storage.Log.Base.Index;
        var crashed = RunWithFaults(_store.Disk, isSameEntry ? SecondCheckpoint : "checkpoint", () => _store.Checkpoint());
        if (crashed) _store.Start();
    }

    /// <summary>Has files replaced without a new entry, so that the manifest replaces its namesake.</summary>
    private void CleanWhileIdle()
    {
        _store.Checkpoint();
        foreach (var file in _store.State.TableOf(0)!.Files.ListFiles().Take(3)) _store.Storage.Snapshots.DataFiles.MarkDamaged(file.Id);
        Checkpoint();
    }

    /// <summary>Has files replaced while their values are being preloaded, which must still come to an end.</summary>
    private void CleanWhilePreloading()
    {
        foreach (var file in _store.State.TableOf(0)!.Heap.Stubs.Files) _store.Storage.Snapshots.DataFiles.MarkDamaged(file.Id);
        Checkpoint();
        _store.Checkpoint();
        Tiering!.FinishPreloading(_store.State, _store.Reference);
    }

    /// <summary>A file of cold values is missing during checkpoints and starts. All values must be back when it returns.</summary>
    private void LoseFileForSomeTime()
    {
        Tiering!.CloseView();
        _store.Checkpoint();
        StoreTiering.Settle(_store.State);
        if (ServerTiering.StubsOf(_store.State) is not { Count: > 0 } stubs) return;
        var name = FileNames.DataFile(_random.Pick(stubs).Address.File.Id);
        _store.Disk.Rename(name, "away");
        _store.Disk.SyncDirectory();
        new Scrubber(_store.Storage, static _ => { }).Run(() => _store.State, new IoThrottle(pause: null));
        _store.Checkpoint();
        for (var left = _random.Next(3); left > 0; left--)
        {
            if (_random.Next(2) == 0) _store.RestartWithoutReading();
            if (_random.Next(2) == 0) _store.Storage.Snapshots.ReplaceExternalValues(_store.State.AppliedIndex);
            _store.Checkpoint();
        }

        _store.Disk.Rename("away", name);
        _store.Disk.SyncDirectory();
        if (_random.Next(2) == 0) _store.Restart();
        for (var entries = _random.Pick([0, 30]); entries > 0; entries--) Change();
        Checkpoint();
        _store.Storage.Snapshots.ReplaceExternalValues(_store.Storage.Log.Base.Index);
        _store.Checkpoint();
        Events.Add("returned file");
    }

    /// <summary>Sends the current snapshot to another disk, while later checkpoints replace its files.</summary>
    private void Transfer()
    {
        if (_store.Storage.OpenSnapshot() is not { } manifest) return;
        using var export = new SnapshotExport(manifest);
        _store.Checkpoint();
        var (receiver, _) = _store.Open(_receiver);
        var crashed = RunWithFaults(_receiver, "import", () =>
        {
            using var import = new SnapshotImport(receiver.Snapshots, CheckpointedStore.Cluster, export.Position);
            var chunk = new byte[_random.Pick([7, 1_000, 64 * 1024])];
            while (import.Length < export.Length) import.Append(chunk.AsSpan(0, export.Read(import.Length, chunk)));
            import.Complete();
            CheckpointedStore.MakeCurrent(receiver, export.Position);
        });
        if (!crashed) _receiver.LosePower(PowerLoss.KeepsSome);
        _store.Open(_receiver).Storage.Dispose();
    }

    /// <summary>Damages one file or none, which the scrub must find, and the next checkpoint must repair.</summary>
    private void Scrub()
    {
        // A view can outlive the preloading, with its stubs and their files.
        var hasStubs = _store.State.Residency is not null;
        if (!hasStubs) Tiering?.CloseView();
        _store.Checkpoint();
        var victim = _random.Next(3) == 0 ? null : _random.Pick([.. _store.Disk.Names.Where(FileNames.IsPartOfSnapshot)]);

        // A single server has no other copy of a cold value.
        if (hasStubs && FileNames.IsDataFile(victim ?? "", out _)) victim = null;
        if (victim is not null && _random.Next(3) == 0) _store.Disk.Delete(victim);
        else if (victim is not null) _store.Disk.FlipBit(victim, _random.Next(8 * _store.Disk.Content(victim).Length));

        _store.Disk.Inject = _ => MaybeChange(0.1);
        var found = new List<DamagedDataException>();
        new Scrubber(_store.Storage, found.Add).Run(() => _store.State, new IoThrottle(pause: null));
        _store.Disk.Inject = null;
        if (found.Find(damage => Path.GetFileName(damage.File) != victim) is { } other) throw other;
        if (_store.Storage.IsSnapshotDamaged != victim is not null) throw new SafetyViolationException($"R31: {victim} is not noticed");
        _store.Checkpoint();
        if (victim is not null) Events.Add("repair");
    }

    /// <returns>True if the process has crashed.</returns>
    private bool RunWithFaults(SimulatedFileSystem disk, string name, Action work)
    {
        var (left, isCrash, changes) = (_random.Next(_random.Pick([15, 80, 400, 9_999])), _random.Next(3) > 0, _random.Pick([0, 0.2]));
        var crashesAfterManifest = _random.Next(name == SecondCheckpoint ? 2 : 8) == 0;
        disk.Inject = operation =>
        {
            var isSnapshot = operation.Name.StartsWith("snapshot-", StringComparison.Ordinal);
            var isManifest = isSnapshot && !operation.Name.Contains("-part-");
            if (crashesAfterManifest && isManifest && operation.Call == FileCall.Rename) return new(FaultKind.CrashAfter);
            if (left-- == 0 && isCrash) return new(_random.Pick([FaultKind.CrashBefore, FaultKind.CrashDuring, FaultKind.CrashAfter]));
            if (left < 0 && isSnapshot && operation.Call == FileCall.Write) return new(FaultKind.Error, SimulatedFileSystem.NoSpace);
            return MaybeChange(isSnapshot ? changes : 0);
        };
        try
        {
            work();
            Events.Add(name);
        }
        catch (StorageFailureException failure) when (failure.IsDiskFull)
        {
            Events.Add($"full disk in {name}");
        }
        catch (SimulatedCrashException)
        {
            Events.Add($"crash in {name}");
            if (_random.Next(4) == 0) disk.Kill();
            else disk.LosePower(_random.Pick([PowerLoss.LosesAll, PowerLoss.KeepsSome, PowerLoss.KeepsSome]));
            return true;
        }
        finally
        {
            disk.Inject = null;
        }

        return false;
    }

    private FileFault MaybeChange(double probability)
    {
        if (_random.NextDouble() < probability) Change();
        return default;
    }
}
