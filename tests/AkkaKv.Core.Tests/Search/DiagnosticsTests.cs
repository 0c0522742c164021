using System.Text.RegularExpressions;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.Search;

public sealed class DiagnosticsTests
{
    private const string Create =
        "FT.CREATE i SCHEMA t TEXT u TEXT g TAG INDEXMISSING n NUMERIC p GEO v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2";

    private static readonly string[] Writes = ["HSET a t lamps g x n 1 v floats:1", "HSET b t lamp g y n 2 v floats:2", "HSET c g x n 3"];

    private readonly SearchStore _store = new([Create, .. Writes]);

    [Theory]
    [InlineData("*", "<WILDCARD>")]
    [InlineData("the", "<empty>")]
    [InlineData("lamps", "UNION {/  lamps/  +lamp(expanded)/  lamp(expanded)/}")]
    [InlineData("lamps VERBATIM LOAD 1 @n", "lamps")]
    [InlineData("`@t:\"desk lamp\"`", "EXACT {/  @t:desk/  @t:lamp/}")]
    [InlineData("-*amp|~%lamb%", "UNION {/  NOT{/    SUFFIX{*amp}/  }/  OPTIONAL{/    FUZZY{lamb}/  }/}")]
    [InlineData("`(x y)=>{$slop:1;$weight:2}` VERBATIM", "INTERSECT {/  x/  y/} => { $weight: 2; $slop: 1; $inorder: false; }")]
    [InlineData("@g:{x|y*}", "TAG:@g {/  x/  PREFIX{y*}/}")]
    [InlineData("ismissing(@g) FILTER n (1 inf", "INTERSECT {/  ISMISSING{g}/  NUMERIC {1.000000 < @n <= inf}/}")]
    [InlineData("`@p:[1 2 500 m]`", "GEO p:{1.000000,2.000000 --> 0.500000 km}")]
    [InlineData(
        "`x*=>[KNN 3 @v $q AS d]` PARAMS 2 q floats:1",
        "VECTOR {/  PREFIX{x*}/} => {K=3 nearest vectors to `$q` in vector index associated with field @v, yields distance as `d`}")]
    public void Explanation_shows_the_parsed_query(string query, string lines) =>
        Assert.Equal(lines.Replace('/', '\n') + "\n", _store.Read($"FT.EXPLAIN i {query} DIALECT 2"));

    [Theory]
    [InlineData("SEARCH", "`lamp -@g:{y}`", "INTERSECT 1, TEXT 2, NOT 1, TAG 1, Index 1, Scorer 1, Sorter 1, Loader 1")]
    [InlineData("SEARCH", "`@g:{x}=>[KNN 5 @v $q]` NOCONTENT PARAMS 2 q floats:0", "VECTOR 1, TAG 2, Index 1, Sorter 1")]
    [InlineData("AGGREGATE", "* LOAD 2 @n @g FILTER @n!=2 GROUPBY 1 @g", "WILDCARD 3, Index 3, Loader 3, Filter 2, Grouper 1")]
    public void Profile_has_the_result_and_counts_each_condition_and_stage(string command, string query, string counts)
    {
        var reply = _store.Read($"FT.PROFILE i {command} QUERY {query} DIALECT 2");

        Assert.StartsWith($"[{_store.Read($"FT.{command} i {query} DIALECT 2")}, [Shards, ", reply, StringComparison.Ordinal);
        Assert.Equal(counts, string.Join(", ", Regex.Matches(reply, @"Type, (\w+),.*?(?:operations|processed), (\d+)")
            .Select(static match => match.Result("$1 $2"))));
    }

    [Theory]
    [InlineData("SEARCH", "* SORTBY n")]
    [InlineData("AGGREGATE", "* GROUPBY 1 @g REDUCE COUNT 0")]
    public void Profile_of_a_deployment_has_a_report_from_each_shard(string command, string query)
    {
        using var store = TwoShards();

        var reply = store.Read($"FT.PROFILE i {command} LIMITED QUERY {query}");

        Assert.StartsWith($"[{store.ReadSingle($"FT.{command} i {query}")}, [Shards, ", reply, StringComparison.Ordinal);
        Assert.Equal(2, Regex.Count(reply, "Iterators profile"));
    }

    [Theory]
    [InlineData("FT.PROFILE i INFO QUERY *", "-No `SEARCH`")]
    [InlineData("FT.PROFILE i SEARCH LIMITED QUERY", "-The QUERY keyword")]
    [InlineData("FT.PROFILE i SEARCH QUERY (", "-Syntax error")]
    [InlineData("FT.PROFILE i AGGREGATE QUERY * WITHCURSOR", "-FT.PROFILE does not support cursor")]
    [InlineData("FT.EXPLAIN i * LOUD", "-Unknown argument")]
    [InlineData("FT.INFO j", "-Unknown index name j: no such index")]
    public void Invalid_request_gets_only_its_error(string line, string error) =>
        Assert.StartsWith(error, _store.Read(line), StringComparison.Ordinal);

    [Theory]
    [InlineData("FT.EXPLAIN i *")]
    [InlineData("FT.PROFILE i SEARCH QUERY *")]
    public void Diagnostics_do_not_run_in_the_log(string line) =>
        Assert.Contains("is not allowed in a script, or in a", _store.Do(line), StringComparison.Ordinal);

    [Fact]
    public void Explanation_cuts_long_terms_and_lists_of_keys()
    {
        var text = new string('k', 2_000);

        var reply = _store.Begin(["FT.EXPLAIN", "i", text + "*", "INKEYS", "150", .. Enumerable.Repeat(text, 150)])();

        Assert.InRange(reply.Length, 100_000, 110_000);
    }

    [Fact]
    public void Default_dialect_applies_in_the_log_and_outside_it_unless_the_query_names_one()
    {
        const string Query = "FT.SEARCH i `-@g:{y} @n:[2 3]` NOCONTENT";
        Assert.Equal("OK", _store.Do("CONFIG SET search-default-dialect 2"));
        _store.Log.Reload();
        _store.Settle();

        Assert.Equal("[1, c]", _store.Read(Query));
        Assert.Contains("total_results, 1,", _store.Do(Query), StringComparison.Ordinal);
        Assert.Equal("[2, a, c]", _store.Read(Query + " DIALECT 1"));
        Assert.Null(ClusterSettings.Default.With("search-default-dialect", "2", Features.V6));
    }

    [Fact]
    public void All_shards_use_the_default_dialect_of_the_asking_server()
    {
        const string Query = "FT.SEARCH i `-@g:{y} @n:[2 3]` NOCONTENT";
        using var store = TwoShards();
        store[0].Do("CONFIG SET search-default-dialect 2");

        Assert.Equal("[2, a, c]", store.Read(Query));
        store[0].Do("CONFIG SET search-default-dialect 1");
        Assert.Equal("[1, c]", store.Read(Query, dialect: 2));
    }

    [Theory]
    [InlineData("", "0")]
    [InlineData("``", "0")]
    [InlineData("KEEPDOCS", "1")]
    public void Drop_deletes_the_documents_unless_they_are_kept(string option, string left)
    {
        Assert.Equal("-Unknown argument", _store.Do("FT.DROP i DD"));
        Assert.Equal("OK", _store.Do($"FT.DROP i {option}"));
        Assert.Equal((left, "[]"), (_store.Read("EXISTS a"), _store.Read("FT._LIST")));
    }

    private static SearchDeployment TwoShards()
    {
        var store = new SearchDeployment();
        store.Define(Create);
        store.Split();
        Array.ForEach(Writes, store.Write);
        return store;
    }
}
