using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Json;

/// <summary>Inserts values into arrays, and replies with their new lengths.</summary>
/// <param name="firstValue">The index of the first value among the arguments.</param>
internal abstract class JsonInsertCommand(int code, string line, string summary, int firstValue)
    : JsonUpdateCommand(code, line, summary, Grows, JsonKind.Array)
{
    protected override string? ParseOperand(in Execution x, WorkBudget budget, out JsonLiteral operand)
    {
        using var array = new JsonBuffer(budget).Add('[');
        operand = default;
        var depth = 0;
        for (var i = firstValue; i < x.Count && budget.Visit(JsonTree.LookupCost); i++)
        {
            if (JsonParser.Parse(x[i], budget, out var value) is { } error) return error;
            array.Separate().Add(value.Text);
            depth = Math.Max(depth, value.Depth);
        }

        operand = new JsonLiteral(array.Add(']').Written.ToArray(), depth + 1);
        return null;
    }

    protected override string? Update(in Execution x, JsonEditor editor, in JsonNode node, JsonLiteral operand, out JsonResult result)
    {
        var count = editor.Document.CountOf(node);
        var index = IndexIn(x, count);
        result = new JsonResult(count + x.Count - firstValue);
        if (index < 0 || index > count) return "ERR index out of bounds";
        editor.Insert(node, index == count ? -1 : index, operand.Text);
        return operand.CheckDepth(node.Depth);
    }

    protected abstract long IndexIn(in Execution x, long count);
}

internal sealed class JsonArrAppend() : JsonInsertCommand(
    536, "JSON.ARRAPPEND key path value [value ...]", "Appends values to the arrays at a path.", firstValue: 3)
{
    protected override long IndexIn(in Execution x, long count) => count;
}

internal sealed class JsonArrInsert() : JsonInsertCommand(
    537, "JSON.ARRINSERT key path index value [value ...]", "Inserts values into the arrays at a path.", firstValue: 4)
{
    protected override string? Check(RequestArguments arguments) => JsonIndexes.Check(arguments, 3, 4);

    protected override long IndexIn(in Execution x, long count) => x.Integer(3) is < 0 and var index ? count + index : x.Integer(3);
}

/// <summary>Replies with nil for an empty array. An index out of range stands for the nearest end.</summary>
internal sealed class JsonArrPop() : JsonUpdateCommand(
    538, "JSON.ARRPOP key [path [index]]", "Removes and returns an element of the arrays at a path; the last by default.",
    CommandFlags.Write, JsonKind.Array)
{
    protected override string? Check(RequestArguments arguments) =>
        arguments.Count > 4 ? Errors.WrongNumberOfArguments(Name) : JsonIndexes.Check(arguments, 3, arguments.Count);

    protected override string? Update(in Execution x, JsonEditor editor, in JsonNode node, JsonLiteral operand, out JsonResult result)
    {
        var index = JsonIndexes.Nearest(x.Count > 3 ? x.Integer(3) : -1, editor.Document.CountOf(node));
        result = new JsonResult(Value: editor.Document.FindElement(node, index));
        if (result.Value is { } element) editor.Remove(element);
        return null;
    }
}

/// <summary>Replies with the new lengths. Both indexes are inclusive.</summary>
internal sealed class JsonArrTrim() : JsonUpdateCommand(
    539, "JSON.ARRTRIM key path start stop", "Trims the arrays at a path to a range of indexes.", CommandFlags.Write, JsonKind.Array)
{
    protected override string? Check(RequestArguments arguments) => JsonIndexes.Check(arguments, 3, 5);

    protected override string? Update(in Execution x, JsonEditor editor, in JsonNode node, JsonLiteral operand, out JsonResult result)
    {
        var count = editor.Document.CountOf(node);
        var start = x.Integer(3) >= count ? count : JsonIndexes.Nearest(x.Integer(3), count);
        var end = Math.Min(count, JsonIndexes.Nearest(x.Integer(4), count) + 1);
        if (start >= end) start = end = 0;
        editor.RemoveRange(node, 0, start);
        editor.RemoveRange(node, end, count);
        result = new JsonResult(end - start);
        return null;
    }
}
