using System.Text;

namespace AkkaKv.Lua;

/// <summary>Splits a source into tokens. Any input yields either tokens or a syntax error.</summary>
internal ref struct Lexer
{
    private static readonly LuaTable Keywords = CreateKeywords();

    /// <summary>The bytes charged per token for the syntax tree and code made from it.</summary>
    private const int SyntaxBytes = 160;

    private readonly ReadOnlySpan<byte> _source;
    private readonly Meter _meter;
    private int _position;
    private int _line = 1;

    public Lexer(ReadOnlySpan<byte> source, string name, Meter meter)
    {
        _source = source;
        _meter = meter;
        Name = name;
    }

    /// <summary>The chunk name in error messages.</summary>
    public string Name { get; }

    private readonly int Current => Peek(0);

    public Token Next()
    {
        var begin = _position;
        SkipWhitespace();
        _meter.ChargeMemory(SyntaxBytes + _position - begin);
        begin = _position;
        var kind = (TokenKind)Current;
        switch (Current)
        {
            case -1:
                return CreateToken(TokenKind.EndOfSource, begin);
            case '"' or '\'':
                return CreateToken(TokenKind.String, begin, ReadString());
            case '[' when LongBracketLevel() is >= 0 and var level:
                return CreateToken(TokenKind.String, begin, ReadLongString(level, "unfinished long string"));
            case '[' when Peek(1) == '=':
                throw Error("invalid long string delimiter", Text(begin, begin + 2));
            case '=' or '<' or '>' or '~' when Peek(1) == '=':
                _position++;
                kind = (char)kind switch
                {
                    '=' => TokenKind.Equal,
                    '<' => TokenKind.LessOrEqual,
                    '>' => TokenKind.GreaterOrEqual,
                    _ => TokenKind.NotEqual,
                };
                break;
            case '.' when Peek(1) == '.':
                _position++;
                if (Peek(1) != '.') kind = TokenKind.Concat;
                else (_position, kind) = (_position + 1, TokenKind.Dots);
                break;
            case '.' when IsDigit(Peek(1)):
            case >= '0' and <= '9':
                return CreateToken(TokenKind.Number, begin, ReadNumber());
            case var character when IsLetter(character):
                while (IsLetter(Current) || IsDigit(Current)) _position++;
                var name = _meter.NewString(_source[begin.._position]);
                var keyword = Keywords.Get(name);
                return keyword.IsNil ? CreateToken(TokenKind.Name, begin, name) : CreateToken((TokenKind)keyword.Number, begin);
        }

        _position++;
        return CreateToken(kind, begin);
    }

    /// <summary>Creates a syntax error at a token.</summary>
    public readonly LuaException Error(string message, in Token token) => Error(message, Describe(token), token.Line);

    /// <summary>Describes a token for an error message.</summary>
    public readonly string Describe(in Token token) =>
        token.Kind is TokenKind.Name or TokenKind.String or TokenKind.Number ? Text(token.Begin, token.End) : Describe(token.Kind);

    public static string Describe(TokenKind kind) => kind switch
    {
        TokenKind.EndOfSource => "<eof>",
        TokenKind.Name => "<name>",
        TokenKind.Equal => "==",
        TokenKind.NotEqual => "~=",
        TokenKind.LessOrEqual => "<=",
        TokenKind.GreaterOrEqual => ">=",
        TokenKind.Concat => "..",
        TokenKind.Dots => "...",
        TokenKind.EndKeyword => "end",
        > TokenKind.EndOfSource => kind.ToString().ToLowerInvariant(),
        _ => (int)kind is < 32 or 127 ? $"char({(int)kind})" : ((char)kind).ToString(),
    };

    private readonly LuaException Error(string message, string near) => Error(message, near, _line);

    private readonly LuaException Error(string message, string near, int line) =>
        new((LuaValue)$"{Name}:{line}: {message} near '{near}'");

    private readonly string Text(int begin, int end)
    {
        const int LengthMax = 80;
        return Encoding.UTF8.GetString(_source[begin..Math.Min(end, Math.Min(begin + LengthMax, _source.Length))]);
    }

    private readonly Token CreateToken(TokenKind kind, int begin, LuaValue value = default) => new(kind, value, _line, begin, _position);

    private readonly int Peek(int ahead) => _position + ahead < _source.Length ? _source[_position + ahead] : -1;

    private static bool IsDigit(int character) => character is >= '0' and <= '9';

    private static bool IsLetter(int character) => character is (>= 'a' and <= 'z') or (>= 'A' and <= 'Z') or '_';

    private void SkipWhitespace()
    {
        while (true)
        {
            switch (Current)
            {
                case '\n' or '\r':
                    SkipNewline();
                    break;
                case ' ' or '\t' or '\v' or '\f':
                    _position++;
                    break;
                case '-' when Peek(1) == '-':
                    _position += 2;
                    if (Current == '[' && LongBracketLevel() is >= 0 and var level) ReadLongString(level, "unfinished long comment");
                    else while (Current is not (-1 or '\n' or '\r')) _position++;
                    break;
                default:
                    return;
            }
        }
    }

    /// <summary>Skips a line break. LF, CR, CR LF and LF CR each count as one.</summary>
    private void SkipNewline()
    {
        var first = Current;
        _position++;
        if (Current is '\n' or '\r' && Current != first) _position++;
        _line++;
    }

    /// <summary>Returns the number of equals signs in the long bracket that starts here, or -1 if none does.</summary>
    private readonly int LongBracketLevel()
    {
        var level = 0;
        while (Peek(1 + level) == '=') level++;
        return Peek(1 + level) == '[' ? level : -1;
    }

    private LuaValue ReadLongString(int level, string unfinishedMessage)
    {
        _position += level + 2;
        if (Current is '\n' or '\r') SkipNewline();
        var text = new ByteBuilder(_meter);
        while (true)
        {
            switch (Current)
            {
                case -1:
                    throw Error(unfinishedMessage, "<eof>");
                case '\n' or '\r':
                    SkipNewline();
                    text.Add((byte)'\n');
                    continue;
                case ']' when IsClosingLongBracket(level):
                    _position += level + 2;
                    return text.ToLuaString();
            }

            text.Add((byte)Current);
            _position++;
        }
    }

    private readonly bool IsClosingLongBracket(int level)
    {
        for (var i = 1; i <= level; i++)
        {
            if (Peek(i) != '=') return false;
        }

        return Peek(level + 1) == ']';
    }

    private LuaValue ReadString()
    {
        var begin = _position;
        var quote = Current;
        _position++;
        var text = new ByteBuilder(_meter);
        while (Current != quote)
        {
            switch (Current)
            {
                case -1:
                    throw Error("unfinished string", "<eof>");
                case '\n' or '\r':
                    throw Error("unfinished string", Text(begin, _position));
                case '\\':
                    _position++;
                    if (Current is '\n' or '\r')
                    {
                        SkipNewline();
                        text.Add((byte)'\n');
                    }
                    else if (Current >= 0)
                    {
                        text.Add(ReadEscape(begin));
                    }

                    break;
                default:
                    text.Add((byte)Current);
                    _position++;
                    break;
            }
        }

        _position++;
        return text.ToLuaString();
    }

    private byte ReadEscape(int begin)
    {
        var (character, escape) = (Current, _position - 1);
        if (!IsDigit(character))
        {
            _position++;
            var index = "abfnrtv".IndexOf((char)character, StringComparison.Ordinal);
            return index < 0 ? (byte)character : "\a\b\f\n\r\t\v"u8[index];
        }

        var code = 0;
        for (var i = 0; i < 3 && IsDigit(Current); i++, _position++) code = (code * 10) + Current - '0';
        return code <= byte.MaxValue ? (byte)code : throw Error("escape sequence too large", Text(begin, escape));
    }

    private LuaValue ReadNumber()
    {
        var begin = _position;
        while (IsDigit(Current) || Current == '.') _position++;
        if (Current is 'e' or 'E')
        {
            _position++;
            if (Current is '+' or '-') _position++;
        }

        while (IsDigit(Current) || IsLetter(Current)) _position++;
        return NumberText.TryParse(_source[begin.._position], out var number)
            ? number
            : throw Error("malformed number", Text(begin, _position));
    }

    private static LuaTable CreateKeywords()
    {
        var keywords = new LuaTable();
        for (var kind = TokenKind.And; kind <= TokenKind.While; kind++) keywords[Describe(kind)] = (double)(int)kind;
        keywords.MakeReadOnly();
        return keywords;
    }
}
