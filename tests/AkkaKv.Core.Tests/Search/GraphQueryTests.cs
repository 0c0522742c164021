using AkkaKv.Core.Search;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Tests queries of an HNSW field whose graph exists. The vectors are the points of a line.</summary>
[Trait("Speed", "Slow")]
public sealed class GraphQueryTests
{
    private const int Documents = 3000;

    private readonly GraphCache _graphs = new(GraphThresholds.Default, files: null, new HeapTable());
    private readonly SearchStore _store = new(
        "FT.CREATE i SCHEMA v VECTOR HNSW 8 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2 EF_CONSTRUCTION 20 odd TAG n NUMERIC");

    public GraphQueryTests()
    {
        for (var i = 0; i < Documents; i++) _store.Do($"HSET k{i} v floats:{i},0 odd {i % 2} n {i}");
        _store.Graphs = _graphs;
        CatchUp();
    }

    [Fact]
    public void Filters_and_ranges_give_the_results_of_a_scan()
    {
        Assert.Equal("k500 k501 k499", Keys("*=>[KNN 3 @v $q]"));
        Assert.Equal("k501 k499 k503", Keys("@odd:{1}=>[KNN 3 @v $q EF_RUNTIME 20]"));
        Assert.Equal("k1400 k1401", Keys("@n:[1400 inf]=>[KNN 2 @v $q]=>{$HYBRID_POLICY: BATCHES}"));
        Assert.Equal("k7 k6", Keys("@n:[6 7]=>[KNN 3 @v $q]"));
        Assert.Equal("k499 k501 k503", Keys("@odd:{1} @v:[VECTOR_RANGE 9 $q]=>{$epsilon: 0.5}"));
        Assert.Equal("[2994]", _store.Read("FT.SEARCH i `-@v:[VECTOR_RANGE 9 $q]` LIMIT 0 0 PARAMS 2 q floats:500.25,0 DIALECT 2"));
        Assert.Equal("[2500]", _store.Read("FT.SEARCH i `*=>[KNN 2500 @v $q]` LIMIT 0 0 PARAMS 2 q floats:0,0 DIALECT 2"));
    }

    [Fact]
    public void Query_sees_writes_and_expiries_that_the_graph_has_not()
    {
        _store.Do("PEXPIRE k499 5");
        _store.Do("DEL k500");
        _store.Do("HSET k501 v floats:9000,0");
        _store.Do("HSET k7 v floats:500.5,0");
        _store.Log.Timestamp += 10;
        _store.Do("HSET new v floats:501,0");

        Assert.Equal("k7 new k502", Keys("*=>[KNN 3 @v $q]"));
        CatchUp();
        Assert.Equal("k7 new k502", Keys("*=>[KNN 3 @v $q]"));
    }

    [Fact]
    public void Only_a_query_outside_the_log_that_allows_it_uses_the_graph()
    {
        // Without links, the graph finds one node, whatever the query.
        var field = _store.Log.State.Indexes.Catalog.All[0].Index.Definition.Fields[0];
        foreach (var node in _graphs.Find(field)!.Version!.Graph.Nodes) node?.Links.AsSpan().Fill(HnswGraph.NoNode);

        Assert.NotEqual("k500", Keys("*=>[KNN 1 @v $q]"));
        Assert.Equal("k500 k501", Keys("*=>[KNN 2 @v $q]"));
        Assert.Equal("k500", Keys("*=>[KNN 1 @v $q HYBRID_POLICY ADHOC_BF]"));
        Assert.Contains("k500", _store.Do("FT.SEARCH i `*=>[KNN 1 @v $q]` NOCONTENT PARAMS 2 q floats:500,0 DIALECT 2"));
    }

    [Fact]
    public void Graph_ends_with_its_index()
    {
        Assert.Equal(1, _graphs.Count);
        _store.Do("FT.DROPINDEX i");
        CatchUp();
        Assert.True(_graphs.IsEmpty);
    }

    [Fact]
    public void Nearest_of_several_vectors_counts_once()
    {
        var store = new SearchStore("FT.CREATE i ON JSON SCHEMA $[*] AS v VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2");
        for (var i = 0; i < 1100; i++) store.Do($"JSON.SET k{i} $ [[{i},0],[{i},0.1],[{i},0.1]]");
        store.Graphs = _graphs;
        CatchUp(store);

        Assert.Equal(
            "k500 k501 k499 k502 k498 k503 k497", store.Keys("*=>[KNN 7 @v $q EF_RUNTIME 1]", "PARAMS 2 q floats:500.25,0 DIALECT 2"));
    }

    [Fact]
    public void Invalid_option_is_named()
    {
        Assert.Contains("EF_RUNTIME must be", Keys("*=>[KNN 1 @v $q EF_RUNTIME 0]"));
        Assert.Contains("EF_RUNTIME must be", Keys("*=>[KNN 1 @v $q]=>{$ef_runtime: many}"));
        Assert.Contains("HYBRID_POLICY must be", Keys("*=>[KNN 1 @v $q HYBRID_POLICY FAST]"));
        Assert.Contains("$epsilon must be", Keys("@v:[VECTOR_RANGE 1 $q]=>{$epsilon: -1}"));
    }

    private string Keys(string query) => _store.Keys(query, "PARAMS 2 q floats:500.25,0 DIALECT 2");

    private void CatchUp(SearchStore? store = null)
    {
        _graphs.Refresh((store ?? _store).Log.State, now: 0);
        while (_graphs.Step())
        {
        }
    }
}
