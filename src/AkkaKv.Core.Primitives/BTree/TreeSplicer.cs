using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Path copying: builds a tree that differs from another at one position, splitting and merging pages and nodes as needed.
/// </summary>
internal static class TreeSplicer
{
    /// <summary>The maximum number of children of an inner node.</summary>
    public const int ChildrenMax = 16;

    /// <summary>
    /// Neighbours are merged if they fit into these sizes, which leave room before the next split. That keeps the overhead of pages close
    /// to <see cref="Tree.HeapBytesOf"/>, whatever has been removed.
    /// </summary>
    private const int MergedBytesMax = Page.BytesMax * 3 / 4, MergedChildrenMax = ChildrenMax * 3 / 4;

    /// <summary>A page that shrinks in place checks its neighbours only at multiples of this size, which spares cache misses.</summary>
    private const int MergeStepBytes = 64;

    /// <summary>The maximum number of elements in a list page that exceeds <see cref="Page.BytesMax"/>.</summary>
    private const int LongPageElementsMax = 31;

    /// <summary>
    /// Returns true if the page at a cursor can grow or shrink by <paramref name="growth"/> bytes without being split, merged or dropped.
    /// </summary>
    public static bool KeepsShape(in TreeCursor cursor, int growth)
    {
        var length = cursor.CurrentPage.Length + growth;
        if (length <= 0 || length > BytesMaxAt(cursor)) return false;
        if (cursor.Depth == 0 || length >= MergedBytesMax || length / MergeStepBytes >= cursor.CurrentPage.Length / MergeStepBytes)
            return true;
        var (pages, index) = cursor[cursor.Depth - 1];
        return !FitsBeside(index - 1) && !FitsBeside(index + 1);

        bool FitsBeside(int other) => (uint)other < pages.Length && length + SizeOf(pages[other]) <= MergedBytesMax;
    }

    /// <summary>
    /// Returns the pages that replace the page at a cursor when the bytes from the cursor up to <paramref name="end"/> are replaced by an
    /// element.
    /// </summary>
    public static Parts Write(in TreeCursor cursor, int end, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var parts = default(Parts);
        var (page, start) = (cursor.CurrentPage, cursor.Start);
        var front = page.AsSpan(0, start);
        var back = page.AsSpan(end);
        var length = Page.LengthOf(key, value);
        if (front.Length + length + back.Length <= BytesMaxAt(cursor) || length == front.Length + length + back.Length)
        {
            parts.Add(cursor.ChildOf(Page.Join(front, key, value, back), end == start ? 1 : 0));
            return parts;
        }

        // A large element gets its own page, so that writes to its neighbours do not copy it. So does an element at either end of the tree,
        // because more are likely to follow there.
        var isAlone = length > Page.BytesMax / 2 || page.Length > Page.OnlyPageBytesMax
            || (back.IsEmpty && cursor.IsOnLastPage) || (front.IsEmpty && cursor.IsOnFirstPage);
        if (isAlone)
        {
            if (start > 0) parts.Add(start == page.Length ? page : front.ToArray());
            parts.Add(Page.Join([], key, value, []));
            if (end < page.Length) parts.Add(end == 0 ? page : back.ToArray());
            return parts;
        }

        var all = Page.Join(front, key, value, back);
        var cut = Page.Middle(all);
        parts.Add(all[..cut]);
        parts.Add(all[cut..]);
        return parts;
    }

    /// <summary>Returns the root of the tree in which the parts replace the page at a cursor.</summary>
    public static object? Rebuild(in TreeCursor cursor, Parts parts) => Rebuild(cursor, parts, cursor.Depth);

    /// <summary>Returns the root of the tree in which the parts replace the node at a depth on the path of a cursor.</summary>
    public static object? Rebuild(in TreeCursor cursor, Parts parts, int depth)
    {
        for (var level = depth - 1; level >= 0; level--) Splice(cursor[level].Children, cursor[level].Index, 1, ref parts);
        if (parts.Count > 1) return parts.Span.ToArray();
        var root = parts.Count == 0 ? null : parts.Span[0].Node;
        while (Child.ChildrenOf(root) is [var only]) root = only.Node;
        return root;
    }

    /// <summary>Appends a child, or merges it with the last one if both fit.</summary>
    public static void AddOrMerge(in Child child, List<Child> siblings)
    {
        if (siblings is [.., var last] && TryMerge(last, child, out var merged)) siblings[^1] = merged;
        else siblings.Add(child);
    }

    /// <summary>Concatenates two runs of siblings, and merges the two that meet if both fit.</summary>
    public static Child[] Join(ReadOnlySpan<Child> left, ReadOnlySpan<Child> right) =>
        !left.IsEmpty && !right.IsEmpty && TryMerge(left[^1], right[0], out var merged)
            ? [.. left[..^1], merged, .. right[1..]]
            : [.. left, .. right];

    /// <summary>
    /// Replaces <paramref name="count"/> children of a node with the parts. On return, the parts hold the replacement for the node itself:
    /// zero, one or two nodes.
    /// </summary>
    public static void Splice(Child[] children, int index, int count, ref Parts parts)
    {
        var (from, to) = (index, index + count);
        var hasOnlyGrown = (count, parts.Count) == (1, 1) && SizeOf(parts.Span[0]) >= SizeOf(children[index]);
        if (parts.Count > 0) parts.Span[0] = parts.Span[0].At(children[index]);
        else if (from > 0) parts.Add(children[--from]); // It meets the child after the gap.
        if (parts.Count > 0 && !hasOnlyGrown)
        {
            if (from > 0 && TryMerge(children[from - 1], parts.Span[0], out var merged)) (parts.Span[0], from) = (merged, from - 1);
            if (to < children.Length && TryMerge(parts.Span[^1], children[to], out merged)) (parts.Span[^1], to) = (merged, to + 1);
        }

        var all = new Child[children.Length - (to - from) + parts.Count];
        children.AsSpan(0, from).CopyTo(all);
        parts.Span.CopyTo(all.AsSpan(from));
        children.AsSpan(to).CopyTo(all.AsSpan(from + parts.Count));
        parts.Count = 0;
        if (all.Length == 0) return;
        if (all.Length <= ChildrenMax)
        {
            parts.Add(Child.Of(all));
            return;
        }

        // After an append, keep the left node full, because more appends are likely.
        var cut = to == children.Length ? ChildrenMax : all.Length / 2;
        parts.Add(Child.Of(all[..cut]));
        parts.Add(Child.Of(all[cut..]).At(all[cut]));
    }

    /// <summary>
    /// Returns the size limit of the page at a cursor. Elements without keys belong to a list, which is written at its ends and read in
    /// ranges. Crossing a page boundary costs as much as reading ten elements, so a list page may be larger while it has few elements. With
    /// many, each push would have to skip over them.
    /// </summary>
    private static int BytesMaxAt(in TreeCursor cursor) =>
        cursor.Depth == 0 || (cursor.CurrentPage is [0, ..] && cursor[cursor.Depth - 1].Child.Count < LongPageElementsMax)
            ? Page.OnlyPageBytesMax
            : Page.BytesMax;

    /// <summary>Returns the bytes of a page, or the number of children of a node.</summary>
    private static int SizeOf(in Child child) => Child.ChildrenOf(child.Node)?.Length ?? ((byte[])child.Node).Length;

    /// <summary>Merges two siblings if the result would not soon be split again.</summary>
    public static bool TryMerge(in Child left, in Child right, out Child merged)
    {
        merged = default;
        if (left.Node is byte[] page)
        {
            var next = (byte[])right.Node;
            if (page.Length + next.Length > MergedBytesMax) return false;
            merged = Child.Of(Page.Join(page, next)).At(left);
            return true;
        }

        var (children, others) = ((Child[])left.Node, (Child[])right.Node);
        if (children.Length + others.Length > MergedChildrenMax) return false;
        merged = Child.Of(Join(children, [others[0].At(right), .. others.AsSpan(1)])).At(left);
        return true;
    }

    /// <summary>Up to three children that replace one: the part before a change, the new element, and the part after it.</summary>
    internal struct Parts
    {
        private ThreeChildren _parts;

        public int Count { get; set; }

        [UnscopedRef]
        public Span<Child> Span => ((Span<Child>)_parts)[..Count];

        public void Add(in Child child) => _parts[Count++] = child;

        /// <summary>Appends a page and computes its separator key.</summary>
        public void Add(byte[] page)
        {
            var child = Child.Of(page);
            if (Count > 0)
            {
                var before = (byte[])_parts[Count - 1].Node;
                child = child.Between(Page.LastKeyOf(before), Page.KeyAt(page, 0));
            }

            Add(child);
        }
    }

    [InlineArray(3)]
    private struct ThreeChildren
    {
        private Child _first;
    }
}
