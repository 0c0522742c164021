using System.Buffers.Binary;
using System.Buffers.Text;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Names an entry of a stream: a time in milliseconds and a number among those that have the same one. As 16 bytes, big-endian, ids have
/// the order of their bytes.
/// </summary>
internal readonly record struct StreamId(UInt128 Value)
{
    public const int Bytes = 16;

    /// <summary>Characters of the longest one as text.</summary>
    public const int TextMax = 41;

    public StreamId(ulong time, ulong number)
        : this(new UInt128(time, number))
    {
    }

    /// <summary>No entry has it: it stands in front of all.</summary>
    public static StreamId Zero => default;

    public static StreamId Max => new(UInt128.MaxValue);

    public ulong Time => (ulong)(Value >> 64);

    public ulong Number => (ulong)Value;

    /// <summary>The one behind it; that of the last one is <see cref="Zero"/>.</summary>
    public StreamId Next => new(unchecked(Value + 1));

    /// <summary>The one in front of it; that of the first one is <see cref="Max"/>.</summary>
    public StreamId Previous => new(unchecked(Value - 1));

    public static bool operator <(StreamId left, StreamId right) => left.Value < right.Value;

    public static bool operator >(StreamId left, StreamId right) => left.Value > right.Value;

    public static bool operator <=(StreamId left, StreamId right) => left.Value <= right.Value;

    public static bool operator >=(StreamId left, StreamId right) => left.Value >= right.Value;

    public static StreamId Read(ReadOnlySpan<byte> bytes) => new(BinaryPrimitives.ReadUInt128BigEndian(bytes));

    /// <summary>Reads <c>time-number</c> or a time alone.</summary>
    /// <param name="number">The number when there is none.</param>
    public static bool TryParse(ReadOnlySpan<byte> text, ulong number, out StreamId id)
    {
        id = default;
        var dash = text.IndexOf((byte)'-');
        var isValid = TryParse(dash < 0 ? text : text[..dash], out var time) && (dash < 0 || TryParse(text[(dash + 1)..], out number));
        if (isValid) id = new StreamId(time, number);
        return isValid;
    }

    public void Write(Span<byte> bytes) => BinaryPrimitives.WriteUInt128BigEndian(bytes, Value);

    /// <param name="buffer">Takes the text: <see cref="TextMax"/> bytes.</param>
    public ReadOnlySpan<byte> Format(Span<byte> buffer)
    {
        Utf8Formatter.TryFormat(Time, buffer, out var length);
        buffer[length++] = (byte)'-';
        Utf8Formatter.TryFormat(Number, buffer[length..], out var digits);
        return buffer[..(length + digits)];
    }

    private static bool TryParse(ReadOnlySpan<byte> text, out ulong number) =>
        Utf8Parser.TryParse(text, out number, out var consumed) && consumed == text.Length;
}
