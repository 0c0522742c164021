using System.Text.Unicode;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Json;

/// <summary>Parses both of Redis's dialects. A legacy path is a JSONPath without <c>$</c>, and may omit its first dot.</summary>
/// <remarks>
/// <code>
/// path      = "$" step*
/// step      = ("." | "..") (name | "*" | brackets) | brackets
/// brackets  = "[" selector ("," selector)* "]"
/// selector  = string | "*" | integer | [integer] ":" [integer] [":" [integer]] | "?" or
/// or        = and ("||" and)*
/// and       = condition ("&amp;&amp;" condition)*
/// condition = "!" condition | "(" or ")" | operand [("==" | "!=" | "=~" | "&lt;=" | "&gt;=" | "&lt;" | "&gt;") operand]
/// operand   = ("@" | "$") step* | string | JSON
/// </code>
/// </remarks>
internal ref struct JsonPathParser
{
    /// <summary>The longest path. It leaves room for a name of the longest key, and for a filter that lists thousands of values.</summary>
    public const int BytesMax = 1024 * 1024;

    /// <summary>The deepest nesting of filters, parentheses and negations, which bounds the recursion of parser and evaluator.</summary>
    public const int DepthMax = 32;

    private static readonly JsonWildcard Wildcard = new();

    /// <summary>The operators, in the order of <see cref="JsonRelation"/>.</summary>
    private static readonly byte[][] Relations = [.. "== != =~ <= >= < >".Split(' ').Select(System.Text.Encoding.ASCII.GetBytes)];

    private JsonPathReader _reader;
    private int _depth;
    private long _patternLength;

    private JsonPathParser(ReadOnlySpan<byte> text, WorkBudget budget) => _reader = new JsonPathReader(text, budget);

    /// <summary>Returns the error reply, or null. The path is the root after an error, and if the budget is exhausted.</summary>
    public static string? Parse(ReadOnlySpan<byte> text, WorkBudget budget, out JsonPath path)
    {
        path = text is [(byte)'.'] ? JsonPath.LegacyRoot : JsonPath.Root;
        if (text is [(byte)'.' or (byte)'$']) return null;
        if (text.Length > BytesMax) return Errors.TooLong("path", BytesMax);
        if (!Utf8.IsValid(text)) return JsonErrors.NotUtf8;

        var parser = new JsonPathParser(text, budget);
        var isLegacy = text is not [(byte)'$', (byte)'.' or (byte)'[', ..];
        var steps = new List<JsonStep>();
        if (!isLegacy) parser._reader.Take("$"u8);
        else if (text is not [(byte)'.' or (byte)'[', ..]) steps.Add(new JsonStep(IsRecursive: false, parser.ReadAfterDot()));
        parser.ReadSteps(steps);
        if (parser._reader.Peek() >= 0) parser._reader.Expect("'.', '[', the end");
        if (parser._reader.Error is null && budget.Scan(text.Length))
            path = new JsonPath(text.ToArray(), isLegacy, steps) { PatternLength = parser._patternLength };
        return parser._reader.Error;
    }

    private List<JsonStep> ReadSteps(List<JsonStep> steps)
    {
        while (_reader.Peek() is '.' or '[')
        {
            var isRecursive = _reader.TryTake(".."u8);
            if (!isRecursive) _reader.TryTake("."u8);
            steps.Add(new JsonStep(isRecursive, ReadAfterDot()));
        }

        return steps;
    }

    private JsonSelector[] ReadAfterDot()
    {
        if (_reader.TryTake("*"u8)) return [Wildcard];
        if (!_reader.TryTake("["u8)) return [new JsonName(_reader.TakeName(isInFilter: _depth > 0))];
        List<JsonSelector> selectors = [ReadSelector()];
        while (_reader.TryTake(","u8)) selectors.Add(ReadSelector());
        _reader.Take("]"u8);
        return [.. selectors];
    }

    private JsonSelector ReadSelector()
    {
        if (_reader.Peek() is '"' or '\'') return new JsonName(_reader.TakeString());
        if (_reader.TryTake("*"u8)) return Wildcard;
        if (_reader.TryTake("?"u8)) return ReadJunction(needsAll: false);

        var start = _reader.TakeInteger();
        if (!_reader.TryTake(":"u8))
        {
            if (start is null) _reader.Expect("a string, an integer, '*', ':', '?'");
            return new JsonIndex(start ?? 0);
        }

        var end = _reader.TakeInteger();
        var step = _reader.TryTake(":"u8) ? _reader.TakeInteger() : null;
        if (step <= 0) _reader.Fail("the step of a slice must be positive");
        return new JsonSlice(start ?? 0, end ?? int.MaxValue, step ?? 1);
    }

    private JsonFilter ReadJunction(bool needsAll)
    {
        var parts = new List<JsonFilter>();
        do
        {
            parts.Add(needsAll ? ReadCondition() : ReadJunction(needsAll: true));
        }
        while (_reader.TryTake(needsAll ? "&&"u8 : "||"u8));

        return parts is [var only] ? only : new JsonJunction(needsAll, parts);
    }

    private JsonFilter ReadCondition()
    {
        if (++_depth > DepthMax) _reader.Fail($"filters can be nested {DepthMax} deep");
        JsonFilter condition;
        if (_reader.TryTake("!"u8))
        {
            condition = new JsonNegation(ReadCondition());
        }
        else if (_reader.TryTake("("u8))
        {
            condition = ReadJunction(needsAll: false);
            _reader.Take(")"u8);
        }
        else
        {
            condition = ReadComparison();
        }

        _depth--;
        return condition;
    }

    private JsonFilter ReadComparison()
    {
        var left = ReadOperand(isPattern: false);
        for (var relation = JsonRelation.Equal; (int)relation < Relations.Length; relation++)
        {
            if (_reader.TryTake(Relations[(int)relation]))
                return new JsonComparison(left, relation, ReadOperand(isPattern: relation == JsonRelation.Matches));
        }

        return new JsonExistence(left);
    }

    private JsonOperand ReadOperand(bool isPattern)
    {
        var isRelative = _reader.TryTake("@"u8);
        if (isRelative || _reader.TryTake("$"u8)) return new JsonOperand(Literal: null, isRelative, ReadSteps([]));
        if (_reader.Peek() is not ('"' or '\'')) return new JsonOperand(_reader.TakeLiteral());

        var (text, budget) = (_reader.TakeString(isPattern), _reader.Budget);
        if (!isPattern || budget.IsExhausted) return new JsonOperand(text);
        if (PatternCompiler.Compile(JsonString.ContentOf(text, budget), budget, out var pattern) is { } problem) _reader.Fail(problem);
        _patternLength += pattern?.Length ?? 0;
        return new JsonOperand(text) { Pattern = pattern };
    }
}
