namespace AkkaKv.Core.State.Collections;

/// <summary>
/// How a tree is made that lacks a run of another one's elements: in the time of two descents, however many they are. Only their bytes have
/// to be counted, page by page, or those of the rest if that is less.
/// </summary>
internal static class TreeRangeRemover
{
    /// <param name="bytes">Of the whole tree.</param>
    public static Tree Remove(in TreeCursor from, in TreeCursor to, long bytes)
    {
        var fork = ForkOf(from, to);
        var parts = default(TreeSplicer.Parts);
        if (fork == from.Depth)
        {
            var page = Page.Join(from.CurrentPage.AsSpan(0, from.Start), from.CurrentPage.AsSpan(to.Start));
            if (page.Length > 0) parts.Add(page);
            return new Tree(TreeSplicer.Rebuild(from, parts, fork), bytes - (to.Start - from.Start));
        }

        Child? front = from.Start == 0 ? null : Child.Of(from.CurrentPage[..from.Start]);
        Child? back = to.Start == to.CurrentPage.Length ? null : Child.Of(to.CurrentPage[to.Start..]);
        for (var level = from.Depth - 1; level > fork; level--)
        {
            front = FrontOf(from[level], front);
            back = BackOf(to[level], back);
        }

        var (children, first) = from[fork];
        var last = to[fork].Index;
        back = back?.At(children[last]);
        if (front is { } left && back is { } right && TreeSplicer.TryMerge(left, right, out var merged)) (front, back) = (merged, null);
        if (front is not null) parts.Add(front.Value);
        if (back is not null) parts.Add(back.Value);
        TreeSplicer.Splice(children, first, last - first + 1, ref parts);
        var root = TreeSplicer.Rebuild(from, parts, fork);
        var isMost = to.Index - from.Index > Child.Sum(from[0].Children) / 2;
        return new Tree(root, isMost ? BytesOf(root) : bytes - BytesBetween(from, to, fork));
    }

    /// <summary>The first level on which the ways to two places part; that below all nodes if they are on one page.</summary>
    private static int ForkOf(in TreeCursor from, in TreeCursor to)
    {
        var level = 0;
        while (level < from.Depth && from[level].Index == to[level].Index) level++;
        return level;
    }

    /// <summary>A node without what stands behind a way, or null if nothing is left.</summary>
    private static Child? FrontOf(in TreeCursor.PathStep step, Child? child)
    {
        var front = step.Children.AsSpan(0, step.Index);
        if (child is null) return front.IsEmpty ? null : Child.Of(front.ToArray());
        return Child.Of([.. front, child.Value.At(step.Children[step.Index])]);
    }

    /// <summary>The same for what stands in front of it.</summary>
    private static Child? BackOf(in TreeCursor.PathStep step, Child? child)
    {
        var back = step.Children.AsSpan(step.Index + 1);
        if (child is null) return back.IsEmpty ? null : Child.Of(back.ToArray());
        return Child.Of([child.Value.At(step.Children[step.Index]), .. back]);
    }

    private static long BytesBetween(in TreeCursor from, in TreeCursor to, int fork)
    {
        var bytes = BytesOf(from[fork].Children.AsSpan((from[fork].Index + 1)..to[fork].Index));
        for (var level = fork + 1; level < from.Depth; level++)
            bytes += BytesOf(from[level].Children.AsSpan(from[level].Index + 1)) + BytesOf(to[level].Children.AsSpan(0, to[level].Index));
        return bytes + from.CurrentPage.Length - from.Start + to.Start;
    }

    private static long BytesOf(object? node) => node switch
    {
        null => 0,
        byte[] page => page.Length,
        _ => BytesOf(((Child[])node).AsSpan()),
    };

    private static long BytesOf(ReadOnlySpan<Child> children)
    {
        var bytes = 0L;
        foreach (ref readonly var child in children) bytes += BytesOf(child.Node);
        return bytes;
    }
}
