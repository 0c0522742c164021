namespace AkkaKv.Core.Probabilistic;

internal static class SparseLimits
{
    /// <summary>The size of a Bloom or cuckoo filter with its sub-filters: a billion items at an error rate of one in a million.</summary>
    public const long FilterBytesMax = 4L * 1024 * 1024 * 1024;

    /// <summary>The size of a sketch's counters. An export recreates a sketch with RESTORE, so it must fit into one value.</summary>
    public const int SketchBytesMax = Limits.UploadedValueBytesMax / 2;
}
