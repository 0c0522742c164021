using System.Runtime.CompilerServices;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// A place in a tree and the way there: an element, or where one would stand. It goes on from element to element in both directions, and it
/// says where the tree is to change. It is good as long as its tree is.
/// </summary>
internal struct TreeCursor
{
    private CursorPath _path;
    private int _depth;
    private Tree _tree;
    private byte[] _page;
    private Element _element;

    /// <summary>Lengths of the elements in front, as far as they are known: pages can only be read from their beginning on.</summary>
    private ulong _lengthsBefore;

    /// <param name="key">Where this key stands or would; keys have an order then.</param>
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

    /// <param name="index">Elements in front of it, 0 or more; the end of the tree if there are not so many.</param>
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

    /// <summary>An element stands here.</summary>
    public readonly bool IsFound => _element.End > 0;

    public readonly ReadOnlySpan<byte> Key => _page.AsSpan(_element.Key, _element.Value - _element.Key);

    public readonly ReadOnlySpan<byte> Value => _page.AsSpan(_element.Value, _element.End - _element.Value);

    /// <summary>The key, for who keeps it.</summary>
    public readonly ReadOnlyMemory<byte> KeyMemory => _page.AsMemory(_element.Key, _element.Value - _element.Key);

    /// <summary>The value, for who keeps it.</summary>
    public readonly ReadOnlyMemory<byte> ValueMemory => _page.AsMemory(_element.Value, _element.End - _element.Value);

    /// <summary>How many elements are in front of it.</summary>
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

    /// <summary>Behind the element; <see cref="Start"/> if none stands here.</summary>
    internal readonly int End => IsFound ? _element.End : Start;

    internal readonly byte[] CurrentPage => _page;

    /// <summary>Nodes on the way here.</summary>
    internal readonly int Depth => _depth;

    /// <summary>That in which it is.</summary>
    internal readonly Tree Tree => _tree;

    internal PathStep this[int level]
    {
        readonly get => _path[level];
        set => _path[level] = value;
    }

    internal readonly bool IsOnFirstPage => FindBranchLevel(-1) < 0;

    internal readonly bool IsOnLastPage => FindBranchLevel(1) < 0;

    /// <summary>Goes to the next element; from where none stands, to the first behind it. False at the end of the tree.</summary>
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

    /// <summary>Goes to the first element of the next page. False at the end of the tree.</summary>
    public bool MoveToNextPage() => SkipBytes(_page.Length - Start);

    /// <summary>Goes on over elements of its page that have so many bytes. False at the end of the tree.</summary>
    public bool SkipBytes(int bytes)
    {
        (Start, _element) = (Start + bytes, default);
        return MoveNext();
    }

    /// <summary>Goes to the element before. False at the beginning of the tree.</summary>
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

    /// <summary>True if another key would stand just here if this element were gone, as far as its page can tell.</summary>
    public readonly bool CanReplaceKey(ReadOnlySpan<byte> key) => key.SequenceCompareTo(Key) > 0
        ? End < _page.Length && key.SequenceCompareTo(Page.KeyAt(_page, End)) < 0
        : Start > 0 && key.SequenceCompareTo(Page.LastKeyOf(_page.AsSpan(0, Start))) > 0;

    /// <summary>Asks for the pages behind this one, as far as they have so many elements and the same node above them.</summary>
    public readonly void PrefetchNext(long elements)
    {
        if (_depth == 0) return;
        var (pages, index) = _path[_depth - 1];
        while ((elements -= pages[index].Count) > 0 && ++index < pages.Length) CpuCache.Prefetch(pages[index].Node);
    }

    /// <summary>The tree with an element here, in place of the one that stands here, if one does.</summary>
    public readonly Tree Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        new(TreeSplicer.Rebuild(this, TreeSplicer.Write(this, End, key, value)), _tree.Bytes - (End - Start) + Page.LengthOf(key, value));

    /// <summary>The tree with another element in front of this one.</summary>
    public readonly Tree Insert(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        new(TreeSplicer.Rebuild(this, TreeSplicer.Write(this, Start, key, value)), _tree.Bytes + Page.LengthOf(key, value));

    /// <summary>The tree without the element that stands here.</summary>
    public readonly Tree Remove()
    {
        var parts = default(TreeSplicer.Parts);
        if (End - Start < _page.Length) parts.Add(ChildOf(Page.Join(_page.AsSpan(0, Start), _page.AsSpan(End)), IsFound ? -1 : 0));
        return new Tree(TreeSplicer.Rebuild(this, parts), _tree.Bytes - (End - Start));
    }

    /// <summary>The tree without what stands from here up to another place in it, which is not in front of this one.</summary>
    public readonly Tree RemoveTo(in TreeCursor end) => TreeRangeRemover.Remove(this, end, _tree.Bytes);

    /// <summary>A page that takes the place of this one, and has so many elements more. Those of a root are not counted.</summary>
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

    /// <summary>The lowest node on the way that has another child in a direction; -1 when none has.</summary>
    private readonly int FindBranchLevel(int direction)
    {
        var level = _depth - 1;
        while (level >= 0 && (uint)(_path[level].Index + direction) >= (uint)_path[level].Children.Length) level--;
        return level;
    }

    /// <summary>Goes to the beginning of the next page, or to the end of the one before.</summary>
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
    /// A node on the way, and which of its children is next. Neighbours that are nearly empty become one, so a tree of so many levels has
    /// more elements than any memory.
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
