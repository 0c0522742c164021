using AkkaKv.RespClient;
using AkkaKv.Transfer;
using static AkkaKv.Server.Tests.Import.SourceData;

namespace AkkaKv.Server.Tests.Import;

/// <summary>Reads the search indexes in RDB files.</summary>
public sealed class SavedIndexTests
{
    private const string Plain = "FT.CREATE plain ON HASH LANGUAGE english SCORE 1 SCHEMA n NUMERIC";

    private static readonly object[] Number = ["n\0", 0, 0x2, 0, -1];

    /// <summary>An index with every part that may follow the fields, and with every type of field.</summary>
    private static readonly object[] Full =
    [
        "full\0", 0x1 | 0x2 | 0x8 | 0x80 | 0x100, 5,
        "title\0", 1, "$.t\0", 0x1, 0x1 | 0x2 | 0x8 | 0x20, 0, 0, 2.5,
        "weight\0", 0, 0x2, 0x200, -1,
        "tags\0", 0, 0x8, 0x140, -1, 0x7, ";",
        "place\0", 0, 0x4, 0x4, -1,
        "v\0", 0, 0x10, 0, -1, 6, 2, 1, 0, 2, 3, 2, 0, 1000, 8, 100, 20,
        "JSON\0", 2, "a:\0", "b:\0", 0, 1, "$.l\0", 1, "$.s\0", 0, 0.5, 9, 0,
        2, "der", "die", 1, "word\0", 1, "group\0", 0, 1, "short\0",
    ];

    [Fact]
    public void Index_becomes_commands()
    {
        var (commands, warnings) = Load(RdbModuleState("ft_index0", 24, [1, Full]) + RdbModuleState("scdtype00", 1, []));

        Assert.Equal(
            [
                "FT.CREATE full ON JSON PREFIX 2 a: b: LANGUAGE german SCORE 0.5 LANGUAGE_FIELD $.l SCORE_FIELD $.s NOFREQS NOHL "
                    + "MAXTEXTFIELDS STOPWORDS 2 der die SCHEMA $.t AS title TEXT WEIGHT 2.5 PHONETIC dm:en NOSTEM SORTABLE UNF",
                "FT.ALTER full SCHEMA ADD weight NUMERIC INDEXMISSING tags TAG SEPARATOR ; CASESENSITIVE WITHSUFFIXTRIE INDEXEMPTY "
                    + "place GEO NOINDEX v VECTOR HNSW 14 TYPE BFLOAT16 DIM 3 DISTANCE_METRIC COSINE M 8 EF_CONSTRUCTION 100 "
                    + "EF_RUNTIME 20 EPSILON 0.01",
                "FT.ALIASUPDATE short full",
            ],
            commands);
        Assert.Equal("Warning: Index 'full' is imported without its synonyms, which AkkaKv does not support.", warnings.Trim());
    }

    [Theory]
    [InlineData(20, "TYPE FLOAT32 DIM 2 DISTANCE_METRIC IP M 4 EF_CONSTRUCTION 5 EF_RUNTIME 6 EPSILON 0.01", 1, 0, 2, 1, 9, 4, 5, 6)]
    [InlineData(21, "FLAT 6 TYPE FLOAT64 DIM 1 DISTANCE_METRIC L2", 0, 1, 1, 0, 0, 9, 9)]
    [InlineData(25, "FLAT 6 TYPE INT8 DIM 8 DISTANCE_METRIC L2", 0, 4, 8, 0, 0)]
    [InlineData(26, "M 4 EF_CONSTRUCTION 5 EF_RUNTIME 6 EPSILON 0.5", 2, 1, 0, 0, 2, 0, 0, 4, 5, 6, 0.5)]
    [InlineData(27, "M 4 EF_CONSTRUCTION 5 EF_RUNTIME 6 EPSILON 0.5", 2, 1, 0, 0, 2, 0, 0, 4, 5, 6, 0.5, 1)]
    [InlineData(27, "FLAT 6 TYPE INT8 DIM 8 DISTANCE_METRIC L2", 0, 4, 8, 0, 0)]
    public void Vector_field_of_each_layout_is_read(int version, string expected, params object[] parameters)
    {
        var index = Index("i", ["v\0", 0, 0x10, 0, -1, 8, parameters], version);

        var (commands, warnings) = Load(RdbModuleState("ft_index0", version, [1, index]));

        Assert.EndsWith(expected, Assert.Single(commands), StringComparison.Ordinal);
        Assert.Equal(version > 24, warnings.Contains($"'i' has an encoding (version {version})", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(0, 0, 0.0, "10 EPSILON 0.01")]
    [InlineData(0x10804, 5, 0.1, "5 EPSILON 0.1 COMPRESSION LeanVec4x8 TRAINING_THRESHOLD 2048 REDUCE 1")]
    public void Vamana_field_keeps_its_options(int compression, int window, double epsilon, string options)
    {
        object[] field = ["v\0", 0, 0x10, 0, -1, 8, 2, 3, 2048, 0, 2, 0, 0, compression, 40, 250, 1, window, epsilon];

        var command = Load(RdbModuleState("ft_index0", 26, [1, Index("graph", field)])).Commands.Single();

        Assert.EndsWith($"L2 GRAPH_MAX_DEGREE 40 CONSTRUCTION_WINDOW_SIZE 250 SEARCH_WINDOW_SIZE {options}", command);
    }

    [Fact]
    public void Index_with_an_unsupported_option_is_left_out_alone()
    {
        object[] indexes =
        [
            Index("filtered", Number, filter: [1, "matched_terms()\0"]), Index("temporary", Number, flags: 0x253),
            Index("text", Number, language: 4),
            Index("shape", ["g\0", 0, 0x20, 0, -1, 1]),
            Index("plain", Number),
        ];

        var (commands, warnings) = Load(RdbModuleState("ft_index0", 26, [indexes.Length, indexes]));

        Assert.Equal([Plain], commands);
        Assert.Matches(
            "(?s)'filtered' .* 'matched_terms'.*'temporary' .* TEMPORARY.*'text' .* 'chinese'.*'shape' .* GEOSHAPE",
            warnings);
    }

    [Theory]
    [InlineData(28, 0x2, "(?s)'first' was left out: .*version 28.*'plain' was left out")]
    [InlineData(24, 0x40, "(?s)'first' was left out: .*version 24.*1 more indexes")]
    public void Unknown_encoding_is_left_out_completely(int version, int type, string warning)
    {
        var (commands, warnings) =
            Load(RdbModuleState("ft_index0", version, [2, Index("first", ["n\0", 0, type, 0, -1]), Index("plain", Number)]));

        Assert.Empty(commands);
        Assert.Matches(warning, warnings);
    }

    [Theory]
    [InlineData("header")]
    [InlineData(0)]
    [InlineData(-1)]
    public void Encoding_that_does_not_begin_with_the_count_is_reported(object first) => Assert.Contains(
        "All indexes in an unknown encoding (version 99) were left out",
        Load(RdbModuleState("ft_index0", 99, [first, 1, Index("plain", Number)])).Warnings);

    [Fact]
    public void Last_language_of_encoding_27_is_known() =>
        Assert.Contains("LANGUAGE malay", Load(RdbModuleState("ft_index0", 27, [1, Index("i", Number, language: 30)])).Commands.Single());

    [Fact]
    public void No_missing_or_changed_value_fails_the_import()
    {
        for (var i = 0; i < Full.Length; i++)
        {
            Assert.Empty(Load(RdbModuleState("ft_index0", 24, [1, Full[..i]])).Commands);
            foreach (var value in (object[])[-1, 0, 3, int.MaxValue, "", "\0", double.NaN])
                Load(RdbModuleState("ft_index0", 24, [1, Full[..i], value, Full[(i + 1)..]]));
        }
    }

    private static object[] Index(
        string name, object[] field, int version = 26, int flags = 0x53, object[]? filter = null, int language = 0)
    {
        object[] indexesAll = version >= 24 ? [0] : [];
        return [$"{name}\0", flags, 1, field, "HASH\0", 1, "\0", filter ?? [0], 0, 0, 0, 1.0, language, indexesAll, 0, 0];
    }

    /// <summary>Loads records, and asserts that the key after them arrives.</summary>
    private static (List<string> Commands, string Warnings) Load(string records)
    {
        var (keys, commands) = (0, new List<string>());
        using var output = new StringWriter();
        using var stream = new MemoryStream(Bytes(Rdb(records + RdbKey("k", "v"))));
        var sink = new ImportSink(
            (_, _) => keys++, (_, command) => commands.Add(string.Join(' ', command.Select(Arg.Text))), new ImportWarnings(output));
        new RdbFile(new InputBuffer(stream), sink).Load();
        Assert.Equal(1, keys);
        return (commands, output.ToString());
    }
}
