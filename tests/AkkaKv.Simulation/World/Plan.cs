using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Simulation.World;

/// <summary>The faults a run may have.</summary>
[Flags]
internal enum Faults
{
    None = 0,
    Loss = 1,
    Repetition = 2,
    Delay = 4,
    Partition = 8,
    Pause = 16,
    Kill = 32,
    PowerLoss = 64,
    SlowDisk = 128,
    FailedSync = 256,
    FullDisk = 512,
    Rot = 1024,
    LostDisk = 2048,
    ManyLeaders = 4096,
    ClockRate = 8192,
    WallClock = 16384,
    CleanStop = 32768,
    Snapshots = 65536,
    All = (1 << 17) - 1,

    /// <summary>A server crashes during a start, a snapshot or the cleanup after a snapshot.</summary>
    CrashInside = 1 << 17,

    /// <summary>A server's disk is rolled back to an older copy.</summary>
    OlderCopy = 1 << 18,

    /// <summary>The faults of <see cref="FileNemesis"/>. They are drawn separately and are not part of <see cref="All"/>.</summary>
    OfFiles = CrashInside | OlderCopy,
}

/// <summary>
/// The parameters that a seed draws before its run. Each run enables a random subset of the faults (swarm testing, Groce and others 2012),
/// because a run with all faults rarely reaches the corner cases that a single fault does.
/// </summary>
internal sealed record Plan
{
    private const int EntriesPerSnapshotToCrash = 20;
    public const int LogTailBytesToCrash = 1_000;

    public required int Servers { get; init; }

    /// <summary>If servers come and go, the number that the cluster begins with; null if all are members from start to end.</summary>
    public int? Founders { get; init; }

    /// <summary>The guard against a second store (R15); null if empty servers bootstrap at once, and store no origin.</summary>
    public BootstrapMode? Bootstrap { get; init; }

    public required Faults Faults { get; init; }

    /// <summary>The number of events in the phase with faults.</summary>
    public required int Steps { get; init; }

    public required int ClientsPerServer { get; init; }

    /// <summary>The number of additional clients that transfer money between accounts.</summary>
    public int Transfers { get; init; }

    /// <summary>The number of additional clients that watch an absent key.</summary>
    public int Watchers { get; init; }

    /// <summary>The number of additional clients that run Lua scripts.</summary>
    public int Scripters { get; init; }

    /// <summary>Whether a client repeatedly restores all data, instead of the ordinary clients.</summary>
    public bool Restores { get; init; }

    /// <summary>Whether clients send commands of the whole table, instead of the ordinary clients, while servers restart often.</summary>
    public bool UsesAllCommands { get; init; }

    /// <summary>Whether the registers, and restored data, are JSON documents, filters and sketches.</summary>
    public bool UsesModuleTypes { get; init; }

    /// <summary>Whether clients change and query search indexes, instead of the ordinary clients.</summary>
    public bool Searches { get; init; }

    /// <summary>Whether most servers have cold values, see <see cref="Tiering.ServerTiering"/>.</summary>
    public bool HasTiering { get; init; }

    /// <summary>Whether cold values of the first server are damaged.</summary>
    public bool DamagesValues { get; init; }

    /// <summary>The heap of all servers but the second, which is then at times too small for the indexes; 0 for no limit.</summary>
    public long SmallHeapBytes { get; init; }

    /// <summary>Whether a client keeps changing the cluster's memory limit and eviction policy.</summary>
    public bool ChangesSettings { get; init; }

    /// <summary>Whether the <see cref="AccessWorkload"/> runs.</summary>
    public bool ChangesUsers { get; init; }

    /// <summary>Whether only a <see cref="SickMinority"/> has faults, so that availability can be checked.</summary>
    public bool HasSickMinority { get; init; }

    public required int Keys { get; init; }

    /// <summary>The letters of <see cref="Register.Of"/> that the keys use in turn; null if the seed selects them.</summary>
    public string? RegisterKinds { get; init; }

    public required double ThinkMilliseconds { get; init; }

    /// <summary>The fraction of operations that are reads.</summary>
    public required double Reads { get; init; }

    /// <summary>The mean time between two faults.</summary>
    public required double MillisecondsBetweenFaults { get; init; }

    public required double DelayMilliseconds { get; init; }

    public required double SyncMilliseconds { get; init; }

    /// <summary>The number of entries after which a replica takes a snapshot.</summary>
    public required int EntriesPerSnapshot { get; init; }

    /// <summary><see cref="EntriesPerSnapshot"/>, lowered if the plan has crashes during snapshots.</summary>
    public int EffectiveEntriesPerSnapshot =>
        Has(Faults.CrashInside) ? Math.Min(EntriesPerSnapshot, EntriesPerSnapshotToCrash) : EntriesPerSnapshot;

    public required int SegmentBytes { get; init; }

    /// <summary>
    /// If set, data files have this size, the reserve is far smaller than the data, and early checkpoints are the product's.
    /// </summary>
    public int? DataFileBytes { get; init; }

    public required int LogTailBytes { get; init; }

    /// <summary>
    /// <see cref="LogTailBytes"/>, lowered if the plan has crashes during snapshots, so that a lagging replica is sent a snapshot.
    /// </summary>
    public int EffectiveLogTailBytes =>
        Has(Faults.CrashInside) && Scripters == 0 ? Math.Min(LogTailBytes, LogTailBytesToCrash) : LogTailBytes;

    public required int MessageBytes { get; init; }

    /// <summary>The longest time from opening the view of a snapshot until it is written.</summary>
    public double SnapshotMilliseconds { get; init; } = 30;

    public required int SnapshotChunkBytes { get; init; }

    /// <summary>With 0, three entries can always be in flight. With the product's default, there is rarely more than one.</summary>
    public required int OverlapBytes { get; init; }

    public required bool CountReceived { get; init; }

    /// <summary>The work budget of one entry. In a third of all plans it is so small that requests are frequently cut short.</summary>
    public EntryBudget Budget { get; init; } = EntryBudget.Default;

    /// <summary>A budget that nearly every entry of several requests exhausts.</summary>
    public static EntryBudget SmallBudget { get; } = new(WorkBytes: 18, SessionResultBytes: 28);

    /// <summary>The size of a chunk of an upload. With a few bytes, most requests with one command are uploaded (rule R28).</summary>
    public int UploadChunkBytes { get; init; } = Limits.EntryBytesTarget;

    /// <summary><c>max-command-time</c>. The default is the least at which a command may exceed the ordinary budget.</summary>
    public TimeSpan CommandTimeMax { get; init; } = TimeSpan.FromMilliseconds(51);

    /// <summary>The eviction policy. Only volatile policies are used, because the checkers do not expect other keys to disappear.</summary>
    public EvictionPolicy EvictionPolicy { get; init; }

    /// <summary>The memory limit, which applies only with an eviction policy. By default it is always exceeded.</summary>
    public long MemoryBytesMax
    {
        get => EvictionPolicy == EvictionPolicy.NoEviction ? 0 : field;
        init;
    } = 1;

    /// <summary>How far the limit may be exceeded before writes wait for eviction. By default they never wait.</summary>
    public long EvictionLagBytes { get; init; } = int.MaxValue;

    /// <summary>Whether servers lose power while they begin to reuse a segment.</summary>
    public bool CrashesInReuse { get; init; }

    /// <summary>Whether the servers get a rolling upgrade to the next version.</summary>
    public bool Upgrades { get; init; }

    /// <summary>Whether the servers start with this build's feature level instead of level 1, or of level 2 before an upgrade.</summary>
    public bool IsCurrentLevel { get; init; }

    /// <summary>The first replica that reaches this index applies an entry differently; null for none.</summary>
    public long? CorruptedAt { get; init; }

    public required ReadMode ReadMode { get; init; }

    /// <summary>Creates a plan without faults or clients, for a scenario.</summary>
    public static Plan ForScenario(int servers) => new()
    {
        IsScenario = true,
        Servers = servers,
        Faults = Faults.None,
        Steps = 0,
        ClientsPerServer = 0,
        Keys = 0,
        ThinkMilliseconds = 1,
        Reads = 0,
        MillisecondsBetweenFaults = 1,
        DelayMilliseconds = 0.1,
        SyncMilliseconds = 0.2,
        EntriesPerSnapshot = int.MaxValue,
        SegmentBytes = 128 * 1024,
        LogTailBytes = 32 * 1024 * 1024,
        MessageBytes = 1024 * 1024,
        SnapshotChunkBytes = 64 * 1024,
        OverlapBytes = 0,
        CountReceived = false,
        ReadMode = ReadMode.Lease,
    };

    /// <summary>Adapts a plan so that the pages of a large collection change in place while snapshots are taken.</summary>
    public static Plan WithWritesInPlace(Plan plan) => plan with
    {
        RegisterKinds = "p",
        Keys = 12,
        Reads = 0.1,
        ClientsPerServer = 3,
        ThinkMilliseconds = 1,
        EntriesPerSnapshot = 10,

        // With the small sizes of other plans, a follower would receive this much data more slowly than it is written.
        LogTailBytes = 32 * 1024 * 1024,
        MessageBytes = 1024 * 1024,
        SnapshotChunkBytes = 64 * 1024,
    };

    public static Plan Draw(Prng random)
    {
        var faults = (Faults)(random.NextBits() & (ulong)Faults.All);
        if (random.Chance(0.5)) faults &= (Faults)(random.NextBits() & (ulong)Faults.All);
        var servers = random.Chance(0.15) ? 5 : 3;
        var steps = 2_000 + random.Next(3_000);
        return new Plan
        {
            Servers = servers,
            Faults = faults,
            Steps = steps,
            ClientsPerServer = 1 + random.Next(3),
            Keys = 1 + random.Next(4),
            ThinkMilliseconds = random.Chance(0.3) ? 1 : 20,
            Reads = random.Chance(0.5) ? 0.5 : 0.8,
            MillisecondsBetweenFaults = random.Chance(0.3) ? 60 : 250,
            DelayMilliseconds = random.Chance(0.7) ? 0.3 : 5,
            SyncMilliseconds = random.Chance(0.7) ? 1 : 15,
            EntriesPerSnapshot = (faults & Faults.Snapshots) != 0 ? 5 + random.Next(60) : int.MaxValue,
            SegmentBytes = random.Chance(0.5) ? 128 * 1024 : 256 * 1024,
            LogTailBytes = random.Chance(0.5) ? 1_000 : 32 * 1024 * 1024,
            MessageBytes = random.Chance(0.5) ? 500 : 1024 * 1024,
            SnapshotChunkBytes = random.Chance(0.7) ? 1000 : 64 * 1024,
            OverlapBytes = steps % 4 == 0 ? 64 * 1024 : 0,
            CountReceived = random.Chance(0.35),
            Budget = steps % 3 == 0 ? SmallBudget : EntryBudget.Default,
            EvictionPolicy = steps % 5 == 0 ? (EvictionPolicy)((int)EvictionPolicy.VolatileLru + (steps % 4)) : EvictionPolicy.NoEviction,
            ReadMode = random.Chance(0.05) ? ReadMode.ReadIndex : ReadMode.Lease,
        };
    }

    /// <summary>The fraction of messages that arrive seconds late, if delays are enabled.</summary>
    public double LateShare { get; init; } = 0.01;

    /// <summary>The maximum clock drift, in parts per million.</summary>
    public int ClockSpreadPerMillion { get; init; } = 100_000;

    /// <summary>Whether a scenario controls the faults, the leaders and the client requests.</summary>
    public bool IsScenario { get; init; }

    /// <summary>Draws a clock rate: exact, or slow or fast by the maximum drift.</summary>
    public long DrawRate(Prng random) => 1_000_000 + ((long)ClockSpreadPerMillion * (random.Next(3) - 1));

    /// <summary>Returns this plan with segments and snapshot intervals so small that a server reuses segments between crashes.</summary>
    public Plan WithReusedSegments() => this with
    {
        SegmentBytes = 32 * 1024,
        EntriesPerSnapshot = 25,
        Steps = 3 * Steps,
        ClientsPerServer = 1,
        Reads = 0.1,
        ThinkMilliseconds = 1,
        DelayMilliseconds = 0.3,
        SyncMilliseconds = 1,
        MillisecondsBetweenFaults = 100,
        CrashesInReuse = true,
    };

    public bool Has(Faults fault) => (Faults & fault) != 0;
}
