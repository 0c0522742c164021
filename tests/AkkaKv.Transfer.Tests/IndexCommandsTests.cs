using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer.Tests;

public sealed class IndexCommandsTests
{
    /// <summary>Names of fields, prefixes and stop words. Most are also keywords.</summary>
    private static readonly string[] Names =
    [
        "title", "AS", "SCHEMA", "ADD", "TEXT", "vector", "weight", "PHONETIC", "separator", "Été", "PREFIX",
        .. Enum.GetNames<FieldOptions>(),
    ];

    private static readonly string[] IndexOptionTexts =
    [
        "FILTER @__key>'k'",
        "PREFIX 1 ?", "PREFIX 3 ?  ?", "LANGUAGE German", "SCORE 0.1", "SCORE 0", "LANGUAGE_FIELD ?", "SCORE_FIELD ?", "PAYLOAD_FIELD ?",
        "STOPWORDS 0", "STOPWORDS 3 ? ? a\0b", "NOFREQS", "NOFIELDS", "NOOFFSETS", "NOHL", "MAXTEXTFIELDS", "SKIPINITIALSCAN",
    ];

    private static readonly string[] Sorting = ["SORTABLE", "UNF", "NOINDEX", "INDEXMISSING"];

    private static readonly (string Type, string[] Options)[] FieldTexts =
    [
        ("TEXT", [.. Sorting, "NOSTEM", "WEIGHT 0", "WEIGHT 1e-7", "WEIGHT 1e12", "PHONETIC dm:fr", "WITHSUFFIXTRIE", "INDEXEMPTY"]),
        ("TAG", [.. Sorting, "SEPARATOR ;", "SEPARATOR ,", "SEPARATOR \0", "CASESENSITIVE", "WITHSUFFIXTRIE", "INDEXEMPTY"]),
        ("NUMERIC", Sorting),
        ("GEO", Sorting),
        ("VECTOR FLAT 6 TYPE BFLOAT16 DIM 3 DISTANCE_METRIC IP", ["INDEXMISSING"]),
        ("VECTOR HNSW 14 TYPE UINT8 DIM 9 DISTANCE_METRIC COSINE M 4 EF_CONSTRUCTION 5 EF_RUNTIME 6 EPSILON 0.3", ["INDEXMISSING"]),
        ("VECTOR SVS-VAMANA 12 TYPE FLOAT16 DIM 9 DISTANCE_METRIC L2 GRAPH_MAX_DEGREE 7 SEARCH_WINDOW_SIZE 6 EPSILON 0.3", []),
        ("VECTOR SVS-VAMANA 10 TYPE FLOAT32 DIM 1 DISTANCE_METRIC IP COMPRESSION leanvec4x8 CONSTRUCTION_WINDOW_SIZE 5", []),
        ("VECTOR SVS-VAMANA 12 TYPE FLOAT32 DIM 9 DISTANCE_METRIC IP COMPRESSION LeanVec8x8 REDUCE 3 TRAINING_THRESHOLD 2000", []),
    ];

    [Fact]
    public void Commands_recreate_every_definition()
    {
        var (random, altered) = (new Random(1), 0);
        for (var round = 0; round < 2000; round++)
        {
            var definition = Apply(RandomCommandsFor(random));

            var commands = IndexCommands.Create(Arg.Of("i"), definition);

            altered += commands.Count > 1 ? 1 : 0;
            Assert.Equal(
                DefinitionCodec.Encode(definition with { Options = definition.Options & ~IndexOptions.SkipInitialScan }),
                DefinitionCodec.Encode(Apply(commands)));
        }

        Assert.InRange(altered, 100, 1900);
    }

    [Fact]
    public void Options_are_in_the_order_that_Redis_requires()
    {
        var definition = Apply(
        [
            Arg.Command("FT.CREATE i SKIPINITIALSCAN SCHEMA t AS title TEXT UNF SORTABLE INDEXMISSING NOSTEM WEIGHT 2".Split(' ')),
            Arg.Command("FT.ALTER i SCHEMA ADD weight NUMERIC NOINDEX SORTABLE separator TAG SORTABLE SEPARATOR ;".Split(' ')),
        ]);

        Assert.Equal(
            [
                "FT.CREATE i ON HASH LANGUAGE english SCORE 1 SCHEMA t AS title TEXT WEIGHT 2 NOSTEM INDEXMISSING SORTABLE UNF",
                "FT.ALTER i SCHEMA ADD weight NUMERIC SORTABLE UNF NOINDEX separator TAG SEPARATOR ; SORTABLE",
            ],
            IndexCommands.Create(Arg.Of("i"), definition).Select(static command => string.Join(' ', command.Select(Arg.Text))));
    }

    [Theory]
    [InlineData("NO_COMPRESSION", "")]
    [InlineData("GlobalSQ8 training_threshold 2000", " COMPRESSION LVQ8 TRAINING_THRESHOLD 2000")]
    [InlineData("LeanVec4x8 training_threshold 2000 reduced_dim 3", " COMPRESSION LeanVec4x8 TRAINING_THRESHOLD 2000 REDUCE 3")]
    public void Reported_Vamana_field_keeps_its_options(string compression, string options)
    {
        static RespValue Text(string text) => new(RespKind.BulkString, Arg.Of(text), 0, []);
        static RespValue List(params RespValue[] items) => new(RespKind.Array, default, 0, items);
        var field = "identifier v attribute v type VECTOR algorithm SVS-VAMANA data_type FLOAT32 dim 8 distance_metric L2 "
            + $"graph_max_degree 40 construction_window_size 250 compression {compression}";
        var info = List(
            Text("index_options"), List(), Text("index_definition"), List(Text("key_type"), Text("HASH"), Text("prefixes"), List(Text(""))),
            Text("attributes"), List(List([.. field.Split(' ').Select(Text)])));

        var command = IndexCommands.Create(Arg.Of("i"), ReportedIndex.Read(Arg.Of("i"), info).Definition).Single();

        Assert.EndsWith(
            $"GRAPH_MAX_DEGREE 40 CONSTRUCTION_WINDOW_SIZE 250 SEARCH_WINDOW_SIZE 10 EPSILON 0.01{options}",
            string.Join(' ', command.Select(Arg.Text)));
    }

    /// <summary>Every field has a command of its own, so that it can have any name.</summary>
    private static IEnumerable<ReadOnlyMemory<byte>[]> RandomCommandsFor(Random random)
    {
        string Some(string[] options) => string.Concat(options.Where(_ => random.Next(3) == 0).Select(static option => $" {option}"));
        string Name() => Names[random.Next(Names.Length)];

        var head = $"FT.CREATE i ON {(random.Next(2) == 0 ? "HASH" : "JSON")}{Some(IndexOptionTexts)} SCHEMA";
        foreach (var name in Enumerable.Range(0, random.Next(1, 6)).Select(_ => Name()).Distinct().ToList())
        {
            var (type, options) = FieldTexts[random.Next(FieldTexts.Length)];
            var line = $"{head} {(random.Next(2) == 0 ? "" : "? AS ")}{name} {type}{Some(options)}";
            yield return [.. line.Split(' ').Select(word => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(word == "?" ? Name() : word))];
            head = "FT.ALTER i SCHEMA ADD";
        }
    }

    private static IndexDefinition Apply(IEnumerable<ReadOnlyMemory<byte>[]> commands)
    {
        IndexDefinition? definition = null;
        foreach (var command in commands)
        {
            var reader = new ArgumentReader(new OwnedRequest("FT", command.AsSpan(1)).Arguments, first: definition is null ? 2 : 4);
            definition = definition is null
                ? SchemaParser.ReadDefinition(ref reader, WorkBudget.Unlimited(), Features.Current)
                : SchemaParser.ReadFields(ref reader, WorkBudget.Unlimited(), Features.Current, definition);
            Assert.Null(reader.Error);
        }

        return definition!;
    }
}
