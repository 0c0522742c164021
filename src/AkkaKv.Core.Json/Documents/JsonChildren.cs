using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Json;

/// <summary>Enumerates the children of a container. It ends early when the budget is exhausted.</summary>
internal struct JsonChildren
{
    private const int ChildCost = 2;

    private readonly JsonNode _parent;
    private readonly WorkBudget _budget;
    private JsonNode _current;

    /// <summary>The offset of the next child of a packed container.</summary>
    private int _offset;

    /// <summary>The next child of a split container, and the number of children from there on.</summary>
    private TreeCursor _cursor;
    private long _left;

    public JsonChildren(JsonTree document, in JsonNode parent, long from)
    {
        (_parent, _budget) = (parent, document.Budget);
        if (!parent.IsSplit)
        {
            _offset = parent.IsContainer ? parent.Start + 1 : parent.End;
            if (from > 0 && document.HoldsOnlyNumbers(parent)) _offset = parent.Start + JsonText.StartOfNumber(parent.Text, from);
            else while (from > 0 && MoveNext()) from--;
        }
        else if (parent.Depth < JsonText.DepthMax) // Only forged elements nest deeper.
        {
            var (first, count) = document.RangeOf(parent.Id);
            _left = count - from;
            _cursor = document.Elements.At(first + Math.Min(from, count));
        }
    }

    public readonly JsonNode Current => _current;

    /// <summary>Takes the child at an offset in a packed container, and moves the offset to the next one.</summary>
    public static bool TryTakePacked(in JsonNode parent, ref int offset, WorkBudget budget, out JsonNode child)
    {
        child = default;
        if (offset >= parent.End - 1 || !budget.Visit(ChildCost)) return false;
        var text = parent.Bytes.AsSpan(0, parent.End);
        var start = text[parent.Start] == '{' ? JsonText.EndOfString(text, offset) + 1 : offset;
        child = new JsonNode(parent.Bytes, parent.Element, offset, start, JsonText.EndOfValue(text, start), parent.Depth + 1);
        offset = child.End + 1;
        return budget.Scan(child.End - child.Entry);
    }

    public readonly JsonChildren GetEnumerator() => this;

    public bool MoveNext()
    {
        if (!_parent.IsSplit) return TryTakePacked(_parent, ref _offset, _budget, out _current);
        if (_left-- <= 0 || !_budget.Visit(ChildCost)) return false;
        _current = JsonNode.Of(_cursor, _parent.Depth + 1);
        _cursor.MoveNext();
        return _budget.Compare(_current.Prefix.Length);
    }
}
