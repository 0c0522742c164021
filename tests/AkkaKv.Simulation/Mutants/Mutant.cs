using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.SimulatedStorage;
using AkkaKv.Simulation.World;
using AkkaKv.Storage;

namespace AkkaKv.Simulation.Mutants;

/// <summary>
/// One deliberately injected bug: a broken protocol rule, or a violated assumption about the environment. The simulation must detect every
/// mutant.
/// </summary>
internal sealed record Mutant(string Name)
{
    /// <summary>The unmodified product.</summary>
    public static Mutant None { get; } = new("none");

    /// <summary>A seed that catches this mutant; null if none is recorded.</summary>
    public ulong? CatchingSeed => CatchingSeeds.GetValueOrDefault(Name) is var seed && seed > 0 ? seed : null;

    /// <summary>Creates the rules for a replica or leader, given the cluster and the local time at which it starts.</summary>
    public Func<SimulatedCluster, Instant, ProtocolRules> Rules { get; init; } = static (_, _) => ProtocolRules.Default;

    /// <summary>Wraps the disk that the storage layer uses.</summary>
    public Func<SimulatedFileSystem, IFileSystem> Disk { get; init; } = static disk => disk;

    /// <summary>Whether a disk may be rolled back even if a majority depends on its acknowledgements.</summary>
    public bool AllowsUnsafeRollback { get; init; }

    /// <summary>Overrides the entry budget of a replica; a null result means no override.</summary>
    public Func<ReplicaId, EntryBudget?>? Budget { get; init; }

    /// <summary>Whether transactions execute even if a watched key has changed.</summary>
    public bool IgnoresWatchedKeys { get; init; }

    /// <summary>Whether transactions compare only the versions of watched keys, and not the removal history.</summary>
    public bool IgnoresRemovals { get; init; }

    /// <summary>Whether the commands of a transaction are executed separately.</summary>
    public bool SplitsTransactions { get; init; }

    /// <summary>Runs after each step of a server's replica, to change its state outside the protocol.</summary>
    public Action<SimulatedServer>? AfterReplicaStep { get; init; }

    /// <summary>The nonce that all leaders use; null for random nonces.</summary>
    public ulong? Nonce { get; init; }

    /// <summary>Creates, once per run, the function that modifies or drops messages in flight.</summary>
    public Func<Func<Outgoing, Outgoing?>>? Tamper { get; init; }

    /// <summary>Adjusts the plan so that the bug is likely to show.</summary>
    public Func<Plan, Plan> AdjustPlan { get; init; } = static plan => plan;

    /// <summary>The seeds that <c>--mutants</c> found. Run it again when the random draws of a plan change.</summary>
    private static SortedDictionary<string, ulong> CatchingSeeds { get; } = new(StringComparer.Ordinal)
    {
        ["1 lease counted from the grant"] = 329,
        ["2 grant without evidence"] = 14,
        ["4 new leader does not wait"] = 7,
        ["4b a majority of promises counts as all"] = 7,
        ["6b own log always chosen as best"] = 1,
        ["7 best log chosen by length"] = 424,
        ["8 commit ignores lease holders"] = 1,
        ["9 commit beyond the verified index"] = 6,
        ["10 grant to a lagging replica"] = 1,
        ["11 leader expires leases early"] = 1,
        ["13 read ignores pending entries"] = 1,
        ["13b read with a read index ignores pending entries"] = 2,
        ["13c read trusts the marks of a log that lacks its read index"] = 2,
        ["14 lease survives a promise"] = 1,
        ["15 commit announced before lease holders acknowledge"] = 1,
        ["16 uninitialized store votes"] = 1,
        ["18 reads before the barrier"] = 3,
        ["20, 23 replies before the write is durable"] = 1,
        ["24 received entries count after a restart"] = 1275,
        ["25 revoke keeps anchors"] = 54,
        ["a Lua function costs one more step on one replica"] = 8,
        ["a replica always declines leases"] = 3,
        ["a restarted server republishes script messages"] = 6,
        ["a server claims the next feature level"] = 1,
        ["commands before a large one are resubmitted with it"] = 2,
        ["a staging commit marks no keys"] = 1,
        ["clock drift exceeds the bound"] = 16,
        ["disk acknowledges syncs without syncing"] = 8,
        ["disk is rolled back although a majority depends on it"] = 6,
        ["leader takes timestamps from its own wall clock"] = 12,
        ["math.random differs on one replica"] = 1,
        ["old snapshot is deleted before the new one is activated"] = 5,
        ["one replica evicts keys locally"] = 1,
        ["one replica has a larger entry budget"] = 1,
        ["one replica modifies shared collections in place"] = 3,
        ["one replica reuses memory that a snapshot has borrowed"] = 479,
        ["pairs iterates in reverse on one replica"] = 1,
        ["snapshot is activated before it is synced"] = 3,
        ["snapshots do not store the cluster settings"] = 7,
        ["snapshots do not store the staging area"] = 1,
        ["snapshots do not store uploads"] = 3,
        ["staged data is visible before the commit"] = 1,
        ["the commit of an upload marks no keys"] = 1,
        ["transactions are split"] = 1,
        ["transactions ignore the removal history"] = 1,
        ["transactions ignore watched keys"] = 1,
        ["two leaders share a nonce"] = 6,
    };
}
