using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Json;

/// <summary>Replies with the number of values that were removed, without those inside another. An emptied document is deleted.</summary>
internal abstract class JsonDeleteCommand(int code, string name, string summary)
    : JsonCommand(code, name + " key [path]", summary, CommandFlags.Write)
{
    private protected override string EventName => "json.del";

    protected override string? Run(ref Execution x, WorkBudget budget)
    {
        var target = x.LookupForWrite(x[1]);
        if (Open(target.Item, budget, out var document) is { } wrongType) return wrongType;
        if (x.Count > 3) return Errors.WrongNumberOfArguments(Name);
        if (ParsePath(x, 2, budget, out var path) is { } invalid) return invalid;

        var matches = document.IsEmpty ? [] : JsonPathEvaluator.Select(document, path);
        var (count, next) = (Math.Min(1, matches.Count), document with { Elements = default });
        if (matches is [{ Depth: > 0 }, ..])
        {
            var editor = new JsonEditor(document);
            foreach (var match in matches)
            {
                if (editor.TryClaim(match)) editor.Remove(match);
            }

            if (Apply(x, editor, out next) is { } error) return error;
            count = editor.ChangedCount;
            if (!next.ChildrenOf(next.Root).MoveNext()) next = next with { Elements = default };
        }

        x.Reply.Integer(count);
        if (count > 0) Store(ref x, target, next);
        return null;
    }
}

internal sealed class JsonDel() : JsonDeleteCommand(525, "JSON.DEL", "Deletes the values at a path.");

internal sealed class JsonForget() : JsonDeleteCommand(526, "JSON.FORGET", "Deletes the values at a path, like JSON.DEL.");

/// <summary>Replies with the number of values that were not already empty or 0.</summary>
internal sealed class JsonClear() : JsonCommand(
    527, "JSON.CLEAR key [path]", "Empties the arrays and objects at a path, and sets the numbers to 0.", CommandFlags.Write)
{
    private static readonly byte[] EmptyArray = "[]"u8.ToArray();
    private static readonly byte[] EmptyObject = "{}"u8.ToArray();
    private static readonly byte[] Zero = "0"u8.ToArray();

    protected override string? Run(ref Execution x, WorkBudget budget)
    {
        var target = x.LookupForWrite(x[1]);
        if (Open(target.Item, budget, out var document) is { } wrongType) return wrongType;
        if (document.IsEmpty) return JsonErrors.NoSuchKey;
        if (x.Count > 3) return Errors.WrongNumberOfArguments(Name);
        if (ParsePath(x, 2, budget, out var path) is { } invalid) return invalid;

        var editor = new JsonEditor(document);
        foreach (var match in JsonPathEvaluator.Select(document, path))
        {
            if (editor.TryClaim(match) && (match.Kind == JsonKind.Number ? match.Number.Real != 0 : document.ChildrenOf(match).MoveNext()))
                editor.Replace(match, match.Kind switch { JsonKind.Array => EmptyArray, JsonKind.Object => EmptyObject, _ => Zero });
        }

        var error = Store(ref x, target, editor);
        x.Reply.Integer(editor.ChangedCount);
        return error;
    }
}
