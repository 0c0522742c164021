using AkkaKv.Core.Replication;

namespace AkkaKv.Core.State;

/// <summary>A memory limit and what happens when the data reaches it (rule R23).</summary>
/// <param name="Max">The limit in bytes; 0 for none.</param>
/// <param name="Policy">Selects the keys to evict.</param>
internal readonly record struct MemoryLimit(long Max, EvictionPolicy Policy);
