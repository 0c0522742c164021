namespace AkkaKv.Core.Search;

/// <summary>A radix tree that finds the values of all prefixes of a key, in a time that depends only on the key's length.</summary>
internal sealed class PrefixTree<T>
{
    private readonly Node _root = new([]);
    private readonly List<T> _none = [];

    /// <summary>The values of a key that has several of the prefixes.</summary>
    private readonly List<T> _joined = [];

    public bool IsEmpty => _root.IsEmpty;

    /// <summary>Returns the number of values that the prefix then has.</summary>
    public int Add(ReadOnlySpan<byte> prefix, T value)
    {
        var node = _root;
        while (!prefix.IsEmpty)
        {
            if (!node.Children.TryGetValue(prefix[0], out var child)) node.Children[prefix[0]] = child = new Node(prefix.ToArray());
            var common = prefix.CommonPrefixLength(child.Label);
            if (common < child.Label.Length) node.Children[prefix[0]] = child = child.SplitAt(common);
            node = child;
            prefix = prefix[common..];
        }

        node.Values.Add(value);
        return node.Values.Count;
    }

    /// <summary>Removes a value that was added. Returns the number of values that the prefix had.</summary>
    public int Remove(ReadOnlySpan<byte> prefix, T value)
    {
        var (node, parents) = (_root, new Stack<Node>());
        for (; !prefix.IsEmpty; prefix = prefix[node.Label.Length..])
        {
            parents.Push(node);
            node = node.Children[prefix[0]];
        }

        var count = node.Values.Count;
        Invariant.Holds(node.Values.Remove(value));
        _joined.Clear();
        while (node.IsEmpty && parents.TryPop(out var parent))
        {
            parent.Children.Remove(node.Label[0]);
            node = parent;
        }

        return count;
    }

    /// <summary>Returns the values of all prefixes of a key, from the shortest. The list is valid until the next call.</summary>
    public List<T> Find(ReadOnlySpan<byte> key)
    {
        var found = _none;
        for (var node = _root; node is not null && key.StartsWith(node.Label);)
        {
            if (node.Values.Count > 0) found = found.Count == 0 ? node.Values : Join(found, node.Values);
            key = key[node.Label.Length..];
            node = key.IsEmpty ? null : node.Children.GetValueOrDefault(key[0]);
        }

        return found;
    }

    private List<T> Join(List<T> found, List<T> more)
    {
        if (found != _joined)
        {
            _joined.Clear();
            _joined.AddRange(found);
        }

        _joined.AddRange(more);
        return _joined;
    }

    private sealed class Node(byte[] label)
    {
        /// <summary>The bytes between the parent's prefix and this one.</summary>
        public byte[] Label { get; private set; } = label;

        /// <summary>The children by the first bytes of their labels.</summary>
        public Dictionary<byte, Node> Children { get; } = [];

        public List<T> Values { get; } = [];

        public bool IsEmpty => Values.Count == 0 && Children.Count == 0;

        /// <summary>Returns a new parent, which takes the start of the label.</summary>
        public Node SplitAt(int length)
        {
            var parent = new Node(Label[..length]);
            Label = Label[length..];
            parent.Children[Label[0]] = this;
            return parent;
        }
    }
}
