using System.Text.RegularExpressions;
using AkkaKv.Core.Search.Commands;

namespace AkkaKv.Core.Tests.Search;

public sealed class HybridTests
{
    private const string Vector = "VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC";
    private const string Create = $"FT.CREATE i SCHEMA t TEXT g TAG n NUMERIC v {Vector} L2";

    /// <summary>The squared distances from the origin are 0, 1, 4 and 9.</summary>
    private static readonly string[] Documents =
    [
        "HSET a t `desk lamp` g x n 3 v floats:0,0", "HSET b t chair g y n 1 v floats:1,0", "HSET c t lamp g x n 1 v floats:0,2",
        "HSET d t table g y n 2 v floats:3,0", "HSET e t `old floor lamp` g y n 5",
    ];

    private readonly SearchStore _store = new([Create, .. Documents]);

    [Theory]
    [InlineData("SEARCH chair VSIM @v $q KNN 2 K 2 COMBINE RRF 2 CONSTANT 3", "2: __key b __score 0.45 | __key a __score 0.25")]
    [InlineData("2 search desk vsim @v $q limit 0 1 timeout 1 format string", "4: __key a __score 0.0327868852459")]
    [InlineData("SEARCH lamp VSIM @v $q COMBINE RRF 4 CONSTANT 1 WINDOW 1", "2: __key a __score 0.5 | __key c __score 0.5")]
    [InlineData("SEARCH * VSIM @v $q COMBINE LINEAR 0 LIMIT 1 1", "5: __key b __score 0.65")]
    [InlineData("SEARCH @g:{y} VSIM @v $q COMBINE LINEAR 0 LIMIT 1 1", "5: __key b __score 0.35")]
    [InlineData(
        "SEARCH floor SCORER DISMAX YIELD_SCORE_AS ts VSIM @v $q KNN 2 K 1 YIELD_SCORE_AS vs COMBINE LINEAR 4 ALPHA 3 BETA 2",
        "2: __key e __score 3 ts 1 | __key a __score 2 vs 1")]
    [InlineData("SEARCH `` VSIM @v $q KNN 4 K 1 YIELD_SCORE_AS vs COMBINE LINEAR 2 YIELD_SCORE_AS s", "1: __key a vs 1 s 0.7")]
    [InlineData("SEARCH `` VSIM @v $q COMBINE LINEAR 2 WINDOW 1 YIELD_SCORE_AS s LOAD 2 @s @n", "1: s 0.7 n 3")]
    [InlineData("SEARCH desk SCORER BM25STD.TANH BM25STD_TANH_FACTOR 5 VSIM @v $q LIMIT 0 0", "4: ")]
    [InlineData("SEARCH sofa VSIM @v floats:3,0 KNN 6 K 1 EF_RUNTIME 5 SHARD_K_RATIO 0.5 LOAD 3 @__key AS id", "1: id d")]
    [InlineData("SEARCH sofa VSIM @v $\0\0\0\0\0\0\0 KNN 2 K 1 LOAD 1 @__key", "1: __key a")]
    [InlineData("SEARCH sofa VSIM @v $q RANGE 4 RADIUS 4 EPSILON 0.1 FILTER @g:{x} NOSORT LOAD 1 @n", "2: n 3 | n 1")]
    [InlineData("SEARCH sofa VSIM @v $q FILTER 5 @g:{y} POLICY BATCHES BATCH_SIZE 9 FILTER @n>1 LOAD 1 @n", "1: n 2")]
    [InlineData("SEARCH sofa VSIM @v $q FILTER @n==2 POLICY ADHOC APPLY @n*2 AS m LOAD 1 @n LOAD 1 @g", "1: n 2 g y m 4")]
    [InlineData("SEARCH lamp VSIM @v $q GROUPBY 1 @g REDUCE SUM 1 @n AS s SORTBY 2 @s DESC", "2: g y s 8 | g x s 4")]
    [InlineData("SEARCH lamp VSIM @v $q LOAD 1 @__key LIMIT 0 2 SORTBY 1 @n", "5: __key b n 1 | __key c n 1")]
    [InlineData("SEARCH lamp VSIM @v $q LOAD 1 @n SORTBY 2 @n DESC FILTER @n<5 LIMIT 0 2", "4: n 3")]
    [InlineData("SEARCH floor VSIM @v $q FILTER @n>9 LOAD *", "1: t old floor lamp g y n 5")]
    [InlineData("SEARCH * VSIM @v $q COMBINE LINEAR 0 LOAD * SORTBY 1 @__score LIMIT 0 1", "5: t old floor lamp g y n 5 __score 0.3")]
    public void Query_has_the_total_and_rows(string query, string expected) => Assert.Equal(expected, Rows(_store.Read(Command(query))));

    [Theory]
    [InlineData("3 SEARCH * VSIM @v $q", "SEARCH keyword is required")]
    [InlineData("SEARCH * LOUD VSIM @v $q", "Unknown argument `LOUD` in SEARCH")]
    [InlineData("SEARCH ( VSIM @v $q", "Syntax error")]
    [InlineData("SEARCH `a -@v:[VECTOR_RANGE 1 $q]` VSIM @v $q", "Vector expressions are not allowed in FT.HYBRID SEARCH")]
    [InlineData("SEARCH * VSIM @v $q FILTER `*=>[KNN 1 @v $q]`", "Vector expressions are not allowed in FT.HYBRID VSIM FILTER")]
    [InlineData("SEARCH * VSIM v $q", "Missing @ prefix")]
    [InlineData("SEARCH * VSIM @w $q", "Unknown field `w`")]
    [InlineData("SEARCH * VSIM @t $q", "Expected a VECTOR field")]
    [InlineData("SEARCH * VSIM @v $vectors", "No such parameter `vectors`")]
    [InlineData("SEARCH * VSIM @v floats:1", "Error parsing vector similarity query: query vector blob size (4)")]
    [InlineData("SEARCH * VSIM @v floats:1,NaN", "Error parsing vector similarity query: a component")]
    [InlineData("SEARCH * VSIM @v $q KNN 0", "Missing required argument K")]
    [InlineData("SEARCH * VSIM @v $q KNN 2 K 0", "Bad arguments for K")]
    [InlineData("SEARCH * VSIM @v $q KNN 4 K 1 YIELD_DISTANCE_AS d", "Unknown argument `YIELD_DISTANCE_AS` in KNN")]
    [InlineData("SEARCH * VSIM @v $q RANGE 2 EPSILON 1", "Missing required argument RADIUS")]
    [InlineData("SEARCH * VSIM @v $q FILTER 0", "Missing filter-expression")]
    [InlineData("SEARCH * VSIM @v $q FILTER 3 * POLICY ANY", "Bad arguments for POLICY")]
    [InlineData("SEARCH * VSIM @v $q COMBINE LINEAR 2 ALPHA 1", "Missing value for BETA")]
    [InlineData("SEARCH * VSIM @v $q COMBINE RRF 2 ALPHA 1", "Unknown argument `ALPHA` in RRF")]
    [InlineData("SEARCH * YIELD_SCORE_AS s VSIM @v $q YIELD_SCORE_AS s", "Could not create score alias")]
    [InlineData("SEARCH * YIELD_SCORE_AS n VSIM @v $q LOAD 1 @n", "Could not create score alias")]
    [InlineData("SEARCH * VSIM @v $q NOSORT SORTBY 1 @n", "NOSORT is not allowed with SORTBY")]
    [InlineData("SEARCH * VSIM @v $q SORTBY 1 @n SORTBY 1 @g", "Multiple SORTBY")]
    [InlineData("SEARCH * VSIM @v $q DIALECT 2", "DIALECT is not supported")]
    [InlineData("SEARCH * VSIM @v $q WITHCURSOR", "ERR WITHCURSOR is not supported")]
    public void Invalid_query_gets_only_its_error(string query, string error) =>
        Assert.StartsWith($"-{error}", _store.Read(Command(query)), StringComparison.Ordinal);

    [Theory]
    [InlineData("KNN 4 K 3 EF_RUNTIME 9 FILTER 3 @n>0 POLICY ADHOC COMBINE RRF 4 WINDOW 3 CONSTANT 1 LOAD 1 @n SORTBY 1 @n LIMIT 0 9")]
    [InlineData("RANGE 2 RADIUS 9 YIELD_SCORE_AS s COMBINE LINEAR 4 ALPHA 1 BETA 1 APPLY 1 AS m GROUPBY 1 @g REDUCE SUM 1 @s")]
    public void Query_that_is_cut_or_has_an_odd_argument_gets_a_reply(string options)
    {
        var request = SearchStore.Split($"FT.PROFILE i HYBRID QUERY SEARCH lamp SCORER BM25 VSIM @v floats:0,0 {options}");
        for (var at = 5; at < request.Length; at++)
        {
            Assert.NotEmpty(_store.Begin(request[..at])());
            foreach (var odd in new[] { "", "$", "@", "0", "1", "-1", "inf", "1e308", "2147483647", "9223372036854775807" })
                Assert.NotEmpty(_store.Begin([.. request[..at], odd, .. request[(at + 1)..]])());
        }
    }

    [Theory]
    [InlineData("L2", "s 1 | s 0.333333333333 | s 0.2")]
    [InlineData("COSINE", "s 1 | s 0.5 | s 0")]
    [InlineData("IP", "s 0.5 | s 1 | s 1.5")]
    public void Distances_of_JSON_documents_become_the_scores_of_Redis(string metric, string scores)
    {
        var store = new SearchStore(
            $"FT.CREATE i ON JSON SCHEMA $.t AS t TEXT $.v AS v {Vector} {metric}", """JSON.SET c $ {"v":[-1,0]}""",
            """JSON.SET b $ {"v":[0,1]}""", """JSON.SET a $ {"v":[1,0],"t":"lamp","m":7}""");

        var reply = store.Read(Command("SEARCH lamp VSIM @v floats:1,0 YIELD_SCORE_AS s LOAD 4 @t $.m AS m"));

        Assert.Equal($"3: t lamp m 7 {scores}", Rows(reply));
    }

    [Theory]
    [InlineData("", 30, 10)]
    [InlineData("NOSORT", 30, 30)]
    [InlineData("KNN 2 K 99 LIMIT 0 99", 40, 40)]
    [InlineData("RANGE 2 RADIUS inf SORTBY 1 @n", 40, 10)]
    [InlineData("GROUPBY 1 @n", 30, 10)]
    public void Defaults_are_a_window_of_20_with_10_neighbours_and_10_rows(string options, int total, int rows)
    {
        var store = new SearchStore([Create, .. Enumerable.Range(0, 50).Select(static n => $"HSET d{n} n {n} v floats:{50 - n},0")]);

        var reply = Rows(store.Read(Command($"SEARCH * VSIM @v $q {options}")));

        Assert.Equal(($"{total}", rows), (reply.Split(':')[0], reply.Split('|').Length));
    }

    [Fact]
    public void Expired_keys_and_fields_take_no_place_in_a_window()
    {
        _store.Do("PEXPIRE a 10");
        _store.Do("HPEXPIRE b 10 FIELDS 1 v");
        _store.Log.Timestamp += 100;
        _store.Do("SET other 1");

        Assert.Equal("1: __key c", Rows(_store.Read(Command("SEARCH desk VSIM @v $q COMBINE RRF 2 WINDOW 1 LOAD 1 @__key"))));
    }

    [Fact]
    public void Query_does_not_run_in_the_log() =>
        Assert.Contains("is not allowed in a script, or in a", _store.Do(Command("SEARCH * VSIM @v $q")), StringComparison.Ordinal);

    [Theory]
    [InlineData(false, "")]
    [InlineData(true, "Profile, ")]
    public void Profile_is_the_last_member_and_has_both_subqueries_of_each_shard(bool isResp3, string name)
    {
        const string Query = "SEARCH lamp SCORER DISMAX VSIM @v floats:0,0";
        using var store = TwoShards();
        var result = store.ReadSingle($"FT.HYBRID i {Query}", isResp3);

        var single = store.ReadSingle($"FT.PROFILE i HYBRID QUERY {Query}", isResp3);
        var sharded = store.Read($"FT.PROFILE i HYBRID LIMITED QUERY {Query}", isResp3);

        foreach (var (reply, shards) in new[] { (single, 1), (sharded, 2) })
        {
            Assert.StartsWith($"{result[..^1]}, {name}[Shards, [[SEARCH, ", reply, StringComparison.Ordinal);
            Assert.Equal(shards, Regex.Count(reply, "SEARCH, .*?Type, TEXT.*?VSIM, .*?Type, VECTOR"));
            Assert.Matches("Coordinator, .*Hybrid Merger, Time, 0, Results processed, 5", reply);
        }
    }

    [Fact]
    public void Part_that_is_cut_is_refused_and_one_that_is_damaged_gets_a_reply()
    {
        var line = Command("SEARCH lamp VSIM @v $q LOAD * SORTBY 1 @n");
        using var store = TwoShards();
        var (request, _) = store.BeginRound(new PartCollector(), line);
        var first = store.Ask(0, request);
        var second = store.Ask(1, request);
        var bytes = second.Bytes.ToArray();

        // A part begins with its slots, which have a length of one byte.
        for (var at = 1 + bytes[0]; at < bytes.Length; at++)
        {
            Assert.Equal($"-{PartReader.MalformedError(1)}", MergeWith(bytes[..at]));
            Assert.NotEmpty(MergeWith([.. bytes[..at], 0xFF, .. bytes[(at + 1)..]]));
        }

        string MergeWith(byte[] part)
        {
            var parts = new PartCollector();
            store.BeginRound(parts, line);
            parts.Add(0, first);
            parts.Add(1, second with { Bytes = part });
            return SearchDeployment.Merge(parts, line);
        }
    }

    private static SearchDeployment TwoShards()
    {
        var store = new SearchDeployment();
        store.Define(Create);
        store.Split();
        Array.ForEach(Documents, store.Write);
        return store;
    }

    private static string Command(string query) => $"FT.HYBRID i {query} PARAMS 2 q floats:0,0";

    /// <summary>Shortens a well-formed reply to its total and its rows.</summary>
    private static string Rows(string reply) =>
        Regex.Replace(reply, @"^\[total_results, (\d+), results, \[+(.*?)\]+, warnings, \[\], execution_time, 0\]$", "$1: $2")
            .Replace("], [", " | ", StringComparison.Ordinal).Replace(",", "", StringComparison.Ordinal);
}
