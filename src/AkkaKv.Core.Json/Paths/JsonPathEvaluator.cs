using System.Buffers;
using System.Runtime.InteropServices;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Json;

/// <summary>Finds the values that a path selects, step by step. One list holds them, with the operands of filters on top.</summary>
internal sealed class JsonPathEvaluator
{
    /// <summary>The memory of a value in a list that grows by doubling.</summary>
    private const int NodeBytes = 64;

    /// <summary>The longest path that <see cref="FindByNames"/> follows.</summary>
    private const int NamesBytesMax = 126;

    private static readonly SearchValues<byte> Names =
        SearchValues.Create("._0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"u8);

    private readonly JsonTree _document;
    private readonly WorkBudget _budget;
    private readonly List<JsonNode> _nodes = [];

    /// <summary>The most values that the list has held. Only those are charged as memory.</summary>
    private int _nodesMax;

    /// <summary>The last pattern that was taken from the document, with the string that holds it.</summary>
    private (JsonNode Source, Pattern? Compiled) _pattern;

    private JsonPathEvaluator(JsonTree document) => (_document, _budget) = (document, document.Budget);

    /// <summary>Returns the matches of a path. A value occurs once for each way in which the path reaches it.</summary>
    public static List<JsonNode> Select(JsonTree document, JsonPath path)
    {
        var evaluator = new JsonPathEvaluator(document);
        evaluator.Follow(document.Root, path.Steps);
        return evaluator._nodes;
    }

    /// <summary>
    /// Finds the match of the most common kind of path, such as <c>$.user.name</c>, without the objects of a parsed path. Returns null if
    /// the path is of another kind or has no match.
    /// </summary>
    public static JsonNode? FindByNames(JsonTree document, ReadOnlySpan<byte> path)
    {
        if (path is not [(byte)'$', (byte)'.', .. var names] || names.Length > NamesBytesMax || names.ContainsAnyExcept(Names)) return null;
        Span<byte> quoted = stackalloc byte[NamesBytesMax + 2];
        var node = document.Root;
        foreach (var range in names.Split((byte)'.'))
        {
            var name = names[range];
            name.CopyTo(quoted[1..]);
            quoted[0] = quoted[name.Length + 1] = (byte)'"';
            if (name.IsEmpty || document.FindMember(node, quoted[..(name.Length + 2)]) is not { } member) return null;
            node = member;
        }

        return node;
    }

    /// <summary>Adds the values at the end of steps to the list.</summary>
    private void Follow(in JsonNode start, List<JsonStep>? steps)
    {
        var first = _nodes.Count;
        Add(start);
        foreach (var step in CollectionsMarshal.AsSpan(steps))
        {
            var end = _nodes.Count;
            if (end == first) return;
            for (var i = first; i < end && !_budget.IsExhausted; i++)
            {
                if (step.IsRecursive) Descend(step, _nodes[i]);
                else Take(step, _nodes[i]);
            }

            _nodes.RemoveRange(first, end - first);
        }
    }

    /// <summary>Applies a step to a container and to those inside it. Listing them first keeps the stack of filters shallow.</summary>
    private void Descend(in JsonStep step, in JsonNode node)
    {
        var first = _nodes.Count;
        AddContainers(node);
        var end = _nodes.Count;
        for (var i = first; i < end && !_budget.IsExhausted; i++) Take(step, _nodes[i]);
        _nodes.RemoveRange(first, end - first);
    }

    private void AddContainers(in JsonNode node)
    {
        if (!node.IsContainer) return;
        Add(node);
        foreach (var child in _document.ChildrenOf(node)) AddContainers(child);
    }

    private void Take(in JsonStep step, in JsonNode node)
    {
        foreach (var selector in step.Selectors)
        {
            if (!_budget.Visit(1)) return;
            if (selector is JsonName name) Add(_document.FindMember(node, name.Quoted));
            else if (selector is JsonIndex index) Add(_document.FindElement(node, index.Index));
            else if (selector is JsonSlice slice) TakeSlice(slice, node);
            else TakeChildren(selector as JsonFilter, node);
        }
    }

    private void TakeSlice(JsonSlice slice, in JsonNode array)
    {
        if (array.Kind != JsonKind.Array) return;
        var count = slice.Start < 0 || slice.End < 0 ? _document.CountOf(array) : 0;
        var start = slice.Start < 0 ? Math.Max(0, count + slice.Start) : slice.Start;
        var length = (slice.End < 0 ? count + slice.End : slice.End) - start;
        var elements = _document.ChildrenOf(array, start);
        for (var i = 0L; i < length && elements.MoveNext(); i++)
        {
            if (i % slice.Step == 0) Add(elements.Current);
        }
    }

    private void TakeChildren(JsonFilter? filter, in JsonNode node)
    {
        // As in Redis, a filter tests a scalar itself.
        if (filter is not null && !node.IsContainer && Holds(filter, node)) Add(node);
        foreach (var child in _document.ChildrenOf(node))
        {
            if (filter is null || Holds(filter, child)) Add(child);
        }
    }

    private bool Holds(JsonFilter filter, in JsonNode current)
    {
        if (!_budget.Visit(2)) return false;
        if (filter is JsonNegation negation) return !Holds(negation.Inner, current);
        if (filter is JsonJunction junction)
        {
            foreach (var part in junction.Parts)
            {
                if (Holds(part, current) != junction.NeedsAll || _budget.IsExhausted) return !junction.NeedsAll;
            }

            return junction.NeedsAll;
        }

        var first = _nodes.Count;
        var holds = filter is JsonComparison comparison
            ? Compare(comparison, current)
            : Push(((JsonExistence)filter).Operand, current) > first;
        _nodes.RemoveRange(first, _nodes.Count - first);
        return holds;
    }

    /// <summary>Adds the values of an operand to the list, and returns its new length.</summary>
    private int Push(JsonOperand operand, in JsonNode current)
    {
        Follow(operand.Literal is { } text ? JsonNode.Of(text) : operand.IsRelative ? current : _document.Root, operand.Steps);
        return _nodes.Count;
    }

    private bool Compare(JsonComparison comparison, in JsonNode current)
    {
        var first = _nodes.Count;
        var middle = Push(comparison.Left, current);
        var end = Push(comparison.Right, current);
        if (first == middle || middle == end) return comparison.Relation == JsonRelation.NotEqual;
        for (var left = first; left < middle; left++)
        {
            for (var right = middle; right < end; right++)
            {
                if (!_budget.Visit(1)) return false;
                if (AreRelated(_nodes[left], comparison, _nodes[right])) return true;
            }
        }

        return false;
    }

    private bool AreRelated(in JsonNode left, JsonComparison comparison, in JsonNode right) => comparison.Relation switch
    {
        JsonRelation.Equal => _document.AreEqual(left, right, isStrict: false),
        JsonRelation.NotEqual => !_document.AreEqual(left, right, isStrict: false),
        JsonRelation.Less => _document.Compare(left, right) < 0,
        JsonRelation.LessOrEqual => _document.Compare(left, right) <= 0,
        JsonRelation.Greater => _document.Compare(left, right) > 0,
        JsonRelation.GreaterOrEqual => _document.Compare(left, right) >= 0,
        _ => left.Kind == JsonKind.String && right.Kind == JsonKind.String
            && (comparison.Right.Pattern ?? PatternIn(right))?.IsMatch(JsonString.ContentOf(left.Text, _budget), _budget) == true,
    };

    /// <summary>Returns the pattern in a string of the document; null if it is invalid, and therefore matches nothing.</summary>
    private Pattern? PatternIn(in JsonNode source)
    {
        if (_pattern.Source == source) return _pattern.Compiled;
        _pattern.Source = source;
        PatternCompiler.Compile(JsonString.ContentOf(source.Text, _budget), _budget, out _pattern.Compiled);
        return _pattern.Compiled;
    }

    private void Add(in JsonNode? node)
    {
        if (node is null || !_budget.Visit(1)) return;
        _nodes.Add(node.Value);
        if (_nodes.Count <= _nodesMax) return;
        _nodesMax++;
        _budget.Allocate(NodeBytes);
    }
}
