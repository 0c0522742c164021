using AkkaKv.Core.Search;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Tests VSIM on a set whose graph exists.</summary>
[Trait("Speed", "Slow")]
public sealed class VectorSetGraphTests
{
    private readonly GraphCache _graphs = new(GraphThresholds.Default, files: null, new HeapTable());
    private readonly SearchStore _store = new();
    private readonly Random _random = new(1);

    [Theory]
    [InlineData("Q8")]
    [InlineData("NOQUANT")]
    [InlineData("BIN")]
    public void Scores_are_those_of_a_scan_before_and_after_the_graph_follows_writes(string quantization)
    {
        Add(from: 0, count: 1500, quantization);
        CatchUp();
        AssertScoresOfScan();

        // The writes change pages in place, unless the graph holds them.
        Add(from: 1490, count: 40, quantization);
        for (var i = 1000; i < 1040; i++) _store.Do(i % 2 == 0 ? $"VREM s m{i}" : $$"""VSETATTR s m{{i}} {"n":1}""");
        AssertScoresOfScan();
        CatchUp();
        AssertScoresOfScan();
    }

    [Fact]
    public void Large_set_has_a_graph_under_whichever_key_it_is()
    {
        Add(from: 0, GraphThresholds.ScannedElementsMax, "Q8");
        Assert.False(_graphs.HasWorkIn(_store.Log.State));
        Add(GraphThresholds.ScannedElementsMax, count: 1, "Q8");
        _store.Do("COPY s copy DB 3");
        _store.Do("RENAME s renamed");
        _store.Log.Reload();
        CatchUp();

        Assert.Equal((2, 0), (_graphs.Count, _graphs.Lag));
        Assert.NotNull(_graphs.Find(3, "copy"u8));

        // Without links, the graph finds one node, whatever the query.
        foreach (var node in _graphs.Find(0, "renamed"u8)!.Version!.Graph.Nodes) node?.Links.AsSpan().Fill(HnswGraph.NoNode);
        Assert.NotEqual("[m7]", _store.Read("VSIM renamed ELE m7 COUNT 1"));
        Assert.Equal("[m7]", _store.Read("VSIM renamed ELE m7 COUNT 1 TRUTH"));

        _store.Do("VREM renamed m0");
        _store.Do("SWAPDB 3 4");
        CatchUp();
        Assert.Equal(1, _graphs.Count);
        Assert.NotNull(_graphs.Find(4, "copy"u8));
    }

    [Fact]
    public void Set_is_listed_while_it_is_large_although_it_is_written_in_place()
    {
        var keys = _store.Log.State.TableOf(0)!.CacheableKeys;
        Add(from: 0, GraphThresholds.ScannedElementsMax, "BIN");
        for (var i = 0; i < 20; i++)
        {
            Add(from: 5000 + i, count: 1, "BIN");
            Assert.Single(keys.All);
            _store.Do($"VREM s m{37 * i}");
            Assert.Empty(keys.All);
        }
    }

    [Fact]
    public void Graph_begins_only_after_the_replay_of_the_log()
    {
        Add(from: 0, count: 1100, "BIN");
        var state = _store.Log.State;
        state.MarkAllPending(state.ReplayedUpTo = new LogIndex(state.AppliedIndex.Value + 1));
        CatchUp();
        Assert.Equal(0, _graphs.Count);

        state.ReplayedUpTo = state.AppliedIndex;
        CatchUp();
        Assert.Equal(1, _graphs.Count);
    }

    private string NewVector() => "FP32 floats:" + string.Join(',', Enumerable.Range(0, 12).Select(_ => _random.Next(-99, 100)));

    private void Add(int from, int count, string quantization)
    {
        for (var i = from; i < from + count; i++)
            _store.Do($$"""VADD s {{NewVector()}} m{{i}} {{quantization}} EF 40 SETATTR {"n":{{i % 3}}}""");
    }

    private void CatchUp()
    {
        (_store.Graphs = _graphs).Refresh(_store.Log.State, now: 0);
        while (_graphs.Step())
        {
        }

        _graphs.Refresh(_store.Log.State, now: 0);
    }

    /// <summary>Binary vectors have many equal scores, so the names may differ.</summary>
    private void AssertScoresOfScan()
    {
        string[] queries = ["ELE m1001", "ELE m1495", NewVector(), "ELE m1001 FILTER .n==1", "ELE m3 EPSILON 0.1", "ELE m3 COUNT 1400"];
        foreach (var query in queries) Assert.Equal(ScoresOf($"{query} TRUTH"), ScoresOf(query));

        IEnumerable<string> ScoresOf(string query) =>
            _store.Read($"VSIM s {query} WITHSCORES").Split(", ").Where(static (_, i) => i % 2 == 1).DefaultIfEmpty(query);
    }
}
