using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>Turns the definition of a search index into commands. Options are in the order that Redis requires.</summary>
internal static class IndexCommands
{
    /// <summary>The options of a field that precede SORTABLE.</summary>
    private const FieldOptions LeadingOptions = ~(FieldOptions.Sortable | FieldOptions.Unf | FieldOptions.NoIndex);

    /// <summary>
    /// Returns FT.CREATE, and FT.ALTER for each field that would be read as an option of the field before it. SKIPINITIALSCAN is left out,
    /// because Redis would then not index the keys that it already has.
    /// </summary>
    public static List<ReadOnlyMemory<byte>[]> Create(ReadOnlyMemory<byte> name, IndexDefinition definition)
    {
        List<List<object>> commands = [["FT.CREATE", name, .. OptionsOf(definition), "SCHEMA"]];
        IndexField? previous = null;
        foreach (var field in definition.Fields)
        {
            if (previous is not null && IsOption(field.Path.Text, previous))
                commands.Add(["FT.ALTER", name, "SCHEMA", "ADD"]);
            commands[^1].AddRange(ArgumentsOf(field, definition.KeyType));
            previous = field;
        }

        return commands.ConvertAll(static command =>
            Arg.Command([.. command.Select(static argument => argument is byte[] bytes ? new ReadOnlyMemory<byte>(bytes) : argument)]));
    }

    private static bool IsOption(byte[] word, IndexField field)
    {
        var reader = new ArgumentReader(new OwnedRequest("FT.CREATE", word).Arguments, first: 1);
        return SchemaParser.TryReadOption(ref reader, field) is not null;
    }

    private static List<object> OptionsOf(IndexDefinition definition)
    {
        List<object> options = ["ON", definition.KeyType == ItemType.Json ? "JSON" : "HASH"];
        if (definition.Prefixes is not [[]])
            options.AddRange(["PREFIX", definition.Prefixes.Count, .. definition.Prefixes]);
        options.AddRange(["LANGUAGE", definition.Language, "SCORE", definition.Score]);
        if (definition.LanguageField is { } language)
            options.AddRange(["LANGUAGE_FIELD", language.Text]);
        if (definition.FilterText is { } filter)
            options.AddRange(["FILTER", filter]);
        if (definition.ScoreField is { } score)
            options.AddRange(["SCORE_FIELD", score.Text]);
        if (definition.PayloadField is { } payload)
            options.AddRange(["PAYLOAD_FIELD", payload.Text]);
        options.AddRange(Keywords<IndexOptions>.NamesIn(definition.Options & ~IndexOptions.SkipInitialScan));
        if (definition.StopWords is { Words: var words } && definition.StopWords != StopWords.Default)
            options.AddRange(["STOPWORDS", words.Count, .. words.Select(static word => Terms.TextOf(word))]);
        return options;
    }

    private static List<object> ArgumentsOf(IndexField field, ItemType keyType)
    {
        List<object> arguments = field.Name.SequenceEqual(field.Path.Text) ? [field.Name] : [field.Path.Text, "AS", field.Name];
        arguments.Add(Keywords<FieldKind>.NameOf(field.Kind));
        if (field.Vector is { } vector)
            arguments.AddRange(ArgumentsOf(vector));
        if (field.Kind == FieldKind.Text && field.Weight != 1)
            arguments.AddRange(["WEIGHT", field.Weight]);
        if (field.Phonetic != "")
            arguments.AddRange(["PHONETIC", field.Phonetic]);
        if (field.Kind == FieldKind.Tag && field.Separator != (keyType == ItemType.Json ? 0 : ','))
            arguments.AddRange(["SEPARATOR", new[] { field.Separator }]);
        arguments.AddRange(Keywords<FieldOptions>.NamesIn(field.Options & LeadingOptions));
        arguments.AddRange(Keywords<FieldOptions>.NamesIn(field.Options & ~LeadingOptions));
        return arguments;
    }

    private static List<object> ArgumentsOf(VectorFormat vector)
    {
        List<object> options =
        [
            "TYPE", Keywords<ComponentType>.NameOf(vector.Type), "DIM", vector.Dimensions,
            "DISTANCE_METRIC", Keywords<DistanceMetric>.NameOf(vector.Metric),
        ];
        if (vector.Vamana is { } vamana)
        {
            options.AddRange(["GRAPH_MAX_DEGREE", vamana.MaxDegree, "CONSTRUCTION_WINDOW_SIZE", vector.EfConstruction]);
            options.AddRange(["SEARCH_WINDOW_SIZE", vector.EfRuntime, "EPSILON", vector.Epsilon]);
            if (vamana.IsCompressed)
                options.AddRange(["COMPRESSION", vamana.Compression.ToString()]);
            if (vamana is { IsCompressed: true, TrainingThreshold: > 0 })
                options.AddRange(["TRAINING_THRESHOLD", vamana.TrainingThreshold]);
            if (vamana is { IsLeanVec: true, ReducedDimensions: > 0 })
                options.AddRange(["REDUCE", vamana.ReducedDimensions]);
            return [VamanaOptions.AlgorithmName, options.Count, .. options];
        }

        if (vector.Algorithm == VectorAlgorithm.Hnsw)
        {
            options.AddRange(
                ["M", vector.Links, "EF_CONSTRUCTION", vector.EfConstruction, "EF_RUNTIME", vector.EfRuntime, "EPSILON", vector.Epsilon]);
        }

        return [Keywords<VectorAlgorithm>.NameOf(vector.Algorithm), options.Count, .. options];
    }
}
