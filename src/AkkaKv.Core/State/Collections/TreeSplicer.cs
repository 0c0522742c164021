using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace AkkaKv.Core.State.Collections;

/// <summary>How a tree is made that differs from another one in one place.</summary>
internal static class TreeSplicer
{
    /// <summary>Children of a node.</summary>
    public const int ChildrenMax = 16;

    /// <summary>A page that is shorter becomes one with a neighbour, if that has room.</summary>
    private const int SmallPageBytes = Page.BytesMax / 4;

    /// <summary>Of a list's page that grows beyond <see cref="Page.BytesMax"/>.</summary>
    private const int LongPageElementsMax = 31;

    /// <summary>True if the page of a place is neither cut, nor joined, nor dropped when it has so many bytes more, or fewer.</summary>
    public static bool KeepsShape(in TreeCursor cursor, int growth)
    {
        var length = cursor.CurrentPage.Length + growth;
        return length > 0 && length <= BytesMaxAt(cursor) && (growth >= 0 || cursor.Depth == 0 || length >= SmallPageBytes);
    }

    /// <summary>The page, or the pages, that take the place of one when what is between a place and an end becomes an element.</summary>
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

        // What is large stands alone, or each write would copy its neighbours; and so does what comes behind the last or before the first,
        // since more will.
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

    /// <summary>All pages and nodes anew.</summary>
    public static object? Copy(object? node) => node switch
    {
        byte[] page => page.Clone(),
        Child[] children => Array.ConvertAll(children, static child => child.With(Copy(child.Node)!)),
        _ => null,
    };

    /// <summary>The root of the tree in which these parts take the place of a page.</summary>
    public static object? Rebuild(in TreeCursor cursor, Parts parts) => Rebuild(cursor, parts, cursor.Depth);

    /// <summary>The same for parts that take the place of a node, which is so many nodes below the root.</summary>
    public static object? Rebuild(in TreeCursor cursor, Parts parts, int depth)
    {
        for (var level = depth - 1; level >= 0; level--) Splice(cursor[level].Children, cursor[level].Index, 1, ref parts);
        if (parts.Count > 1) return parts.Span.ToArray();
        var root = parts.Count == 0 ? null : parts.Span[0].Node;
        while (Child.ChildrenOf(root) is [var only]) root = only.Node;
        return root;
    }

    /// <summary>Makes one child of two neighbours, if one of them is small and the result would not soon have to be cut again.</summary>
    public static bool TryMergeSmall(in Child left, in Child right, out Child merged)
    {
        merged = default;
        return (IsSmall(left) || IsSmall(right)) && TryMerge(left, right, out merged);
    }

    /// <summary>Makes of a node one in which parts take the place of one child or more, or two.</summary>
    public static void Splice(Child[] children, int index, int count, ref Parts parts)
    {
        var (from, to) = (index, index + count);
        if (parts.Count > 0)
        {
            ref var first = ref parts.Span[0];
            first = first.At(children[index]);
            if (parts.Count == 1 && IsSmall(first))
            {
                if (from > 0 && TryMerge(children[from - 1], first, out var merged)) (first, from) = (merged, from - 1);
                else if (to < children.Length && TryMerge(first, children[to], out merged)) (first, to) = (merged, to + 1);
            }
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

        // Behind the last one more will come.
        var cut = to == children.Length ? ChildrenMax : all.Length / 2;
        parts.Add(Child.Of(all[..cut]));
        parts.Add(Child.Of(all[cut..]).At(all[cut]));
    }

    /// <summary>
    /// Elements without keys are those of a list, which is written at its ends and read in ranges. Each page that a range crosses costs as
    /// much as ten of its elements, so it may be as long as a first page while it has few. With more, each push would hop over them.
    /// </summary>
    private static int BytesMaxAt(in TreeCursor cursor) =>
        cursor.Depth == 0 || (cursor.CurrentPage is [0, ..] && cursor[cursor.Depth - 1].Child.Count < LongPageElementsMax)
            ? Page.OnlyPageBytesMax
            : Page.BytesMax;

    private static bool IsSmall(in Child child) =>
        Child.ChildrenOf(child.Node) is { } children ? children.Length < ChildrenMax / 4 : ((byte[])child.Node).Length < SmallPageBytes;

    /// <summary>Makes one child of two neighbours, if it would not soon have to be cut again.</summary>
    public static bool TryMerge(in Child left, in Child right, out Child merged)
    {
        merged = default;
        if (left.Node is byte[] page)
        {
            var next = (byte[])right.Node;
            if (page.Length + next.Length > Page.BytesMax * 3 / 4) return false;
            merged = Child.Of(Page.Join(page, next)).At(left);
            return true;
        }

        var (children, others) = ((Child[])left.Node, (Child[])right.Node);
        if (children.Length + others.Length > ChildrenMax * 3 / 4) return false;
        Child[] all = [.. children, .. others];
        all[children.Length] = others[0].At(right);
        merged = Child.Of(all).At(left);
        return true;
    }

    /// <summary>What takes the place of a child: what is left of it, what is new, and the rest.</summary>
    internal struct Parts
    {
        private ThreeChildren _parts;

        public int Count { get; set; }

        [UnscopedRef]
        public Span<Child> Span => ((Span<Child>)_parts)[..Count];

        public void Add(in Child child) => _parts[Count++] = child;

        /// <summary>Adds a page behind the others.</summary>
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
