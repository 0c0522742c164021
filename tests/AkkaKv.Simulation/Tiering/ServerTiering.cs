using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Simulation.Tiering;

/// <summary>
/// Rule R38 on one server: its mode, which a restart may change, readers that finish in any order, and damaged values. It checks that the
/// replica's thread reads no data file.
/// </summary>
internal sealed class ServerTiering(SimulatedCluster cluster, SimulatedServer server, Prng random) : IValueReaders
{
    private readonly HashSet<(DataFileId File, long Offset)> _damaged = [];

    public TieringMode Mode { get; private set; } = TieringMode.Off;

    /// <summary>Null unless a test adds one.</summary>
    public DeferredReader? Reader { get; set; }

    /// <summary>The mode of the next runs; null to draw it.</summary>
    public TieringMode? FixedMode { get; set; }

    /// <summary>True while the product's code runs on the replica's thread.</summary>
    public bool IsOnReplicaThread { get; set; }

    /// <summary>The number of values that the readers have been asked for.</summary>
    public int Loads { get; private set; }

    /// <summary>The number of times that the last damaged value was repaired or overwritten.</summary>
    public int Repairs { get; private set; }

    /// <summary>The number of states that were given up, because an entry needed a damaged value.</summary>
    public int UnreadableStates { get; private set; }

    /// <summary>Whether any value of this server has ever been damaged.</summary>
    public bool HasDamagedAny { get; private set; }

    /// <inheritdoc cref="SimulatedDataFiles.SkipsRetries"/>
    public bool SkipsRetries { get; set; }

    /// <summary>Only one disk damages values, so that an intact copy always exists.</summary>
    private bool IsVictim => cluster.Plan.DamagesValues && server.Id.Ordinal == 0;

    /// <summary>Only a checkpoint lets a value become cold, and only at the current level.</summary>
    public static Plan AdjustPlan(Plan plan) => plan.DataFileBytes is not null
        ? plan
        : plan with { IsCurrentLevel = true, EntriesPerSnapshot = Math.Min(plan.EntriesPerSnapshot, 5 + (plan.Steps % 20)) };

    /// <summary>Draws the mode of the next run, and returns what creates its store; null without tiering.</summary>
    public Func<IDataFiles, ValueStore>? OnStarting()
    {
        if (!cluster.Plan.HasTiering) return null;
        Reader?.OnStarting();
        server.Disk.Renamed = OnRenamed;
        var usual = (TieringMode)((server.Id.Ordinal + cluster.Plan.Steps) % 3);
        Mode = FixedMode ?? (IsVictim ? TieringMode.DropsAll : random.Chance(0.2) ? (TieringMode)random.Next(3) : usual);
        cluster.Trace.Log($"{server.Id} has the tiering mode {Mode}");
        return Mode == TieringMode.Off ? null : CreateStore;
    }

    public void Start(Action work, bool isForLog)
    {
        Loads++;
        var generation = server.Generation;
        cluster.Timeline.After(Timeline.Milliseconds(random.NextDouble() * (random.Chance(0.05) ? 50 : 1)), () =>
        {
            if (generation == server.Generation) work();
        });
    }

    /// <summary>Runs the read of a simulated client, which waits for cold values where the gateway would start over.</summary>
    public void RunAsClient(Action read)
    {
        var wasOnReplicaThread = IsOnReplicaThread;
        IsOnReplicaThread = false;
        read();
        IsOnReplicaThread = wasOnReplicaThread;
    }

    /// <summary>Runs a read or a check. Returns false if it has met a value that the plan has damaged.</summary>
    public bool TryRead(Action read)
    {
        try
        {
            read();
            return true;
        }
        catch (ColdValueException failure) when (failure.IsDamage && (cluster.Plan.DamagesValues || HasDamagedAny))
        {
            return false;
        }
    }

    public void AfterReplicaStep(Replica replica)
    {
        Repairs += replica.Ready.Notices.Count(static notice => notice is StoreNotice.ValuesRepaired);
        UnreadableStates += replica.Ready.Notices.Count(static notice => notice is StoreNotice.StateUnreadable);
        if (!HasDamagedAny && UnreadableStates + replica.DamagedValues > 0)
            throw new SafetyViolationException($"R38: {server.Id} has lost a value, although its disk is intact");
        if (replica is not { IsExecutingLargeWork: false, State: { IsMetadataOnly: false, Residency: { } residency } }) return;
        if (Reader is { } reader) RunAsClient(() => reader.Step(replica.State, residency.Values));
        if (Mode == TieringMode.DropsSome && random.Chance(0.1)) residency.Step(bytesMax: 0);
        if (!IsVictim || cluster.IsHealed || !random.Chance(0.01)) return;
        if (StubsOf(replica.State) is not { Count: > 0 } stubs) return;
        var stub = stubs[random.Next(stubs.Count)];
        Damage(stub);

        // A read or a scrub may find the damage before a write does.
        if (random.Chance(0.3)) residency.Values.Prefetch(stub);
        if (random.Chance(0.3)) residency.Values.Files.MarkDamaged(stub.Address.File.Id);
        cluster.Trace.Log($"the value of {System.Text.Encoding.ASCII.GetString(stub.Key)} is damaged at {server.Id}");
    }

    public void Damage(ColdItem stub)
    {
        _damaged.Add((stub.Address.File.Id, stub.Address.Offset));
        HasDamagedAny = true;
    }

    /// <summary>Returns the stubs of the first database.</summary>
    public static List<ColdItem> StubsOf(KeyValueState state)
    {
        var items = new List<Item>();
        state.TableOf(0)?.Scan(0, int.MaxValue, timestamp: 0, items, ItemAccess.KeyOnly);
        return [.. items.OfType<ColdItem>()];
    }

    private ValueStore CreateStore(IDataFiles files) =>
        new(
            new SimulatedDataFiles(files, server.Disk) { Corrupts = OnRead, DrawErrors = DrawErrors, SkipsRetries = SkipsRetries }, this,
            Mode == TieringMode.DropsAll ? 0 : 4_000)
        {
            SeparatesShortValues = true,
        };

    /// <summary>A checkpoint that rewrites a damaged file at the same entry gives the intact file the same name.</summary>
    private void OnRenamed(string name)
    {
        if (FileNames.IsDataFile(name, out var id)) _damaged.RemoveWhere(value => value.File == id);
    }

    /// <summary>If the plan damages values, all disks also have errors that pass.</summary>
    private int DrawErrors() => cluster.Plan.DamagesValues && random.Chance(0.05) ? 2 : 0;

    private bool OnRead(DataFileId file, long offset) => IsOnReplicaThread
        ? throw new SafetyViolationException($"R38: the replica's thread of {server.Id} reads a data file")
        : _damaged.Contains((file, offset));
}
