using AkkaKv.Core.Search;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Search;

public sealed class DocumentFilterTests
{
    [Fact]
    public void Documents_enter_and_leave_the_index_as_they_pass_the_filter()
    {
        var store = new SearchStore(
            "HSET a age 20", "HSET b age 9", "HSET c age old", "HSET d n invalid", "HSET _e age 30",
            "FT.CREATE i FILTER `@age >= 18 && !startswith(@__key, '_')` SCHEMA n NUMERIC");
        Assert.Equal("a", store.Keys("*"));
        Assert.Matches("filter, @age >= 18.*hash_indexing_failures, 0", store.Read("FT.INFO i"));

        store.Do("HINCRBY b age 10");
        store.Do("RENAME _e e");
        store.Do("HPEXPIRE a 5 FIELDS 1 age");
        store.Log.Timestamp += 10;
        store.Do("SET other 1");
        Assert.Equal("b e", store.Keys("*"));

        store.Log.Reload();
        store.Settle();
        store.Do("FT.DROPINDEX i DD");
        Assert.Equal(("0", "2"), (store.Do("DEL b e"), store.Do("DEL c d")));
    }

    [Theory]
    [InlineData("@t != ''", "a")]
    [InlineData("!exists(@t)", "b")]
    [InlineData("@n > @m", "a")]
    [InlineData("@m", "a")]
    public void Absent_fields_fail_comparisons_and_numeric_fields_are_numbers(string filter, string keys) => Assert.Equal(
        keys, new SearchStore($"FT.CREATE i FILTER `{filter}` SCHEMA n NUMERIC m NUMERIC", "HSET a t x n 10 m 9", "HSET b m 0").Keys("*"));

    /// <summary>The document has <c>one</c>, but neither <c>a</c> nor <c>b</c>.</summary>
    [Theory]
    [InlineData("@a == @b", true, false)]
    [InlineData("@a == NULL", true, false)]
    [InlineData("NULL == @a", true, false)]
    [InlineData("@a != @b || @a < @b || @a <= @b || @a > @b || @a >= @b", false, false)]
    [InlineData("@a != 1 || @a < 1 || 1 > @a || 1 != @a || @a != NULL", false, false)]
    [InlineData("!(@a == @b)", false, true)]
    [InlineData("!(@a == 1)", true, true)]
    [InlineData("@a || @one", true, true)]
    [InlineData("!(@one && @a)", true, true)]
    [InlineData("!exists(@a)", true, true)]
    [InlineData("!@a", true, false)]
    [InlineData("@a + 1 > 0 || @one", true, false)]
    [InlineData("1 * @a != 1", true, false)]
    [InlineData("@one || @a + 1", true, true)]
    [InlineData("@a == lower(@b) || @one", true, true)]
    [InlineData("lower(@a) == lower(@b)", true, false)]
    [InlineData("!startswith(@a, 'x')", true, false)]
    [InlineData("format('%s%s', @one, @a) != ''", true, false)]
    [InlineData("!exists(abs(@a))", true, false)]
    [InlineData("case(@a, 1, 1)", true, false)]
    [InlineData("case(@a, 1, 1) || @one", true, true)]
    [InlineData("case(exists(@a), @a + 1, 1)", true, true)]
    public void Absent_fields_follow_Redis_from_level_8(string filter, bool isTakenAtLevel7, bool isTaken)
    {
        Assert.Equal((isTakenAtLevel7, isTaken), (Takes(FeatureLevel.V7), Takes(FeatureLevel.V8)));

        bool Takes(int level)
        {
            var store = new SearchStore(TestLog.AtLevel(level));
            Assert.Equal("OK", store.Do($"FT.CREATE i FILTER `{filter}` SCHEMA a NUMERIC one NUMERIC"));
            store.Do("HSET k one 1");
            return store.Keys("*") == "k";
        }
    }

    [Fact]
    public void Filter_counts_as_memory_and_may_work_only_in_proportion_to_its_text_and_the_document()
    {
        var filter = $"{string.Concat(Enumerable.Repeat("upper(", 70))}timefmt(0, '{string.Concat(Enumerable.Repeat("%c", 500))}')";
        var store = new SearchStore($"FT.CREATE i FILTER `{filter}{new string(')', 70)}` SCHEMA n NUMERIC", "HSET a n 1");

        Assert.Contains("the FILTER needs too much work", store.Read("FT.INFO i"));
        Assert.InRange(store.Log.State.Indexes.MemoryBytes, 70 * 100, 100_000);
    }

    [Fact]
    public void Filter_of_JSON_documents_names_fields_of_the_schema()
    {
        var store = new SearchStore(
            "FT.CREATE i ON JSON FILTER `@kind == 'cat'` SCHEMA $.a.kind AS kind TAG", """JSON.SET a $ {"a":{"kind":"cat"}}""",
            """JSON.SET b $ {"a":{"kind":"dog"}}""");

        Assert.Equal("a", store.Keys("*"));
        Assert.StartsWith("-Property `x` not loaded", store.Do("FT.CREATE j ON JSON FILTER @x SCHEMA $.n AS n NUMERIC"));
        Assert.StartsWith("-Syntax error at offset 3", store.Do("FT.CREATE j FILTER @n> SCHEMA n NUMERIC"));
        Assert.Contains("4096 bytes", store.Do($"FT.CREATE j FILTER {new string('1', 5000)} SCHEMA n NUMERIC"));
    }
}
