using System.Globalization;
using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>Reads the definition of an index from a RESP2 reply to FT.INFO.</summary>
internal static class ReportedIndex
{
    public const string Omissions =
        "Indexes are read with FT.INFO, which does not report aliases, synonyms and a few options. An RDB file or --follow brings aliases.";

    public static SourceIndex Read(ReadOnlyMemory<byte> name, RespValue info)
    {
        try
        {
            return new SourceIndex(name, ReadDefinition(info));
        }
        catch (NotSupportedException problem)
        {
            return new SourceIndex(name, new IndexDefinition()) { Problem = problem.Message };
        }
    }

    private static IndexDefinition ReadDefinition(RespValue info)
    {
        if (info.IsError)
            throw new NotSupportedException($"the source refused FT.INFO: {info.Text}");
        var keys = Require(info, "index_definition");
        return new IndexDefinition
        {
            KeyType = Require(keys, "key_type").Text == "JSON" ? ItemType.Json : ItemType.Hash,
            Prefixes = BytesOf(Require(keys, "prefixes")),
            FilterText = Find(keys, "filter") is { IsNull: false, Bytes.IsEmpty: false } filter ? filter.Bytes.ToArray() : null,
            Options = Require(info, "index_options").Items.Aggregate(IndexOptions.None, (all, one) => all | Parse<IndexOptions>(one)),
            Language = Find(keys, "default_language")?.Text ?? IndexDefinition.English,
            Score = NumberOf(keys, "default_score") ?? 1,
            LanguageField = PathOf(Find(keys, "language_field")),
            ScoreField = PathOf(Find(keys, "score_field")),
            PayloadField = PathOf(Find(keys, "payload_field")),
            StopWords = Find(info, "stopwords_list") is { } words ? new StopWords(BytesOf(words)) : StopWords.Default,
            Fields = [.. Require(info, "attributes").Items.Select(ReadField)],
        };
    }

    /// <summary>The reply for a field has pairs of a name and a value, and then flags without values.</summary>
    private static IndexField ReadField(RespValue field, int ordinal)
    {
        var kind = Parse<FieldKind>(Require(field, "type"));
        var options = FieldOptions.None;
        for (var i = 0; i < field.Items.Count; i += IsKeyword(field.Items[i], out FieldOptions _) ? 1 : 2)
            options |= IsKeyword(field.Items[i], out FieldOptions option) ? option : FieldOptions.None;
        return new IndexField(ordinal, PathOf(Require(field, "identifier"))!, Require(field, "attribute").Bytes.ToArray(), kind)
        {
            Options = options,
            Weight = NumberOf(field, "WEIGHT") ?? 1,
            Separator = Find(field, "SEPARATOR") is { Bytes.Span: [var separator] } ? separator : default,
            Vector = kind == FieldKind.Vector ? ReadVectorFormat(field) : null,
        };
    }

    private static VectorFormat ReadVectorFormat(RespValue field)
    {
        var algorithm = Require(field, "algorithm");
        var isVamana = algorithm.Text == VamanaOptions.AlgorithmName;
        var format = new VectorFormat(
            isVamana ? VectorAlgorithm.Hnsw : Parse<VectorAlgorithm>(algorithm), Parse<ComponentType>(Require(field, "data_type")),
            (int)(NumberOf(field, "dim") ?? 0), Parse<DistanceMetric>(Require(field, "distance_metric")));
        return format with
        {
            Links = (int)(NumberOf(field, "M") ?? format.Links),
            EfConstruction = (int)(NumberOf(field, isVamana ? "construction_window_size" : "ef_construction") ?? format.EfConstruction),
            EfRuntime = (int)(NumberOf(field, "ef_runtime") ?? format.EfRuntime),
            Vamana = isVamana ? ReadVamanaOptions(field) : null,
        };
    }

    private static VamanaOptions ReadVamanaOptions(RespValue field) => new()
    {
        MaxDegree = (int)(NumberOf(field, "graph_max_degree") ?? new VamanaOptions().MaxDegree),
        Compression = Find(field, "compression")?.Text switch
        {
            null or "NO_COMPRESSION" => VectorCompression.None,
            var name when Enum.TryParse<VectorCompression>(name, out var compression) => compression,

            // Without Intel's library, Redis reports its fallback of 8 bits, whose name FT.CREATE does not accept.
            _ => VectorCompression.LVQ8,
        },
        TrainingThreshold = (int)(NumberOf(field, "training_threshold") ?? 0),
        ReducedDimensions = (int)(NumberOf(field, "reduced_dim") ?? 0),
    };

    private static RespValue? Find(RespValue pairs, string name) =>
        pairs.Items.Chunk(2).FirstOrDefault(pair => pair.Length == 2 && pair[0].Bytes.Is(name))?[1];

    private static RespValue Require(RespValue pairs, string name) =>
        Find(pairs, name) ?? throw new NotSupportedException($"the source's FT.INFO does not report '{name}'; import with --follow");

    private static double? NumberOf(RespValue pairs, string name) =>
        double.TryParse(Find(pairs, name)?.Text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static DocumentPath? PathOf(RespValue? text) => text is null or { IsNull: true } ? null : new(text.Bytes.ToArray(), null);

    private static List<byte[]> BytesOf(RespValue list) => [.. list.Items.Select(static item => item.Bytes.ToArray())];

    private static T Parse<T>(RespValue keyword)
        where T : struct, Enum =>
        IsKeyword(keyword, out T value) ? value : throw new NotSupportedException($"{keyword.Text} is not supported");

    private static bool IsKeyword<T>(RespValue keyword, out T value)
        where T : struct, Enum
    {
        (var name, value) = Array.Find(Keywords<T>.All, one => keyword.Bytes.Span.SequenceEqual(one.Name));
        return name is not null;
    }
}
