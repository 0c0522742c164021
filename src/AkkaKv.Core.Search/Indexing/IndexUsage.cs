namespace AkkaKv.Core.Search;

/// <summary>The memory of one index on one server, or of all.</summary>
/// <param name="MemoryBytes">The contents, which count as data.</param>
/// <param name="ExpectedBytes">An estimate of the contents once the removals in the backlog have been worked off.</param>
/// <param name="WorkingBytes">The backlog and the scratch space, which count in <see cref="HeapShare.Indexing"/>.</param>
/// <param name="HiddenBytes">The part of <paramref name="WorkingBytes"/> that <see cref="HiddenDocuments"/> have.</param>
internal readonly record struct IndexUsage(long MemoryBytes, long ExpectedBytes, long WorkingBytes, long HiddenBytes)
{
    public long TotalBytes => MemoryBytes + WorkingBytes;

    /// <summary>Returns a sum after one of its parts has changed.</summary>
    public IndexUsage Replace(in IndexUsage before, in IndexUsage after) => new(
        MemoryBytes + after.MemoryBytes - before.MemoryBytes, ExpectedBytes + after.ExpectedBytes - before.ExpectedBytes,
        WorkingBytes + after.WorkingBytes - before.WorkingBytes, HiddenBytes + after.HiddenBytes - before.HiddenBytes);
}
