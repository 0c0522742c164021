using AkkaKv.Core.Search;

namespace AkkaKv.Core.Tests.Search;

public sealed class VamanaTests
{
    [Theory]
    [InlineData("EPSILON 0.1", "32, construction_window_size, 200, compression, NO_COMPRESSION]]")]
    [InlineData("GRAPH_MAX_DEGREE 41 CONSTRUCTION_WINDOW_SIZE 7", "41, construction_window_size, 7, compression, NO_COMPRESSION]]")]
    [InlineData("COMPRESSION lvq4X8", "compression, LVQ4x8, training_threshold, 10240]]")]
    [InlineData("COMPRESSION LeanVec8x8 TRAINING_THRESHOLD 1024", "LeanVec8x8, training_threshold, 1024, reduced_dim, 1]]")]
    public void Options_are_stored_and_reported(string options, string report)
    {
        var store = new SearchStore(Create(options));
        store.Log.Reload();
        store.Settle();

        var info = store.Read("FT.INFO i");

        Assert.Contains("algorithm, SVS-VAMANA, data_type, FLOAT32, dim, 2, distance_metric, L2, graph_max_degree, ", info);
        Assert.Contains($"{report}, num_docs", info);
        Assert.Equal(options.Contains("COMPRESSION"), info.Contains("warnings, [COMPRESSION"));
    }

    [Fact]
    public void Options_tune_the_graph()
    {
        var store = new SearchStore(Create("GRAPH_MAX_DEGREE 40 SEARCH_WINDOW_SIZE 30"));

        var format = store.Log.State.Indexes.Catalog.All[0].Index.Definition.Fields[0].Vector!;

        Assert.Equal((VectorAlgorithm.Hnsw, 20, 30), (format.Algorithm, format.Links, format.EfRuntime));
    }

    [Theory]
    [InlineData("TYPE INT8", "-Not supported data type")]
    [InlineData("M 4", "-Unknown argument `M`")]
    [InlineData("COMPRESSION zip", "-Bad arguments for COMPRESSION")]
    [InlineData("TRAINING_THRESHOLD 2000", "-TRAINING_THRESHOLD is irrelevant")]
    [InlineData("COMPRESSION LVQ8 TRAINING_THRESHOLD 5", "-Invalid TRAINING_THRESHOLD")]
    [InlineData("COMPRESSION LVQ8 REDUCE 1", "-REDUCE is irrelevant")]
    public void Invalid_option_is_refused(string options, string error) => Assert.StartsWith(error, new SearchStore().Do(Create(options)));

    [Theory]
    [InlineData("*=>[KNN 1 @v $q SEARCH_WINDOW_SIZE 20 USE_SEARCH_HISTORY on SEARCH_BUFFER_CAPACITY 30]", "^b$")]
    [InlineData("@v:[VECTOR_RANGE 1 $q]=>{$search_window_size: 20; $use_search_history: AUTO; $epsilon: 0.1}", "^b$")]
    [InlineData("*=>[KNN 1 @v $q SEARCH_WINDOW_SIZE 0]", "SEARCH_WINDOW_SIZE must be")]
    [InlineData("*=>[KNN 1 @v $q USE_SEARCH_HISTORY 1]", "USE_SEARCH_HISTORY must be")]
    public void Query_has_the_options_of_Redis(string query, string result)
    {
        var store = new SearchStore(Create("COMPRESSION LVQ8"), "HSET a v floats:5,5", "HSET b v floats:1,0");

        Assert.Matches(result, store.Keys(query, "PARAMS 2 q floats:0,0 DIALECT 2"));
    }

    private static string Create(string options) =>
        $"FT.CREATE i SCHEMA v VECTOR SVS-VAMANA {6 + options.Split().Length} TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2 {options}";
}
