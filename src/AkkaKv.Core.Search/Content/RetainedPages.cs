namespace AkkaKv.Core.Search;

/// <summary>
/// Counts the memory of the pages that only an old version of some trees has. Comparing the versions takes time for each such page, so
/// between two comparisons the count grows by upper bounds, for as long as these are a small part of it.
/// </summary>
internal sealed class RetainedPages
{
    private const long UnmeasuredBytesMin = 256 * 1024;
    private const int UnmeasuredDivisor = 8;

    private long _measured;
    private long _unmeasured;

    public long Bytes => _measured + _unmeasured;

    /// <summary>Returns true if the versions should be compared.</summary>
    /// <param name="isExact">True if no upper bound may remain.</param>
    public bool IsDue(bool isExact) => _unmeasured > (isExact ? 0 : Math.Max(UnmeasuredBytesMin, _measured / UnmeasuredDivisor));

    public void AddAtMost(long bytes) => _unmeasured += bytes;

    /// <summary>Records the result of a comparison.</summary>
    public void Set(long bytes) => (_measured, _unmeasured) = (bytes, 0);
}
