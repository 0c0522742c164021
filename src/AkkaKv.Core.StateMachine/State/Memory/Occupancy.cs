namespace AkkaKv.Core.State;

/// <summary>
/// A size and its limit (rule R23). A store with tiering has two, and each rule applies to both separately: a fraction of all data can
/// exceed all that is always resident. The formulas are part of the replicated state machine.
/// </summary>
/// <param name="Max">0 for no limit.</param>
/// <param name="StagedBytes">The part of the size that is in the staging area.</param>
/// <param name="IsMove">True if that belongs to a slot move.</param>
internal readonly record struct Occupancy(long Bytes, long Max, long StagedBytes, bool IsMove)
{
    /// <summary>The most that a slot move may evict keys for, so that one which never fits empties no cache.</summary>
    public long MovedBytesMax => Max / 4;

    /// <summary>The bytes that eviction must free. Nothing is evicted for what a restore has staged (rule R26).</summary>
    public long Excess => Bytes - StagedBytes + (IsMove ? Math.Min(StagedBytes, MovedBytesMax) : 0) - Max;
}
