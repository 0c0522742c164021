using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Tests what a query in the log pays for the writes before it (rule R34).</summary>
[Trait("Speed", "Slow")]
public sealed class IndexingChargeTests
{
    private const int Megabyte = 1_000_000;
    private const string Create = "FT.CREATE i SCHEMA w TEXT n NUMERIC";
    private const string CreateJson = "FT.CREATE i ON JSON SCHEMA $.w AS w TEXT $.n AS n NUMERIC";
    private const string Query = " return redis.call('FT.SEARCH', 'i', '@n:[1 inf]', 'LIMIT', 0, 0)[1]";
    private const string Increments = "for i = 1, 100 do redis.call('HINCRBY', 'k', 'n', 1) end";
    private const string JsonIncrements = "for i = 1, 100 do redis.call('JSON.NUMINCRBY', 'k', '$.n', 1) end";

    /// <summary>The document has one long value, in a field that is indexed or not.</summary>
    [Theory]
    [InlineData("blob", 1)]
    [InlineData("blob", 20)]
    [InlineData("w", 1)]
    public void Script_does_not_pay_for_values_that_it_leaves_unchanged(string field, int megabytes)
    {
        var (hashes, json) = (new SearchStore(Create), new SearchStore(CreateJson, $$"""JSON.SET k $ {"n":0,"{{field}}":[]}"""));
        Assert.Equal("1", hashes.Do(["HSET", "k", field, new string(' ', megabytes * Megabyte)]));
        for (var i = 1; i <= megabytes; i++)
            Assert.Equal($"[{i}]", json.Do(["JSON.ARRAPPEND", "k", $"$.{field}", $"\"{new string(' ', Megabyte)}\""]));

        Assert.Equal(("1", "1"), (Run(hashes, Increments + Query), Run(json, JsonIncrements + Query)));
    }

    [Theory]
    [InlineData("SCHEMA w NUMERIC", "0.", '1')]
    [InlineData("SCORE_FIELD w SCHEMA t TAG", "0.", '1')]
    [InlineData("SCHEMA w GEO", "1,", ' ')]
    public void Script_pays_for_parsing_long_numbers(string schema, string start, char filler)
    {
        const string Script = "for i = 1, 500 do redis.call('HINCRBY', 'k', 'n', 1) redis.call('FT.SEARCH', 'i', '*', 'LIMIT', 0, 0) end";
        var store = new SearchStore($"FT.CREATE i {schema} n NUMERIC");
        store.Do(["HSET", "k", "w", start + "1", "blob", new string(' ', 60_000)]);
        Assert.Equal("1", Run(store, Script + Query));

        store.Do(["HSET", "k", "w", start + new string(filler, 60_000) + "1", "blob", ""]);

        Assert.Equal(TestLog.TooLarge, Run(store, Script + Query));
    }

    /// <summary>The log has not removed the field yet, so each query takes its words out of a private version of the index.</summary>
    [Theory]
    [InlineData("blob", "1")]
    [InlineData("w", TestLog.TooLarge)]
    public void Query_pays_for_the_text_of_an_expired_field(string field, string expected)
    {
        var store = new SearchStore(Create, $"HSET k n 1 {field} `{new string(' ', 100_000)}`", $"HPEXPIRE k 1 FIELDS 1 {field}");
        store.Log.Timestamp += 2;

        Assert.Equal(expected, Run(store, Query));
    }

    [Fact]
    public void Script_that_is_resubmitted_owes_nothing_for_its_first_attempt()
    {
        var store = new SearchStore("FT.CREATE i ON JSON SCHEMA $.v[*] AS v NUMERIC $.n AS n NUMERIC", """JSON.SET k $ {"n":0,"v":[]}""");
        for (var i = 1; i <= 20; i++)
            Assert.Equal($"[{i * 10_000}]", store.Do(["JSON.ARRAPPEND", "k", "$.v", .. Enumerable.Repeat("0.123456789", 10_000)]));
        store.Settle();

        Assert.Equal((TestLog.TooLarge, 0), (Run(store, JsonIncrements + Query), store.Log.State.Indexes.Debt.Owed));
        Assert.DoesNotMatch("^[-(]", store.Do(["EVAL", JsonIncrements + Query, "1", "k"]));
    }

    [Fact]
    public void Query_pays_for_each_use_of_a_long_number()
    {
        var store = new SearchStore(Create);
        const string Script = "return redis.call('FT.SEARCH', 'i', ('@n:[$p $p] '):rep(20), 'PARAMS', 2, 'p', ARGV[1], 'DIALECT', 2)";
        string Search(int digits) => store.Log.Do("EVAL", Script, "0", "0." + new string('1', digits));

        Assert.Equal(("[0]", TestLog.TooLarge), (Search(10), Search(60_000)));
    }

    [Fact]
    public void Repeated_writes_of_a_small_document_count_again_only_after_a_query()
    {
        const string Write = "for i = 1, 1000 do redis.call('HSET', 'k', 'w', (' '):rep(3000) .. i, 'n', 1) ";
        var store = new SearchStore(Create);

        Assert.Equal("1", Run(store, Write + "end" + Query));
        Assert.Equal(TestLog.TooLarge, Run(store, Write + "redis.call('FT.SEARCH', 'i', 'x') end"));
    }

    /// <summary>The document has 3 MB of indexed text, which is more than an entry's allowance.</summary>
    [Theory]
    [InlineData("redis.call('HSET', 'k', 'w', 'short')")]
    [InlineData("redis.call('HSET', 'k', 'n', 'invalid')")]
    [InlineData("redis.call('HSET', 'k', 'n', -1)")]
    [InlineData("redis.call('DEL', 'k')")]
    [InlineData("redis.call('COPY', 'k', 'copy')")]
    public void Script_pays_for_the_text_that_it_adds_to_the_index_or_removes(string write)
    {
        var store = new SearchStore("FT.CREATE i FILTER @n!=-1 SCHEMA w TEXT n NUMERIC", $"HSET k n 1 w `{new string(' ', 3_000_000)}`");

        Assert.Equal(TestLog.TooLarge, store.Log.Do("EVAL", write + Query, "2", "k", "copy"));

        // The script was rolled back before anything was indexed.
        Assert.Equal(0, store.Log.State.Indexes.Debt.Owed);
    }

    /// <summary>A replica that has not built the index has not pinned the documents, and would change them in place.</summary>
    [Theory]
    [InlineData(Create, "HSET k n 1 w `{0}`", "HSET k w 1", "HSET k w 2")]
    [InlineData(Create, "HSET k n 1 w `{0}`", "HSET k n x", "HSET k n y")]
    [InlineData(CreateJson, "JSON.SET k $ `{{\"n\":1,\"w\":\"{0}\"}}`", "JSON.SET k $.n {}", "JSON.SET k $.n true")]
    public void Debt_is_the_same_on_a_replica_that_has_not_built_the_index(string create, string fill, string first, string second)
    {
        var built = new SearchStore(create, string.Format(null, fill, new string(' ', 20_000)));
        var restarted = new SearchStore(built.Log.Copy());
        restarted.Log.State.ReplayedUpTo = LogIndex.End;

        var debts = new[] { built, restarted }.Select(store =>
        {
            store.Log.State.Budget = store.Log.State.Budget with { WorkBytes = 10_000 };
            store.Log.Run(writer => Array.ForEach([first, second], line => writer.Add(SearchStore.Split(line))));
            return store.Log.State.Indexes.Debt;
        }).ToList();

        Assert.InRange(debts[0].Owed, 200_000, 400_000);
        Assert.Equal(debts[0], debts[1]);
    }

    [Fact]
    public void Documents_that_are_too_many_to_compare_cost_what_they_can_index_at_most()
    {
        const int Copies = 30;
        var store = new SearchStore(Create);
        store.Do(["HSET", "k", "w", new string(' ', 3_000_000), "blob", new string(' ', 3_000_000)]);
        var before = store.Log.State.Indexes.Debt.Owed;

        store.Log.Run(writer => Array.ForEach([.. Enumerable.Range(0, Copies)], i => writer.Add("COPY", "k", $"k{i}")));

        var each = (store.Log.State.Indexes.Debt.Owed - before) / (double)Copies;
        var most = (DocumentValues.BytesMax * IndexingWeight.TextFactor) + (DocumentValues.WorkMax / IndexReader.IndexingCost);
        Assert.Equal(1, each / most, tolerance: 0.05);
    }

    [Fact]
    public void Repeated_settlement_does_not_clear_a_later_debt()
    {
        var store = new SearchStore(Create, $"HSET k w `{new string(' ', 100_000)}`");
        var indexes = store.Log.State.Indexes;
        Copy(store, "a");
        var first = indexes.Debt;
        store.Settle();
        Assert.Equal((true, 0), (first.Owed > 0, indexes.Debt.Owed));

        Copy(store, "b");
        store.Log.RunInternal(writer => IndexSettled.Write(writer, first));

        Assert.Equal(first.Owed, indexes.Debt.Owed);
    }

    [Fact]
    public void Settlement_leaves_what_was_added_meanwhile_and_no_debt_outlives_the_last_index()
    {
        var store = new SearchStore(Create, $"HSET k w `{new string(' ', 100_000)}`");
        var indexes = store.Log.State.Indexes;
        Copy(store, "a");
        var first = indexes.Debt;
        Copy(store, "b");
        store.Log.RunInternal(writer => IndexSettled.Write(writer, first));
        Assert.Equal(first.Owed, indexes.Debt.Owed);

        store.Settle();
        Assert.Equal("OK", store.Do("FT.DROPINDEX i DD"));
        Assert.Equal(default, indexes.Debt);
    }

    [Theory]
    [InlineData(true, "$.a.b.c $.a.b.* $.a.* $.*", 4)]
    [InlineData(true, "$.a.b $.a.c $.a.* $.ab $.b $.b", 2)]
    [InlineData(false, "$.a.b.c $.a.b.* $.a.* $.*", 1)]
    public void Paths_that_continue_each_other_overlap_from_level_8(bool countsNestedPaths, string paths, int overlap)
    {
        var fields = paths.Split(' ').Select(static (path, i) => $"{path} AS f{i} TEXT");
        var store = new SearchStore($"FT.CREATE i ON JSON SCHEMA {string.Join(' ', fields)}");
        var weight = new IndexingWeight(store.Log.State.Indexes.Catalog.All.Single().Index.Definition, countsNestedPaths);

        Assert.Equal(overlap * (IndexingWeight.TextFactor - 1), weight.WorstOf(documents: 0, bytes: 1) - weight.Of(documents: 0, bytes: 1));
    }

    [Fact]
    public void Short_document_does_not_allocate_the_vector_that_it_lacks()
    {
        var store = new SearchStore("FT.CREATE i ON JSON SCHEMA $.v AS v VECTOR FLAT 6 TYPE FLOAT64 DIM 32768 DISTANCE_METRIC L2");
        store.Do("""JSON.SET first $ {"v":[1]}""");
        var before = GC.GetAllocatedBytesForCurrentThread();

        store.Do("""JSON.SET second $ {"v":[1]}""");

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 32768 * sizeof(double) / 2);
        Assert.Contains("the vector has 1 dimensions", store.Do("FT.INFO i"), StringComparison.Ordinal);
    }

    [Fact]
    public void Late_page_does_not_copy_the_sorted_values_before_it()
    {
        const int Documents = 500, Bytes = 3000;
        var store = new SearchStore("FT.CREATE i SCHEMA t TAG SORTABLE");
        for (var i = 0; i < Documents; i++) store.Do(["HSET", $"k{i}", "t", $"{i:D4}".PadRight(Bytes, 'x')]);
        store.Settle();
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.Contains("k499", store.Do("FT.SEARCH i * NOCONTENT SORTBY t LIMIT 499 1"), StringComparison.Ordinal);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Documents * Bytes / 4);
    }

    /// <summary>The values of all documents take several times the memory of a command.</summary>
    [Theory]
    [InlineData("FT.AGGREGATE i * LOAD 1 @t APPLY strlen(@t) AS n GROUPBY 0 REDUCE SUM 1 @n", true)]
    [InlineData("FT.AGGREGATE i * LOAD 1 @t FILTER contains(@t,'y')", true)]
    [InlineData("FT.AGGREGATE i * LOAD 1 @t SORTBY 1 @t MAX 3", true)]
    [InlineData("FT.SEARCH i * NOCONTENT SORTBY t DESC LIMIT 0 3", true)]
    [InlineData("FT.SEARCH i * NOCONTENT SORTBY t LIMIT 1990 3", false)]
    [InlineData("FT.AGGREGATE i * LOAD 1 @t SORTBY 1 @t LIMIT 1990 3", false)]
    [InlineData("FT.AGGREGATE i * LOAD 2 @t @k GROUPBY 1 @k REDUCE FIRST_VALUE 1 @t LIMIT 0 1", false)]
    [InlineData("FT.AGGREGATE i * LOAD 1 @t GROUPBY 0 REDUCE RANDOM_SAMPLE 2 @t 1000 LIMIT 0 0", false)]
    public void Query_holds_only_the_values_that_it_keeps(string query, bool fits)
    {
        var store = new SearchStore("FT.CREATE i SCHEMA k NUMERIC t TEXT NOINDEX");
        for (var i = 0; i < 2000; i++) store.Do(["HSET", $"k{i}", "k", $"{i}", "t", $"{i:D4}".PadRight(4000, 'x')]);
        store.Settle();
        store.Log.LimitMemory(2 << 20);

        var reply = store.Log.RunEvenIfLarge(writer => SearchStore.InTransaction(writer, query.Split(' ')));

        Assert.True(fits == (reply[0] != '-'), reply[..Math.Min(200, reply.Length)]);
    }

    [Fact]
    public void Long_fuzzy_word_is_refused_before_its_distances_are_allocated()
    {
        var store = new SearchStore(Create, "HSET k w word");
        store.Log.LimitMemory(8 << 20);
        string[] query = ["FT.SEARCH", "i", "%$p%", "PARAMS", "2", "p", new string('x', Megabyte), "DIALECT", "2"];

        Assert.StartsWith("-", store.Log.RunEvenIfLarge(writer => SearchStore.InTransaction(writer, query)), StringComparison.Ordinal);
    }

    [Fact]
    public void Index_of_a_swapped_database_shares_the_definition_of_the_previous_one()
    {
        var store = new SearchStore(Create, "HSET k w word");
        var before = store.Log.State.Indexes.Catalog.All.Single().Index;

        store.Do("SWAPDB 0 1");

        var after = store.Log.State.Indexes.Catalog.All.Single().Index;
        Assert.Equal((true, false), (before.IsDropped, after.IsDropped));
        Assert.Same(before.Definition, after.Definition);
    }

    [Fact]
    public void Script_pays_for_the_index_of_each_database_that_it_has_swapped_in()
    {
        const string Script = """
            for i = 1, 100 do
              redis.call('SELECT', 1) redis.call('SET', 'k', 1) redis.call('FLUSHDB') redis.call('SWAPDB', 0, 1)
              redis.call('SELECT', 0) redis.call('FT.SEARCH', 'i', '*')
            end
            """;
        var store = new SearchStore($"FT.CREATE i PREFIX 1000 {SearchStore.Words(1000, 1000)} SCHEMA w TEXT");
        store.Log.LimitMemory(8 << 20);

        Assert.Matches("^-.*memory", store.Do(["EVAL", Script, "0"]));
    }

    [Fact]
    public void Command_pays_for_compiling_the_paths_of_a_definition()
    {
        var store = new SearchStore("""FT.CREATE i ON JSON SCHEMA $[?(@=~"(a{16000}){0}")] AS a TAG""");
        var before = store.Log.State.WorkDone;

        Assert.Equal("OK", store.Do("FT.ALIASADD other i"));
        Assert.InRange(store.Log.State.WorkDone - before, 16000 * Limits.ElementWorkBytes, long.MaxValue);
    }

    [Fact]
    public void Range_takes_memory_for_its_documents_and_not_for_their_values()
    {
        const int Documents = 100, Values = 900;
        var store = new SearchStore("FT.CREATE i ON JSON SCHEMA $.n[*] AS n NUMERIC");
        for (var i = 0; i < Documents; i++) store.Do($$"""JSON.SET k{{i}} $ {"n":[{{string.Join(',', Enumerable.Range(0, Values))}}]}""");
        store.Settle();
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.Contains($"total_results, {Documents},", store.Do(["FT.SEARCH", "i", "@n:[0 1000]", "LIMIT", "0", "0"]));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Documents * Values * sizeof(long) / 4);
    }

    [Fact]
    public void Drop_that_cannot_afford_to_read_a_document_deletes_nothing()
    {
        var store = new SearchStore("""JSON.SET short $ {"v":[1]}""", """JSON.SET long $ {"v":[]}""");
        for (var i = 0; i < 30; i++) store.Do(["JSON.ARRAPPEND", "long", "$.v", .. Enumerable.Repeat("0.123456789", 10_000)]);
        Assert.Equal("OK", store.Do("FT.CREATE i ON JSON SCHEMA $.v[*] AS v NUMERIC"));

        Assert.Equal((TestLog.TooLarge, 2), (store.Log.Do("FT.DROPINDEX", "i", "DD"), store.Log.State.Count));
    }

    /// <summary>Runs a script within the ordinary limits.</summary>
    private static string Run(SearchStore store, string script) => store.Log.Do("EVAL", script, "1", "k");

    private static void Copy(SearchStore store, string prefix) => store.Do(
    [
        "EVAL", "for i = 2, #KEYS do redis.call('COPY', 'k', KEYS[i]) end", "51", "k", .. Enumerable.Range(0, 50).Select(i => prefix + i),
    ]);
}
