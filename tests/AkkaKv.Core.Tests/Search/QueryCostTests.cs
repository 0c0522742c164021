using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Search;

/// <summary>In each case, a script repeats a command whose work is far above what the sizes of its input and result suggest.</summary>
[Trait("Speed", "Slow")]
public sealed class QueryCostTests
{
    private const string Vector = "VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2";
    private static readonly string LongNumber = "0." + new string('1', 60_000);

    [Theory]
    [InlineData("@t:{{{0}}} @g:[1 0.99 1.1 km]")]
    [InlineData("@t:{{{0}}} @v:[VECTOR_RANGE 1 $q]")]
    public void Document_with_more_values_than_the_average_pays_for_them(string query)
    {
        var store = new SearchStore($"FT.CREATE i ON JSON SCHEMA $.t AS t TAG $.g AS g GEO $.v AS v {Vector}");
        var (points, vectors) = (Enumerable.Range(0, 5000).Select(static i => $"\"1,1.0{i:0000}\""), Enumerable.Repeat("[9]", 20_000));
        store.Do(["JSON.SET", "many", "$", $$"""{"t":"many","g":[{{string.Join(',', points)}}],"v":[{{string.Join(',', vectors)}}]}"""]);
        store.Do(["JSON.SET", "one", "$", """{"t":"one","g":"2,2","v":[9]}"""]);
        store.Do(["EVAL", "for i = 1, 2000 do redis.call('JSON.SET', i, '$', '{}') redis.call('JSON.SET', i, '$.v', '[9]') end", "0"]);
        store.Settle();
        string Search(string tag) => Repeat(store, 100, $"FT.SEARCH i `{string.Format(null, query, tag)}` PARAMS 2 q floats:1 DIALECT 2");

        Assert.Equal(("1", TestLog.TooLarge), (Search("one"), Search("many")));
    }

    [Theory]
    [InlineData(100, "FT.SEARCH i * LIMIT 0 0 FILTER n {0} 1")]
    [InlineData(20, "FT.SEARCH i * LIMIT 0 100 RETURN 1 {0}")]
    [InlineData(100, "VADD v VALUES 1 {0} element")]
    public void Long_argument_is_paid_for_whenever_it_is_read(int times, string command)
    {
        var store = new SearchStore(["FT.CREATE i SCHEMA n NUMERIC", .. Enumerable.Range(0, 100).Select(static i => $"HSET {i} n 1")]);

        Assert.Equal("1", Repeat(store, times, string.Format(null, command, "0.1")));
        Assert.Equal(TestLog.TooLarge, Repeat(store, times, string.Format(null, command, LongNumber)));
    }

    [Theory]
    [InlineData("FT.SEARCH i * NOCONTENT SORTBY {0}")]
    [InlineData("FT.AGGREGATE i * SORTBY 1 @{0}")]
    public void Late_field_of_a_wide_schema_pays_for_skipping_the_others(string command)
    {
        var fields = Enumerable.Range(0, 1024).Select(static i => $"f{i}").ToList();
        var store = new SearchStore($"FT.CREATE i SCHEMA {string.Join(' ', fields.Select(static field => field + " NUMERIC"))}");
        for (var i = 0; i < 100; i++) store.Do($"HSET {i} f0 1 f1023 1");

        Assert.Equal("1", Repeat(store, 50, string.Format(null, command, fields[0])));
        Assert.Equal(TestLog.TooLarge, Repeat(store, 50, string.Format(null, command, fields[^1])));
    }

    [Theory]
    [InlineData("$..x", 0)]
    [InlineData("$..*[?(@.x>0&&@.x<9)].x", 0)]
    [InlineData("$..*..*..*.x", 1)]
    public void Path_that_reads_a_document_over_and_over_does_not_index_it(string path, int failures)
    {
        var store = new SearchStore($"FT.CREATE i ON JSON SCHEMA {path} AS x NUMERIC");

        store.Do(["JSON.SET", "k", "$", $$"""{{new string('[', 50)}}{"x":1}{{new string(']', 50)}}"""]);

        Assert.Equal(failures == 0 ? "k" : "", store.Keys("*"));
        Assert.Contains($"hash_indexing_failures, {failures}", store.Read("FT.INFO i"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("^.{1,200}$")]
    [InlineData("[a-z]{1,64}@")]
    public void Counted_repetition_leaves_a_small_document_in_the_index(string pattern)
    {
        var store = new SearchStore($"FT.CREATE i ON JSON SCHEMA $[?(@=~\"{pattern}\")] AS mail TAG");

        store.Do(["JSON.SET", "k", "$", $"[\"{new string('a', 60)}@example.com\",\"{new string('b', 150)}\"]"]);

        Assert.Equal("k", store.Keys("@mail:{aaa*}"));
    }

    [Fact]
    public void Document_with_as_many_vectors_as_its_values_may_have_is_indexed()
    {
        var store = new SearchStore("FT.CREATE i ON JSON SCHEMA $[*].v AS v VECTOR FLAT 6 TYPE FLOAT32 DIM 768 DISTANCE_METRIC L2");
        var chunk = $$"""{"v":[{{string.Join(',', Enumerable.Repeat("0.012345678", 768))}}]}""";

        Assert.Equal("OK", store.Do("JSON.SET k $ []"));
        for (var i = 0; i < 13; i++) store.Do(["JSON.ARRAPPEND", "k", "$", .. Enumerable.Repeat(chunk, 100)]);

        store.Settle();

        Assert.Equal("[1300]", store.Do("JSON.ARRLEN k $"));
        Assert.Equal("k", store.Keys("*"));
    }

    [Fact]
    public void Script_pays_for_a_long_path_in_every_document()
    {
        const string Script = "for i = 1, ARGV[1] do redis.call('JSON.SET', i, '$', '[1]') end return redis.call('FT.SEARCH', 'i', '*')[1]";
        static SearchStore Store(int terms) =>
            new($"FT.CREATE i ON JSON SCHEMA $[?({string.Join("||", Enumerable.Repeat("@==7", terms))})] AS n NUMERIC");

        Assert.Equal("100", Store(terms: 5).Log.Do("EVAL", Script, "0", "100"));
        Assert.Equal(TestLog.TooLarge, Store(terms: 5000).Log.Do("EVAL", Script, "0", "100"));
        Assert.Equal("500", Store(terms: 5).Do(["EVAL", Script, "0", "500"]));
    }

    [Fact]
    public void Script_pays_once_for_the_build_of_each_index()
    {
        const string Script = """
            for i = 1, ARGV[1] do
              redis.call('FT.CREATE', 'i' .. i, 'SCHEMA', 'w', 'TEXT')
              for _ = 1, ARGV[2] do redis.call('FT.SEARCH', 'i' .. i, '*', 'LIMIT', 0, 0) end
            end
            return 1
            """;
        static SearchStore Store(int keys) => new([.. Enumerable.Range(0, keys).Select(static i => $"HSET {i} w {new string('x', 3000)}")]);
        static string Run(int indexes, int queries) => Store(keys: 30).Log.Do("EVAL", Script, "0", $"{indexes}", $"{queries}");

        Assert.Equal(("1", TestLog.TooLarge), (Run(indexes: 1, queries: 50), Run(indexes: 50, queries: 1)));
        Assert.Equal("1", Store(keys: 100).Do(["EVAL", Script, "0", "1", "50"]));
    }

    /// <summary>Repeats a command in a script, within the ordinary limits.</summary>
    private static string Repeat(SearchStore store, int times, string command) =>
        store.Log.Do(["EVAL", $"for i = 1, {times} do redis.call(unpack(ARGV)) end return 1", "0", .. SearchStore.Split(command)]);
}
