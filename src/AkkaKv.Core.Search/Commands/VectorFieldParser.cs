namespace AkkaKv.Core.Search.Commands;

/// <summary>Parses the algorithm and the options of a VECTOR field.</summary>
internal static class VectorFieldParser
{
    private const int TrainingThresholdMin = 1024;
    private const int DefaultTrainingThreshold = 10 * TrainingThresholdMin;

    public static VectorFormat Read(ref ArgumentReader reader, Features features)
    {
        var isVamana = reader.TryTake("SVS-VAMANA"u8);
        if (isVamana && !features.HasExtendedDefinitions) reader.RejectFeature();
        var format = new VectorFormat(isVamana ? VectorAlgorithm.Hnsw : reader.Take<VectorAlgorithm>(), default, 0, default)
        {
            Vamana = isVamana ? new VamanaOptions() : null,
        };
        var options = new ArgumentReader(reader.TakeList(), first: 0);
        var hasType = false;
        var hasMetric = false;
        var isGraph = format.Algorithm == VectorAlgorithm.Hnsw;
        while (options.Left > 0)
        {
            if (options.TryTake("TYPE"u8))
                (format, hasType) = (format with { Type = options.Take<ComponentType>() }, true);
            else if (options.TryTake("DISTANCE_METRIC"u8))
                (format, hasMetric) = (format with { Metric = options.Take<DistanceMetric>() }, true);
            else if (options.TryTake("DIM"u8))
                format = format with { Dimensions = (int)options.TakeInteger(1, VectorFormat.DimensionsMax) };
            else if (options.TryTake("INITIAL_CAP"u8) || options.TryTake("BLOCK_SIZE"u8))
                options.TakeInteger(0, long.MaxValue);
            else if (isGraph && options.TryTake("EPSILON"u8))
                format = format with { Epsilon = options.TakeNumber(0, SchemaParser.FactorMax) };
            else if (format.Vamana is { } vamana)
                format = ReadVamanaOption(ref options, format, vamana);
            else if (isGraph)
                format = ReadGraphOption(ref options, format);
            else
                options.RejectNext();
        }

        reader.Fail(options.Error);
        if ((!hasType ? "TYPE" : format.Dimensions == 0 ? "DIM" : !hasMetric ? "DISTANCE_METRIC" : null) is { } missing)
            reader.Fail($"Missing mandatory parameter: cannot create a vector index without specifying {missing} argument");
        return format.Vamana is null ? format : CompleteVamana(ref reader, format, format.Vamana);
    }

    private static VectorFormat ReadGraphOption(ref ArgumentReader options, VectorFormat format)
    {
        if (options.TryTake("M"u8)) return format with { Links = (int)options.TakeInteger(2, VectorFormat.LinksMax) };
        if (options.TryTake("EF_CONSTRUCTION"u8)) return format with { EfConstruction = TakeCount(ref options) };
        if (options.TryTake("EF_RUNTIME"u8)) return format with { EfRuntime = TakeCount(ref options) };
        options.RejectNext();
        return format;
    }

    private static VectorFormat ReadVamanaOption(ref ArgumentReader options, VectorFormat format, VamanaOptions vamana)
    {
        if (options.TryTake("CONSTRUCTION_WINDOW_SIZE"u8)) format = format with { EfConstruction = TakeCount(ref options) };
        else if (options.TryTake("SEARCH_WINDOW_SIZE"u8)) format = format with { EfRuntime = TakeCount(ref options) };
        else if (options.TryTake("GRAPH_MAX_DEGREE"u8)) vamana = vamana with { MaxDegree = TakeCount(ref options) };
        else if (options.TryTake("COMPRESSION"u8)) vamana = vamana with { Compression = options.Take<VectorCompression>() };
        else if (options.TryTake("REDUCE"u8)) vamana = vamana with { ReducedDimensions = TakeCount(ref options) };
        else if (options.TryTake("TRAINING_THRESHOLD"u8)) vamana = vamana with { TrainingThreshold = TakeCount(ref options) };
        else options.RejectNext();
        return format with { Vamana = vamana };
    }

    /// <summary>Refuses what Redis refuses, so that an export loads there, and sets the defaults that depend on other options.</summary>
    private static VectorFormat CompleteVamana(ref ArgumentReader reader, VectorFormat format, VamanaOptions vamana)
    {
        if (format.Type is not (ComponentType.Float16 or ComponentType.Float32))
            reader.Fail("Not supported data type is given. Expected: FLOAT16, FLOAT32");
        reader.Fail(vamana switch
        {
            { TrainingThreshold: > 0 and < TrainingThresholdMin } => $"Invalid TRAINING_THRESHOLD: the minimum is {TrainingThresholdMin}",
            { IsCompressed: false, TrainingThreshold: > 0 } => "TRAINING_THRESHOLD is irrelevant when compression was not requested",
            { IsLeanVec: false, ReducedDimensions: > 0 } => "REDUCE is irrelevant when compression is not of type LeanVec",
            _ => null,
        });
        if (vamana is { IsCompressed: true, TrainingThreshold: 0 }) vamana = vamana with { TrainingThreshold = DefaultTrainingThreshold };
        if (vamana is { IsLeanVec: true, ReducedDimensions: 0 }) vamana = vamana with { ReducedDimensions = format.Dimensions / 2 };

        // A node has twice its links in the lowest layer of an HNSW graph.
        return format with { Vamana = vamana, Links = Math.Clamp(vamana.MaxDegree / 2, 2, VectorFormat.LinksMax) };
    }

    private static int TakeCount(ref ArgumentReader options) => (int)options.TakeInteger(1, int.MaxValue);
}
