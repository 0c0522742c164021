using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>Consecutive elements of a tree.</summary>
internal readonly record struct ElementRange(long Index, long Count)
{
    public long End => Index + Count;

    /// <summary>Returns a cursor for each element.</summary>
    public IEnumerable<TreeCursor> In(Tree tree)
    {
        if (Count == 0) yield break;
        var cursor = tree.At(Index);
        for (var left = Count; left > 0; left--, cursor.MoveNext()) yield return cursor;
    }
}

/// <summary>
/// What a graph is known to contain: the elements of one version of a tree, except for some pending ones, which are added in their order.
/// For any thread.
/// </summary>
/// <param name="pending">The ranges that the graph may lack, in ascending order.</param>
internal class GraphVersion(HnswGraph graph, Tree tree, IReadOnlyList<ElementRange> pending)
{
    private long _next;
    private long _pendingCount = pending.Sum(static range => range.Count);

    public HnswGraph Graph => graph;

    public Tree Tree => tree;

    public long PendingCount => Volatile.Read(ref _pendingCount);

    /// <summary>The ranges that the graph may lack now, however late they are enumerated.</summary>
    public IEnumerable<ElementRange> Pending => PendingCount == 0 ? [] : PendingFrom(Volatile.Read(ref _next));

    /// <summary>
    /// Rule R35: a candidate counts only as the query's own version of the tree has it, because it may have been changed or removed.
    /// </summary>
    public virtual TreeCursor Verify(in TreeCursor candidate, Tree queried) => queried.Find(candidate.Key);

    /// <summary>Records that the first pending element is in the graph.</summary>
    public void OnAdded(long index)
    {
        Invariant.Holds(_pendingCount > 0 && index >= _next);
        Volatile.Write(ref _next, index + 1);
        Volatile.Write(ref _pendingCount, _pendingCount - 1);
    }

    private IEnumerable<ElementRange> PendingFrom(long next) =>
        pending.Where(range => range.End > next).Select(range => range.Index < next ? new ElementRange(next, range.End - next) : range);
}
