using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// The vectors at the start of the values of a tree, and the options of their graph. Implementations are records: two that are equal, or
/// have the same text, can share a graph.
/// </summary>
internal interface IVectorSpace
{
    /// <summary>The length of one stored vector.</summary>
    int VectorBytes { get; }

    /// <summary>The number of neighbours of a node in the upper layers, which the paper and Redis call M.</summary>
    int Links { get; }

    /// <summary>The number of candidates from which a new node's neighbours are chosen.</summary>
    int EfConstruction { get; }

    /// <summary>Returns the vectors of a value, one after the other.</summary>
    ReadOnlySpan<byte> VectorsIn(ReadOnlySpan<byte> value);

    /// <summary>Returns the distance of two stored vectors. It is never NaN.</summary>
    double Distance(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other);
}

internal static class VectorSpaceExtensions
{
    /// <summary>Returns the distance from a vector to the nearest of several that follow each other.</summary>
    public static double DistanceToNearest(this IVectorSpace space, ReadOnlySpan<byte> vector, ReadOnlySpan<byte> vectors)
    {
        var nearest = double.PositiveInfinity;
        for (; !vectors.IsEmpty; vectors = vectors[vector.Length..])
            nearest = Math.Min(nearest, space.Distance(vector, vectors[..vector.Length]));
        return nearest;
    }
}

/// <summary>The index of a collection whose elements have vectors. A large one gets a graph.</summary>
internal interface IVectorCollection : ICacheableCollection
{
    IVectorSpace Space { get; }

    long ICacheableCollection.UncachedElementsMax => GraphThresholds.ScannedElementsMax;
}
