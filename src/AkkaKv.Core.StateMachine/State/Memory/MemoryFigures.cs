namespace AkkaKv.Core.Replication;

/// <summary>Memory use and its limit (rule R23).</summary>
/// <param name="Bytes">The size of the data, see <see cref="State.KeyValueState.MemoryBytes"/>.</param>
/// <param name="Max">The limit in bytes; 0 for none.</param>
/// <param name="Evicts">Whether keys are evicted at the limit, so that commands need not be refused.</param>
public readonly record struct MemoryFigures(long Bytes, long Max, bool Evicts)
{
    /// <summary>Returns the smaller of two limits, where 0 means no limit.</summary>
    public static long SmallerMax(long one, long other) => one == 0 || (other != 0 && other < one) ? other : one;
}
