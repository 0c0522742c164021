using AkkaKv.Core.Replication;

namespace AkkaKv.Core.State;

/// <summary>The memory limits of one server, or the smallest ones of several (rule R23). They do not depend on the data.</summary>
/// <param name="Max">The setting <c>max-memory</c>; 0 for none.</param>
/// <param name="WeightedMax">
/// A second limit, toward which large collections count twice; 0 for none. Their pages are objects, and the garbage collector would pause
/// for seconds if they filled most of the heap.
/// </param>
/// <param name="WeightedMin">The size of the data below which <paramref name="WeightedMax"/> does not apply.</param>
/// <param name="Heap">What the heap can hold.</param>
/// <param name="DataMax">With tiering, the limit of the data including its cold values; otherwise 0.</param>
internal readonly record struct ServerLimits(long Max, long WeightedMax, long WeightedMin, HeapLimit Heap, long DataMax = 0)
{
    /// <summary>No figure is larger, so that sums of them do not overflow.</summary>
    public const long FigureMax = 1L << 56;

    public static ServerLimits None { get; } = new(0, 0, 0, new HeapTable().Limit);

    public bool IsTiered => DataMax > 0;

    public bool IsValid => this is
    {
        Max: >= 0 and <= FigureMax, WeightedMax: >= 0 and <= FigureMax, WeightedMin: >= 0 and <= FigureMax,
        Heap: { DataBytes: > 0 and <= FigureMax, CommandBytes: > 0 and <= FigureMax }, DataMax: >= 0 and <= FigureMax,
    };

    /// <summary>Returns the limits of one server.</summary>
    /// <param name="lowestMax">If not 0, large collections lower the limit down to this value.</param>
    public static ServerLimits Of(long max, long lowestMax, HeapLimit heap, long dataMax = 0) =>
        new(max, lowestMax == 0 ? 0 : max, lowestMax, heap, dataMax);

    public static ServerLimits Smaller(in ServerLimits one, in ServerLimits other) => new(
        MemoryFigures.SmallerMax(one.Max, other.Max),
        MemoryFigures.SmallerMax(one.WeightedMax, other.WeightedMax),
        MemoryFigures.SmallerMax(one.WeightedMin, other.WeightedMin),
        HeapLimit.Smaller(one.Heap, other.Heap),
        Math.Min(one.DataMax, other.DataMax));

    /// <summary>Returns the size at which data with this many bytes of large collections reaches a limit; 0 if there is none.</summary>
    public long MaxBeside(long collectionBytes) =>
        Math.Min(Math.Min(Max, Heap.DataBytes), WeightedMax == 0 ? long.MaxValue : Math.Max(WeightedMin, WeightedMax - collectionBytes));
}
