using AkkaKv.Resp;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// A batch of changes to a tree that is ordered by key. The changes are sorted and applied together, so each affected page and node is
/// copied only once. If a key is changed several times, the last change wins.
/// </summary>
/// <param name="changes">The expected number of changes.</param>
internal sealed class TreeEdit(int changes) : IDisposable
{
    private ulong[] _orders = ScratchPool.Rent<ulong>(changes);

    /// <summary>The offset of each change in <see cref="_elements"/>; its bitwise complement for a removal.</summary>
    private int[] _starts = ScratchPool.Rent<int>(changes);

    /// <summary>The elements in page encoding.</summary>
    private byte[] _elements = ScratchPool.Rent<byte>(Math.Max(256, 32 * changes));

    /// <summary>Null until a page is changed, so that an edit which is only collecting has no buffer for pages.</summary>
    private PagePacker? _pages;
    private int _length;
    private int _count;

    /// <summary>The <see cref="Tree.Bytes"/> of the tree that is being built.</summary>
    private long _bytes;

    /// <summary>Records that an element is to be added or replaced.</summary>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => AddChange(key, value, isRemoval: false);

    /// <summary>Records that a key is to be removed if it exists.</summary>
    public void Remove(ReadOnlySpan<byte> key) => AddChange(key, [], isRemoval: true);

    /// <summary>Returns the tree with all changes applied.</summary>
    public Tree ApplyTo(Tree tree)
    {
        if (_count == 0) return tree;
        Sort();
        _bytes = tree.Bytes;
        var level = new List<Child>();
        var top = Child.ChildrenOf(tree.Root) is { } children ? Child.Of(children) : Child.Of((byte[]?)tree.Root ?? []);
        Change(top, 0, _count, level, isRoot: true);
        while (level.Count > 1)
        {
            var above = new List<Child>();
            Group(level, above);
            level = above;
        }

        var root = level.Count == 0 ? null : level[0].Node;
        while (Child.ChildrenOf(root) is [var only]) root = only.Node;
        return new Tree(root, _bytes);
    }

    public void Dispose()
    {
        ScratchPool.Return(_orders);
        ScratchPool.Return(_starts);
        ScratchPool.Return(_elements);
        _pages?.Dispose();
    }

    private static void Reserve<T>(ref T[] array, int used, int more)
    {
        if (more <= array.Length - used) return;
        var larger = ScratchPool.Rent<T>(checked(Math.Max(used + more, (int)Math.Min(2L * used, Array.MaxLength))));
        array.AsSpan(0, used).CopyTo(larger);
        ScratchPool.Return(array);
        array = larger;
    }

    private void AddChange(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isRemoval)
    {
        var length = Page.LengthOf(key, value);
        Reserve(ref _elements, _length, length);
        Reserve(ref _orders, _count, 1);
        Reserve(ref _starts, _count, 1);
        Page.Write(_elements.AsSpan(_length), key, value);
        _orders[_count] = Child.OrderOf(key);
        _starts[_count++] = isRemoval ? ~_length : _length;
        _length += length;
    }

    /// <summary>Sorts the changes by key, and keeps only the last change of each key.</summary>
    private void Sort()
    {
        Array.Sort(_orders, _starts, 0, _count);
        var unique = 0;
        for (int first = 0, end; first < _count; first = end)
        {
            for (end = first + 1; end < _count && _orders[end] == _orders[first];) end++;
            if (end - first > 1) _starts.AsSpan(first, end - first).Sort(Compare);
            for (var i = first; i < end; i++)
            {
                if (i + 1 < end && KeyOf(_starts[i]).SequenceEqual(KeyOf(_starts[i + 1]))) continue;
                (_orders[unique], _starts[unique]) = (_orders[i], _starts[i]);
                unique++;
            }
        }

        _count = unique;
    }

    private int Compare(int left, int right)
    {
        var difference = KeyOf(left).SequenceCompareTo(KeyOf(right));
        return difference != 0 ? difference : OffsetOf(left).CompareTo(OffsetOf(right));
    }

    private static int OffsetOf(int start) => start < 0 ? ~start : start;

    private ReadOnlySpan<byte> KeyOf(int start) => Page.KeyAt(_elements, OffsetOf(start));

    /// <summary>Applies a range of the changes to a page or node, and appends its replacements to a list.</summary>
    private void Change(in Child child, int from, int to, List<Child> into, bool isRoot = false)
    {
        if (from == to)
        {
            TreeSplicer.AddOrMerge(child, into);
            return;
        }

        if (Child.ChildrenOf(child.Node) is not { } children)
        {
            ChangePage(child, (byte[])child.Node, from, to, into, isRoot);
            return;
        }

        var followsChange = false;
        var below = new List<Child>(children.Length + 1);
        for (var i = 0; i < children.Length; i++)
        {
            var end = i + 1 == children.Length ? to : FirstIn(children[i + 1], from, to);
            var next = i == 0 ? children[0].At(child) : children[i];
            if (from < end || followsChange) Change(next, from, end, below);
            else below.Add(next); // No merge is attempted, because checking the child's size would cost a cache miss.
            (followsChange, from) = (from < end, end);
        }

        Group(below, into);
    }

    /// <summary>Returns the first change in a range that belongs to the child or a later one.</summary>
    private int FirstIn(in Child child, int from, int to)
    {
        while (from < to)
        {
            var middle = (from + to) / 2;
            if (child.BeginsAtOrBefore(_orders[middle], KeyOf(_starts[middle]))) to = middle;
            else from = middle + 1;
        }

        return from;
    }

    private void ChangePage(in Child child, byte[] page, int from, int to, List<Child> into, bool isRoot)
    {
        var at = 0;
        var copied = 0;
        var isChanged = false;
        (_pages ??= new()).Clear();
        for (var i = from; i < to; i++)
        {
            var offset = OffsetOf(_starts[i]);
            var element = _starts[i] < 0 ? default : _elements.AsSpan(offset, Page.Read(_elements, offset).End - offset);
            at += Page.Find(page.AsSpan(at), KeyOf(_starts[i]), out var isFound).At;
            var end = isFound ? Page.Read(page, at).End : at;
            if (element.SequenceEqual(page.AsSpan(at, end - at))) continue; // The change has no effect.

            _pages.Add(page, copied, at);
            _pages.Add(element);
            _bytes += element.Length - (end - at);
            copied = end;
            at = end;
            isChanged = true;
        }

        if (!isChanged)
        {
            if (page.Length > 0) TreeSplicer.AddOrMerge(child, into);
            return;
        }

        _pages.Add(page, copied, page.Length);
        byte[]? before = null;
        foreach (var next in _pages.Complete(isRoot ? Page.OnlyPageBytesMax : Page.BytesMax))
        {
            var created = Child.Of(next);
            TreeSplicer.AddOrMerge(before is null ? created.At(child) : created.Between(Page.LastKeyOf(before), Page.KeyAt(next, 0)), into);
            before = next;
        }
    }

    /// <summary>Groups children into the fewest possible nodes of equal size.</summary>
    private static void Group(List<Child> children, List<Child> into)
    {
        var nodes = (children.Count + TreeSplicer.ChildrenMax - 1) / TreeSplicer.ChildrenMax;
        for (int i = 1, from = 0; i <= nodes; i++)
        {
            var to = (int)((long)children.Count * i / nodes);
            TreeSplicer.AddOrMerge(Child.Of(children.GetRange(from, to - from).ToArray()).At(children[from]), into);
            from = to;
        }
    }
}
