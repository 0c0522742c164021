using AkkaKv.Core.State;

namespace AkkaKv.Core.Sharding;

/// <summary>
/// Estimates the indexing that moving or deleting keys causes, from the index memory of the shard's average key. Writes and queries wait
/// for that work (rule R34), so it is done in small parts with pauses between them.
/// </summary>
internal readonly struct IndexingLoad
{
    /// <summary>A pause is at most this many times <see cref="MoveLimits.IndexPause"/>, however large a slot is.</summary>
    private const int PausesMax = 10;

    private readonly MoveLimits _limits;
    private readonly double _bytesPerKey;

    public IndexingLoad(KeyValueState state, MoveLimits limits)
    {
        // The size of an index that is being built is unknown. That of the data stands in for it.
        var isBuilt = state.Derived.IsBuilt;
        (_limits, _bytesPerKey) = (limits, (double)(isBuilt ? state.Derived.MemoryBytes : state.DataBytes) / Math.Max(1, state.Count));
    }

    /// <summary>The most keys to move or delete at a time; null if the shard has no index.</summary>
    public long? KeysMax => _bytesPerKey > 0 ? (long)Math.Clamp(_limits.IndexBytes / _bytesPerKey, 1, int.MaxValue) : null;

    /// <summary>Returns the time to wait after this many keys were moved or deleted; zero if the shard has no index.</summary>
    public TimeSpan PauseAfter(long keys) => _limits.IndexPause * Math.Clamp(keys * _bytesPerKey / _limits.IndexBytes, 0, PausesMax);
}
