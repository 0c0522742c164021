using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Json;

/// <summary>
/// A write that changes the matches of one kind. It replies for each match of a JSONPath, with nil for the other kinds. A legacy path
/// changes them all too, but replies only for the last.
/// </summary>
internal abstract class JsonUpdateCommand(int code, string line, string summary, CommandFlags flags, JsonKind kind)
    : JsonCommand(code, line, summary, flags)
{
    protected sealed override string? Run(ref Execution x, WorkBudget budget)
    {
        var target = x.LookupForWrite(x[1]);
        if (Open(target.Item, budget, out var document) is { } wrongType) return wrongType;
        if (document.IsEmpty) return JsonErrors.NoSuchKey;
        if (ParsePath(x, PathIndexIn(x), budget, out var path) is { } invalidPath) return invalidPath;
        if (ParseOperand(x, budget, out var operand) is { } invalid) return invalid;

        var matches = JsonPathEvaluator.Select(document, path);
        if (path.IsLegacy) matches.RemoveAll(match => match.Kind != kind);
        if (path.IsLegacy && matches.Count == 0) return JsonErrors.MissingOrNot(path, kind);

        var (editor, results) = (new JsonEditor(document), new List<JsonResult>());
        foreach (var match in matches)
        {
            if (budget.IsExhausted) return null;
            var result = default(JsonResult);

            // A repeated match gets its result from changes that are thrown away.
            var changes = editor.TryClaim(match) ? editor : new JsonEditor(document);
            if (match.Kind == kind && Update(x, changes, match, operand, out result) is { } error) return error;
            results.Add(result);
        }

        if (budget.IsExhausted) return null;
        Reply(ref x, document, path.IsLegacy ? [results[^1]] : results, path.IsLegacy);
        return Store(ref x, target, editor);
    }

    protected virtual int PathIndexIn(in Execution x) => 2;

    /// <summary>Parses the JSON among the arguments. Returns the error reply, or null.</summary>
    protected virtual string? ParseOperand(in Execution x, WorkBudget budget, out JsonLiteral operand)
    {
        operand = default;
        return null;
    }

    /// <summary>Changes one value. Returns the error reply, or null.</summary>
    protected abstract string? Update(in Execution x, JsonEditor editor, in JsonNode node, JsonLiteral operand, out JsonResult result);

    protected virtual void Reply(ref Execution x, JsonTree document, List<JsonResult> results, bool isLegacy)
    {
        if (!isLegacy) x.Reply.Array(results.Count);
        foreach (var result in results)
        {
            if (result.Integer is { } integer) x.Reply.Integer(integer);
            else if (result.Value is { } value) ReplyText(ref x, document, value);
            else x.Reply.Null();
        }
    }
}

/// <summary>What a <see cref="JsonUpdateCommand"/> replies for one match: an integer, a value as text, or nil.</summary>
internal readonly record struct JsonResult(long? Integer = null, JsonNode? Value = null);
