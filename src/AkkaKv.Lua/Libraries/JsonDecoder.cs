using System.Buffers.Text;
using System.Text;

namespace AkkaKv.Lua;

/// <summary>Decodes JSON. Enclosing arrays and objects are held on an explicit stack, so nesting does not use the thread's stack.</summary>
internal ref struct JsonDecoder
{
    private const int ContainerBytes = 48;

    private readonly ReadOnlySpan<byte> _text;
    private readonly Meter _meter;
    private readonly JsonSettings _settings;
    private readonly Stack<Container> _containers = new();
    private int _position;

    /// <summary>The offset of the last token.</summary>
    private int _begin;

    private JsonDecoder(ReadOnlySpan<byte> text, Meter meter, JsonSettings settings)
    {
        _text = text;
        _meter = meter;
        _settings = settings;
    }

    private enum Token
    {
        ObjectBegin,
        ObjectEnd,
        ArrayBegin,
        ArrayEnd,
        Colon,
        Comma,
        End,
        String,
        Number,
        Boolean,
        Null,
    }

    /// <summary>An array or object that is being decoded.</summary>
    /// <param name="Table">The table that receives the elements.</param>
    /// <param name="Key">The key of the next value.</param>
    /// <param name="IsArray">Whether the keys are consecutive integers.</param>
    private readonly record struct Container(LuaTable Table, LuaValue Key, bool IsArray);

    public static void Decode(ref LuaCall call)
    {
        if (call.Count != 1) throw call.Wrong(0, "expected 1 argument");
        var text = call.String(0).Span;
        if (text.Length >= 2 && (text[0] == 0 || text[1] == 0)) throw new LuaException("JSON parser does not support UTF-16 or UTF-32");
        call.Return(new JsonDecoder(text, call.Meter, call.Json).Read());
    }

    private LuaValue Read()
    {
        while (true)
        {
            var token = Next(out var value);
            if (token is Token.ObjectBegin or Token.ArrayBegin)
            {
                if (!TryBegin(token, out value)) continue;
            }
            else if (token < Token.String)
            {
                throw Unexpected("value", token);
            }

            if (TryFinish(ref value)) return value;
        }
    }

    /// <summary>Opens an array or object. Returns true if it is empty and therefore already complete.</summary>
    private bool TryBegin(Token token, out LuaValue value)
    {
        if (_containers.Count >= _settings.DecodeDepth)
            throw new LuaException($"Found too many nested data structures ({_containers.Count + 1}) at character {_begin + 1}");
        _meter.ChargeMemory(ContainerBytes);
        var table = new LuaTable(_meter, 0, 0);
        value = table;
        if (token == Token.ArrayBegin)
        {
            SkipWhitespace();
            if (_position < _text.Length && _text[_position] == ']')
            {
                _position++;
                return true;
            }

            _containers.Push(new Container(table, 1, true));
            return false;
        }

        var first = Next(out var key);
        if (first == Token.ObjectEnd) return true;
        _containers.Push(new Container(table, ReadKey(first, key), false));
        return false;
    }

    /// <summary>
    /// Stores a complete value in its parent and closes any containers that end there. Returns true at the end of the input.
    /// </summary>
    private bool TryFinish(ref LuaValue value)
    {
        while (_containers.TryPop(out var container))
        {
            container.Table.Set(container.Key, value);
            var token = Next(out _);
            if (token == Token.Comma)
            {
                _containers.Push(container with { Key = container.IsArray ? container.Key.Number + 1 : ReadKey(Next(out var key), key) });
                return false;
            }

            if (token != (container.IsArray ? Token.ArrayEnd : Token.ObjectEnd))
                throw Unexpected(container.IsArray ? "comma or array end" : "comma or object end", token);
            value = container.Table;
        }

        var end = Next(out _);
        return end == Token.End ? true : throw Unexpected("the end", end);
    }

    private LuaValue ReadKey(Token token, in LuaValue key)
    {
        if (token != Token.String) throw Unexpected("object key string", token);
        var colon = Next(out _);
        return colon == Token.Colon ? key : throw Unexpected("colon", colon);
    }

    private readonly LuaException Unexpected(string expected, Token token)
    {
        var name = token switch
        {
            Token.ObjectBegin => "T_OBJ_BEGIN",
            Token.ObjectEnd => "T_OBJ_END",
            Token.ArrayBegin => "T_ARR_BEGIN",
            Token.ArrayEnd => "T_ARR_END",
            _ => $"T_{token.ToString().ToUpperInvariant()}",
        };
        return Invalid(name, _begin, expected);
    }

    private static LuaException Invalid(string found, int position, string expected = "value") =>
        new($"Expected {expected} but found {found} at character {position + 1}");

    private void SkipWhitespace()
    {
        while (_position < _text.Length && _text[_position] is (byte)' ' or (byte)'\t' or (byte)'\n' or (byte)'\r') _position++;
    }

    private Token Next(out LuaValue value)
    {
        value = default;
        SkipWhitespace();
        _meter.Charge(1 + ((_position - _begin) / 8));
        _begin = _position;
        if (_position == _text.Length) return Token.End;
        var remaining = _text[_position..];
        var punctuation = "{}[]:,"u8.IndexOf(remaining[0]);
        if (punctuation >= 0)
        {
            _position++;
            return (Token)punctuation;
        }

        if (remaining[0] == '"')
        {
            value = ReadString();
            return Token.String;
        }

        if (TryReadLiteral("true"u8) || TryReadLiteral("false"u8))
        {
            value = remaining[0] == 't';
            return Token.Boolean;
        }

        if (TryReadLiteral("null"u8))
        {
            value = JsonLibrary.Null;
            return Token.Null;
        }

        return ReadNumber(remaining, out value);
    }

    private bool TryReadLiteral(ReadOnlySpan<byte> literal)
    {
        if (!_text[_position..].StartsWith(literal)) return false;
        _position += literal.Length;
        return true;
    }

    /// <summary>Reads a number. By default, anything that strtod accepts is a number, even if it is not valid JSON.</summary>
    private Token ReadNumber(ReadOnlySpan<byte> remaining, out LuaValue value)
    {
        var startsLikeNumber = remaining[0] is (byte)'-' or (>= (byte)'0' and <= (byte)'9');
        var length = NumberText.LengthOfNumber(remaining);
        var digits = remaining.TrimStart((byte)'-');
        var isStrict = startsLikeNumber && !digits.IsEmpty && char.IsAsciiDigit((char)digits[0])
            && (digits[0] != '0' || digits.Length == 1 || !char.IsAsciiLetterOrDigit((char)digits[1]) || (digits[1] | 0x20) == 'e');
        if (length == 0 || (!isStrict && !_settings.DecodesInvalid))
            throw Invalid(startsLikeNumber ? "invalid number" : "invalid token", _begin);
        _position += length;
        _meter.Charge(NumberText.Steps + length);
        value = NumberText.TryParse(remaining[..length], out var number) ? number : double.NaN;
        return Token.Number;
    }

    private LuaValue ReadString()
    {
        var text = new ByteBuilder(_meter);
        while (++_position < _text.Length)
        {
            var plain = _text[_position..].IndexOfAny((byte)'"', (byte)'\\');
            if (plain < 0) break;
            text.Add(_text.Slice(_position, plain));
            _position += plain;
            if (_text[_position] == '"')
            {
                _position++;
                return text.ToLuaString();
            }

            ReadEscape(ref text);
        }

        throw Invalid("unexpected end of string", _text.Length);
    }

    /// <summary>Reads an escape sequence and leaves the position at its last byte.</summary>
    private void ReadEscape(ref ByteBuilder text)
    {
        var begin = _position++;
        var character = _position < _text.Length ? _text[_position] : (byte)0;
        if (character != 'u')
        {
            var index = "\"\\/bfnrt"u8.IndexOf(character);
            if (index < 0) throw Invalid("invalid escape code", begin);
            text.Add("\"\\/\b\f\n\r\t"u8[index]);
            return;
        }

        var code = ReadCode();
        if (code is >= 0xD800 and < 0xDC00 && _position + 2 < _text.Length && _text[_position + 1] == '\\' && _text[_position + 2] == 'u')
        {
            _position += 2;
            var low = ReadCode();
            code = low is >= 0xDC00 and < 0xE000 ? 0x10000 + ((code - 0xD800) << 10) + (low - 0xDC00) : -1;
        }

        Span<byte> bytes = stackalloc byte[4];
        if (!Rune.TryCreate(code, out var rune)) throw Invalid("invalid unicode escape code", begin);
        text.Add(bytes[..rune.EncodeToUtf8(bytes)]);
    }

    /// <summary>Reads the four hexadecimal digits after \u. Returns -1 if they are missing or invalid.</summary>
    private int ReadCode()
    {
        if (_position + 4 >= _text.Length) return -1;
        var digits = _text.Slice(_position + 1, 4);
        _position += 4;
        return Utf8Parser.TryParse(digits, out int code, out var used, 'x') && used == 4 ? code : -1;
    }
}
