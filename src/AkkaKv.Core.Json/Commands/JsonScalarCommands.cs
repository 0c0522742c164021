using System.Numerics;
using AkkaKv.Core.Operations;
using AkkaKv.Lua;
using AkkaKv.Resp;

namespace AkkaKv.Core.Json;

/// <summary>Replies with the new lengths in bytes.</summary>
internal sealed class JsonStrAppend() : JsonUpdateCommand(
    540, "JSON.STRAPPEND key [path] value", "Appends a JSON string to the strings at a path.", Grows, JsonKind.String)
{
    protected override string? Check(RequestArguments arguments) => arguments.Count > 4 ? Errors.WrongNumberOfArguments(Name) : null;

    protected override int PathIndexIn(in Execution x) => x.Count > 3 ? 2 : x.Count;

    protected override string? ParseOperand(in Execution x, WorkBudget budget, out JsonLiteral operand) =>
        JsonParser.Parse(x[x.Count - 1], budget, out operand)
        ?? (operand.Node.Kind == JsonKind.String ? null : JsonErrors.Unexpected("string", operand.Node));

    protected override string? Update(in Execution x, JsonEditor editor, in JsonNode node, JsonLiteral operand, out JsonResult result)
    {
        var budget = editor.Document.Budget;
        result = default;
        if (!budget.Allocate((long)node.Text.Length + operand.Text.Length)) return null;
        byte[] text = [.. node.Text[..^1], .. operand.Text.AsSpan(1)];
        editor.Replace(node, text);
        result = new JsonResult(JsonString.ContentOf(text, budget).Length);
        return null;
    }
}

/// <summary>Replies with the new values: as integers for a JSONPath, and as text for a legacy path.</summary>
internal sealed class JsonToggle() : JsonUpdateCommand(
    541, "JSON.TOGGLE key [path]", "Inverts the booleans at a path.", Grows, JsonKind.Boolean)
{
    private static readonly byte[] True = "true"u8.ToArray();
    private static readonly byte[] False = "false"u8.ToArray();

    protected override string? Check(RequestArguments arguments) => arguments.Count > 3 ? Errors.WrongNumberOfArguments(Name) : null;

    protected override string? Update(in Execution x, JsonEditor editor, in JsonNode node, JsonLiteral operand, out JsonResult result)
    {
        var wasTrue = node.Text.SequenceEqual(True);
        editor.Replace(node, wasTrue ? False : True);
        result = new JsonResult(wasTrue ? 0 : 1);
        return null;
    }

    protected override void Reply(ref Execution x, JsonTree document, List<JsonResult> results, bool isLegacy)
    {
        if (isLegacy) x.Reply.Bulk((results[0].Integer == 1 ? True : False).AsSpan());
        else base.Reply(ref x, document, results, isLegacy);
    }
}

/// <summary>
/// Combines numbers with an operand. Two integers give an integer, and anything else a double. The reply is JSON text in RESP2, and
/// an array of numbers in RESP3.
/// </summary>
internal abstract class JsonArithmeticCommand(int code, string name, string summary)
    : JsonUpdateCommand(code, name + " key path value", summary, Grows, JsonKind.Number)
{
    protected override string? ParseOperand(in Execution x, WorkBudget budget, out JsonLiteral operand) =>
        JsonParser.Parse(x[3], budget, out operand) ?? (operand.Node.Kind == JsonKind.Number ? null : "ERR bad input number");

    protected override string? Update(in Execution x, JsonEditor editor, in JsonNode node, JsonLiteral operand, out JsonResult result)
    {
        result = default;
        var budget = editor.Document.Budget;
        budget.Visit(8 * JsonNumber.Cost);
        var isInArray = node is { Depth: > 0, Prefix.IsEmpty: true };
        if (Calculate(node.Number, operand.Node.Number, isInArray ? ulong.MaxValue : long.MaxValue) is not { } number)
            return JsonErrors.Overflow;

        using var buffer = new JsonBuffer(budget);
        number.Write(buffer);
        var text = buffer.Written.ToArray();
        editor.Replace(node, text);
        result = new JsonResult(Value: JsonNode.Of(text));
        return null;
    }

    protected override void Reply(ref Execution x, JsonTree document, List<JsonResult> results, bool isLegacy)
    {
        foreach (var isResp3 in x.Reply.PerProtocol())
        {
            if (isResp3) ReplyNumbers(x.Reply, results);
            else ReplyText(x.Reply, results, isLegacy, document.Budget);
        }
    }

    protected abstract double Combine(double left, double right);

    /// <summary>Returns the exact result, which is known to be small enough; null if it is no integer.</summary>
    protected abstract Int128? Combine(Int128 left, Int128 right);

    /// <summary>Returns null for an overflow.</summary>
    /// <param name="integerMax">The highest integer. Redis calculates with unsigned ones only in arrays.</param>
    private JsonNumber? Calculate(JsonNumber left, JsonNumber right, Int128 integerMax)
    {
        var real = Combine(left.Real, right.Real);
        if (!double.IsFinite(real)) return null;
        if (!(left.Integer <= integerMax && right.Integer <= integerMax)) return JsonNumber.Of(real);
        if (Math.Abs(real) > 2.0 * ulong.MaxValue) return null;
        if (Combine(left.Integer.Value, right.Integer.Value) is not { } exact) return JsonNumber.Of(real);
        return exact >= long.MinValue && exact <= integerMax ? JsonNumber.Of(exact) : null;
    }

    private static void ReplyNumbers(ReplyWriter reply, List<JsonResult> results)
    {
        reply.Array(results.Count);
        foreach (var result in results)
        {
            if (result.Value is { } value) JsonReplies.Number(reply, value.Number);
            else reply.Null();
        }
    }

    private static void ReplyText(ReplyWriter reply, List<JsonResult> results, bool isLegacy, WorkBudget budget)
    {
        using var text = new JsonBuffer(budget).Add(isLegacy ? [] : "["u8);
        foreach (var result in results) text.Separate().Add(result.Value is { } value ? value.Text : "null"u8);
        reply.Bulk(text.Add(isLegacy ? [] : "]"u8).Written);
    }
}

internal sealed class JsonNumIncrBy() : JsonArithmeticCommand(542, "JSON.NUMINCRBY", "Adds a number to the numbers at a path.")
{
    protected override Int128? Combine(Int128 left, Int128 right) => left + right;

    protected override double Combine(double left, double right) => left + right;
}

internal sealed class JsonNumMultBy() : JsonArithmeticCommand(543, "JSON.NUMMULTBY", "Multiplies the numbers at a path.")
{
    protected override Int128? Combine(Int128 left, Int128 right) => left * right;

    protected override double Combine(double left, double right) => left * right;
}

internal sealed class JsonNumPowBy() : JsonArithmeticCommand(544, "JSON.NUMPOWBY", "Raises the numbers at a path to a power.")
{
    /// <summary>An exponent above 127 gets here only with a base of -1, 0 or 1, for which only its parity matters.</summary>
    protected override Int128? Combine(Int128 left, Int128 right) =>
        right < 0 ? null : (Int128)BigInteger.Pow(left, (int)(right > sbyte.MaxValue ? 2 + (right % 2) : right));

    protected override double Combine(double left, double right) => PreciseMath.Power(left, right);
}
