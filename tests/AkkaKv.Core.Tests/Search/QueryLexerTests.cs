using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Search;

/// <summary>The tokens that feature level 7 reads differently. Each case also has the reply of level 6, which must not change.</summary>
public sealed class QueryLexerTests
{
    private const string Refused = "-Syntax error";

    [Theory]
    [InlineData("@n > 2020=>[KNN 5 @v $p]", "[1, a]", Refused)]
    [InlineData("@n!=-inf=>[KNN 1@v$p]", "[1, a]", Refused)]
    [InlineData("@n<20000e-1=>{$weight:2}", "[1, b]", Refused)]
    [InlineData("@n>1@n<2000", "[1, b]", Refused)]
    [InlineData("@n>1-pear", "[1, b]", Refused)]
    [InlineData("@n>1\"pear\"@n>2%bear%@n>3*ear@n>4~fig", "[1, a]", Refused)]
    [InlineData("@v:[VECTOR_RANGE 0.5$p]", "[1, a]", Refused)]
    [InlineData("@n>2020-01-01", Refused, Refused)]
    public void Number_ends_where_the_next_clause_begins(string query, string current, string old) =>
        Check(query, "floats:1,0", current, old);

    [Theory]
    [InlineData("@g:{$p}", @"7f\-b\ 2", "[1, a]", "[0]")]
    [InlineData("@g:{$p*}", @"7F\-", "[1, a]", "[0]")]
    [InlineData("@g:{$p}", @"\\\\host\\share", "[1, b]", "[0]")]
    [InlineData("@g:{$p}", @"\\host\share", "[1, b]", "[1, b]")]
    [InlineData("@g:{$p*}", @"\\host\", "[1, b]", "[1, b]")]
    [InlineData("@g:{w'$p'}", @"7?\-*", "[1, a]", "[0]")]
    [InlineData("@g:{w'$5*'}", "unused", "[1, b]", "[1, b]")]
    [InlineData("$p *$p* %$p% w'$p'", @"e\-mail", "[1, a]", "[0]")]
    [InlineData("$p", @"p\ear", "[0]", "[0]")]
    public void Parameter_may_be_escaped(string query, string value, string current, string old) => Check(query, value, current, old);

    [Theory]
    [InlineData("@t:(\"?\")", "[0]", Refused)]
    [InlineData("pear @t:\"?\"", "[0]", Refused)]
    [InlineData("pear -@t:\"*\"", "[1, a]", Refused)]
    [InlineData("@e:\"?\"", "[0]", "[1, b]")]
    [InlineData("@e:\"\"", "[1, b]", "[1, b]")]
    public void Phrase_of_punctuation_matches_nothing(string query, string current, string old) => Check(query, "unused", current, old);

    [Theory]
    [InlineData("@g:{$p 2}", "7f-b", "[1, a]", Refused)]
    [InlineData(@"@g:{7f\-b $p }", "2", "[1, a]", "[0]")]
    [InlineData("@g:{$p | x $5}", "$50", "[1, b]", "[1, b]")]
    [InlineData("@g:{\"7f-b $p\"}", "2", "[0]", "[0]")]
    public void Parameter_may_be_one_word_of_a_tag(string query, string value, string current, string old) =>
        Check(query, value, current, old);

    [Fact]
    public void Backslash_before_a_letter_may_be_part_of_a_tag() => Check("""@g:{"\\\\host\share"}""", "unused", "[1, b]", "[0]");

    [Fact]
    public void Wildcard_may_have_double_quotes() => Check("""w"p?a*" @g:{w"$p"}""", "7*2", "[1, a]", "[0]");

    [Theory]
    [InlineData(FeatureLevel.V7, "total_results, 0")]
    [InlineData(FeatureLevel.V6, Refused)]
    public void Empty_word_is_an_error_only_in_a_named_field(int level, string expected)
    {
        var store = new SearchStore(TestLog.AtLevel(level));
        store.Do("FT.CREATE i SCHEMA t TEXT");

        Assert.Contains(expected, store.Do("FT.SEARCH i @t:x|''|$p PARAMS 2 p `` DIALECT 2"));
        Assert.StartsWith(Refused, store.Do("FT.SEARCH i @t:'' DIALECT 2"));
    }

    private static void Check(string query, string parameter, string current, string old)
    {
        foreach (var (level, expected) in new[] { (FeatureLevel.Current, current), (FeatureLevel.V6, old) })
        {
            var store = new SearchStore(TestLog.AtLevel(level));
            store.Do("FT.CREATE i SCHEMA n NUMERIC g TAG t TEXT e TEXT INDEXEMPTY v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2");
            store.Do(@"HSET a n 2024 g `7f-b 2` t `pear e\-mail` v floats:1,0");
            store.Do(@"HSET b n 1999 g \\host\share,$50 e `` v floats:0,1");
            var search = $"FT.SEARCH i `{query}` NOCONTENT PARAMS 2 p `{parameter}` DIALECT 2";

            Assert.StartsWith(expected, store.Do($"EVAL `return redis.pcall(unpack(ARGV))` 0 {search}").Replace("\"", ""));
        }
    }
}
