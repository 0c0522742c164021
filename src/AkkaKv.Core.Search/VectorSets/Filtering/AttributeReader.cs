using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search.VectorSets.Filtering;

/// <summary>
/// Finds a member of the JSON object in the attributes. Like Redis, it reads only as far as that member, and checks little of what it
/// skips, so attributes that are not valid JSON may still match.
/// </summary>
/// <param name="at">The offset at which reading begins.</param>
internal ref struct AttributeReader(ReadOnlySpan<byte> attributes, UnescapeBuffer strings, WorkBudget budget, int at = 0)
{
    /// <summary>Reading attributes takes one element of work for this many bytes.</summary>
    private const int BytesPerElement = 8;

    /// <summary>The cost of reading a number or copying a string, in elements.</summary>
    private const int ValueWork = 4;

    private readonly ReadOnlySpan<byte> _text = attributes;

    /// <summary>Returns the length of the string at the start of a text, with both its quotes; -1 if it does not end.</summary>
    public static int LengthOfString(ReadOnlySpan<byte> text)
    {
        for (var i = 1; i < text.Length; i++)
        {
            if (text[i] == text[0]) return i + 1;
            if (text[i] == '\\') i++;
        }

        return -1;
    }

    /// <summary>Returns the value of the first member with a name; null if there is none, or if it is an object or invalid.</summary>
    public FilterValue? Find(ReadOnlySpan<byte> name) => Charged(start: at, ReadMember(name));

    /// <summary>Reads the next item of an array, from its start or after an item. Returns null at the end, or if it is invalid.</summary>
    public FilterValue? ReadItem() => Charged(start: at, TryTake('[') || TryTake(',') ? ReadValue() : null);

    /// <summary>Charges for the bytes that were read to get a value.</summary>
    private readonly FilterValue? Charged(int start, FilterValue? value) => budget.Visit((at - start) / BytesPerElement) ? value : null;

    private FilterValue? ReadMember(ReadOnlySpan<byte> name)
    {
        if (!TryTake('{')) return null;
        while (Peek() == '"' && Skip() is [_, .. var candidate, _] && TryTake(':'))
        {
            if (candidate.SequenceEqual(name)) return Peek() == '[' ? ReadArray() : ReadValue();
            if (Skip().IsEmpty || !TryTake(',')) break;
        }

        return null;
    }

    private FilterValue? ReadArray()
    {
        var (start, isValid) = (at++, true);
        if (Peek() != ']')
        {
            do isValid = ReadValue() is not null;
            while (isValid && TryTake(','));
        }

        return isValid && TryTake(']') ? new FilterValue(FilterValueKind.Array, Start: start) : null;
    }

    /// <summary>The contents of a nested array are not read, because no operator looks into it.</summary>
    private FilterValue? ReadValue()
    {
        var text = Skip();
        if (text.IsEmpty || !budget.Visit(ValueWork)) return null;
        return (char)text[0] switch
        {
            '"' when text.Contains((byte)'\\') => strings.Unescape(_text, at - text.Length + 1, text.Length - 2),
            '"' => new FilterValue(FilterValueKind.Text, Start: at - text.Length + 1, Length: text.Length - 2),
            '[' => new FilterValue(FilterValueKind.Array, Start: at - text.Length),
            't' or 'f' => FilterValue.Of(text[0] == 't'),
            'n' => new FilterValue(FilterValueKind.Null),
            '{' or '.' => null,
            _ => budget.Visit(FloatText.CostOf(text)) && FloatText.TryParseBound(text, out var number) ? FilterValue.Of(number) : null,
        };
    }

    /// <summary>Skips a value, and returns its text; nothing if there is none.</summary>
    private ReadOnlySpan<byte> Skip()
    {
        var first = Peek();
        var rest = _text[at..];
        var length = first switch
        {
            '"' => LengthOfString(rest),
            '[' or '{' => LengthOfContainer(rest),
            't' => LengthOfWord(rest, "true"u8),
            'f' => LengthOfWord(rest, "false"u8),
            'n' => LengthOfWord(rest, "null"u8),
            _ => rest.Length - rest.TrimStart("0123456789+-.eE"u8).Length,
        };

        // The search for an end that is missing has read everything.
        at += length < 0 ? rest.Length : length;
        return rest[..Math.Max(0, length)];
    }

    private static int LengthOfWord(ReadOnlySpan<byte> text, ReadOnlySpan<byte> word) =>
        text.StartsWith(word) && (text.Length == word.Length || ",]} \t\r\n"u8.Contains(text[word.Length])) ? word.Length : -1;

    private static int LengthOfContainer(ReadOnlySpan<byte> text)
    {
        var (close, depth) = (text[0] == '[' ? ']' : '}', 0);
        for (var i = 0; i < text.Length; i++)
        {
            depth += text[i] == text[0] ? 1 : text[i] == close ? -1 : 0;
            if (depth == 0) return i + 1;
            if (text[i] != '"') continue;
            var length = LengthOfString(text[i..]);
            if (length < 0) break;
            i += length - 1;
        }

        return -1;
    }

    /// <summary>Skips whitespace, and returns the next character; 0 at the end.</summary>
    private char Peek()
    {
        while (at < _text.Length && _text[at] is (byte)' ' or (>= (byte)'\t' and <= (byte)'\r')) at++;
        return at < _text.Length ? (char)_text[at] : '\0';
    }

    private bool TryTake(char expected)
    {
        if (Peek() != expected) return false;
        at++;
        return true;
    }
}
