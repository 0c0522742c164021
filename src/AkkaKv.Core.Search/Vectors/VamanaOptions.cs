namespace AkkaKv.Core.Search;

/// <summary>The values of COMPRESSION, spelled as in FT.INFO. The numbers are stored.</summary>
internal enum VectorCompression : byte
{
    None,
    LVQ4,
    LVQ8,
    LVQ4x4,
    LVQ4x8,
    LeanVec4x8,
    LeanVec8x8,
}

/// <summary>An SVS-VAMANA field has an HNSW graph. Its options that HNSW lacks are kept for FT.INFO and exports.</summary>
internal sealed record VamanaOptions
{
    public const string AlgorithmName = "SVS-VAMANA";

    public int MaxDegree { get; init; } = 32;

    public VectorCompression Compression { get; init; }

    /// <summary>0 without compression.</summary>
    public int TrainingThreshold { get; init; }

    /// <summary>0 unless <see cref="IsLeanVec"/>.</summary>
    public int ReducedDimensions { get; init; }

    public bool IsCompressed => Compression != VectorCompression.None;

    public bool IsLeanVec => Compression is VectorCompression.LeanVec4x8 or VectorCompression.LeanVec8x8;
}
