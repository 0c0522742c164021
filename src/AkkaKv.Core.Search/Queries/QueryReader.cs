using System.Buffers;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search;

/// <summary>
/// Takes the tokens of a query. After a failure it keeps its <see cref="Error"/> and is at the end, so parsing stops. A parameter is
/// returned as the value of a token, and never becomes part of the text.
/// </summary>
internal ref struct QueryReader(ReadOnlySpan<byte> text, QueryOptions options, TextRules rules, WorkBudget budget)
{
    /// <summary>The most words, tags and field names of a query.</summary>
    public const int TermsMax = 100_000;

    /// <summary>The cost of a token, in elements, and the memory of what it becomes.</summary>
    private const int TokenCost = 8;
    private const int TokenBytes = 64;

    /// <summary>The characters that mean something between words. Like Redis, the reader skips all other punctuation.</summary>
    private static readonly SearchValues<byte> Operators = SearchValues.Create("@()[]{}|-~\"*%$:;"u8);

    private static readonly SearchValues<byte> ValueEnds = SearchValues.Create(" \t\r\n,;()[]{}|"u8);

    /// <summary>The characters that begin a clause, a parameter or an arrow, and that no number has.</summary>
    private static readonly SearchValues<byte> NumberEnds = SearchValues.Create("=@~\"'*%$"u8);

    private readonly ReadOnlySpan<byte> _text = text;
    private readonly int _lastQuote = text.LastIndexOf((byte)'\'');
    private int _terms;

    public string? Error { get; private set; }

    public readonly WorkBudget Budget => budget;

    public readonly Features Features => options.Context.Features;

    /// <summary>Their spaces end a token. Their punctuation may be part of a name, so a word is split only once it is taken.</summary>
    public readonly TextRules Rules => rules;

    public readonly int Dialect => options.Dialect;

    /// <summary>The offset of the next character.</summary>
    public int At { get; private set; }

    /// <summary>The text from the next character on.</summary>
    public readonly ReadOnlySpan<byte> Rest => _text[At..];

    /// <summary>True at a double quote. From dialect 2 on, also at a single quote that is closed, and does not follow a letter.</summary>
    public readonly bool IsAtQuote => Rest.StartsWith((byte)'"')
        || (Rest.StartsWith((byte)'\'') && options.Dialect > 1 && At < _lastQuote && (At == 0 || !Words.IsLetter(_text[At - 1])));

    private readonly bool IsAtToken =>
        (Words.IsLetter(_text[At]) && SpaceLength == 0) || Operators.Contains(_text[At])
        || Rest is [(byte)'\\', _, ..] or [(byte)'=', (byte)'>', ..] || IsAtQuote;

    /// <summary>The length of a space outside ASCII that follows at once; 0 if none does.</summary>
    private readonly int SpaceLength => Separators.SpaceLengthAt(Rest, rules);

    /// <summary>Returns the length of the word or name at the start of a text, with its escapes.</summary>
    public readonly int WordLengthAt(ReadOnlySpan<byte> rest) => Words.LengthAt(rest, rules, isToken: true);

    /// <summary>Skips to the next word or operator, and returns its first character; -1 at the end.</summary>
    public int Peek()
    {
        while (At < _text.Length && !IsAtToken) At += Math.Max(1, SpaceLength);
        return At < _text.Length ? _text[At] : -1;
    }

    /// <summary>Skips white space and commas only, and returns the next character; -1 at the end.</summary>
    public int PeekValue()
    {
        while (Rest is [<= (byte)' ' or (byte)',', ..] || SpaceLength > 0) At += Math.Max(1, SpaceLength);
        return At < _text.Length ? _text[At] : -1;
    }

    public void SkipSpace()
    {
        while (Rest is [<= (byte)' ', ..]) At++;
    }

    /// <summary>Takes an operator that follows after anything that <see cref="Peek"/> skips.</summary>
    public bool TryTake(ReadOnlySpan<byte> token) => Peek() == token[0] && TryTakeAdjacent(token);

    /// <summary>Takes an operator that follows at once.</summary>
    public bool TryTakeAdjacent(ReadOnlySpan<byte> token)
    {
        if (!Rest.StartsWith(token)) return false;
        Take(token.Length);
        return true;
    }

    public void Expect(ReadOnlySpan<byte> token)
    {
        if (!TryTake(token)) Fail($"expected '{BoundedText.Quote(token)}'");
    }

    /// <summary>Takes a word in any letter case.</summary>
    public bool TryTakeKeyword(ReadOnlySpan<byte> keyword)
    {
        if (PeekValue() < 0 || !System.Text.Ascii.EqualsIgnoreCase(Rest[..WordLengthAt(Rest)], keyword)) return false;
        Take(keyword.Length);
        return true;
    }

    /// <summary>Takes the word that follows at once, and removes its escapes.</summary>
    /// <param name="what">What the error calls the word if there is none.</param>
    public ReadOnlySpan<byte> TakeWord(string what)
    {
        var word = Take(WordLengthAt(Rest));
        if (word.IsEmpty) Fail($"expected {what}");
        return Words.Unescape(word);
    }

    /// <summary>Takes the <c>$name</c> that follows at once, and returns the parameter's value.</summary>
    public ReadOnlySpan<byte> TakeParameter()
    {
        var start = At;
        if (!TryTakeAdjacent("$"u8)) Fail("expected a parameter, such as $name");
        var name = TakeWord("the name of a parameter");
        if (FindParameter(name) is { } value) return value;
        FailAt(start, $"No such parameter `{BoundedText.Quote(name)}`", "pass it with PARAMS");
        return [];
    }

    /// <summary>Returns the value of a parameter, and charges for its use; null if there is no such parameter.</summary>
    public readonly byte[]? FindParameter(scoped ReadOnlySpan<byte> name)
    {
        if (!options.Parameters.TryGetValue(BoundedText.KeyOf(name), out var value)) return null;
        return budget.Visit(value.Length) && budget.Allocate(2L * value.Length) ? value : [];
    }

    /// <summary>Takes a parameter, or the characters up to the next space or bracket.</summary>
    public ReadOnlySpan<byte> TakeValue() =>
        PeekValue() == '$' ? TakeParameter() : Take(Rest.IndexOfAny(ValueEnds) is >= 0 and var length ? length : Rest.Length);

    /// <summary>Takes a number or a parameter that holds one. A parameter may have a sign before it.</summary>
    public double TakeNumber()
    {
        var (sign, start) = (PeekValue(), At);
        var isSigned = Rest is [(byte)'-' or (byte)'+', (byte)'$', ..] && !Take(1).IsEmpty;
        var value = Features.HasCorrectedQueries && PeekValue() != '$' ? Take(NumberLength()) : TakeValue();
        if (!FloatText.TryParse(value, out var number)) FailAt(start, "Syntax error", "expected a number");
        return isSigned && sign == '-' ? -number : number;
    }

    /// <summary>Takes the text between the quote that follows at once and the next one, with its escapes.</summary>
    public ReadOnlySpan<byte> TakeQuoted()
    {
        var end = Json.JsonText.EndOfString(_text, At);
        if (end < 0) Fail("the quote is not closed");
        return end < 0 ? [] : Take(end - At)[1..^1];
    }

    public ReadOnlySpan<byte> Take(int length)
    {
        var token = Rest[..length];
        At = budget.Visit(TokenCost) && budget.Allocate(TokenBytes + (2L * length)) ? At + length : _text.Length;
        return token;
    }

    public void CountTerm()
    {
        if (++_terms > TermsMax) Fail($"a query can have {TermsMax} terms");
    }

    public void Fail(string problem) => FailAt(At, "Syntax error", problem);

    /// <param name="kind">The start of the error, which clients recognize.</param>
    public void FailAt(int offset, string kind, string problem)
    {
        const int NearBytesMax = 24;

        var near = _text[offset..][..Math.Min(_text.Length - offset, NearBytesMax)];
        Error ??= $"{kind} at offset {offset} near {(near.IsEmpty ? "the end" : BoundedText.Quote(near))}: {problem}";
        At = _text.Length;
    }

    /// <summary>A minus before a digit does not end a number. It belongs to an exponent, or to a date, which deserves an error.</summary>
    private readonly int NumberLength()
    {
        var rest = Rest;
        for (var at = 0; at < rest.Length; at++)
        {
            var isNegation = at > 0 && rest[at..] is [(byte)'-', < (byte)'0' or > (byte)'9', ..];
            var isSpace = Separators.SpaceLengthAt(rest[at..], rules) > 0;
            if (isNegation || isSpace || ValueEnds.Contains(rest[at]) || NumberEnds.Contains(rest[at])) return at;
        }

        return rest.Length;
    }
}
