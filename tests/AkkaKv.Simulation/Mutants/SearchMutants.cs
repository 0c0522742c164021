using AkkaKv.Core.Search;
using AkkaKv.Simulation.Search;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Mutants;

/// <summary>Mutants of search indexes and vector graphs (rules R34 and R35). The reference state has none of them.</summary>
internal static class SearchMutants
{
    private const string WrongResult = "R34: wrong (count|keys|distance)";

    public static IReadOnlyList<Mutant> All { get; } =
    [
        Of("a query ignores pending entries", "stale query", IndexRules.Default) with
        {
            Rules = static (_, _) => new MutantRules { ReadsIgnorePending = true },
        },
        Of("an index misses a rollback", WrongResult, new() { FollowsRollbacks = false }),
        Of("a query finds expired keys", WrongResult, new() { HidesExpired = false }),
        Of("an index is published with a backlog", WrongResult, new() { PublishesOnlyCurrent = false }),
        Of("an index is published without a long document", WrongResult, new() { AwaitsLongDocuments = false }),
        Of("a running query reads current documents", "R34: wrong content", new() { ReadsSuperseded = false }),
        Of("a transaction's second query sees a later instant", WrongResult, IndexRules.Default) with
        {
            OpensSecondQueryLate = true,
            FirstSeed = 3,
        },
        Of("a query in the log goes by its server's heap", "R18|R25", new() { UsesLoggedCeiling = false }, SearchWorkload.SmallHeapBytes),
        Of("a query in the log pays for its server's backlog", "R18|R25", new() { PaysLoggedDebt = false }),
        Of("a query in the log pays for its server's hidden documents", "R18|R25", new() { PurgesForLog = false }),
        Of("a query misses the vectors written since its graph's version", new() { ScansNewer = false }),
        Of("a query misses the vectors that its graph has not reached", new() { ScansPending = false }),
        Of("a query believes its graph", new() { VerifiesCandidates = false }),
    ];

    private static Mutant Of(string name, GraphRules rules) => Of(name, WrongResult, IndexRules.Default) with { GraphRules = rules };

    private static Mutant Of(string name, string violation, IndexRules rules, long smallHeapBytes = 0) => new(name, violation)
    {
        IndexRules = rules,
        AdjustPlan = plan => plan with { Searches = true, Faults = Faults.None, Steps = 1_500, SmallHeapBytes = smallHeapBytes },
    };
}
