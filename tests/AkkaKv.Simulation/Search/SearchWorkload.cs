using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.Mutants;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Search;

/// <summary>
/// Rule R34: clients that change documents and indexes, and compare each query with a scan. The servers index at different paces, most of
/// them so slowly that a dozen documents cause backlogs and long builds.
/// </summary>
internal sealed class SearchWorkload
{
    /// <summary>A heap that has room for the indexes unless the ballast or a second database exists.</summary>
    public const long SmallHeapBytes = 900_000;

    private static readonly IndexPace[] Paces =
    [
        new(EntryWork: 1, StepWork: 20, InlineTableBytes: 0),
        new(EntryWork: 400, StepWork: 200, InlineTableBytes: 0),
        new(EntryWork: 3_000, StepWork: 1_000, InlineTableBytes: 4_000) { ReadingWork = 2 },
        IndexPace.Default,
    ];

    private readonly SimulatedCluster _cluster;
    private readonly Prng _random;
    private readonly int _firstPace;
    private readonly SearchWriter[] _writers;
    private readonly SearchReader[] _readers;
    private readonly SimulatedIndexFiles[] _indexFiles;
    private readonly Dictionary<SearchSchema, SearchHistory> _histories =
        SearchSchema.All.ToDictionary(static schema => schema, static schema => new SearchHistory(schema));

    /// <summary>What each server had when its last step began.</summary>
    private readonly (int Generation, KeyValueState? State, bool WasOffThread)[] _before;

    private IReadOnlyList<ListedIndex> _listed = [];
    private IndexDebt _debt;

    public SearchWorkload(SimulatedCluster cluster, Prng random)
    {
        (_cluster, _random, _firstPace) = (cluster, random, random.Next(Paces.Length));
        _before = new (int, KeyValueState?, bool)[cluster.Servers.Length];
        _writers = [.. Enumerable.Range(0, 3).Select(_ => new SearchWriter(cluster, this, random.Fork()))];
        _readers = [.. Enumerable.Range(0, 4).Select(_ => new SearchReader(cluster, this, random.Fork()))];
        Graphs = new SimulatedGraphs(cluster);
        _indexFiles = [.. cluster.Servers.Select(_ => new SimulatedIndexFiles(this))];
        cluster.ReplicaStepped += CountIndexWork;
    }

    /// <summary>How often each <see cref="SearchEvent"/> has occurred.</summary>
    public int[] Events { get; } = new int[Enum.GetValues<SearchEvent>().Length];

    public SimulatedGraphs Graphs { get; }

    public bool IsIdle => _writers.All(static writer => writer.IsIdle) && _readers.All(static reader => reader.IsIdle);

    /// <summary>Whether every client has had a reply since the faults ended.</summary>
    public bool HasRecovered => _writers.All(static writer => writer.HasRecovered) && _readers.All(static reader => reader.HasRecovered);

    /// <summary>Whether all builds have ended. A plan with eviction or a small heap may leave no room for an index.</summary>
    public bool IsBuilt => _cluster.Members.All(server => server.Replica?.State.Indexes is { } indexes && indexes.Catalog.All.All(
        listed => (listed.BuildingSince.Value == 0 ? listed.Index.Published is not null : _cluster.Plan.MemoryBytesMax > 0)
            || (_cluster.Plan.SmallHeapBytes > 0 && (indexes.LacksMemory || listed.Index.Published is not null))));

    /// <summary>Adapts a plan to larger values. The histories of ordinary clients do not allow for SWAPDB.</summary>
    public static Plan AdjustPlan(Plan plan, Prng random) => plan with
    {
        IsCurrentLevel = true,
        ClientsPerServer = 0,
        Keys = 0,
        Transfers = 0,
        SmallHeapBytes = random.Chance(0.2) && plan.SmallHeapBytes == 0 ? SmallHeapBytes : plan.SmallHeapBytes,
        Budget = random.Chance(0.3) ? plan.Budget with { WorkBytes = Math.Min(plan.Budget.WorkBytes, 2_000) } : plan.Budget,
        Steps = 3 * plan.Steps,
        LogTailBytes = Math.Max(plan.LogTailBytes, 10 * Plan.LogTailBytesToCrash),
        MessageBytes = 20 * plan.MessageBytes,
        SnapshotChunkBytes = 20 * plan.SnapshotChunkBytes,
    };

    public SearchHistory HistoryOf(SearchSchema schema) => _histories[schema];

    public void Count(SearchEvent what, bool hasOccurred = true) => Events[(int)what] += hasOccurred ? 1 : 0;

    public void Begin()
    {
        foreach (var client in _writers.Concat<SearchClient>(_readers)) client.Begin();
    }

    /// <summary>Sets the pace for a replica's next step. It is sometimes fast, because a build visits many empty partitions.</summary>
    public void BeforeReplicaStep(SimulatedServer server)
    {
        var (replica, pace) = (server.Replica!, Paces[(_firstPace + server.Id.Ordinal) % Paces.Length]);
        if (_cluster.Mutant.Indexes is { } create) MutantIndexes.Install(replica.State, create);
        replica.State.Indexes.Pace = _random.Chance(0.1) ? pace with { StepWork = 10_000 } : pace;
        Graphs.BeforeReplicaStep(server);
        _indexFiles[server.Id.Ordinal].BeforeReplicaStep(server);
        ref var before = ref _before[server.Id.Ordinal];
        var isReplaced = before.Generation == server.Generation && before.State != replica.State && !replica.State.IsMetadataOnly;
        Count(SearchEvent.SnapshotInstalled, isReplaced && _listed.Count > 0);
        before = (server.Generation, replica.State, replica.IsExecutingLargeWork);
    }

    /// <summary>Records the reference state after an entry.</summary>
    public void OnCommitted(KeyValueState reference)
    {
        foreach (var history in _histories.Values) history.Record(reference);
        var building = _listed.Where(static listed => listed.BuildingSince.Value != 0).Select(static listed => listed.Index).ToList();
        var built = _listed.Where(static listed => listed.BuildingSince.Value == 0).Select(static listed => listed.Index).ToList();
        _listed = reference.Indexes.Catalog.All;
        Count(SearchEvent.DebtSettled, _debt.Owed > 0 && reference.Indexes.Debt.Owed == 0 && _listed.Count > 0);
        _debt = reference.Indexes.Debt;
        Count(SearchEvent.IndexLost, _listed.Any(listed => listed.BuildingSince.Value != 0 && built.Contains(listed.Index)));
        Count(SearchEvent.IndexBuilt, _listed.Any(listed => listed.BuildingSince.Value == 0 && building.Contains(listed.Index)));
    }

    /// <summary>Checks that the replies to all commands in the log, queries among them, were the same everywhere.</summary>
    public void CheckEnd()
    {
        foreach (var server in _cluster.Members)
        {
            if (!server.Replica!.State.Checksum.Equals(_cluster.Checks.Reference.State!.Checksum))
                throw new SafetyViolationException($"R25: the checksum of {server.Id} differs from that of the visible log");
        }
    }

    private void CountIndexWork(SimulatedServer server)
    {
        if (server.Replica is not { State.Indexes: var indexes } replica) return;
        Count(SearchEvent.Backlog, indexes.HasBacklog);
        Count(SearchEvent.HiddenDocuments, indexes.Catalog.All.Any(static one => one.Index is { HasHidden: true, Published: not null }));
        Count(SearchEvent.PartialBuild, indexes.Catalog.All.Any(static listed => listed.Index.Progress is > 0 and < 1));
        Count(SearchEvent.OffThreadEntry, indexes.HasBacklog && replica.IsExecutingLargeWork && !_before[server.Id.Ordinal].WasOffThread);
    }
}
