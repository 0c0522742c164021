using System.Collections.Immutable;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>A vector in a page of a tree that never changes.</summary>
/// <param name="Start">The offset of the element that has the vector.</param>
/// <param name="Offset">The offset of the vector.</param>
internal readonly record struct StoredVector(byte[] Page, int Start, int Offset)
{
    public ReadOnlySpan<byte> Key => State.Collections.Page.KeyAt(Page, Start);

    public TreeCursor Element => TreeCursor.InOnlyPage(default, Page, Start);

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
    private const int NoElement = -1;

    private static readonly ImmutableSortedSet<StoredVector> NoOthers = ImmutableSortedSet.Create<StoredVector>(
        Comparer<StoredVector>.Create(static (one, other) => one.Key.SequenceCompareTo(other.Key)));

    /// <summary>
    /// The vector, in the page of one of its elements. A dead node has a copy of it instead, because the page may be much larger. A node
    /// from a file has neither, until an element with the vector is found.
    /// </summary>
    public StoredVector Vector { get; init; } = new([], NoElement, 0);

    /// <summary>The other elements with this vector.</summary>
    public ImmutableSortedSet<StoredVector> Others { get; private init; } = NoOthers;

    /// <summary>True if no element has the vector. Searches pass through the node until <see cref="GraphRepair"/> removes it.</summary>
    public bool IsDead => Vector.Start == NoElement;

    /// <summary>Adds an element, or follows one to a new page, so that the old page can be freed.</summary>
    public GraphNode With(StoredVector element) => IsDead || element.Key.SequenceEqual(Vector.Key)
        ? this with { Vector = element }
        : this with { Others = Others.Remove(element).Add(element) };

    public GraphNode Without(StoredVector element, IVectorSpace space) =>
        IsDead || !element.Key.SequenceEqual(Vector.Key) ? this with { Others = Others.Remove(element) }
        : Others.IsEmpty ? this with { Vector = new StoredVector(element.In(space).ToArray(), NoElement, 0) }
        : this with { Vector = Others.Min, Others = Others.Remove(Others.Min) };
}
