using AkkaKv.Core.Replication;

namespace AkkaKv.Core.State;

/// <summary>
/// The limits of the data that follow from the logged <see cref="MemoryLimits"/> (rules R23 and R38); 0 means no limit. These formulas are
/// part of the replicated state machine.
/// </summary>
internal readonly record struct DataLimits
{
    /// <summary>With tiering, what can never be cold leaves <c>max-memory</c> divided by this number to the other values.</summary>
    private const int ValueShareDivisor = 4;

    private DataLimits(long max, long unweightedMax, long residentMax, long alwaysResidentMax)
    {
        Max = max;
        UnweightedMax = unweightedMax;
        ResidentMax = residentMax;
        AlwaysResidentMax = alwaysResidentMax;

        // Large collections only lower a limit, and the always-resident data leaves the values their share.
        Invariant.Holds(unweightedMax == 0 || max <= unweightedMax);
        Invariant.Holds(residentMax == 0 || alwaysResidentMax <= residentMax - ValueShareOf(residentMax));
    }

    /// <summary>The size at which data with this many large collections reaches its limit.</summary>
    public long Max { get; }

    /// <summary>The limit of data without large collections. With tiering, that is <c>max-data</c>.</summary>
    public long UnweightedMax { get; }

    /// <summary>With tiering, the limit of the data in memory; otherwise 0.</summary>
    public long ResidentMax { get; }

    /// <summary>With tiering, the limit of what can never be cold, beside its large collections; otherwise 0.</summary>
    public long AlwaysResidentMax { get; }

    /// <summary>Returns the part of <c>max-memory</c> that is for the values that can be cold.</summary>
    public static long ValueShareOf(long maxMemory) => maxMemory / ValueShareDivisor;

    /// <param name="maxMemory">The smallest <c>max-memory</c>, or the value from CONFIG SET.</param>
    /// <param name="collectionBytes">The memory of large collections and of derived state.</param>
    public static DataLimits WithoutTiering(in ServerLimits servers, long maxMemory, long collectionBytes)
    {
        var unweightedMax = Math.Min(maxMemory, servers.Heap.DataBytes);
        return new(MemoryFigures.SmallerMax(unweightedMax, servers.MaxBeside(collectionBytes)), unweightedMax, 0, 0);
    }

    /// <param name="maxMemory">As for <see cref="WithoutTiering"/>.</param>
    /// <param name="collectionBytes">The same, if all values are cold that can be.</param>
    /// <param name="offloadableBytes">The memory of the values that can be cold.</param>
    public static DataLimits WithTiering(in ServerLimits servers, long maxMemory, long collectionBytes, long offloadableBytes)
    {
        var residentMax = MemoryFigures.SmallerMax(maxMemory, servers.Heap.DataBytes);
        var alwaysResidentMax = MemoryFigures.SmallerMax(residentMax - ValueShareOf(residentMax), servers.MaxBeside(collectionBytes));
        return new(Math.Min(servers.DataMax, alwaysResidentMax + offloadableBytes), servers.DataMax, residentMax, alwaysResidentMax);
    }
}
