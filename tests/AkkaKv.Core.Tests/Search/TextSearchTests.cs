using System.Globalization;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Tests stemming, phrases, fuzzy terms, scores and highlighting.</summary>
public sealed class TextSearchTests
{
    private const string Unranked = "DIALECT 2 SCORER DOCSCORE";

    private readonly SearchStore _store = new(
        "FT.CREATE i SCHEMA title TEXT WEIGHT 2 body TEXT code TEXT NOSTEM tag TAG",
        "HSET a title `Running shoes` body `Light shoes for a long run in the rain` code runs tag sport",
        "HSET b title `Rain coat` body `She runs, and the coat keeps the rain out` tag wet",
        "HSET c title `Café table` body `A long table of light wood` code running");

    [Theory]
    [InlineData("@title|body:run", "", "a b")]
    [InlineData("@body:running", "", "a b")]
    [InlineData("@body:running", "VERBATIM", "")]
    [InlineData("@body:running", "LANGUAGE german", "")]
    [InlineData("@body:\"runs\"", "", "b")]
    [InlineData("@code:run", "", "")]
    [InlineData("cafés", "", "c")]
    [InlineData("\"long run\"", "", "a")]
    [InlineData("\"run long\"", "", "")]
    [InlineData("\"long runs\"", "", "")]
    [InlineData("\"run in the rain\"", "", "a")]
    [InlineData("\"shoes light\"", "", "")]
    [InlineData("\"rain rain\"", "", "")]
    [InlineData("\"long ta\"*", "", "c")]
    [InlineData("@title:\"light shoes\"", "", "")]
    [InlineData("long -\"long run\"", "", "c")]
    [InlineData("light long", "SLOP 0", "")]
    [InlineData("(wood wood)=>{$slop: 0}", "", "")]
    [InlineData("rain rain", "SLOP 9", "b")]
    [InlineData("light long", "SLOP 1", "a c")]
    [InlineData("light long", "INORDER", "a")]
    [InlineData("long (light|rain) @tag:{sport}", "SLOP 1 INORDER", "a")]
    [InlineData("(light long)=>{$slop: -1; $inorder: false}", "SLOP 0 INORDER", "a c")]
    [InlineData("(runs keeps)=>{$slop: 1; $inorder: true}", "", "b")]
    [InlineData("shoes \"long run\" rain", "SLOP 0 INORDER", "a")]
    [InlineData("light \"long run\"", "SLOP 0 INORDER", "")]
    [InlineData("(table | @tag:{wet}) keeps", "SLOP 9", "b")]
    [InlineData("%cafe%", "", "c")]
    [InlineData("%ligth%", "", "")]
    [InlineData("%%ligth%%", "", "a c")]
    [InlineData("@title:%oat%", "", "b")]
    public void Query_finds_its_documents(string query, string options, string keys) =>
        Assert.Equal(keys, _store.Keys(query, $"{Unranked} {options}"));

    [Fact]
    public void Fuzzy_term_matches_exactly_the_words_within_its_distance()
    {
        var (random, store) = (new Random(1), new SearchStore("FT.CREATE i STOPWORDS 0 SCHEMA w TEXT"));
        string Word() => new(random.GetItems<char>("abzé", random.Next(1, 7)));
        var words = Enumerable.Range(0, 300).Select(_ => Word()).ToList();
        for (var i = 0; i < words.Count; i++) store.Do($"HSET {i} w {words[i]}");
        for (var query = 0; query < 30; query++)
        {
            var (word, marks) = (Word(), new string('%', 1 + (query % 3)));
            var expected = Enumerable.Range(0, words.Count).Where(i => IsWithin(word, words[i], marks.Length));
            Assert.Equal(string.Join(' ', expected), store.Keys($"{marks}{word}{marks}", Unranked));
        }

        static bool IsWithin(string one, string other, int edits) =>
            edits < 0 || one.Length == 0 || other.Length == 0 ? one.Length + other.Length <= edits
            : one[0] == other[0] ? IsWithin(one[1..], other[1..], edits)
            : IsWithin(one[1..], other, edits - 1) || IsWithin(one, other[1..], edits - 1) || IsWithin(one[1..], other[1..], edits - 1);
    }

    [Theory]
    [InlineData("very very", "b")]
    [InlineData("very ver*", "b c d")]
    [InlineData("ver* very", "b c d")]
    [InlineData("(very|good) (very|verse) very", "a d")]
    [InlineData("(very|good) (very|verse) (good|verse)", "a d")]
    public void Each_part_of_an_unordered_clause_needs_a_word_of_its_own(string query, string expected)
    {
        var store = new SearchStore(
            "FT.CREATE i SCHEMA w TEXT", "HSET a w `very good very`", "HSET b w `very very`", "HSET c w `very verse`",
            "HSET d w `good verse very`");

        Assert.Equal(expected, store.Keys(query, $"SLOP 0 {Unranked}"));
    }

    [Theory]
    [InlineData(FeatureLevel.V6, 52, 44)]
    [InlineData(FeatureLevel.V7, 288, 288)]
    public void Memory_of_an_unordered_clause_is_the_same_in_any_order_of_documents_from_level_7(int level, long bytes, long reversed)
    {
        // The parts that each word of a document matches.
        List<int>[] first = [[4, 3, 2, 1, 0], [5]], second = [[5, 4, 3, 2, 1, 0]];

        Assert.Equal((bytes, reversed), (MemoryOf(first, second), MemoryOf(second, first)));

        long MemoryOf(params List<int>[][] documents)
        {
            var (positions, budget) = (new long[6], WorkBudget.Unlimited());
            var assignment = new WordAssignment(positions, budget, Features.At(level));
            foreach (var words in documents)
            {
                Array.Fill(positions, -1);
                foreach (var (position, parts) in words.Index()) assignment.Add(position, parts);
            }

            return budget.MemoryBytes;
        }
    }

    [Fact]
    public void Strings_of_a_JSON_array_are_far_apart()
    {
        var store = new SearchStore("FT.CREATE i ON JSON SCHEMA $.w AS w TEXT", """JSON.SET k $ `{"w":["red wine","glass"]}`""");

        Assert.Equal(("k", ""), (store.Keys("\"red wine\""), store.Keys("\"wine glass\"")));
        Assert.Equal(("", "k"), (store.Keys("wine glass", "SLOP 99"), store.Keys("wine glass", "SLOP 100")));
    }

    /// <summary>With their weights, a has 10 words, b has 10 and c has 9. "rain" is in one field of a, and in two of b.</summary>
    [Fact]
    public void Scores_follow_their_formulas()
    {
        var (rarity, norm) = (Math.Log(1 + (0.5 / 3.5)), 1.2 * (0.25 + (0.75 * 10 / (29 / 3.0))));
        var (b, a) = (rarity * 3 * 2.2 / (3 + norm), rarity * 2.2 / (1 + norm));
        (string Scorer, double[] Scores)[] expected =
        [
            ("BM25STD", [b, a]), ("BM25STD.NORM", [1, a / b]), ("BM25STD.TANH BM25STD_TANH_FACTOR 2", [Math.Tanh(b / 2), Math.Tanh(a / 2)]),
            ("TFIDF", [3 / 2.0, 1 / 2.0]), ("TFIDF.DOCNORM", [0.3, 0.1]), ("DISMAX", [3, 1]), ("DOCSCORE", [1, 1]),
        ];

        Assert.All(expected, one => Assert.Equal(one.Scores.Select(static score => Math.Round(score, 9)), ScoresOf(one.Scorer)));
    }

    [Theory]
    [InlineData("rain", "b a")]
    [InlineData("@body:running | @title:running", "a b")]
    [InlineData("@body:runs", "b a")]
    [InlineData("@body:run", "a b")]
    [InlineData("light", "c a")]
    [InlineData("light ~rain", "a c")]
    [InlineData("light ~\"rain light\"", "c a")]
    [InlineData("light ~@tag:{sport}", "a c")]
    [InlineData("light | (rain coat)=>{$weight: 0.01}", "c a b")]
    [InlineData("@tag:{sport|wet}", "a b")]
    [InlineData("@tag:{sport} | @tag:{wet}=>{$weight: 2}", "b a")]
    public void Best_match_comes_first(string query, string keys) => Assert.Equal(keys, _store.Keys(query));

    [Fact]
    public void Aggregation_can_use_the_scores() => Assert.Equal(
        "[2, [__score, 3], [__score, 1]]", _store.Read("FT.AGGREGATE i rain ADDSCORES SCORER DISMAX SORTBY 2 @__score DESC"));

    [Fact]
    public void Own_score_of_a_document_multiplies_that_of_its_words()
    {
        var store = new SearchStore(
            "FT.CREATE i SCORE 0.5 SCORE_FIELD s SCHEMA w TEXT", "HSET a w x s 0.25", "HSET b w x s 1", "HSET c w x s -");

        Assert.Equal("[3, b, 1, c, 0.5, a, 0.25]", store.Read("FT.SEARCH i * NOCONTENT WITHSCORES"));
        Assert.Equal("[3, b, 1, c, 0.5, a, 0.25]", store.Read("FT.SEARCH i x NOCONTENT WITHSCORES SCORER BM25STD.NORM"));
        store.Do("HSET a s 2");
        Assert.Equal("a b c", store.Keys("x"));
    }

    [Theory]
    [InlineData("run", "HIGHLIGHT", "title, <b>Running</b> shoes, body, Light shoes for a long <b>run</b> in the rain")]
    [InlineData("@body:sho* -coat", "HIGHLIGHT TAGS ( )", "title, Running shoes, body, Light (shoes) for a long run in the rain")]
    [InlineData("shoes", "HIGHLIGHT FIELDS 1 title", "title, Running <b>shoes</b>, body, Light shoes for a long run in the rain")]
    [InlineData("long", "SUMMARIZE LEN 3 HIGHLIGHT", "title, Running shoes, body, a <b>long</b> run... ")]
    [InlineData("light rain", "SUMMARIZE FIELDS 1 body LEN 3 SEPARATOR /", "title, Running shoes, body, Light shoes/the rain/")]
    [InlineData("light run rain", "SUMMARIZE FIELDS 1 body FRAGS 1 LEN 4", "title, Running shoes, body, run in the rain... ")]
    [InlineData("*", "SUMMARIZE LEN 1", "title, Running, body, Light")]
    public void Matching_words_are_marked_and_summarized(string query, string options, string fields) =>
        Assert.Equal($"[1, a, [{fields}]]", _store.Read($"FT.SEARCH i `{query}` INKEYS 1 a RETURN 2 title body DIALECT 2 {options}"));

    [Fact]
    public void Whole_hashes_and_returned_JSON_fields_are_highlighted()
    {
        var store = new SearchStore("FT.CREATE i ON JSON SCHEMA $.w AS w TEXT", """JSON.SET k $ `{"w":"red \n wine"}`""");

        Assert.Equal("[1, k, [w, red <b>wine</b>... ]]", store.Read("FT.SEARCH i wine RETURN 1 w HIGHLIGHT SUMMARIZE"));
        Assert.Contains("title, Rain <b>coat</b>", _store.Read("FT.SEARCH i coat HIGHLIGHT"));
        Assert.Equal("-Property `x` is not in schema", _store.Read("FT.SEARCH i coat HIGHLIGHT FIELDS 1 x"));
    }

    [Fact]
    public void Text_is_highlighted_for_each_field_that_indexes_it()
    {
        var store = new SearchStore("FT.CREATE i SCHEMA t AS exact TEXT NOSTEM t AS stemmed TEXT", "HSET k t `running dogs`");

        Assert.Equal("[1, k, [t, <b>running</b> <b>dogs</b>]]", store.Read("FT.SEARCH i `@stemmed:run @exact:dogs` HIGHLIGHT"));
    }

    [Fact]
    public void Long_tags_around_many_words_exceed_the_budget_before_they_are_written()
    {
        _store.Log.Do("HSET", "a", "body", string.Join(' ', Enumerable.Repeat("x", 20_000)));
        _store.Settle();

        Assert.Contains("max-command", _store.Read($"FT.SEARCH i x HIGHLIGHT TAGS {new string('<', 1_000_000)} >"));
    }

    [Fact]
    public void Index_is_empty_again_when_its_documents_are_gone()
    {
        var empty = new SearchStore("FT.CREATE i SCHEMA title TEXT").Log.State.Indexes.Catalog.All[0].Index.Content.MemoryBytes;
        _store.Do("HSET a body walking");
        _store.Do("DEL a b c");

        var content = _store.Log.State.Indexes.Catalog.All[0].Index.Content;
        Assert.Equal((empty, 0), (content.MemoryBytes, content.WordCounts.Sum()));
    }

    private double[] ScoresOf(string scorer) =>
    [
        .. _store.Read($"FT.SEARCH i rain NOCONTENT WITHSCORES SCORER {scorer}").Trim(']').Split(", ").Skip(1).Chunk(2)
            .Select(static hit => Math.Round(double.Parse(hit[1], CultureInfo.InvariantCulture), 9)),
    ];
}
