using System.Runtime.CompilerServices;
using AkkaKv.Core.Search;
using AkkaKv.Core.Tests.State;
using Xunit.Abstractions;

namespace AkkaKv.Core.Tests.Search;

/// <summary>
/// Compares the live heap of search indexes and vector graphs with what the <see cref="HeapTable"/> counts for them, in all its shares.
/// Each scenario runs without them first, which measures the rest of the heap. These tests must not run in parallel with others.
/// </summary>
[Collection(nameof(MemoryTests))]
[Trait("Speed", "Slow")]
public sealed class SearchHeapTests(ITestOutputHelper output)
{
    /// <summary>The live heap may be this many times the count. Once all work is done, the count may not be larger by more.</summary>
    private const double Factor = 1.25;

    /// <summary>
    /// How much larger the count of a new index of long terms may be. It assumes a copy of the term for 32 postings, and a build fills
    /// blocks of 48. Those copies are about half of the count.
    /// </summary>
    private const double LongTermFactor = 1.3;

    /// <summary>The noise of the measurement.</summary>
    private const int NoiseBytes = 150_000;

    private const string Vector = "TYPE FLOAT32 DIM 4 DISTANCE_METRIC L2";

    /// <summary>For each kind of field, the end of FT.CREATE and the end of a write, which follows from a number.</summary>
    private static readonly Dictionary<string, (string Schema, Func<int, string> Value)> Kinds = new()
    {
        ["text"] = ("f TEXT", static n => $"`{SearchStore.Words(n % 500, 8)} running{n} jumped{n}`"),
        ["tag"] = ("f TAG SORTABLE INDEXMISSING", static n => $"a{n % 7},b{n}"),
        ["long tag"] = (Repeat(4, static i => $"f AS f{i} TAG"), static n => $"{n % 3}{new string('x', 400)}"),
        ["numeric"] = ("f NUMERIC SORTABLE", static n => $"{n * 7919L % 100_003}"),
        ["geo"] = ("f GEO", static n => $"{n % 170}.5,{n % 80}.25"),
        ["flat"] = ($"f VECTOR FLAT 6 {Vector}", VectorOf),
        ["hnsw"] = ($"f VECTOR HNSW 8 {Vector} EF_CONSTRUCTION 16", VectorOf),
        ["json"] = ("$.t[*] AS t TAG $..n AS n NUMERIC $.w AS w TEXT", static n => $$"""{"t":["a{{n}}","b"],"n":{{n}},"w":"w{{n}}"}"""),
        ["wide"] = ($"f TAG {Repeat(40, static i => $"absent{i} NUMERIC")}", static n => $"{n}"),
    };

    public static TheoryData<string> AllKinds => [.. Kinds.Keys];

    [HeavyTheory]
    [MemberData(nameof(AllKinds))]
    public void Small_indexes_are_counted(string kind) => Measure(server =>
    {
        var tenants = Enumerable.Range(0, LongRun.Count(kind == "numeric" ? 2_000 : 400, 5_000)).ToList();
        server.Run(tenants.Select(tenant => Create(kind, $"i{tenant}", $"{tenant}:")), perEntry: 1_000);
        server.Check("created");
        foreach (var version in new[] { 0, 1 }) server.Run(tenants.Select(tenant => Write(kind, $"{tenant}:doc", tenant + version)));
        server.Check("updated");
        server.Run(tenants.Select(static tenant => $"DEL {tenant}:doc"));
        server.Check("deleted");
    });

    [HeavyTheory]
    [MemberData(nameof(AllKinds))]
    public void Large_index_is_counted(string kind) => Measure(server =>
    {
        var keys = Enumerable.Range(0, LongRun.Count(kind == "hnsw" ? 4_000 : 12_000, 100_000)).ToList();
        server.Run(keys.Select(key => Write(kind, $"k{key}", key)));
        server.Run([Create(kind, "i", "k")]);
        for (var step = 0; step < 20; step++) server.Store.Log.State.Indexes.Step(mayBuild: true);
        server.Check("building", settles: false);
        server.Check("built", overcountMax: kind == "long tag" ? LongTermFactor : Factor);

        var query = server.Store.Begin(SearchStore.Split("FT.SEARCH i * LIMIT 0 0"));
        server.Run(keys.Where(static key => key % 3 == 0).Select(key => Write(kind, $"k{key}", key + keys.Count)));
        server.Check("updated beside a query");
        Assert.Equal(!server.IsControl, query() == $"[{keys.Count}]");
        server.Check("updated");

        server.Store.Evict(keys.Where(static key => key % 20 != 0).Select(static key => $"k{key}"));
        server.Check("evicting", settles: false);
        server.Check("evicted");
    });

    [Fact]
    public void Indexes_keep_no_buffers_of_long_documents_or_long_queues() => Measure(server =>
    {
        var (tenants, text) = (Enumerable.Range(0, 60).ToList(), string.Join(' ', Enumerable.Repeat(SearchStore.Words(0, 100), 50)));
        server.Run(tenants.Select(static tenant => Create("text", $"i{tenant}", $"{tenant}:")));
        foreach (var end in new[] { "a", "b" }) server.Run(tenants.Select(tenant => $"HSET {tenant}:doc f `{text} {end}`"), perEntry: 10);
        const string Script = "for i = 1, 500 do redis.call('HSET', ARGV[1] .. i, 1, 1) redis.call('DEL', ARGV[1] .. i) end";
        foreach (var tenant in tenants) Assert.Equal("nil", server.Store.Do(["EVAL", Script, "0", $"{tenant}:"]));
        server.Check("written");
    });

    [Fact]
    public void Writes_of_the_same_keys_beside_a_query_are_counted() => Measure(server =>
    {
        server.Run([Create("numeric", "i", "k"), .. Enumerable.Range(0, 10).Select(static key => $"HSET k{key} f 0 g {key:D3000}")]);
        server.Store.Settle();
        var query = server.Store.Begin(SearchStore.Split("FT.SEARCH i * LIMIT 0 0"));
        server.Run(Enumerable.Range(0, 1_000).Select(static write => $"HINCRBY k{write % 10} f 1"), perEntry: 10);
        server.Check("written");
        Assert.Equal(!server.IsControl, query() == "[10]");
    });

    [Fact]
    public void Long_definitions_are_counted() => Measure(server =>
    {
        server.Run(Enumerable.Range(0, 40).Select(static index =>
            $"FT.CREATE i{index} PREFIX 500 {Repeat(500, i => $"{index}:{i}:")} STOPWORDS 500 {SearchStore.Words(0, 500)} SCHEMA f TEXT"));
        server.Check("created");
    });

    [Fact]
    public void Long_text_is_counted_while_it_is_indexed() => Measure(server =>
    {
        server.Run([Create("text", "i", "k")]);
        server.Store.Do(["HSET", "k", "f", SearchStore.Words(0, 60_000)]);
        server.Store.Log.State.Indexes.Step(mayBuild: true, isOffThread: true);
        server.Check("indexing", settles: false);
    });

    [Theory]
    [InlineData(3_000, 3)]
    [InlineData(3, 1_500)]
    public void Vector_sets_and_their_graphs_are_counted(int sets, int elements) => Measure(server =>
    {
        server.Run(Adds(0));
        server.Check("built");

        // Each graph is replaced by the one that it has saved.
        server.Graphs.Clear();
        server.Check("loading", settles: false);
        server.Check("loaded");

        server.Run(Adds(elements).Where(static (_, i) => i % 2 == 0));
        server.Check("following", settles: false);
        server.Check("replaced");
        server.Run(Enumerable.Range(0, sets).Select(static set => $"DEL s{set}"));
        server.Check("deleted");

        IEnumerable<string> Adds(int shift) =>
            from set in Enumerable.Range(0, sets)
            from element in Enumerable.Range(0, elements)
            let padding = string.Concat(Enumerable.Repeat(",0", 124))
            let vector = VectorOf((2 * set * elements) + element + shift) + padding

            // The control has the same keys, so that it measures the key table.
            select server.IsControl ? $"SET s{set} 1" : $"VADD s{set} FP32 {vector} e{element} NOQUANT EF 16";
    });

    private static string Repeat(int count, Func<int, string> part) => string.Join(' ', Enumerable.Range(0, count).Select(part));

    private static string VectorOf(int number) => $"floats:{number},{number % 97},{number % 13},1";

    private static string Create(string kind, string name, string prefix) =>
        $"FT.CREATE {name} ON {(kind == "json" ? "JSON" : "HASH")} PREFIX 1 {prefix} SCHEMA {Kinds[kind].Schema}";

    private static string Write(string kind, string key, int number) =>
        $"{(kind == "json" ? $"JSON.SET {key} $" : $"HSET {key} f")} {Kinds[kind].Value(number)}";

    /// <summary>Repeats a measurement that fails, because the runtime trims its array pools now and then, which distorts it.</summary>
    private void Measure(Action<MeasuredServer> scenario)
    {
        const int Attempts = 10;
        for (var attempt = 1; ; attempt++)
        {
            var stages = Run(scenario, isControl: true).Zip(Run(scenario, isControl: false), static (rest, all) =>
                all with { Live = all.Live - rest.Live, Counted = all.Counted - rest.Counted }).ToList();
            foreach (var stage in stages) output.WriteLine($"{stage.Name}: {stage.Live:N0} bytes live, {stage.Counted:N0} counted");
            var wrong = stages.FindAll(static stage => stage.Live > (Factor * stage.Counted) + NoiseBytes
                || (stage.IsSettled && stage.Counted > (stage.OvercountMax * stage.Live) + NoiseBytes));
            if (attempt == Attempts) Assert.Empty(wrong);
            if (wrong.Count == 0) return;
        }
    }

    /// <summary>What is left when the server has gone, such as the runtime's pools, is not the server's.</summary>
    private static List<Stage> Run(Action<MeasuredServer> scenario, bool isControl)
    {
        var stages = RunAndForget(scenario, isControl);
        var rest = LiveBytes();
        return stages.ConvertAll(stage => stage with { Live = stage.Live - rest });
    }

    [MethodImpl(MethodImplOptions.NoInlining)] // Inlining would keep the server alive.
    private static List<Stage> RunAndForget(Action<MeasuredServer> scenario, bool isControl)
    {
        var server = new MeasuredServer(isControl);
        scenario(server);
        return server.Stages;
    }

    /// <summary>One collection is enough, because an index has nothing to finalize.</summary>
    private static long LiveBytes()
    {
        GC.Collect();
        return GC.GetTotalMemory(forceFullCollection: false);
    }

    private sealed record Stage(string Name, bool IsSettled, long Live, long Counted, double OvercountMax);

    private sealed class MeasuredServer
    {
        private readonly HeapTable _heap = new();
        private readonly GraphFixture _disk = new(seed: 0);

        public MeasuredServer(bool isControl)
        {
            (IsControl, Graphs) = (isControl, new GraphCache(new GraphThresholds { UnsavedMin = 100 }, _disk, _heap));
            Store.Log.State.Budget = Store.Log.State.Budget with { WorkBytes = 1L << 40 };
            Store.Use(_heap);
        }

        /// <summary>True if the server creates no index.</summary>
        public bool IsControl { get; }

        public SearchStore Store { get; } = new();

        public GraphCache Graphs { get; }

        public List<Stage> Stages { get; } = [];

        public void Run(IEnumerable<string> lines, int perEntry = 500)
        {
            foreach (var entry in lines.Where(line => !IsControl || !line.StartsWith("FT.", StringComparison.Ordinal)).Chunk(perEntry))
                Assert.DoesNotMatch("[-(]", Store.Log.Run(writer => Array.ForEach(entry, line => writer.Add(SearchStore.Split(line)))));
        }

        /// <param name="settles">False to measure in the middle of the work.</param>
        public void Check(string stage, bool settles = true, double overcountMax = Factor)
        {
            var state = Store.Log.State;
            if (settles) Store.Settle();
            while (state.Compact())
            {
            }

            Graphs.Refresh(state, now: 0);
            for (var steps = settles ? int.MaxValue : 50; steps > 0 && Graphs.Step();) steps--;
            Graphs.Refresh(state, now: 0);

            // The pool of pages has a fixed limit, and belongs to all collections.
            state.Indexes.Workspace.Pages.Clear();
            var counted = state.MemoryBytes + _heap.UsedOf(HeapShare.Indexing) + _heap.UsedOf(HeapShare.OldVersions);
            var saved = _disk.Files.Values.Sum(static file => (long)file.Length);
            Stages.Add(new Stage(stage, settles, LiveBytes() - saved, counted, overcountMax));
        }
    }
}
