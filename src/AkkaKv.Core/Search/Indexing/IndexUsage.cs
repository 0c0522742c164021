namespace AkkaKv.Core.Search;

/// <summary>The memory of one index on one server.</summary>
/// <param name="MemoryBytes">Its contents.</param>
/// <param name="ExpectedBytes">An estimate of its contents once the removals in its backlog have been worked off.</param>
/// <param name="BacklogBytes">Its queued keys and documents.</param>
internal readonly record struct IndexUsage(long MemoryBytes, long ExpectedBytes, long BacklogBytes);
