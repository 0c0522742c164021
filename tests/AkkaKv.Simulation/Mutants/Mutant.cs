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
        ["1 lease counted from the grant"] = 120,
        ["10 grant without catching up"] = 1,
        ["11 leader stops counting early"] = 1,
        ["13 read ignores pending entries"] = 1,
        ["14 lease survives a promise"] = 1,
        ["15 commit told before lease holders agreed"] = 1,
        ["16 blank store votes"] = 1,
        ["18 reads before the barrier"] = 3,
        ["2 grant without evidence"] = 14,
        ["20, 23 answers before the disk has it"] = 1,
        ["24 what was received survives the run"] = 49,
        ["25 revoke keeps anchors"] = 54,
        ["4 new leader does not wait"] = 1,
        ["4b a majority of promises counts as all"] = 1,
        ["6b own log is the best"] = 1,
        ["7 longest log is the best"] = 1833,
        ["8 commit on a majority only"] = 1,
        ["9 commit beyond what was checked"] = 6,
        ["a replica declines leases for ever"] = 3,
        ["a request that is in a log gets another number where it lies"] = 1,
        ["a server that starts says again what scripts have published"] = 6,
        ["a step more for a function of scripts at one replica"] = 8,
        ["scripts of one replica draw what they like"] = 1,
        ["scripts of one replica walk over tables from the end"] = 1,
        ["a server claims to know what the next version knows"] = 1,
        ["a staging commit marks no keys"] = 1,
        ["snapshots do not store the staging area"] = 1,
        ["staged data is visible before the commit"] = 1,
        ["clocks beyond the bound"] = 14,
        ["disk acknowledges what it did not sync"] = 8,
        ["leader stamps by its own clock"] = 12,
        ["older copy under a server that others rely on"] = 6,
        ["older snapshot goes before the newer one is in force"] = 5,
        ["one replica does more of an entry than the others"] = 1,
        ["one replica removes keys to make room as it likes"] = 1,
        ["one replica takes back what it has lent to a snapshot"] = 479,
        ["one replica writes in place to collections that others have"] = 3,
        ["snapshot is in force before it is synced"] = 3,
        ["transactions are cut in two"] = 1,
        ["transactions ignore the removal history"] = 1,
        ["transactions look at no watched keys"] = 1,
        ["two leaders with one nonce"] = 6,
    };
}
