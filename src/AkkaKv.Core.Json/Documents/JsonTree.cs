using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Json;

/// <summary>
/// Reads one version of a document, and charges a budget for that. A document that is being staged lacks elements; they read as absent.
/// </summary>
internal readonly record struct JsonTree(Tree Elements, WorkBudget Budget) : ICollectionValue<JsonTree>
{
    /// <summary>The cost of a descent through the tree, in visited elements.</summary>
    public const int LookupCost = 16;

    private static readonly byte[] OnlyNull = Page.Join([], JsonElements.RootKey, "null"u8, []);

    public static ItemType Type => ItemType.Json;

    public ICollectionIndex? Index => null;

    public bool IsEmpty => Elements.IsEmpty;

    public JsonNode Root
    {
        get
        {
            var page = Elements.FirstPage;
            if (JsonElements.IdOf(Page.KeyAt(page, 0)) != 0) page = OnlyNull;
            var element = Page.Read(page, 0);
            return new JsonNode(page, Element: 0, element.Value, element.Value, element.End, Depth: 0);
        }
    }

    public static JsonTree Of(Tree elements, ICollectionIndex? index, long timestamp) => new(elements, WorkBudget.Unlimited());

    /// <summary>Returns the children of a container from an index on; none for a scalar.</summary>
    public JsonChildren ChildrenOf(in JsonNode node, long from = 0) => new(this, node, from);

    /// <summary>Returns the number of children of a container.</summary>
    public long CountOf(in JsonNode node)
    {
        if (node.IsSplit) return node.Depth < JsonText.DepthMax ? RangeOf(node.Id).Count : 0;
        if (HoldsOnlyNumbers(node)) return node.Text is [_, _] ? 0 : node.Text.Count((byte)',') + 1;
        var count = 0;
        foreach (var unused in ChildrenOf(node)) count++;
        return count;
    }

    /// <summary>
    /// Returns true for a packed array of numbers, which can have thousands of elements. Its commas alone give their number and places,
    /// and the charge covers counting them.
    /// </summary>
    public bool HoldsOnlyNumbers(in JsonNode node) =>
        node.Text[0] == '[' && Budget.Compare(2L * node.Text.Length) && JsonText.EndOfNumbers(node.Text) > 0;

    /// <summary>Returns the index in the tree of the first child of a split container, and the number of its children.</summary>
    public (long First, long Count) RangeOf(uint id)
    {
        Span<byte> key = stackalloc byte[JsonElements.KeyBytesMax];
        Budget.Visit(2 * LookupCost);
        var first = Elements.CountBefore(JsonElements.Key(key, id, label: 1));
        return (first, Elements.CountBefore(JsonElements.EndKey(key, id)) - first);
    }

    /// <summary>Finds an element of an array. A negative index counts from the end.</summary>
    public JsonNode? FindElement(in JsonNode array, long index)
    {
        if (array.Kind != JsonKind.Array || (index < 0 && (index += CountOf(array)) < 0)) return null;
        var elements = ChildrenOf(array, index);
        return elements.MoveNext() ? elements.Current : null;
    }

    /// <param name="name">The name in compact text, with its quotes.</param>
    public JsonNode? FindMember(in JsonNode node, ReadOnlySpan<byte> name)
    {
        if (node.Kind != JsonKind.Object) return null;
        if (node.IsSplit) return FindInIndex(node, name);
        for (var at = node.Start + 1; JsonChildren.TryTakePacked(node, ref at, Budget, out var member);)
        {
            if (member.Name.SequenceEqual(name)) return member;
        }

        return null;
    }

    private JsonNode? FindInIndex(in JsonNode node, ReadOnlySpan<byte> name)
    {
        if (node.Depth >= JsonText.DepthMax || !Budget.Visit(LookupCost) || !Budget.Compare(name.Length)) return null;
        var prefix = JsonElements.IndexKey(stackalloc byte[JsonElements.KeyBytesMax], node.Id, name);
        Span<byte> key = stackalloc byte[JsonElements.KeyBytesMax];
        for (var entry = Elements.Find(prefix); entry.MoveNext() && entry.Key.StartsWith(prefix) && Budget.Visit(LookupCost);)
        {
            var cursor = Elements.Find(JsonElements.Key(key, node.Id, JsonElements.LabelOf(entry.Key)));
            if (cursor.IsFound && cursor.Value.StartsWith(name)) return JsonNode.Of(cursor, node.Depth + 1);
        }

        return null;
    }
}
