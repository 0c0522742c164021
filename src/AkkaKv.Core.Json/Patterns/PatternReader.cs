using System.Globalization;
using System.Text;

namespace AkkaKv.Core.Json;

/// <summary>Takes the characters and classes of a regular expression. After a failure it is at the end, so that parsing stops.</summary>
internal ref struct PatternReader(ReadOnlySpan<byte> text)
{
    private static readonly (byte[] Name, CharacterSet Set)[] NamedClasses =
    [
        Named("alnum", "09AZaz"), Named("alpha", "AZaz"), Named("ascii", "\0\u007F"), Named("blank", "\t\t  "),
        Named("cntrl", "\0\u001F\u007F\u007F"), Named("digit", "09"), Named("graph", "!~"), Named("lower", "az"), Named("print", " ~"),
        Named("punct", "!/:@[`{~"), Named("space", "\t\r  "), Named("upper", "AZ"), Named("word", "09AZ__az"), Named("xdigit", "09AFaf"),
    ];

    private ReadOnlySpan<byte> _rest = text;

    /// <summary>What is wrong with the expression; null if nothing is.</summary>
    public string? Problem { get; private set; }

    /// <summary>The next byte; -1 at the end.</summary>
    public readonly int Next => _rest.IsEmpty ? -1 : _rest[0];

    public bool TryTake(ReadOnlySpan<byte> token)
    {
        if (!_rest.StartsWith(token)) return false;
        _rest = _rest[token.Length..];
        return true;
    }

    public int TakeCharacter()
    {
        if (_rest.IsEmpty) return Fail("it ends too early");
        Rune.DecodeFromUtf8(_rest, out var rune, out var length);
        _rest = _rest[length..];
        return rune.Value;
    }

    /// <summary>Takes a decimal number if there is one.</summary>
    public int? TakeCount()
    {
        int? count = null;
        while (Next is >= '0' and <= '9') count = (int)Math.Min(int.MaxValue, (10L * (count ?? 0)) + TakeCharacter() - '0');
        return count;
    }

    /// <summary>Takes a character, or an escape that stands for one or for a class.</summary>
    public CharacterSet TakeAtom()
    {
        if (TakeShorthand() is { } set) return set;
        var character = TakeLiteral();
        return new CharacterSet([(character, character)]);
    }

    /// <summary>Takes the members of a class and its closing bracket.</summary>
    public CharacterSet TakeClass()
    {
        const int UnmergedMax = 1024;
        var (ranges, mergeAt) = (new List<(int, int)>(), UnmergedMax);
        do
        {
            // Two bytes can add a dozen ranges, but only so many are distinct.
            if (ranges.Count > mergeAt)
            {
                ranges = [.. new CharacterSet(ranges).Ranges];
                mergeAt = (2 * ranges.Count) + UnmergedMax;
            }

            if ((TakeShorthand() ?? TakeNamedClass()) is { } set)
            {
                ranges.AddRange(set.Ranges);
                continue;
            }

            if (Next == '[' || _rest.StartsWith("&&"u8) || _rest.StartsWith("~~"u8)) Fail("nested classes are not supported");
            var first = TakeLiteral();
            var last = !_rest.StartsWith("-]"u8) && TryTake("-"u8) ? TakeLiteral() : first;
            if (last < first) Fail("a range is reversed");
            else ranges.Add((first, last));
        }
        while (Problem is null && !TryTake("]"u8));

        return new CharacterSet(ranges);
    }

    /// <summary>Records a failure, unless there has been one. Returns 0.</summary>
    public int Fail(string problem)
    {
        Problem ??= problem;
        _rest = default;
        return 0;
    }

    private static (byte[], CharacterSet) Named(string name, string bounds) =>
        (Encoding.ASCII.GetBytes($"[:{name}:]"), CharacterSet.Of(bounds));

    private CharacterSet? TakeNamedClass()
    {
        foreach (var (name, set) in NamedClasses)
        {
            if (TryTake(name)) return set;
        }

        return null;
    }

    private CharacterSet? TakeShorthand()
    {
        if (_rest is not [(byte)'\\', var letter, ..]) return null;
        var set = (letter | 0x20) switch { 'd' => CharacterSet.Digits, 's' => CharacterSet.Spaces, 'w' => CharacterSet.Words, _ => null };
        if (set is null) return null;
        _rest = _rest[2..];
        return char.IsAsciiLetterUpper((char)letter) ? set.Complement() : set;
    }

    private int TakeLiteral() => !TryTake("\\"u8) ? TakeCharacter() : TakeCharacter() switch
    {
        'a' => '\a',
        'f' => '\f',
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        'v' => '\v',
        'x' => TakeHex(digits: 2),
        'u' => TakeHex(digits: 4),
        < 0x80 and var other when char.IsAsciiLetterOrDigit((char)other) => Fail($"the escape \\{(char)other} is not supported"),
        var other => other,
    };

    private int TakeHex(int digits)
    {
        var isBraced = TryTake("{"u8);
        if (isBraced) digits = _rest.IndexOf((byte)'}');
        if (digits < 0 || digits > _rest.Length
            || !int.TryParse(_rest[..digits], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var character)
            || !Rune.IsValid(character))
        {
            return Fail("a hexadecimal escape is invalid");
        }

        _rest = _rest[(digits + (isBraced ? 1 : 0))..];
        return character;
    }
}
