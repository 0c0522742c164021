using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Tests.Search;

public sealed class AggregationTests
{
    private const string Schema = "SCHEMA kind TAG name TEXT SORTABLE n NUMERIC v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2";

    private readonly SearchStore _store = new(
        $"FT.CREATE i PREFIX 1 k {Schema}",
        "HSET k3 kind lamp name Desk n 10 tags a,b v floats:3",
        "HSET k1 kind lamp name Floor n 3.0 tags b v floats:1",
        "HSET k2 kind chair name Arm n 8",
        "HSET k4 name Rug",
        "FT.CREATE j ON JSON PREFIX 1 j SCHEMA $.n AS n NUMERIC $.s AS s TAG SORTABLE",
        """JSON.SET j1 $ {"n":[2,1],"s":"Big","b":true,"z":null}""",
        """JSON.SET j2 $ {"n":1.5}""");

    [Theory]
    [InlineData("", "[4, [], [], [], []]")]
    [InlineData("LOAD 5 @__key name AS title @n LIMIT 1 1", "[4, [__key, k1, title, Floor, n, 3]]")]
    [InlineData("LOAD * APPLY @n+1 AS n FILTER @kind=='chair'", "[1, [name, Arm, n, 9, kind, chair]]")]
    [InlineData("APPLY @name LIMIT 0 1", "[4, [name, desk, @name, desk]]")]
    [InlineData("LOAD 1 n FILTER @n>$min LIMIT 0 0 PARAMS 2 min 3", "[2]")]
    [InlineData("SORTBY 2 @n DESC", "[4, [n, 10], [n, 8], [n, 3], []]")]
    [InlineData("SORTBY 3 @kind DESC @n MAX 3 LIMIT 1 5", "[4, [kind, lamp, n, 10], [kind, chair, n, 8]]")]
    [InlineData("LIMIT 0 1 SORTBY 1 @n", "[4, [n, 3]]")]
    [InlineData("SORTBY 1 @n FILTER @n>3 LIMIT 0 1", "[2, [n, 8]]")]
    [InlineData("GROUPBY 1 @kind REDUCE COUNT 0 AS c", "[3, [kind, lamp, c, 2], [kind, chair, c, 1], [kind, nil, c, 1]]")]
    [InlineData("GROUPBY 1 @kind LIMIT 0 0", "[3]")]
    [InlineData("GROUPBY 1 @kind REDUCE COUNT 0 AS c GROUPBY 0 REDUCE max 1 @c", "[1, [__generated_aliasmaxc, 2]]")]
    [InlineData("FILTER 0 GROUPBY 0 REDUCE COUNT 0", "[0]")]
    [InlineData("LOAD 1 tags FILTER @tags APPLY split(@tags) AS t APPLY @t AS u GROUPBY 2 @t @u REDUCE SUM 1 @n AS s",
        "[4, [t, a, u, a, s, 10], [t, a, u, b, s, 10], [t, b, u, a, s, 10], [t, b, u, b, s, 13]]")]
    public void Steps_transform_the_rows(string steps, string expected) => AssertReply(expected, $"FT.AGGREGATE i * {steps}");

    [Theory]
    [InlineData("SUM 1 @n", "21")]
    [InlineData("SUM 1 @name", "0")]
    [InlineData("AVG 1 n", "7")]
    [InlineData("MIN 1 @n", "3")]
    [InlineData("MAX 1 @name", "rug")]
    [InlineData("STDDEV 1 @n", "3.60555127546")]
    [InlineData("QUANTILE 2 @n 0.5", "8")]
    [InlineData("QUANTILE 2 @n 0", "3")]
    [InlineData("QUANTILE 2 @n 1", "10")]
    [InlineData("COUNT_DISTINCT 1 @kind", "2")]
    [InlineData("COUNT_DISTINCTISH 1 @n", "3")]
    [InlineData("TOLIST 1 @kind", "[lamp, chair]")]
    [InlineData("FIRST_VALUE 1 @name", "desk")]
    [InlineData("FIRST_VALUE 3 @name BY @n", "floor")]
    [InlineData("FIRST_VALUE 4 @n BY @name DESC", "nil")]
    [InlineData("RANDOM_SAMPLE 2 @n 5", "[10, 3, 8]")]
    [InlineData("COLLECT 11 FIELDS 2 @n @__key SORTBY 2 @name DESC LIMIT 0 2", "[[__key, k4], [n, 3, __key, k1]]")]
    [InlineData("COLLECT 7 FIELDS 1 @kind DISTINCT LIMIT 1 1", "[[kind, chair]]")]
    public void Reducer_gives_one_value(string reducer, string expected) =>
        AssertReply($"[1, [r, {expected}]]", $"FT.AGGREGATE i * GROUPBY 0 REDUCE {reducer} AS r");

    [Theory]
    [InlineData("i `*=>[KNN 5 @v $q AS d]` APPLY sqrt(@d) AS r PARAMS 2 q floats:0 DIALECT 2", "[2, [d, 1, r, 1], [d, 9, r, 3]]")]
    [InlineData("i `@v:[VECTOR_RANGE 2 $q]=>{$YIELD_DISTANCE_AS:d}` LOAD 3 d AS e PARAMS 2 q floats:0 DIALECT 2", "[1, [d, 1, e, 1]]")]
    [InlineData("j * LOAD 7 n $.b AS b $.z other @s", "[2, [n, [2,1], b, 1, $.z, nil, s, Big], [n, 1.5]]")]
    [InlineData("j * LOAD 1 n APPLY @n*2 AS d DIALECT 3", "[2, [n, [[2,1]], d, 4], [n, [1.5], d, 3]]")]
    [InlineData("j * LOAD * SORTBY 1 @n MAX 1", """[2, [$, {"n":1.5}, n, 1.5]]""")]
    public void Properties_come_from_distances_and_paths(string arguments, string expected) =>
        AssertReply(expected, $"FT.AGGREGATE {arguments}");

    [Theory]
    [InlineData("SORTBY 1 @x", "Property `x` not loaded nor in schema")]
    [InlineData("APPLY @n", "Property `n` not loaded nor in pipeline at offset 0")]
    [InlineData("GROUPBY 1 @kind SORTBY 1 @name", "Property `name` not loaded nor in pipeline")]
    [InlineData("GROUPBY 1 @n REDUCE COUNT 0 AS n", "Property `n` specified more than once")]
    [InlineData("GROUPBY 0 LOAD *", "LOAD cannot be applied after GROUPBY")]
    [InlineData("GROUPBY 0 REDUCE MEAN 1 @n", "No such reducer `MEAN`")]
    [InlineData("GROUPBY 0 REDUCE SUM 0", "Bad arguments for SUM: expected 1 property")]
    [InlineData("GROUPBY 0 REDUCE QUANTILE 2 @n 2", "Bad arguments for QUANTILE: expected a property and a number from 0 to 1")]
    [InlineData("LOAD 2 n AS", "Bad arguments for AS")]
    [InlineData("REDUCE COUNT 0", "Unknown argument `REDUCE` at position 3")]
    [InlineData("APPLY @name+1", "Could not convert 'desk' to a number")]
    [InlineData("WITHCURSOR", "ERR WITHCURSOR is not allowed in a script or transaction")]
    public void Error_names_the_cause(string steps, string expected) =>
        Assert.StartsWith($"-{expected}", _store.Do($"FT.AGGREGATE i * {steps}"), StringComparison.Ordinal);

    [Theory]
    [InlineData("FILTER @t=='red' LOAD 1 t")]
    [InlineData("SORTBY 1 @t LOAD *")]
    public void Later_LOAD_shows_the_stored_text_and_leaves_earlier_steps_alone(string steps) => Assert.Equal(
        "[1, [t, Red]]", new SearchStore("FT.CREATE i SCHEMA t TAG SORTABLE", "HSET k t Red").Read($"FT.AGGREGATE i * {steps}"));

    [Fact]
    public void Sort_keeps_ten_rows_only_if_nothing_asks_for_more()
    {
        for (var i = 0; i < 100; i++) _store.Do($"HSET k{i} n {i * 37 % 100}");

        Assert.Equal($"[100, {string.Join(", ", Enumerable.Range(0, 10).Select(static n => $"[n, {n}]"))}]", Sorted(""));
        Assert.Equal("[100, [n, 30], [n, 31]]", Sorted("LIMIT 30 2"));
        Assert.Equal("[1, [c, 100]]", Sorted("GROUPBY 0 REDUCE COUNT 0 AS c"));
        Assert.Matches(@"^\[1, \[s, \[\d+, \d+, \d\d\]\]\]$", Sorted("GROUPBY 0 REDUCE RANDOM_SAMPLE 2 @n 3 AS s"));

        string Sorted(string steps) => _store.Read($"FT.AGGREGATE i * SORTBY 1 @n {steps}");
    }

    [Fact]
    public void Documents_of_one_entry_are_in_the_order_of_their_keys()
    {
        string[] keys = ["k:b", "k:a-long-tie-2", "k:", "k:a-long-tie-1", "k:a\0", "k:a-long-tie", "k:a"];
        _store.Log.Run(writer => Array.ForEach(keys, key => writer.Add(["HSET", key, "n", "1"])));

        Assert.Equal(
            $"[1, [k, [{string.Join(", ", keys.Order(StringComparer.Ordinal).OrderBy(static key => key.Length))}]]]",
            _store.Read("FT.AGGREGATE i @n:[1,1] GROUPBY 0 REDUCE TOLIST 1 @__key AS k"));
    }

    /// <summary>Each repetition doubles the size of a value, or multiplies the number of rows.</summary>
    [Theory]
    [InlineData("APPLY format('%s%s',@x,@x) AS x")]
    [InlineData("APPLY @x AS y GROUPBY 0 REDUCE COLLECT 4 FIELDS 2 @x @y AS x")]
    [InlineData("APPLY split('1,2,3,4,5,6,7,8,9') AS y APPLY @y AS z GROUPBY 3 @x @y @z APPLY format('%s%s%s',@x,@y,@z) AS x")]
    public void Growth_ends_at_the_limits(string steps)
    {
        var line = $"FT.AGGREGATE i * APPLY '{new string('x', 1000)}' AS x {string.Join(' ', Enumerable.Repeat(steps, 60))} LIMIT 0 0";
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.Contains(_store.Read(line), new[] { $"-{LargeCommandBudget.MemoryError}", $"-{LargeCommandBudget.TimeError}" });
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 3 * Limits.OrdinaryMemoryBytesMax);
    }

    [Fact]
    public void Steps_are_bounded() => Assert.Equal(
        "-ERR an aggregation may have at most 256 steps",
        _store.Read($"FT.AGGREGATE i * {string.Join(' ', Enumerable.Repeat("FILTER 1", 257))}"));

    [Fact]
    public void Random_arguments_never_throw()
    {
        var clauses = ("LOAD *|LOAD 3 @n AS kind|LOAD 2 $..n tags|APPLY split(@name,'o') AS n|APPLY 1 AS x|FILTER @n>3|"
            + "SORTBY 3 @n DESC @name|SORTBY 0 MAX 1|LIMIT 1 9223372036854775807|GROUPBY 2 @n @name|"
            + "GROUPBY 0 REDUCE TOLIST 1 @n AS n|DIALECT 3|"
            + "GROUPBY 1 @n REDUCE COLLECT 8 FIELDS * DISTINCT SORTBY 0 LIMIT 0 0|GROUPBY 0 REDUCE COLLECT 2 FIELDS * AS n|"
            + "GROUPBY 1 @n REDUCE QUANTILE 2 @n 1 REDUCE RANDOM_SAMPLE 2 @n 0 REDUCE FIRST_VALUE 3 @n BY @n REDUCE MIN 1 @n").Split('|');
        var (random, words, results) = (new Random(1), string.Join(' ', clauses).Split(), 0);
        for (var i = 0; i < LongRun.Count(3000, 300_000); i++)
        {
            var arguments = Enumerable.Range(0, random.Next(1, 5)).SelectMany(_ => random.Pick(clauses).Split()).ToList();
            if (i % 3 == 0) arguments[random.Next(arguments.Count)] = random.Pick(words);
            if (i % 5 == 0) arguments.RemoveAt(random.Next(arguments.Count));
            results += _store.Begin(["FT.AGGREGATE", random.Pick(["i", "j"]), "*", .. arguments], isResp3: i % 2 == 0)()[0] == '-' ? 0 : 1;
        }

        Assert.True(results > 500, $"Only {results} aggregations were valid");
    }

    private void AssertReply(string expected, string line)
    {
        Assert.Equal(expected, _store.Read(line));
        Assert.Equal(_store.Begin(SearchStore.Split(line), isResp3: true)(), _store.Do(line));
    }
}
