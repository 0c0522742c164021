using System.IO.Hashing;
using System.Text.Json;
using System.Text.Unicode;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Json;

/// <summary>A value in compact text that belongs to no document.</summary>
/// <param name="Depth">The nesting of its arrays and objects; 0 for a scalar.</param>
internal readonly record struct JsonLiteral(byte[] Text, int Depth)
{
    public JsonNode Node => JsonNode.Of(Text);

    /// <summary>Returns the error if the value would be nested too deeply inside this many containers; otherwise null.</summary>
    public string? CheckDepth(int containers) => containers + Depth > JsonText.DepthMax ? JsonErrors.TooDeep : null;
}

/// <summary>Validates JSON, and turns it into compact text (see <see cref="JsonText"/>). Unchanged runs are copied whole.</summary>
internal ref struct JsonParser
{
    /// <summary>The costs of a token and of an exception, in visited elements.</summary>
    private const int TokenCost = 2;
    private const int ErrorCost = 2_000;

    /// <summary>The longest input that the reader may quote in an exception, see <see cref="IsMisspelledLiteral"/>.</summary>
    private const int QuotableBytesMax = 64 * 1024;

    private readonly ReadOnlySpan<byte> _input;
    private readonly WorkBudget _budget;
    private readonly JsonBuffer _output;

    /// <summary>True for text from a snapshot. Its numbers stay, so that loading does not depend on how the runtime rounds.</summary>
    private readonly bool _isStored;

    /// <summary>The hashes of the names so far, each combined with the offset of its object.</summary>
    private readonly Span<ulong> _names;
    private int _nameCount;

    /// <summary>The start of the input that has not been copied yet, and the end of the last token.</summary>
    private int _run;
    private int _end;
    private int _depth;

    private JsonParser(ReadOnlySpan<byte> input, WorkBudget budget, JsonBuffer output, Span<ulong> names, bool isStored)
    {
        _input = input;
        _names = names;
        _budget = budget;
        _output = output;
        _isStored = isStored;
    }

    /// <summary>Returns the error reply, or null. The text is <c>null</c> after an error, and if the budget is exhausted.</summary>
    public static string? Parse(ReadOnlySpan<byte> input, WorkBudget budget, out JsonLiteral value)
    {
        value = new JsonLiteral("null"u8.ToArray(), 0);
        if (!budget.Scan(input.Length)) return null;
        var namesMax = input.Count((byte)':');
        if (!budget.Allocate((long)namesMax * sizeof(ulong))) return null;

        using var output = new JsonBuffer(budget);
        var names = ScratchPool.Rent<ulong>(namesMax);
        var parser = new JsonParser(input, budget, output, names, isStored: false);
        var error = parser.Read();
        if (error is null && !budget.IsExhausted && parser.Complete() is var text && !budget.IsExhausted) value = new(text, parser._depth);
        ScratchPool.Return(names);
        return error;
    }

    /// <summary>Returns true for compact text.</summary>
    public static bool IsCompact(ReadOnlySpan<byte> text)
    {
        var budget = WorkBudget.Unlimited();
        using var output = new JsonBuffer(budget);
        var parser = new JsonParser(text, budget, output, names: [], isStored: true);
        if (parser.Read() is not null) return false;
        return output.Written.SequenceEqual(text[..parser._run]) && parser._end == text.Length;
    }

    private string? Read()
    {
        if (!Utf8.IsValid(_input)) return JsonErrors.NotUtf8;
        var reader = new Utf8JsonReader(_input, new JsonReaderOptions { MaxDepth = JsonText.DepthMax + 1 });
        Span<int> containers = stackalloc int[JsonText.DepthMax];
        try
        {
            while (_budget.Visit(TokenCost))
            {
                if (_input.Length > QuotableBytesMax && IsMisspelledLiteral(_input[(int)reader.BytesConsumed..])) return Malformed();
                if (!reader.Read()) break;
                if (Take(ref reader, containers) is { } error) return error;
            }

            return null;
        }
        catch (JsonException)
        {
            return Malformed(); // The exception's text and position may change with the runtime, and the reply must not.
        }
    }

    private string Malformed()
    {
        _budget.Visit(ErrorCost);
        return Invalid("expected valid JSON", _end);
    }

    /// <summary>
    /// Returns true if the next token only begins like true, false or null. The reader would copy all remaining input into the message of
    /// its exception, several times and in UTF-16.
    /// </summary>
    private static bool IsMisspelledLiteral(ReadOnlySpan<byte> rest)
    {
        while (rest is [(byte)',' or (byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n', .. var after]) rest = after;
        return rest is [(byte)'t' or (byte)'f' or (byte)'n', ..]
            && !rest.StartsWith("true"u8) && !rest.StartsWith("false"u8) && !rest.StartsWith("null"u8);
    }

    /// <param name="containers">The offsets of the open containers.</param>
    private string? Take(scoped ref Utf8JsonReader reader, scoped Span<int> containers)
    {
        var start = (int)reader.TokenStartIndex;
        if (start > _end + 1 || (start > _end && _input[_end] <= ' ')) DropWhiteSpace(start);
        _end = start + reader.ValueSpan.Length;
        switch (reader.TokenType)
        {
            case JsonTokenType.StartArray or JsonTokenType.StartObject:
                if (reader.CurrentDepth == JsonText.DepthMax) return JsonErrors.TooDeep;
                containers[reader.CurrentDepth] = start;
                _depth = Math.Max(_depth, reader.CurrentDepth + 1);
                return null;
            case JsonTokenType.Number:
                return JsonNumber.IsKnownCompact(reader.ValueSpan) ? null : TakeNumber(start);
            case JsonTokenType.String or JsonTokenType.PropertyName:
                _end += 2;
                var content = reader.ValueSpan;
                if (reader.ValueIsEscaped)
                {
                    if (!JsonString.TryUnescape(content, _budget, out content)) return Invalid("lone surrogate in hex escape", start);
                    CopyRun(start, _end);
                    JsonString.Write(content, _output);
                }

                if (reader.TokenType == JsonTokenType.PropertyName && !_isStored)
                    _names[_nameCount++] = XxHash3.HashToUInt64(content) + (ulong)containers[reader.CurrentDepth - 1];
                return null;
            default:
                return null;
        }
    }

    private string? TakeNumber(int start)
    {
        _budget.Visit(ShortestDecimal.Cost);
        if (ShortestDecimal.Matches(_input[start.._end])) return null;
        _budget.Visit(2 * JsonNumber.Cost);
        var number = JsonNumber.Parse(_input[start.._end]);
        if (!double.IsFinite(number.Real)) return Invalid("number out of range", start);
        if (_isStored) return null;
        CopyRun(start, _end);
        number.Write(_output);
        return null;
    }

    private void DropWhiteSpace(int start)
    {
        var gap = _input[_end..start];
        CopyRun(_end, start);
        if (gap.IndexOfAny((byte)',', (byte)':') is >= 0 and var separator) _output.Add(gap.Slice(separator, 1));
    }

    /// <summary>Copies the input up to an offset, and begins the next run at a later one.</summary>
    private void CopyRun(int end, int next)
    {
        _output.Add(_input[_run..end]);
        _run = next;
    }

    private readonly byte[] Complete()
    {
        var text = _run == 0 ? _input[.._end] : _output.Add(_input[_run.._end]).Written;
        if (!_budget.Allocate(text.Length) || !_budget.Visit(4L * _nameCount)) return [];
        var names = _names[.._nameCount];
        names.Sort();
        for (var i = 1; i < names.Length; i++)
        {
            if (names[i] == names[i - 1]) return RepeatedNames.Remove(text.ToArray(), _budget);
        }

        return text.ToArray();
    }

    private readonly string Invalid(string problem, int offset)
    {
        var before = _input[..offset];
        return $"ERR {problem} at line {before.Count((byte)'\n') + 1} column {offset - before.LastIndexOf((byte)'\n')}";
    }
}
