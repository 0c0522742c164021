namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Removes a range of elements from a tree by copying the two boundary paths, whatever the length of the range. Only the byte count needs a
/// pass over pages: those of the removed range or of the remainder, whichever is smaller.
/// </summary>
internal static class TreeRangeRemover
{
    /// <summary>Returns the tree without the elements from one cursor up to, but excluding, another.</summary>
    /// <param name="bytes">The <see cref="Tree.Bytes"/> of the original tree.</param>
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

        // A page that stays whole is shared, because it may be one long element.
        Child? front = from.Start == 0 ? null : Child.Of(from.CurrentPage[..from.Start]);
        Child? back = to.Start == to.CurrentPage.Length ? null : Child.Of(to.Start == 0 ? to.CurrentPage : to.CurrentPage[to.Start..]);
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

    /// <summary>Returns the first level at which the paths of two cursors diverge; their depth if both are on the same page.</summary>
    private static int ForkOf(in TreeCursor from, in TreeCursor to)
    {
        var level = 0;
        while (level < from.Depth && from[level].Index == to[level].Index) level++;
        return level;
    }

    /// <summary>Returns the part of a node before the path, followed by <paramref name="child"/>; null if that is empty.</summary>
    private static Child? FrontOf(in TreeCursor.PathStep step, Child? child)
    {
        var front = step.Children.AsSpan(0, step.Index);
        if (child is null) return front.IsEmpty ? null : Child.Of(front.ToArray());
        return Child.Of(TreeSplicer.Join(front, [child.Value.At(step.Children[step.Index])]));
    }

    /// <summary>Returns <paramref name="child"/> followed by the part of a node after the path; null if that is empty.</summary>
    private static Child? BackOf(in TreeCursor.PathStep step, Child? child)
    {
        var back = step.Children.AsSpan(step.Index + 1);
        if (child is null) return back.IsEmpty ? null : Child.Of(back.ToArray());
        return Child.Of(TreeSplicer.Join([child.Value.At(step.Children[step.Index])], back));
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
