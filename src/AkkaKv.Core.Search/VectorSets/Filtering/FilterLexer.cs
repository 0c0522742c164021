using System.Buffers;
using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.VectorSets.Filtering;

/// <summary>Divides a filter into tokens. After a failure, <see cref="Position"/> is where Redis reports it.</summary>
internal ref struct FilterLexer(ReadOnlySpan<byte> text, WorkBudget budget)
{
    private const string Letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

    /// <summary>The memory of a token or of an item of a list, in a list that grows by doubling.</summary>
    private const int TokenBytes = 160;

    private static readonly SearchValues<byte> NameBytes = SearchValues.Create(Encoding.ASCII.GetBytes(Letters + "0123456789_-"));
    private static readonly SearchValues<byte> OperatorBytes = SearchValues.Create(Encoding.ASCII.GetBytes(Letters + "+-*/%!()<>=|&"));

    /// <summary>An operator comes before those that are its prefix.</summary>
    private static readonly (string Text, FilterTokenKind Kind)[] Operators =
    [
        ("(", FilterTokenKind.Open), (")", FilterTokenKind.Close), ("or", FilterTokenKind.Or), ("||", FilterTokenKind.Or),
        ("and", FilterTokenKind.And), ("&&", FilterTokenKind.And), ("==", FilterTokenKind.Equal), ("!=", FilterTokenKind.NotEqual),
        ("not", FilterTokenKind.Not), ("!", FilterTokenKind.Not), ("<=", FilterTokenKind.LessOrEqual), ("<", FilterTokenKind.Less),
        (">=", FilterTokenKind.GreaterOrEqual), (">", FilterTokenKind.Greater), ("in", FilterTokenKind.In), ("+", FilterTokenKind.Add),
        ("-", FilterTokenKind.Subtract), ("**", FilterTokenKind.Power), ("*", FilterTokenKind.Multiply), ("/", FilterTokenKind.Divide),
        ("%", FilterTokenKind.Remainder),
    ];

    private readonly ReadOnlySpan<byte> _text = text;
    private readonly Dictionary<string, int> _nameIndexes = new(StringComparer.Ordinal);

    /// <summary>The distinct names of the selectors, in the order of their first use.</summary>
    public List<byte[]> Names { get; } = [];

    public int Position { get; private set; }

    private readonly ReadOnlySpan<byte> Rest => _text[Position..];

    /// <summary>Returns all tokens; null if one is invalid, or the budget is exhausted.</summary>
    public List<FilterToken>? ReadAll()
    {
        var tokens = new List<FilterToken>();
        while (Peek() is { } next)
        {
            if (!budget.Allocate(TokenBytes) || Read(next, followsOperand: tokens is [.., { EndsOperand: true }]) is not { } token)
                return null;
            tokens.Add(token);
        }

        return tokens;
    }

    /// <summary>Skips whitespace, and returns the next character.</summary>
    private char? Peek()
    {
        Position = _text.Length - Rest.TrimStart(FloatText.Whitespace).Length;
        return Rest.IsEmpty ? null : (char)Rest[0];
    }

    private FilterToken? Read(char first, bool followsOperand)
    {
        if (first == '.') return ReadSelector();
        var isNegative = !followsOperand && Rest is [(byte)'-', >= (byte)'0' and <= (byte)'9', ..];
        if (!isNegative && OperatorBytes.Contains((byte)first)) return ReadOperator();
        return (first == '[' ? ReadList() : ReadScalar()) is { } value ? new FilterToken(FilterTokenKind.Constant, value) : null;
    }

    private FilterToken? ReadSelector()
    {
        Position++;
        var name = Take(NameBytes);
        var key = BoundedText.KeyOf(name);
        if (_nameIndexes.TryAdd(key, Names.Count))
        {
            if (!budget.Allocate(TokenBytes + (name.Length * sizeof(char)))) return null;
            Names.Add(name.ToArray());
        }

        return new FilterToken(FilterTokenKind.Selector, NameIndex: _nameIndexes[key]);
    }

    private FilterToken? ReadOperator()
    {
        foreach (var (name, kind) in Operators)
        {
            if (Rest.Length < name.Length || !Ascii.Equals(Rest[..name.Length], name)) continue;
            Position += name.Length;
            return new FilterToken(kind);
        }

        if (Rest.StartsWith("null"u8) && (Rest.Length == 4 || !char.IsAsciiLetter((char)Rest[4])))
        {
            Position += 4;
            return new FilterToken(FilterTokenKind.Constant);
        }

        Take(OperatorBytes);
        return null;
    }

    /// <summary>As in Redis, a backslash keeps the next character from ending a string, but remains a part of it.</summary>
    private FilterValue? ReadScalar()
    {
        var rest = Rest;
        if (rest[0] is (byte)'"' or (byte)'\'')
        {
            var length = AttributeReader.LengthOfString(rest);
            Position = length < 0 ? _text.Length : Position + length;
            return length < 0 ? null : FilterValue.Of(rest[1..(length - 1)].ToArray());
        }

        if (rest[0] != '-' && !char.IsAsciiDigit((char)rest[0])) return null;
        var end = 1;
        while (end < rest.Length && (rest[end] is (>= (byte)'0' and <= (byte)'9') or (byte)'.' or (byte)'e' or (byte)'E'
            || (rest[end] is (byte)'+' or (byte)'-' && rest[end - 1] is (byte)'e' or (byte)'E')))
        {
            end++;
        }

        Position += end;
        return FloatText.TryParseBound(rest[..end], out var number) ? FilterValue.Of(number) : null;
    }

    private FilterValue? ReadList()
    {
        var items = new List<FilterValue>();
        Position++;
        while (Peek() != ']')
        {
            if (Rest.IsEmpty || !budget.Allocate(TokenBytes) || ReadScalar() is not { } item) return null;
            items.Add(item);
            if (Peek() == ',') Position++;
            else if (Peek() != ']') return null;
        }

        Position++;
        return budget.Allocate(TokenBytes) ? new FilterValue(FilterValueKind.List, Content: new ConstantList(items, budget)) : null;
    }

    private ReadOnlySpan<byte> Take(SearchValues<byte> allowed)
    {
        var taken = Rest.IndexOfAnyExcept(allowed) is >= 0 and var end ? Rest[..end] : Rest;
        Position += taken.Length;
        return taken;
    }
}
