using System.Runtime.InteropServices;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Json;

/// <summary>
/// Collects changes to the values of one version of a document, and then makes the next version. That copies only the elements that change.
/// A change inside a value that is replaced or removed has no effect.
/// </summary>
internal sealed class JsonEditor(JsonTree document)
{
    /// <summary>The cost of copying a path through the tree, in visited elements.</summary>
    private const int PathCost = 100;

    /// <summary>The memory of a change, with its claim.</summary>
    private const int ChangeBytes = 128;

    private readonly WorkBudget _budget = document.Budget;
    private readonly JsonSplitter _splitter = new(document);
    private readonly Dictionary<(byte[] Page, int Start), bool> _claimed = [];
    private readonly List<JsonSplice> _splices = [];
    private readonly List<(uint Id, long Index, byte[] Children)> _insertions = [];

    /// <summary>The split containers that are replaced or removed.</summary>
    private readonly SortedSet<uint> _dropped = [];

    /// <summary>The ranges of keys that are removed, each without its end.</summary>
    private readonly List<(byte[] From, byte[] To)> _ranges = [];
    private byte[]? _newRoot;

    public JsonTree Document => document;

    public bool HasChanges => _newRoot is not null || _splices.Count + _insertions.Count + _ranges.Count > 0;

    /// <summary>The number of values that <see cref="Apply"/> has replaced or removed.</summary>
    public int ChangedCount { get; private set; }

    /// <summary>Returns true the first time for each value. A path can select a value twice, and it may be changed only once.</summary>
    public bool TryClaim(in JsonNode node) =>
        _budget.Visit(JsonTree.LookupCost) && _budget.Allocate(ChangeBytes) && _claimed.TryAdd((node.Bytes, node.Start), true);

    public void Replace(in JsonNode node, byte[] text)
    {
        if (node.Depth == 0) _newRoot = text;
        else Splice(node, new JsonSplice(node, node.Start, node.End, text));
    }

    /// <summary>Removes a value other than the root.</summary>
    public void Remove(in JsonNode node)
    {
        Invariant.Holds(node.Depth > 0);
        Splice(node, new JsonSplice(node, node.Entry, node.End, Text: null));
    }

    /// <summary>Inserts children into a container.</summary>
    /// <param name="index">The index of the child that will follow them; -1 for the end.</param>
    /// <param name="children">A container of the same kind, which is not empty.</param>
    public void Insert(in JsonNode container, long index, byte[] children)
    {
        if (container.IsSplit)
        {
            _insertions.Add((container.Id, index, children));
            return;
        }

        var offset = index >= 0 && document.FindElement(container, index) is { } next ? next.Entry : container.End - 1;
        _splices.Add(new JsonSplice(container, offset, offset, children));
    }

    /// <summary>Removes the elements of an array from one index up to, but excluding, another.</summary>
    public void RemoveRange(in JsonNode array, long from, long to)
    {
        var elements = document.ChildrenOf(array, from);
        if (from >= to || !elements.MoveNext()) return;
        var (first, last) = (elements.Current, elements.Current);
        Drop(first);
        for (var left = to - from - 1; left > 0 && elements.MoveNext(); left--) Drop(last = elements.Current);
        if (array.IsSplit) _ranges.Add((first.Key.ToArray(), [.. last.Key, 0]));
        else _splices.Add(new JsonSplice(array, first.Entry, last.End, Text: null));
    }

    /// <summary>Makes the next version. Returns the error reply, or null.</summary>
    public string? Apply(out Tree elements)
    {
        elements = document.Elements;
        if (_budget.IsExhausted) return null;
        if (_newRoot is not null)
        {
            (elements, ChangedCount) = (JsonSplitter.Build(_newRoot, _budget), 1);
            return null;
        }

        elements = ApplySplices(elements);
        foreach (var (id, index, children) in _insertions)
        {
            if (!_dropped.Contains(id) && _budget.Visit(PathCost)) elements = Insert(new JsonTree(elements, _budget), id, index, children);
        }

        foreach (var (from, to) in _ranges)
        {
            var (first, end) = (elements.CountBefore(from), elements.CountBefore(to));
            if (_budget.Visit(2 * PathCost) && first < end) elements = elements.At(first).RemoveTo(elements.At(end));
        }

        return _splitter.IsOutOfIds ? "ERR the document has had too many large arrays and objects; set it again as a whole" : null;
    }

    private void Splice(in JsonNode replaced, in JsonSplice splice)
    {
        _splices.Add(splice);
        Drop(replaced);
    }

    /// <summary>Removes the elements of a split container, and of those inside it.</summary>
    private void Drop(in JsonNode node)
    {
        if (!node.IsSplit || !_budget.Allocate(ChangeBytes) || !_dropped.Add(node.Id)) return;
        Span<byte> key = stackalloc byte[JsonElements.KeyBytesMax];
        var lastId = node.Kind == JsonKind.Object ? node.Id + 1 : node.Id;
        _ranges.Add((JsonElements.Key(key, node.Id).ToArray(), JsonElements.EndKey(key, lastId).ToArray()));
        foreach (var child in document.ChildrenOf(node)) Drop(child);
    }

    private Tree ApplySplices(Tree elements)
    {
        var splices = CollectionsMarshal.AsSpan(_splices);
        if (splices.IsEmpty || !_budget.Visit((long)splices.Length * JsonTree.LookupCost)) return elements;
        splices.Sort(JsonSplice.Compare);
        using var edit = new TreeEdit(changes: 1);
        using var text = new JsonBuffer(_budget);
        while (!splices.IsEmpty && _budget.Visit(PathCost))
        {
            var (node, count) = (splices[0].Node, 1);
            while (count < splices.Length && splices[count].Node.Key.SequenceEqual(node.Key)) count++;
            if (!_dropped.Contains(JsonElements.IdOf(node.Key))) Rewrite(splices[..count], edit, text);
            splices = splices[count..];
        }

        return _budget.IsExhausted ? elements : edit.ApplyTo(elements);
    }

    /// <summary>Applies the splices of one element.</summary>
    private void Rewrite(ReadOnlySpan<JsonSplice> splices, TreeEdit edit, JsonBuffer text)
    {
        text.Truncate(0);
        ChangedCount += JsonSplice.Apply(splices, text);
        if (_budget.IsExhausted) return;
        if (text.Length == 0) _splitter.Remove(edit, splices[0].Node);
        else _splitter.Put(edit, splices[0].Node.Key, text.Written);
    }

    private Tree Insert(JsonTree current, uint id, long index, byte[] children)
    {
        var added = JsonNode.Of(children);
        var labels = JsonLabels.Plan(current, id, ref index, current.CountOf(added));
        var first = current.RangeOf(id).First;
        using var edit = new TreeEdit(changes: 1);

        // All old keys are removed first, because a child may take the key of another.
        var moved = new List<JsonNode>();
        for (var cursor = current.Elements.At(first + labels.From); moved.Count < labels.To - labels.From; cursor.MoveNext())
        {
            moved.Add(JsonNode.Of(cursor, depth: 0));
            _splitter.Remove(edit, moved[^1]);
            if (_budget.IsExhausted) return current.Elements;
        }

        var label = labels.First;
        var before = (int)(index - labels.From);
        foreach (var child in moved[..before]) Add(child);
        foreach (var child in current.ChildrenOf(added)) Add(child);
        foreach (var child in moved[before..]) Add(child);
        return _budget.IsExhausted ? current.Elements : edit.ApplyTo(current.Elements);

        void Add(in JsonNode child)
        {
            if (!_budget.IsExhausted) _splitter.Add(edit, id, label, child.Bytes.AsSpan(child.Entry..child.End));
            label += labels.Gap;
        }
    }
}
