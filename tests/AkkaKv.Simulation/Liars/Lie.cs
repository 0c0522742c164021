using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.SimulatedStorage;
using AkkaKv.Simulation.World;
using AkkaKv.Storage;

namespace AkkaKv.Simulation;

/// <summary>
/// One thing that is broken on purpose: a rule of the protocol, or a promise of the machine below it. A simulation that does not
/// notice it is wrong.
/// </summary>
internal sealed record Lie(string Name)
{
    /// <summary>Everything is as it should be.</summary>
    public static Lie None { get; } = new("none");

    /// <summary>A seed with which it is noticed; null when none is known.</summary>
    public ulong? CatchingSeed => CatchingSeeds.GetValueOrDefault(Name) is var seed && seed > 0 ? seed : null;

    /// <summary>The rules of a replica or a leader that starts in a world, at a moment of its own clock.</summary>
    public Func<SimulatedCluster, Instant, ProtocolRules> Rules { get; init; } = static (_, _) => ProtocolRules.Default;

    /// <summary>What is between the storage and its disk.</summary>
    public Func<SimulatedFileSystem, IFileSystem> Disk { get; init; } = static disk => disk;

    /// <summary>Older copies are put back under servers whose word others rely on.</summary>
    public bool AllowsUnsafeRollback { get; init; }

    /// <summary>What an entry may do on a replica, if that is not what the others let it do.</summary>
    public Func<ReplicaId, EntryBudget?>? Budget { get; init; }

    /// <summary>Transactions take effect whatever became of the keys that were watched.</summary>
    public bool IgnoresWatchedKeys { get; init; }

    /// <summary>Transactions compare only the versions of watched keys, not the removal history.</summary>
    public bool IgnoresRemovals { get; init; }

    /// <summary>What a transaction holds is executed one by one.</summary>
    public bool SplitsTransactions { get; init; }

    /// <summary>What a server does beside the protocol, after each step of its replica.</summary>
    public Action<SimulatedServer>? AfterReplicaStep { get; init; }

    /// <summary>The nonce of all leaders, if it is not drawn.</summary>
    public ulong? Nonce { get; init; }

    /// <summary>Makes, for one run, what changes messages on their way.</summary>
    public Func<Func<Outgoing, Outgoing?>>? Tamper { get; init; }

    /// <summary>What the plan must be for the lie to have a chance.</summary>
    public Func<Plan, Plan> AdjustPlan { get; init; } = static plan => plan;

    /// <summary>Found by <c>--liars</c>; look again when the draws of a plan change.</summary>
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
