using AkkaKv.Core.Replication;
using AkkaKv.Core.Sharding;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Shards;

/// <summary>The faults between shards that a run may have. Each shard also has its own <see cref="Faults"/>.</summary>
[Flags]
internal enum DeploymentFaults
{
    None = 0,
    Loss = 1,
    Repetition = 2,
    Delay = 4,

    /// <summary>The links of a shard are cut, to one other shard or to all.</summary>
    Partition = 8,

    /// <summary>All servers of a shard are down for a while.</summary>
    Outage = 16,

    /// <summary>The shards' wall clocks differ, by up to a third more than <see cref="MoveLimits.ClockSkew"/>.</summary>
    ClockSkew = 32,

    /// <summary>An agent keeps running after its server has stopped leading.</summary>
    StaleAgents = 64,

    /// <summary>The leader of a shard is killed or paused just after a step of a move.</summary>
    Ambush = 128,
    All = 255,
}

/// <summary>The parameters that a seed draws for a <see cref="SimulatedDeployment"/>, in the manner of <see cref="Plan"/>.</summary>
internal sealed record DeploymentPlan
{
    /// <summary>The plans of the stores that may become shards. The first store becomes shard 0.</summary>
    public required IReadOnlyList<Plan> Stores { get; init; }

    public MoveLimits Limits { get; init; } = MoveLimits.Default;

    /// <summary>The rate of the moves that the administrator plans.</summary>
    public long BytesPerSecond { get; private init; } = MovePlan.BytesPerSecondMin;

    public DeploymentFaults Faults { get; init; }

    /// <summary>The number of events in the phase with faults, counted from when the deployment has two shards.</summary>
    public int Steps { get; init; }

    public int Clients { get; init; }

    public double ThinkMilliseconds { get; init; }

    /// <summary>The mean time between two changes of the deployment.</summary>
    public double MillisecondsBetweenChanges { get; init; }

    /// <summary>Whether clients flush a database now and then, which aborts the moves of its shard.</summary>
    public bool Flushes { get; init; }

    /// <summary>Whether the keys are JSON documents, filters and sketches.</summary>
    public bool UsesModuleTypes { get; private init; }

    /// <summary>Creates a plan without faults or clients.</summary>
    public static DeploymentPlan Quiet(int stores)
    {
        // One entry may hold the directories of all other shards, and must fit in a segment.
        var plan = Plan.ForScenario(3) with
        {
            IsScenario = false,
            IsCurrentLevel = true,
            MillisecondsBetweenFaults = 1e6,
            SegmentBytes = 1024 * 1024,
        };
        return new DeploymentPlan { Stores = [.. Enumerable.Repeat(plan, stores)] };
    }

    public static DeploymentPlan Draw(Prng random)
    {
        var (count, isSlow) = (random.Chance(0.25) ? 4 : 3, random.Chance(0.15));
        var calm = 1 << random.Next(4);
        return new DeploymentPlan
        {
            Stores = [.. Enumerable.Range(0, count).Select(_ => DrawStorage(random, isSlow, calm))],
            Limits = new MoveLimits
            {
                Keys = random.Chance(0.5) ? 3 : 30,
                IndexDivisor = 1,

                // With smaller chunks, a slow shard could not copy the changed keys as fast as clients change them.
                ChunkBytes = isSlow ? 1024 : 48 << random.Next(4),
                InFlightDivisor = 1,
                PatchedBytesMin = 0,
                ShortRound = TimeSpan.FromMilliseconds(random.Chance(0.5) ? 2 : 25),
                Rounds = 1 + random.Next(3),
                Freeze = TimeSpan.FromMilliseconds(isSlow || random.Chance(0.5) ? 2_000 : 500),
                ClockSkew = TimeSpan.FromMilliseconds(600),
            },
            Faults = (DeploymentFaults)random.Next((int)DeploymentFaults.All + 1),
            Steps = 20_000 + random.Next(20_000),
            Clients = 3 + random.Next(4),
            ThinkMilliseconds = random.Chance(0.3) ? 8 : 30,
            MillisecondsBetweenChanges = random.Chance(0.5) ? 100 : 400,
            Flushes = random.Chance(0.3),
        };
    }

    /// <summary>Returns this plan with <see cref="UsesModuleTypes"/>, and with limits under which such values can move.</summary>
    public DeploymentPlan WithModuleTypes() => this with
    {
        UsesModuleTypes = true,
        Stores =
        [
            .. Stores.Select(static plan => plan with { UsesModuleTypes = true, UploadChunkBytes = Math.Max(plan.UploadChunkBytes, 4000) }),
        ],

        // Such chunks may be uploaded, and the simulation then takes up to 600 ms to apply one.
        Limits = Limits with { ChunkBytes = 32 * Limits.ChunkBytes, Freeze = MoveLimits.Default.Freeze },
        BytesPerSecond = 8 * BytesPerSecond,
    };

    public bool Has(DeploymentFaults fault) => (Faults & fault) != 0;

    /// <param name="calm">Stretches the time between faults. A move needs two shards that both work for a while.</param>
    private static Plan DrawStorage(Prng random, bool isSlow, int calm)
    {
        var plan = Plan.Draw(random);
        var files = random.Chance(0.3) ? (Faults)random.NextBits() & World.Faults.OfFiles : World.Faults.None;
        return plan with
        {
            Servers = 3,
            Faults = (plan.Faults | files) & ~(random.Chance(0.6) ? World.Faults.ManyLeaders : World.Faults.None),
            ClientsPerServer = 0,
            Keys = 0,
            IsCurrentLevel = true,
            MillisecondsBetweenFaults = plan.MillisecondsBetweenFaults * calm,
            DelayMilliseconds = isSlow ? plan.DelayMilliseconds : 0.3,
            SyncMilliseconds = isSlow ? plan.SyncMilliseconds : 1,
            ReadMode = random.Chance(0.15) ? ReadMode.ReadIndex : ReadMode.Lease,

            // Uploaded commands are executed off the replication thread, so that replicas apply a move's entries long after logging them.
            UploadChunkBytes = !isSlow && random.Chance(0.2) ? 200 : plan.UploadChunkBytes,
            EvictionPolicy = EvictionPolicy.NoEviction,
        };
    }
}
