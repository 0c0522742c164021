namespace AkkaKv.Core.State.Collections;

/// <summary>Bulk-loads a tree from ordered elements. It fills the pages, and is about ten times faster than inserting one by one.</summary>
internal sealed class TreeBuilder
{
    private readonly byte[] _page = new byte[Page.BytesMax];

    /// <summary>The pages after those of <see cref="_nodes"/>. A list of all pages would take up to a sixth of the tree's memory.</summary>
    private readonly List<Child> _pages = [];

    /// <summary>The full nodes of the lowest level; null before the first.</summary>
    private List<Child>? _nodes;
    private int _length;

    /// <summary>The offset of the last element in the current page; -1 before the first element.</summary>
    private int _last = -1;

    public long Count { get; private set; }

    /// <summary>The <see cref="Tree.Bytes"/> of the elements so far.</summary>
    public long Bytes { get; private set; }

    /// <summary>Builds a tree without the elements at the given ascending indexes. It shares the pages that stay as they are.</summary>
    public static Tree Without(Tree tree, ReadOnlySpan<long> indexes)
    {
        var rest = new TreeBuilder();
        var index = 0L;
        if (tree.Root is byte[] page) rest.AddWithout(Child.Of(page), ref indexes, ref index);
        else if (Child.ChildrenOf(tree.Root) is { } children) rest.AddWithout(Child.Of(children), ref indexes, ref index);
        return rest.Complete();
    }

    /// <summary>Returns true if a key is long enough for an ordered tree, and greater than the previous one.</summary>
    public static bool IsInOrder(ReadOnlySpan<byte> previous, ReadOnlySpan<byte> key) =>
        key.Length >= sizeof(uint) && previous.SequenceCompareTo(key) < 0;

    /// <summary>Appends an element. With <paramref name="isOrdered"/>, returns false unless its key <see cref="IsInOrder"/>.</summary>
    public bool TryAdd(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isOrdered)
    {
        if (isOrdered && !IsInOrder(Count > 0 ? LastKey : [], key)) return false;
        var length = Page.LengthOf(key, value);
        if (length > _page.Length - _length) ClosePage();
        if (length > _page.Length)
        {
            AddPage(Page.Join([], key, value, []));
        }
        else
        {
            Page.Write(_page.AsSpan(_length), key, value);
            _last = _length;
            _length += length;
        }

        Bytes += length;
        Count++;
        return true;
    }

    /// <summary>Like <see cref="TryAdd"/>, for a page with one long element, which the tree takes over.</summary>
    public bool TryAddPage(byte[] page, bool isOrdered)
    {
        if (isOrdered && !IsInOrder(Count > 0 ? LastKey : [], Page.KeyAt(page, 0))) return false;
        ClosePage();
        AddPage(page);
        Bytes += page.Length;
        Count++;
        return true;
    }

    /// <summary>Returns the tree. The builder cannot be used afterwards.</summary>
    public Tree Complete()
    {
        ClosePage();
        _nodes?.Add(NodeOf(_pages, 0));
        var level = _nodes ?? _pages;
        while (level.Count > 1)
        {
            var above = new List<Child>();
            for (var i = 0; i < level.Count; i += TreeSplicer.ChildrenMax) above.Add(NodeOf(level, i));
            level = above;
        }

        return new Tree(level.Count == 0 ? null : level[0].Node, Bytes);
    }

    private ReadOnlySpan<byte> LastKey => _length > 0 ? Page.KeyAt(_page, _last) : Page.LastKeyOf((byte[])_pages[^1].Node);

    private void AddWithout(in Child child, ref ReadOnlySpan<long> indexes, ref long index)
    {
        if (Child.ChildrenOf(child.Node) is { } children)
        {
            foreach (ref readonly var below in children.AsSpan()) AddWithout(below, ref indexes, ref index);
            return;
        }

        var page = (byte[])child.Node;
        if (indexes.IsEmpty || indexes[0] >= index + child.Count)
        {
            ClosePage();
            AddPage(child);
            Bytes += page.Length;
            Count += child.Count;
            index += child.Count;
            return;
        }

        for (var at = 0; at < page.Length; index++)
        {
            var end = Page.Read(page, at).End;
            if (!indexes.IsEmpty && indexes[0] == index) indexes = indexes[1..];
            else Add(page.AsSpan(at..end));
            at = end;
        }
    }

    /// <summary>Appends an element that is already encoded.</summary>
    private void Add(ReadOnlySpan<byte> element)
    {
        if (element.Length > _page.Length - _length) ClosePage();
        if (element.Length > _page.Length)
        {
            AddPage(element.ToArray());
        }
        else
        {
            element.CopyTo(_page.AsSpan(_length));
            _last = _length;
            _length += element.Length;
        }

        Bytes += element.Length;
        Count++;
    }

    private void ClosePage()
    {
        if (_length == 0) return;
        AddPage(_page[.._length]);
        _length = 0;
    }

    private void AddPage(byte[] page) => AddPage(Child.Of(page));

    private void AddPage(in Child page)
    {
        var key = Page.KeyAt((byte[])page.Node, 0);
        var needsSeparator = _pages.Count > 0 && !key.IsEmpty;
        TreeSplicer.AddOrMerge(needsSeparator ? page.Between(Page.LastKeyOf((byte[])_pages[^1].Node), key) : page, _pages);
        if (_pages.Count <= TreeSplicer.ChildrenMax) return;
        (_nodes ??= []).Add(NodeOf(_pages, 0));
        _pages.RemoveRange(0, TreeSplicer.ChildrenMax);
    }

    /// <summary>Returns a node with as many children as fit, from an index on.</summary>
    private static Child NodeOf(List<Child> level, int first) =>
        Child.Of(level.GetRange(first, Math.Min(TreeSplicer.ChildrenMax, level.Count - first)).ToArray()).At(level[first]);
}
