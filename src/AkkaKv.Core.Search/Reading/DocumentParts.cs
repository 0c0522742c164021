using AkkaKv.Core.Json;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>Takes from a document what a reply shows of it.</summary>
internal static class DocumentParts
{
    private const int FieldCost = 8;

    /// <summary>The memory of a <see cref="NamedValue"/>, and of its framing in a reply.</summary>
    private const int FieldBytes = 64;

    /// <summary>Returns false if the document has nothing at a path. The value is null for JSON's null.</summary>
    /// <param name="listsMatches">True for a JSON array of all matches, as from dialect 3 on, instead of the first.</param>
    public static bool TryGet(
        CollectionItem document, DocumentPath path, bool listsMatches, WorkBudget budget, out ReadOnlyMemory<byte>? value)
    {
        value = null;
        if (path.Json is null)
        {
            var field = document.ValueAt<HashValue>(timestamp: 0).Find(path.Text);
            if (field.IsFound) value = field.ValueMemory;
            return budget.Visit(2 * FieldCost) && budget.Scan(path.Text.Length) && field.IsFound && budget.Allocate(field.Value.Length);
        }

        var tree = new JsonTree(document.Elements, budget);
        var matches = JsonPathEvaluator.Select(tree, path.Json);
        if (matches.Count == 0) return false;
        if (!listsMatches && matches[0].Kind == JsonKind.Null) return true;
        using var text = new JsonBuffer(budget);
        if (listsMatches) new JsonFormatter(tree, text).Write(matches);
        else Write(tree, matches[0], text);
        value = text.Written.ToArray();
        return true;
    }

    /// <summary>Returns the first string at a path, or in an array there; null if there is none.</summary>
    public static byte[]? FirstString(CollectionItem document, DocumentPath path, WorkBudget budget)
    {
        if (path.Json is null) return TryGet(document, path, listsMatches: false, budget, out var value) ? value?.ToArray() : null;
        var tree = new JsonTree(document.Elements, budget);
        var first = JsonPathEvaluator.Select(tree, path.Json) is [var match, ..] ? tree.FindElement(match, 0) ?? match : (JsonNode?)null;
        return first is { Kind: JsonKind.String or JsonKind.Boolean } node && budget.Allocate(node.Text.Length)
            ? (node.Kind == JsonKind.String ? JsonString.ContentOf(node.Text, budget) : node.Text).ToArray()
            : null;
    }

    /// <summary>Adds all fields of a hash to a list, or a JSON document under the name <c>$</c>.</summary>
    public static void AddAll(CollectionItem document, bool listsMatches, WorkBudget budget, List<NamedValue> into)
    {
        if (document.Type == ItemType.Json)
        {
            var root = new DocumentPath(JsonPath.Root.Source, JsonPath.Root);
            if (TryGet(document, root, listsMatches, budget, out var text)) into.Add(new NamedValue(root.Text, text));
            return;
        }

        var count = document.Elements.Count;
        if (!budget.Visit(FieldCost * count) || !budget.Allocate(document.Elements.Bytes + (FieldBytes * count))) return;
        into.EnsureCapacity(into.Count + (int)count);
        for (var fields = document.ValueAt<HashValue>(timestamp: 0).EnumerateFields(); fields.IsFound; fields.MoveNext())
            into.Add(new NamedValue(fields.Field.KeyMemory[NameTree.HashBytes..], fields.Field.ValueMemory));
    }

    /// <summary>As in Redis, a string has no quotes, a Boolean is 1 or 0, and a whole number has no point.</summary>
    private static void Write(JsonTree tree, in JsonNode node, JsonBuffer text)
    {
        if (node.IsContainer) new JsonFormatter(tree, text).Write(node);
        else if (node.Kind == JsonKind.String) text.Add(JsonString.ContentOf(node.Text, tree.Budget));
        else if (node.Kind == JsonKind.Boolean) text.Add(node.Text[0] == 't' ? '1' : '0');
        else text.Add(node.Text.EndsWith(".0"u8) ? node.Text[..^2] : node.Text);
    }
}

/// <summary>One field of a document in a reply.</summary>
internal readonly record struct NamedValue(ReadOnlyMemory<byte> Name, ReadOnlyMemory<byte>? Value);
