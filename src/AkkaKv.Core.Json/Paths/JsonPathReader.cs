using System.Buffers;
using System.Globalization;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Json;

/// <summary>Takes the tokens of a path. After a failure it keeps its <see cref="Error"/> and is at the end, so parsing stops.</summary>
internal ref struct JsonPathReader(ReadOnlySpan<byte> text, WorkBudget budget)
{
    /// <summary>The memory of the objects that a token becomes.</summary>
    private const int TokenBytes = 64;

    private static readonly SearchValues<byte> NameEnds = EndsOfNames(""u8);
    private static readonly SearchValues<byte> NameEndsInFilter = EndsOfNames("=!<>&|"u8);
    private static readonly SearchValues<byte> ScalarCharacters = SearchValues.Create("0123456789+-.Eaeflnrstu"u8);

    private readonly ReadOnlySpan<byte> _text = text;
    private int _at;

    public string? Error { get; private set; }

    public readonly WorkBudget Budget => budget;

    /// <summary>Skips spaces, and returns the next character; -1 at the end.</summary>
    public int Peek()
    {
        while (_at < _text.Length && _text[_at] == ' ') _at++;
        return _at < _text.Length ? _text[_at] : -1;
    }

    public bool TryTake(ReadOnlySpan<byte> token)
    {
        if (Peek() != token[0] || !_text[_at..].StartsWith(token)) return false;
        Advance(token.Length);
        return true;
    }

    public void Take(ReadOnlySpan<byte> token)
    {
        if (!TryTake(token)) Expect($"'{(char)token[0]}'");
    }

    /// <summary>Takes a name without quotes, and returns it in compact text.</summary>
    public byte[] TakeName(bool isInFilter)
    {
        var length = _text[_at..].IndexOfAny(isInFilter ? NameEndsInFilter : NameEnds);
        var name = length < 0 ? _text[_at..] : _text.Slice(_at, length);
        if (name.IsEmpty) Expect("a name, '*' or '['");
        else Advance(name.Length);
        return Quote(name);
    }

    /// <summary>Takes a string in single or double quotes, and returns it in compact text.</summary>
    /// <param name="isPattern">True for a regular expression, in which only backslashes and quotes are unescaped.</param>
    public byte[] TakeString(bool isPattern = false)
    {
        var end = JsonText.EndOfString(_text, _at);
        ReadOnlySpan<byte> content = end < 0 ? [] : _text[(_at + 1)..(end - 1)];
        if (end < 0) Expect("a string with its closing quote");
        else if (!isPattern && !JsonString.TryUnescape(content, budget, out content)) Expect("a string with valid escapes");
        else Advance(end - _at);
        return Quote(isPattern ? UnescapePattern(content) : content);
    }

    /// <summary>Takes a JSON value other than a string, and returns it in compact text.</summary>
    public byte[] TakeLiteral()
    {
        var rest = _text[_at..];
        var length = rest is [(byte)'[' or (byte)'{', ..] ? JsonText.EndOfValue(rest, 0) : rest.IndexOfAnyExcept(ScalarCharacters);
        if (length < 0) length = rest.Length;
        if (JsonParser.Parse(rest[..length], budget, out var value) is null) Advance(length);
        else Expect("'@', '$', a JSON value");
        return value.Text;
    }

    /// <summary>Takes an integer if there is one. One that is out of any array's range is clamped.</summary>
    public long? TakeInteger()
    {
        var sign = Peek() == '-' ? 1 : 0;
        var rest = _text[(_at + sign)..];
        var digits = rest.IndexOfAnyExceptInRange((byte)'0', (byte)'9') is >= 0 and var end ? rest[..end] : rest;
        if (digits.IsEmpty) return null;
        Advance(sign + digits.Length);
        long magnitude = int.TryParse(digits, CultureInfo.InvariantCulture, out var number) ? number : int.MaxValue;
        return sign == 1 ? -magnitude : magnitude;
    }

    public void Expect(string tokens) => Fail($"expected one of the following: {tokens}");

    public void Fail(string problem)
    {
        Error ??= $"ERR Error occurred on position {_at + 1} of the path, {problem}";
        _at = _text.Length;
    }

    private static SearchValues<byte> EndsOfNames(ReadOnlySpan<byte> more) =>
        SearchValues.Create([.. Enumerable.Range(0, ' ' + 1).Select(static blank => (byte)blank), .. ".[]()*,?'\""u8, .. more]);

    private static ReadOnlySpan<byte> UnescapePattern(ReadOnlySpan<byte> text)
    {
        var (content, length) = (new byte[text.Length], 0);
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i..] is [(byte)'\\', (byte)'\\' or (byte)'"' or (byte)'\'', ..]) i++;
            content[length++] = text[i];
        }

        return content.AsSpan(0, length);
    }

    private readonly byte[] Quote(ReadOnlySpan<byte> content)
    {
        if (!JsonString.NeedsEscapes(content)) return [(byte)'"', .. content, (byte)'"'];
        using var quoted = new JsonBuffer(budget);
        JsonString.Write(content, quoted);
        return quoted.Written.ToArray();
    }

    private void Advance(int length) => _at = budget.Allocate(TokenBytes + length) && budget.Visit(4) ? _at + length : _text.Length;
}
