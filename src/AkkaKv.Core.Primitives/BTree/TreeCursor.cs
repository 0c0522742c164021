using System.Runtime.CompilerServices;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// A position in a tree, with the path from the root. It is either at an element or at the gap where one would be inserted. A cursor moves
/// in both directions and specifies where a write changes the tree. It is valid as long as its tree is.
/// </summary>
internal struct TreeCursor
{
    private CursorPath _path;
    private int _depth;
    private Tree _tree;
    private byte[] _page;
    private Element _element;

    /// <summary>
    /// The cached lengths of the preceding elements, one per byte. They speed up <see cref="MovePrevious"/>, because a page can only be
    /// decoded forwards.
    /// </summary>
    private ulong _lengthsBefore;

    /// <summary>Returns the cursor at which a key is or would be. The tree must be ordered by key.</summary>
    public static TreeCursor Of(Tree tree, ReadOnlySpan<byte> key)
    {
        var cursor = new TreeCursor { _tree = tree };
        var root = tree.Root;
        var order = Child.OrderOf(key);
        while (Child.ChildrenOf(root) is { } children) CpuCache.Prefetch(root = cursor.Descend(children, Child.Find(children, order, key)));
        cursor.Enter(root);
        cursor.Start = Page.Find(cursor._page!, key, out var isFound).At;
        if (isFound) cursor.ReadElement();
        return cursor;
    }

    /// <summary>Returns the cursor of the element with a zero-based index; the end of the tree if there are too few elements.</summary>
    public static TreeCursor Of(Tree tree, long index)
    {
        var cursor = new TreeCursor { _tree = tree };
        var root = tree.Root;
        while (Child.ChildrenOf(root) is { } children)
        {
            var i = 0;
            while (i < children.Length - 1 && index >= children[i].Count) index -= children[i++].Count;
            CpuCache.Prefetch(root = cursor.Descend(children, i));
        }

        cursor.Enter(root);
        cursor.Start = Page.At(cursor._page!, index);
        if (cursor.Start < cursor._page!.Length) cursor.ReadElement();
        return cursor;
    }

    /// <summary>Returns the cursor at an offset in a tree that has only one page.</summary>
    public static TreeCursor InOnlyPage(Tree tree, byte[] page, int offset) =>
        new() { _tree = tree, _page = page, Start = offset, _element = offset < page.Length ? Page.Read(page, offset) : default };

    /// <summary>True if the cursor is at an element.</summary>
    public readonly bool IsFound => _element.End > 0;

    public readonly ReadOnlySpan<byte> Key => _page.AsSpan(_element.Key, _element.Value - _element.Key);

    public readonly ReadOnlySpan<byte> Value => _page.AsSpan(_element.Value, _element.End - _element.Value);

    /// <summary>The key, as memory that references the page.</summary>
    public readonly ReadOnlyMemory<byte> KeyMemory => _page.AsMemory(_element.Key, _element.Value - _element.Key);

    /// <summary>The value, as memory that references the page.</summary>
    public readonly ReadOnlyMemory<byte> ValueMemory => _page.AsMemory(_element.Value, _element.End - _element.Value);

    /// <summary>The number of elements before the cursor.</summary>
    public readonly long Index
    {
        get
        {
            var index = (long)Page.Count(_page.AsSpan(0, Start));
            for (var level = 0; level < _depth; level++)
            {
                var (children, childIndex) = _path[level];
                index += Child.Sum(children.AsSpan(0, childIndex));
            }

            return index;
        }
    }

    internal int Start { get; private set; }

    /// <summary>The offset after the element in its page; <see cref="Start"/> if the cursor is not at an element.</summary>
    internal readonly int End => IsFound ? _element.End : Start;

    internal readonly byte[] CurrentPage => _page;

    /// <summary>The number of inner nodes on the path.</summary>
    internal readonly int Depth => _depth;

    /// <summary>The tree that the cursor belongs to.</summary>
    internal readonly Tree Tree => _tree;

    internal PathStep this[int level]
    {
        readonly get => _path[level];
        set => _path[level] = value;
    }

    internal readonly bool IsOnFirstPage => FindBranchLevel(-1) < 0;

    internal readonly bool IsOnLastPage => FindBranchLevel(1) < 0;

    /// <summary>Moves to the next element, or from a gap to the element after it. Returns false at the end of the tree.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool MoveNext()
    {
        (Start, _lengthsBefore) = (End, 0);
        if (Start < _page.Length || MovePage(1))
        {
            ReadElement();
            return true;
        }

        _element = default;
        return false;
    }

    /// <summary>Moves to the first element of the next page. Returns false at the end of the tree.</summary>
    public bool MoveToNextPage() => SkipBytes(_page.Length - Start);

    /// <summary>Skips whole elements of the current page with the given total length. Returns false at the end of the tree.</summary>
    public bool SkipBytes(int bytes)
    {
        (Start, _element) = (Start + bytes, default);
        return MoveNext();
    }

    /// <summary>Moves to the previous element. Returns false at the start of the tree.</summary>
    public bool MovePrevious()
    {
        if (Start > 0 || MovePage(-1))
        {
            if (_lengthsBefore == 0) Start = Page.Before(_page, Start, out _lengthsBefore);
            else (Start, _lengthsBefore) = (Start - (byte)_lengthsBefore, _lengthsBefore >> 8);
            ReadElement();
            return true;
        }

        _element = default;
        return false;
    }

    /// <summary>
    /// Returns true if the current key can be replaced by another without breaking the order. Only neighbours on the same page are checked,
    /// so the result is false at a page boundary.
    /// </summary>
    public readonly bool CanReplaceKey(ReadOnlySpan<byte> key) => key.SequenceCompareTo(Key) > 0
        ? End < _page.Length && key.SequenceCompareTo(Page.KeyAt(_page, End)) < 0
        : Start > 0 && key.SequenceCompareTo(Page.LastKeyOf(_page.AsSpan(0, Start))) > 0;

    /// <summary>Prefetches the following pages under the same parent node, until they cover the given number of elements.</summary>
    public readonly void PrefetchNext(long elements)
    {
        if (_depth == 0) return;
        var (pages, index) = _path[_depth - 1];
        while ((elements -= pages[index].Count) > 0 && ++index < pages.Length) CpuCache.Prefetch(pages[index].Node);
    }

    /// <summary>Returns the tree with an element at this position, replacing the current element if there is one.</summary>
    public readonly Tree Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        new(TreeSplicer.Rebuild(this, TreeSplicer.Write(this, End, key, value)), _tree.Bytes - (End - Start) + Page.LengthOf(key, value));

    /// <summary>Returns the tree with an element inserted before this position.</summary>
    public readonly Tree Insert(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        new(TreeSplicer.Rebuild(this, TreeSplicer.Write(this, Start, key, value)), _tree.Bytes + Page.LengthOf(key, value));

    /// <summary>Returns the tree without the current element.</summary>
    public readonly Tree Remove()
    {
        var parts = default(TreeSplicer.Parts);
        if (End - Start < _page.Length) parts.Add(ChildOf(Page.Join(_page.AsSpan(0, Start), _page.AsSpan(End)), IsFound ? -1 : 0));
        return new Tree(TreeSplicer.Rebuild(this, parts), _tree.Bytes - (End - Start));
    }

    /// <summary>
    /// Returns the tree without the elements from this cursor up to, but excluding, <paramref name="end"/>, which must not precede it.
    /// </summary>
    public readonly Tree RemoveTo(in TreeCursor end) => TreeRangeRemover.Remove(this, end, _tree.Bytes);

    /// <summary>
    /// Returns the child for a page that replaces the current one and has <paramref name="more"/> additional elements. A root page needs no
    /// count.
    /// </summary>
    internal readonly Child ChildOf(byte[] page, int more) =>
        Child.Of(page, _depth == 0 ? 0 : _path[_depth - 1].Child.Count + more);

    private object Descend(Child[] children, int index)
    {
        _path[_depth++] = new PathStep(children, index);
        return children[index].Node;
    }

    private void Enter(object? page) => _page = page is null ? [] : (byte[])page;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void ReadElement() => _element = Page.Read(_page, Start);

    /// <summary>Returns the deepest level of the path that has a further child in a direction; -1 if there is none.</summary>
    private readonly int FindBranchLevel(int direction)
    {
        var level = _depth - 1;
        while (level >= 0 && (uint)(_path[level].Index + direction) >= (uint)_path[level].Children.Length) level--;
        return level;
    }

    /// <summary>Moves to the start of the next page or the end of the previous one.</summary>
    private bool MovePage(int direction)
    {
        var level = FindBranchLevel(direction);
        if (level < 0) return false;
        _depth = level;
        var node = Descend(_path[level].Children, _path[level].Index + direction);
        while (Child.ChildrenOf(node) is { } children) node = Descend(children, direction > 0 ? 0 : children.Length - 1);
        Enter(node);
        var (pages, index) = _path[_depth - 1];
        if ((uint)(index + direction) < (uint)pages.Length) CpuCache.Prefetch(pages[index + direction].Node);
        Start = direction > 0 ? 0 : _page.Length;
        return true;
    }

    /// <summary>
    /// The inner nodes from the root to the page, each with the index of the child taken. Underfull siblings are merged, so a tree that
    /// fits in memory never has 16 levels.
    /// </summary>
    [InlineArray(16)]
    private struct CursorPath
    {
        private PathStep _first;
    }

    internal readonly record struct PathStep(Child[] Children, int Index)
    {
        public ref Child Child => ref Children[Index];
    }
}
