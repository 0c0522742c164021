using AkkaKv.Core.Replication;

namespace AkkaKv.Gateway.Health;

/// <summary>Says what to do about data that is at its limit. What loses nothing comes first. Pure.</summary>
internal static class MemoryAdvice
{
    /// <param name="where">The servers that have the limit, such as "server 2".</param>
    /// <param name="hasEviction">True if <c>max-memory-policy</c> already evicts keys.</param>
    public static string For(MemoryBound bound, string where, bool hasEviction) => bound switch
    {
        MemoryBound.ConfigSet => "Raise the limit with CONFIG SET maxmemory, which has lowered it.",
        MemoryBound.MaxMemory => $"Raise max-memory on {where}.",
        MemoryBound.MaxData => $"Raise max-data on {where}, if the disks have the space.",
        MemoryBound.Heap => $"The heap is the limit, so give {where} more memory. See docs/sizing.md.",
        MemoryBound.OtherServer => "Raise the limit of the server that has the lowest, which `akkakv status` names while it runs.",
        _ => "Raise max-memory (with tiering, check max-data too).",
    }
    + (hasEviction
        ? " Otherwise delete keys, because max-memory-policy cannot evict enough of them."
        : " Otherwise delete keys, or in a cache, enable eviction with max-memory-policy.");
}
