using System.Collections.Immutable;

namespace AkkaKv.Core.Replication;

/// <summary>The policy that selects keys to evict when the data exceeds the memory limit.</summary>
public enum EvictionPolicy : byte
{
    /// <summary>Evicts nothing. Commands that need memory are refused.</summary>
    NoEviction = 0,

    /// <summary>Evicts the least recently used keys.</summary>
    AllKeysLru,

    /// <summary>Evicts the least frequently used keys.</summary>
    AllKeysLfu,

    /// <summary>Evicts random keys.</summary>
    AllKeysRandom,

    /// <summary>Evicts the least recently used keys that have an expiry.</summary>
    VolatileLru,

    /// <summary>Evicts the least frequently used keys that have an expiry.</summary>
    VolatileLfu,

    /// <summary>Evicts random keys that have an expiry.</summary>
    VolatileRandom,

    /// <summary>Evicts the keys that expire first.</summary>
    VolatileTtl,
}

/// <summary>The Redis names of the eviction policies.</summary>
internal static class EvictionPolicies
{
    /// <summary>The names, in the order of the enum values.</summary>
    public static ImmutableArray<string> Names { get; } =
    [
        "noeviction", "allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl",
    ];

    public static string Name(this EvictionPolicy policy) => Names[(int)policy];

    /// <summary>Returns true if the policy evicts only keys that have an expiry.</summary>
    public static bool IsVolatile(this EvictionPolicy policy) => policy >= EvictionPolicy.VolatileLru;

    /// <summary>Returns true if the policy's choice depends on reads.</summary>
    public static bool CountsReads(this EvictionPolicy policy) =>
        policy is EvictionPolicy.AllKeysLru or EvictionPolicy.AllKeysLfu or EvictionPolicy.VolatileLru or EvictionPolicy.VolatileLfu;
}
