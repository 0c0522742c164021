using System.Text.RegularExpressions;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;
using AkkaKv.Storage;

namespace AkkaKv.Simulation.Mutants;

/// <summary>
/// One deliberately injected bug: a broken protocol rule, or a violated assumption about the environment. The simulation must detect every
/// mutant.
/// </summary>
/// <param name="Violation">
/// A pattern for the start of the message with which a random schedule must report the bug; null if only a scenario catches it.
/// </param>
internal sealed record Mutant(string Name, string? Violation = null)
{
    /// <summary>The unmodified product.</summary>
    public static Mutant None { get; } = new("none");

    /// <summary>Creates the rules for a replica or leader, given the cluster and the local time at which it starts.</summary>
    public Func<SimulatedCluster, Instant, StoreRules> Rules { get; init; } = static (_, _) => StoreRules.Default;

    /// <summary>Creates what maintains the search indexes of a replica; null for the product's.</summary>
    public Func<KeyValueState, MutantIndexes>? Indexes { get; init; }

    /// <summary>Changes the index that a query outside the log has opened, just before the query runs.</summary>
    public Action<IndexSnapshot>? BeforeQuery { get; init; }

    /// <summary>Whether the second query of a read-only transaction opens its index when it runs, instead of being pinned.</summary>
    public bool OpensSecondQueryLate { get; init; }

    /// <summary>Returns what a query takes its graph to contain, given the truth and the query's own tree.</summary>
    public Func<GraphVersion, Tree, GraphVersion>? MisreadGraph { get; init; }

    /// <summary>Returns the query that a server executes, given the one that its client has sent.</summary>
    public Func<string[], string[]>? MisreadQuery { get; init; }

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

    /// <summary>The commands that all servers and the reference state execute; null for the product's.</summary>
    public OperationSet? Operations { get; init; }

    /// <summary>The nonce that all leaders use; null for random nonces.</summary>
    public ulong? Nonce { get; init; }

    /// <summary>Overrides <see cref="Plan.ClockSpreadPerMillion"/>; null for no override.</summary>
    public int? ClockSpreadPerMillion { get; init; }

    /// <summary>Creates, once per run, the function that modifies or drops messages in flight.</summary>
    public Func<Func<Outgoing, Outgoing?>>? Tamper { get; init; }

    /// <summary>Adjusts the plan so that the bug is likely to show. The product must pass the adjusted plan.</summary>
    public Func<Plan, Plan> AdjustPlan { get; init; } = static plan => plan;

    /// <summary>The seed that the test tries first, to shorten a long search. <c>--mutants</c> prints the current one.</summary>
    public ulong FirstSeed { get; init; } = 1;

    /// <summary>Returns whether a check of the simulation or an assertion of the product has reported <see cref="Violation"/>.</summary>
    public bool IsCaughtBy(Exception failure) =>
        Violation is not null && failure is SafetyViolationException or InvariantException
        && Regex.IsMatch(failure.Message, $"^({Violation})");
}
