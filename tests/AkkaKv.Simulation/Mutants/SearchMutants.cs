using System.Runtime.CompilerServices;
using AkkaKv.Core.Search;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State.Collections;
using AkkaKv.Simulation.Search;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Mutants;

/// <summary>Mutants of search indexes and vector graphs (rules R34 and R35). The reference state has none of them.</summary>
internal static class SearchMutants
{
    private const string WrongResult = "R34: wrong (count|keys|distance)";
    private const string Divergence = "R18|R25";

    public static IReadOnlyList<Mutant> All { get; } =
    [
        Of("a query ignores pending entries", "stale query") with
        {
            Rules = static (_, _) => new MutantRules { ReadsIgnorePending = true },
        },
        Of("an index misses a rollback") with { Indexes = static state => new MutantIndexes.MissesRollbacks(state), FirstSeed = 9 },
        Of("a saved index keeps a changed document") with
        {
            AdjustPlan = static plan => plan with { Searches = true },
            Indexes = static state => new MutantIndexes.MatchesByKey(state),
            FirstSeed = 3,
        },
        Of("a query finds expired keys") with { BeforeQuery = static index => ExpiryTimeOf(index) = 0, FirstSeed = 11 },
        Of("an index ignores the language of a document") with { BeforeQuery = ForgetForeignForms },
        Of("an index is published with a backlog") with
        {
            Indexes = static state => new MutantIndexes.PublishesEarly(state, onlyAtLongDocument: false),
        },
        Of("an index is published without a long document") with
        {
            Indexes = static state => new MutantIndexes.PublishesEarly(state, onlyAtLongDocument: true),
            FirstSeed = 11,
        },
        Of("a running query reads current documents", "R34: wrong content") with { BeforeQuery = ForgetSupersededDocuments },
        Of("a query takes __key for a field", "R34: wrong columns") with
        {
            MisreadQuery = static command => [.. command.Select(static argument => argument == "__key" ? "absent" : argument)],
        },
        Of("a transaction's second query sees a later instant") with { OpensSecondQueryLate = true, FirstSeed = 4 },
        Of("a query in the log goes by its server's heap", Divergence, SearchWorkload.SmallHeapBytes) with
        {
            Indexes = static state => new MutantIndexes.UsesOwnLimit(state),
        },
        new("a document is indexed with its server's own memory")
        {
            AfterReplicaStep = static server =>
            {
                if (server is { Id.Ordinal: 1, Replica.State: var state })
                    MutantIndexes.Install(state, static state => new MutantIndexes.UsesOwnDocumentMemory(state));
            },
        },
        Of("a query in the log pays for its server's backlog", Divergence) with
        {
            Indexes = static state => new MutantIndexes.ChargesOwnBacklog(state),
        },
        Of("a query in the log pays for its server's hidden documents", Divergence) with
        {
            Indexes = static state => new MutantIndexes.SkipsPurge(state),
            FirstSeed = 11,
        },
        Of("a query misses the vectors written since its graph's version") with { MisreadGraph = IgnoreNewerVectors, FirstSeed = 21 },
        Of("a query misses the vectors that its graph has not reached") with
        {
            MisreadGraph = static (version, _) => new(version.Graph, version.Tree, pending: []),
            FirstSeed = 46,
        },
        Of("a query believes its graph") with { MisreadGraph = static (version, _) => new UnverifiedGraph(version), FirstSeed = 3 },
        Of("a hybrid query ignores the filter of its neighbours", "R34: wrong keys of a hybrid query") with
        {
            MisreadQuery = static command => [.. command.Select((argument, at) => at > 0 && command[at - 1] == "FILTER" ? "*" : argument)],
        },
    ];

    /// <summary>Makes a shard's part of a query include the keys that have moved away, and are not deleted yet (rule S8).</summary>
    public static void ForgetReleasedSlots(IndexSnapshot index)
    {
        if (index.Shard is { } shard) ShardOf(index) = shard with { Leftover = SlotSet.Empty };
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_version")]
    public static extern ref GraphVersion? VersionOf(TreeGraph graph);

    private static Mutant Of(string name, string violation = WrongResult, long smallHeapBytes = 0) => new(name, violation)
    {
        AdjustPlan = plan => plan with { Searches = true, Faults = Faults.None, Steps = 1_500, SmallHeapBytes = smallHeapBytes },
    };

    /// <summary>Pretends that the graph follows the query's own tree, and lacks only the elements that it knows to be pending.</summary>
    private static GraphVersion IgnoreNewerVectors(GraphVersion version, Tree queried)
    {
        var pending = version.Pending.SelectMany(range => range.In(version.Tree)).Select(element => queried.Find(element.Key))
            .Where(static element => element.IsFound).Select(static element => new ElementRange(element.Index, Count: 1));
        return new GraphVersion(version.Graph, queried, [.. pending]);
    }

    private static void ForgetForeignForms(IndexSnapshot index)
    {
        if (index.Content is { } content) content[IndexTree.ForeignForms] = default;
    }

    private static void ForgetSupersededDocuments(IndexSnapshot index)
    {
        if (VersionOf(index) is { Parts: { } parts } version) PartsOf(version) = parts with { Superseded = parts.Superseded.Clear() };
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "<ExpiryTime>k__BackingField")]
    private static extern ref long ExpiryTimeOf(IndexSnapshot index);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "<Shard>k__BackingField")]
    private static extern ref ShardState? ShardOf(IndexSnapshot index);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_entered")]
    private static extern ref IndexVersion? VersionOf(IndexSnapshot index);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_parts")]
    private static extern ref VersionParts? PartsOf(IndexVersion version);

    private sealed class UnverifiedGraph(GraphVersion version) : GraphVersion(version.Graph, version.Tree, [.. version.Pending])
    {
        public override TreeCursor Verify(in TreeCursor candidate, Tree queried) => candidate;
    }
}
