using AkkaKv.Core.Json;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search.Expressions;

/// <summary>Turns the parts of a document into the values of expressions.</summary>
internal static class DocumentProperties
{
    /// <summary>The property that stands for the key.</summary>
    public static ReadOnlySpan<byte> KeyName => "__key"u8;

    /// <param name="listsMatches">True to show all matches of a JSON path, as from dialect 3 on.</param>
    public static Value ValueOf(CollectionItem document, DocumentPath path, bool listsMatches, Evaluation run)
    {
        if (path.Json is not null) return ValueOf(new JsonTree(document.Elements, run.Budget), path.Json, listsMatches, run);
        return run.Budget.Scan(path.Text.Length) && DocumentParts.TryGet(document, path, listsMatches: false, run.Budget, out var value)
            && run.Budget.Allocate(Value.Bytes) ? Value.Of(value!.Value.ToArray()) : default;
    }

    /// <summary>If all matches are shown, the steps work with the first, or with its first element.</summary>
    private static Value ValueOf(JsonTree tree, JsonPath path, bool listsMatches, Evaluation run)
    {
        var matches = JsonPathEvaluator.Select(tree, path);
        if (matches.Count == 0) return default;
        if (!listsMatches) return ValueOf(tree, matches[0], run);
        using var text = new JsonBuffer(run.Budget);
        new JsonFormatter(tree, text).Write(matches);
        var first = matches[0].Kind == JsonKind.Array ? tree.FindElement(matches[0], 0) ?? matches[0] : matches[0];
        return ValueOf(tree, first, run) with { Shown = text.Written.ToArray() };
    }

    private static Value ValueOf(JsonTree tree, in JsonNode node, Evaluation run)
    {
        if (node.Kind == JsonKind.Null) return Value.Null;
        if (node.Kind == JsonKind.Boolean) return Value.Of(node.Text[0] == 't');
        if (node.Kind == JsonKind.Number) return run.Budget.Visit(JsonNumber.Cost) ? Value.Of(node.Number.Real) : default;
        if (node.Kind == JsonKind.String) return run.NewText(JsonString.ContentOf(node.Text, run.Budget));
        using var text = new JsonBuffer(run.Budget);
        new JsonFormatter(tree, text).Write(node);
        return Value.Of(text.Written.ToArray());
    }
}
