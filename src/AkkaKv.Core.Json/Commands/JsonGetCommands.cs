using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Json;

internal sealed class JsonGet() : JsonCommand(
    520, "JSON.GET key [INDENT indent] [NEWLINE newline] [SPACE space] [path [path ...]]", "Returns the values at paths as JSON text.",
    CommandFlags.ReadOnly)
{
    protected override string? Run(ref Execution x, WorkBudget budget)
    {
        if (Open(x.Find(x[1]), budget, out var document) is { } wrongType) return wrongType;
        if (x.Count == 2 && !document.IsEmpty)
        {
            ReplyText(ref x, document, document.Root);
            return null;
        }

        using var text = new JsonBuffer(budget);
        if (x.Count == 3 && !document.IsEmpty && JsonPathEvaluator.FindByNames(document, x[2]) is { IsSplit: false } member)
        {
            x.Reply.Bulk(text.Add('[').Add(member.Text).Add(']').Written);
            return null;
        }

        var formatter = new JsonFormatter(document, text);
        var paths = new List<JsonPath>();
        var error = ReadArguments(x.Arguments, budget, ref formatter, paths);
        if (error is null && !document.IsEmpty) error = Write(document, paths, ref formatter);
        if (document.IsEmpty) x.Reply.Null();
        else x.Reply.Bulk(text.Written);
        return error;
    }

    /// <summary>Writes the first match of a legacy path, or else the array of all matches. Returns the error reply, or null.</summary>
    internal static string? Write(JsonTree document, JsonPath path, bool isLegacy, scoped ref JsonFormatter formatter)
    {
        var matches = JsonPathEvaluator.Select(document, path);
        if (!isLegacy) formatter.Write(matches);
        else if (matches.Count > 0) formatter.Write(matches[0]);
        return isLegacy && matches.Count == 0 ? JsonErrors.Missing(path) : null;
    }

    private static string? ReadArguments(RequestArguments arguments, WorkBudget budget, ref JsonFormatter formatter, List<JsonPath> paths)
    {
        for (var i = 2; i < arguments.Count && budget.Visit(JsonTree.LookupCost); i++)
        {
            var hasValue = i + 1 < arguments.Count;
            if (hasValue && arguments.Is(i, "INDENT"u8)) formatter.Indent = arguments[++i];
            else if (hasValue && arguments.Is(i, "NEWLINE"u8)) formatter.NewLine = arguments[++i];
            else if (hasValue && arguments.Is(i, "SPACE"u8)) formatter.Space = arguments[++i];
            else if (arguments.Is(i, "NOESCAPE"u8)) continue; // Old clients still send it.
            else if (hasValue && paths.Count == 0 && arguments.Is(i, "FORMAT"u8)) return "ERR the FORMAT option is not supported";
            else if (JsonPathParser.Parse(arguments[i], budget, out var path) is { } error) return error;
            else paths.Add(path);
        }

        if (paths.Count == 0) paths.Add(JsonPath.LegacyRoot);
        return null;
    }

    /// <summary>Several paths give an object with one member for each. One JSONPath among them makes all results arrays.</summary>
    private static string? Write(JsonTree document, List<JsonPath> paths, scoped ref JsonFormatter formatter)
    {
        if (paths is [var only]) return Write(document, only, only.IsLegacy, ref formatter);
        var isLegacy = paths.TrueForAll(static path => path.IsLegacy);
        using var name = new JsonBuffer(document.Budget);
        formatter.Open(JsonKind.Object);
        foreach (var path in paths.DistinctBy(static path => BoundedText.KeyOf(path.Source)))
        {
            name.Truncate(0);
            JsonString.Write(path.Source, name);
            formatter.BeginChild(name.Add(':').Written);
            if (Write(document, path, isLegacy, ref formatter) is { } error) return error;
        }

        formatter.Close(JsonKind.Object);
        return null;
    }
}

/// <summary>Replies with nil for a key that is absent or no document, and for a legacy path without a match.</summary>
internal sealed class JsonMGet() : JsonCommand(
    521, "JSON.MGET key [key ...] path", "Returns the values at a path in several documents.", CommandFlags.ReadOnly,
    new KeySpec(1, -2, 1))
{
    internal override ValueUse ValueUse => ValueUse.InTurn;

    protected override string? Run(ref Execution x, WorkBudget budget)
    {
        if (ParsePath(x, x.Count - 1, budget, out var path) is { } error) return error;
        using var text = new JsonBuffer(budget);
        x.Reply.Array(x.Count - 2);
        for (var i = 1; i < x.Count - 1 && budget.Visit(JsonTree.LookupCost); i++)
        {
            _ = Open(x.Peek(x[i])?.Type == JsonTree.Type ? x.Find(x[i]) : null, budget, out var document);
            var formatter = new JsonFormatter(document, text);
            text.Truncate(0);
            if (document.IsEmpty || JsonGet.Write(document, path, path.IsLegacy, ref formatter) is not null) x.Reply.Null();
            else x.Reply.Bulk(text.Written);
        }

        return null;
    }
}
