namespace AkkaKv.Core.Search;

internal delegate bool ElementFilter(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

/// <summary>A search for the elements of a tree that are nearest to a vector.</summary>
/// <param name="Vector">The vector in its stored form.</param>
/// <param name="Count">The most results.</param>
/// <param name="Breadth">See <see cref="Beam.Breadth"/>.</param>
internal sealed record NeighbourQuery(IVectorSpace Space, ReadOnlyMemory<byte> Vector, long Count, int Breadth)
{
    /// <summary>Null for a search of the nearest elements; otherwise it finds those within this distance.</summary>
    public double? Radius { get; init; }

    /// <summary>The share of the radius by which the search looks beyond it, for paths that lead back into it.</summary>
    public double Epsilon { get; init; }

    /// <summary>Selects the elements that may be results; null for all.</summary>
    public ElementFilter? Filter { get; init; }

    /// <summary>The number of elements that pass the filter, if that is known. A scan then computes only their distances.</summary>
    public long? Passing { get; init; }
}

/// <summary>An element that a search has found.</summary>
internal readonly record struct Neighbour(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, double Distance) : IComparable<Neighbour>
{
    public int CompareTo(Neighbour other) =>
        Distance != other.Distance ? Distance.CompareTo(other.Distance) : Key.Span.SequenceCompareTo(other.Key.Span);
}
