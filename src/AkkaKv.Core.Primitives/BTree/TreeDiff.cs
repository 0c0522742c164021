namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Compares two pinned versions of a tree. Nodes and pages that both share are skipped, so the time depends on the number of changed pages
/// and not on the size. The result is also correct for trees that share nothing.
/// </summary>
internal static class TreeDiff
{
    /// <summary>Returns the ranges outside of which the trees have the same elements, in ascending order.</summary>
    public static IEnumerable<TreeGap> FindGaps(Tree old, Tree current)
    {
        var (oldNodes, nodes) = (RootOf(old), RootOf(current));
        while (HeightOf(oldNodes) > HeightOf(nodes)) oldNodes = ChildrenOf(oldNodes);
        while (HeightOf(nodes) > HeightOf(oldNodes)) nodes = ChildrenOf(nodes);
        return FindGaps(oldNodes, nodes, oldIndex: 0, index: 0);
    }

    /// <summary>Returns the elements that differ between two trees that are ordered by key, in that order.</summary>
    public static IEnumerable<ElementChange> FindChanges(Tree old, Tree current)
    {
        foreach (var gap in FindGaps(old, current))
        {
            var (before, after) = (old.At(gap.OldIndex), current.At(gap.Index));
            var (oldLeft, left) = (gap.OldCount, gap.Count);
            while (oldLeft > 0 || left > 0)
            {
                var order = oldLeft == 0 ? 1 : left == 0 ? -1 : before.Key.SequenceCompareTo(after.Key);
                if (order < 0) yield return new ElementChange(before.KeyMemory, default, IsRemoved: true);
                else if (order > 0 || !before.Value.SequenceEqual(after.Value))
                    yield return new ElementChange(after.KeyMemory, after.ValueMemory, IsRemoved: false);

                if (order <= 0 && --oldLeft > 0) before.MoveNext();
                if (order >= 0 && --left > 0) after.MoveNext();
            }
        }
    }

    /// <summary>Estimates the memory that an old tree keeps alive beside a current one.</summary>
    public static long UnsharedBytes(Tree old, Tree current)
    {
        const int PageHeaderBytes = 32, PathBytes = 1024, BytesPerNodeByte = 12;
        if (old.Root == current.Root) return 0;
        if (current.IsEmpty) return Tree.HeapBytesOf(old.Bytes);
        var (bytes, pages) = (0L, 0L);
        foreach (var gap in FindGaps(old, current))
        {
            for (var index = gap.OldIndex; index < gap.OldIndex + gap.OldCount; pages++)
            {
                var page = old.At(index).CurrentPage;
                (bytes, index) = (bytes + PageHeaderBytes + page.Length, index + Page.Count(page));
            }
        }

        // A few pages keep the inner nodes on their paths, and many keep all.
        return bytes + Math.Min(pages * PathBytes, old.Bytes / BytesPerNodeByte);
    }

    /// <summary>Matches the shared nodes of one level, and descends into those between them.</summary>
    /// <param name="oldIndex">The number of elements before <paramref name="oldNodes"/>.</param>
    /// <param name="index">The number of elements before <paramref name="nodes"/>.</param>
    private static IEnumerable<TreeGap> FindGaps(Child[] oldNodes, Child[] nodes, long oldIndex, long index)
    {
        var oldPositions = new Dictionary<object, int>(oldNodes.Length, ReferenceEqualityComparer.Instance);
        for (var i = 0; i < oldNodes.Length; i++) oldPositions[oldNodes[i].Node] = i;

        var (oldStart, start) = (0, 0);
        for (var end = 0; end <= nodes.Length; end++)
        {
            var oldEnd = end == nodes.Length ? oldNodes.Length : oldPositions.GetValueOrDefault(nodes[end].Node, -1);
            if (oldEnd < oldStart) continue;

            var (removed, added) = (oldNodes[oldStart..oldEnd], nodes[start..end]);
            var gap = new TreeGap(oldIndex, Child.Sum(removed), index, Child.Sum(added));
            if (HeightOf(removed) > 0 && HeightOf(added) > 0)
            {
                foreach (var inner in FindGaps(ChildrenOf(removed), ChildrenOf(added), oldIndex, index)) yield return inner;
            }
            else if (gap.OldCount + gap.Count > 0)
            {
                yield return gap;
            }

            var shared = end < nodes.Length ? nodes[end].Count : 0;
            (oldIndex, index) = (oldIndex + gap.OldCount + shared, index + gap.Count + shared);
            (oldStart, start) = (oldEnd + 1, end + 1);
        }
    }

    private static Child[] RootOf(Tree tree) =>
        Child.ChildrenOf(tree.Root) is { } children ? [Child.Of(children)] : tree.Root is byte[] page ? [Child.Of(page)] : [];

    private static Child[] ChildrenOf(Child[] nodes) => [.. nodes.SelectMany(static node => Child.ChildrenOf(node.Node) ?? [node])];

    /// <summary>Returns the number of levels below some nodes of one level; 0 for pages.</summary>
    private static int HeightOf(Child[] nodes) =>
        nodes.Length > 0 && Child.ChildrenOf(nodes[0].Node) is { } children ? 1 + HeightOf(children) : 0;
}

/// <summary>A range of elements of an old tree, and the range that has taken its place. Some elements of the two may be equal.</summary>
internal readonly record struct TreeGap(long OldIndex, long OldCount, long Index, long Count);

/// <summary>An element that was added, given another value, or removed.</summary>
internal readonly record struct ElementChange(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, bool IsRemoved);
