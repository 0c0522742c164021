using System.Collections.Immutable;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>A vector in a page of a tree that never changes.</summary>
/// <param name="Start">The offset of the element that has the vector.</param>
/// <param name="Offset">The offset of the vector.</param>
internal readonly record struct StoredVector(byte[] Page, int Start, int Offset)
{
    public ReadOnlySpan<byte> Key => State.Collections.Page.KeyAt(Page, Start);

    /// <summary>Returns the vectors of an element.</summary>
    public static IEnumerable<StoredVector> AllOf(TreeCursor element, IVectorSpace space)
    {
        var first = element.End - element.Value.Length;
        for (int offset = first, end = first + space.VectorsIn(element.Value).Length; offset < end; offset += space.VectorBytes)
            yield return new StoredVector(element.CurrentPage, element.Start, offset);
    }

    public ReadOnlySpan<byte> In(IVectorSpace space) => Page.AsSpan(Offset, space.VectorBytes);
}

/// <summary>A node and its distance from some vector.</summary>
internal readonly record struct NearNode(int Id, double Distance);

/// <summary>
/// One distinct vector of a graph. Elements with equal vectors share a node, because they would otherwise fill each other's links, and
/// trap a search. Only the contents of <paramref name="Links"/> ever change; any other change replaces the node.
/// </summary>
/// <param name="Links">The ids of the neighbours in each layer, see <see cref="HnswGraph.LinksOf"/>.</param>
internal sealed record GraphNode(ulong Hash, int[] Links)
{
    private const int Removed = -1;

    /// <summary>
    /// The vector, in the page of one of its elements. It has no page in a node from a file, until an element with the vector is found.
    /// </summary>
    public StoredVector Vector { get; init; } = new([], Removed, 0);

    /// <summary>The keys of the other elements with this vector; null if there is none.</summary>
    public ImmutableSortedSet<byte[]>? OtherKeys { get; init; }

    /// <summary>True while the element of <see cref="Vector"/> exists.</summary>
    public bool HasElement => Vector.Start != Removed;

    /// <summary>True if no element has the vector. Searches pass through the node until <see cref="GraphRepair"/> removes it.</summary>
    public bool IsDead => !HasElement && OtherKeys is null;

    private static ImmutableSortedSet<byte[]> NoKeys { get; } = ImmutableSortedSet.Create(State.KeyComparer.Sorter);

    /// <summary>Adds an element, or follows one to a new page, so that the old page can be freed.</summary>
    public GraphNode With(StoredVector element) => !HasElement || element.Key.SequenceEqual(Vector.Key)
        ? WithoutOther(element.Key) with { Vector = element }
        : this with { OtherKeys = (OtherKeys ?? NoKeys).Add(element.Key.ToArray()) };

    public GraphNode Without(ReadOnlySpan<byte> key) =>
        HasElement && key.SequenceEqual(Vector.Key) ? this with { Vector = Vector with { Start = Removed } } : WithoutOther(key);

    private GraphNode WithoutOther(ReadOnlySpan<byte> key) =>
        OtherKeys?.Remove(key.ToArray()) is { } rest ? this with { OtherKeys = rest.IsEmpty ? null : rest } : this;
}
