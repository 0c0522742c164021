using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Unicode;

namespace AkkaKv.Lua;

/// <summary>
/// The text of an error, written as an interpolated string. A script's string can be as long as its memory allows, so the message only
/// refers to the strings that it quotes. Nothing is copied before the run has paid for it.
/// </summary>
[InterpolatedStringHandler]
internal sealed class LuaMessage
{
    /// <summary>With <see cref="LuaMetering.Complete"/>, a longer string is cut.</summary>
    private const int QuotedBytesMax = 256;

    /// <summary>Each part is a <see cref="string"/> or a <see cref="LuaString"/>.</summary>
    private readonly List<object> _parts;

    public LuaMessage(int literalLength, int formattedCount) => _parts = new((literalLength > 0 ? 1 : 0) + (2 * formattedCount));

    public void AppendLiteral(string text) => _parts.Add(text);

    public void AppendFormatted<T>(T value)
    {
        if (value is LuaMessage inner) _parts.AddRange(inner._parts);
        else _parts.Add((object?)(value as LuaString) ?? FormattableString.Invariant($"{value}"));
    }

    /// <summary>Returns the length of the UTF-8 text.</summary>
    /// <param name="cutsQuotes">True to show only the beginning of a long string.</param>
    public long Measure(bool cutsQuotes) => Write(default, cutsQuotes);

    /// <summary>Writes the text, with a replacement character for each invalid sequence in a quoted string. Returns the length.</summary>
    /// <param name="target">Empty to measure only.</param>
    /// <param name="cutsQuotes">True to show only the beginning of a long string.</param>
    public long Write(Span<byte> target, bool cutsQuotes)
    {
        var length = 0L;
        foreach (var part in _parts)
        {
            var bytes = part is LuaString quoted ? quoted.Span : Encoding.UTF8.GetBytes((string)part);
            var isCut = cutsQuotes && part is LuaString && bytes.Length > QuotedBytesMax;
            PutValid(isCut ? bytes[..QuotedBytesMax] : bytes, target, ref length);
            if (isCut) Put("..."u8, target, ref length);
        }

        return length;
    }

    public override string ToString() => string.Concat(_parts);

    private static void PutValid(ReadOnlySpan<byte> bytes, Span<byte> target, ref long length)
    {
        if (Utf8.IsValid(bytes))
        {
            Put(bytes, target, ref length);
            return;
        }

        while (!bytes.IsEmpty)
        {
            var isValid = Rune.DecodeFromUtf8(bytes, out _, out var used) == OperationStatus.Done;
            Put(isValid ? bytes[..used] : "\uFFFD"u8, target, ref length);
            bytes = bytes[used..];
        }
    }

    private static void Put(ReadOnlySpan<byte> bytes, Span<byte> target, ref long length)
    {
        if (!target.IsEmpty) bytes.CopyTo(target[(int)length..]);
        length += bytes.Length;
    }
}
