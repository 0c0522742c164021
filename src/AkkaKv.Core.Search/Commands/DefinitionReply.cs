using System.Text;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>Writes the members of FT.INFO's reply that describe the definition. Object mappers compare them with their classes.</summary>
internal static class DefinitionReply
{
    /// <summary>Counts the members of <see cref="Write"/> and <see cref="WriteStopWords"/>.</summary>
    public static int MembersOf(IndexDefinition definition) => definition.StopWords == StopWords.Default ? 4 : 5;

    public static void Write(ReplyWriter reply, ReadOnlySpan<byte> name, IndexDefinition definition, bool isResp3)
    {
        reply.Bulk("index_name"u8);
        reply.Bulk(name);
        WriteList(reply, "index_options"u8, Keywords<IndexOptions>.NamesIn(definition.Options & ~IndexOptions.SkipInitialScan));
        WriteKeys(reply, definition);
        reply.Bulk("attributes"u8);
        reply.Array(definition.Fields.Count);
        foreach (var field in definition.Fields) WriteField(reply, field, isResp3);
    }

    public static void WriteStopWords(ReplyWriter reply, IndexDefinition definition)
    {
        if (definition.StopWords != StopWords.Default) WriteList(reply, "stopwords_list"u8, definition.StopWords.Words);
    }

    private static void WriteKeys(ReplyWriter reply, IndexDefinition definition)
    {
        List<(string Name, byte[]? Value)> options =
        [
            ("filter", definition.FilterText),
            ("default_language", definition.Language == IndexDefinition.English ? null : Encoding.ASCII.GetBytes(definition.Language)),
            ("language_field", definition.LanguageField?.Text),
            ("score_field", definition.ScoreField?.Text),
            ("payload_field", definition.PayloadField?.Text),
        ];
        options.RemoveAll(static option => option.Value is null);
        reply.Bulk("index_definition"u8);
        reply.Map(3 + options.Count);
        reply.Field("key_type", definition.KeyType == ItemType.Json ? "JSON" : "HASH");
        WriteList(reply, "prefixes"u8, definition.Prefixes);
        reply.Bulk("default_score"u8);
        reply.Double(definition.Score);
        foreach (var (name, value) in options) WriteMember(reply, name, value);
    }

    /// <summary>In RESP2 the flags follow the members without a name, so the array may have an odd length.</summary>
    private static void WriteField(ReplyWriter reply, IndexField field, bool isResp3)
    {
        var flags = Keywords<FieldOptions>.NamesIn(field.Options);
        var members = 3 + (field.Vector is { } vector ? MembersOf(vector) : field.HasTerms ? 1 : 0);
        if (isResp3) reply.Map(members + 1);
        else reply.Array((2 * members) + flags.Count);
        WriteMember(reply, "identifier", field.Path.Text);
        WriteMember(reply, "attribute", field.Name);
        WriteMember(reply, "type", Keywords<FieldKind>.NameOf(field.Kind));
        if (field.Kind == FieldKind.Tag) WriteMember(reply, "SEPARATOR", field.Separator == 0 ? [] : [field.Separator]);
        if (field.Vector is not null) WriteVector(reply, field.Vector);
        if (field.Kind == FieldKind.Text)
        {
            reply.Bulk("WEIGHT"u8);
            reply.Double(field.Weight);
        }

        if (isResp3) WriteList(reply, "flags"u8, flags);
        else foreach (var flag in flags) reply.Bulk(flag.AsSpan());
    }

    private static int MembersOf(VectorFormat vector) => vector switch
    {
        { Vamana.IsLeanVec: true } => 9,
        { Vamana.IsCompressed: true } => 8,
        { Vamana: not null } => 7,
        { Algorithm: VectorAlgorithm.Hnsw } => 6,
        _ => 4,
    };

    private static void WriteVector(ReplyWriter reply, VectorFormat vector)
    {
        if (vector.Vamana is not null) reply.Field("algorithm", VamanaOptions.AlgorithmName);
        else WriteMember(reply, "algorithm", Keywords<VectorAlgorithm>.NameOf(vector.Algorithm));
        WriteMember(reply, "data_type", Keywords<ComponentType>.NameOf(vector.Type));
        reply.Field("dim", vector.Dimensions);
        WriteMember(reply, "distance_metric", Keywords<DistanceMetric>.NameOf(vector.Metric));
        if (vector.Vamana is { } vamana)
        {
            reply.Field("graph_max_degree", vamana.MaxDegree);
            reply.Field("construction_window_size", vector.EfConstruction);
            reply.Field("compression", vamana.IsCompressed ? vamana.Compression.ToString() : "NO_COMPRESSION");
            if (vamana.IsCompressed) reply.Field("training_threshold", vamana.TrainingThreshold);
            if (vamana.IsLeanVec) reply.Field("reduced_dim", vamana.ReducedDimensions);
        }
        else if (vector.Algorithm == VectorAlgorithm.Hnsw)
        {
            reply.Field("M", vector.Links);
            reply.Field("ef_construction", vector.EfConstruction);
        }
    }

    private static void WriteMember(ReplyWriter reply, string name, ReadOnlySpan<byte> value)
    {
        reply.Bulk(name);
        reply.Bulk(value);
    }

    private static void WriteList(ReplyWriter reply, ReadOnlySpan<byte> name, IReadOnlyList<byte[]> values)
    {
        reply.Bulk(name);
        reply.Array(values.Count);
        foreach (var value in values) reply.Bulk(value.AsSpan());
    }
}
