using System.Buffers.Binary;
using System.Buffers.Text;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// The id of a stream entry: a time in milliseconds and a sequence number. The 16-byte big-endian encoding preserves the order of ids.
/// </summary>
internal readonly record struct StreamId(UInt128 Value)
{
    public const int Bytes = 16;

    /// <summary>The maximum length of an id as text.</summary>
    public const int TextMax = 41;

    public StreamId(ulong time, ulong number)
        : this(new UInt128(time, number))
    {
    }

    /// <summary>The id 0-0, which precedes all entries and which no entry can have.</summary>
    public static StreamId Zero => default;

    public static StreamId Max => new(UInt128.MaxValue);

    public ulong Time => (ulong)(Value >> 64);

    public ulong Number => (ulong)Value;

    /// <summary>Replaces the generated method, which would recurse through <see cref="Next"/>.</summary>
    public override string ToString() => FormattableString.Invariant($"{Time}-{Number}");

    /// <summary>The following id. <see cref="Max"/> wraps around to <see cref="Zero"/>.</summary>
    public StreamId Next => new(unchecked(Value + 1));

    /// <summary>The preceding id. <see cref="Zero"/> wraps around to <see cref="Max"/>.</summary>
    public StreamId Previous => new(unchecked(Value - 1));

    public static bool operator <(StreamId left, StreamId right) => left.Value < right.Value;

    public static bool operator >(StreamId left, StreamId right) => left.Value > right.Value;

    public static bool operator <=(StreamId left, StreamId right) => left.Value <= right.Value;

    public static bool operator >=(StreamId left, StreamId right) => left.Value >= right.Value;

    public static StreamId Read(ReadOnlySpan<byte> bytes) => new(BinaryPrimitives.ReadUInt128BigEndian(bytes));

    /// <summary>Parses <c>time-number</c> or a time alone.</summary>
    /// <param name="number">The sequence number to use if the text has none.</param>
    public static bool TryParse(ReadOnlySpan<byte> text, ulong number, out StreamId id)
    {
        id = default;
        var dash = text.IndexOf((byte)'-');
        var isValid = TryParse(dash < 0 ? text : text[..dash], out var time) && (dash < 0 || TryParse(text[(dash + 1)..], out number));
        if (isValid) id = new StreamId(time, number);
        return isValid;
    }

    public void Write(Span<byte> bytes) => BinaryPrimitives.WriteUInt128BigEndian(bytes, Value);

    /// <summary>Formats the id as text.</summary>
    /// <param name="buffer">A buffer of at least <see cref="TextMax"/> bytes.</param>
    public ReadOnlySpan<byte> Format(Span<byte> buffer)
    {
        Utf8Formatter.TryFormat(Time, buffer, out var length);
        buffer[length++] = (byte)'-';
        Utf8Formatter.TryFormat(Number, buffer[length..], out var digits);
        return buffer[..(length + digits)];
    }

    /// <summary>As in Redis, whitespace and a sign may precede the digits. Of the negative numbers, only zero is valid.</summary>
    private static bool TryParse(ReadOnlySpan<byte> text, out ulong number)
    {
        var signed = text.TrimStart(Operations.FloatText.Whitespace);
        var digits = signed is [(byte)'+' or (byte)'-', .. var rest] ? rest : signed;
        return Utf8Parser.TryParse(digits, out number, out var consumed) && consumed == digits.Length && (number == 0 || signed[0] != '-');
    }
}
