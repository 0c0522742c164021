using System.Numerics;

namespace AkkaKv.Lua;

/// <summary>
/// The struct library that Redis provides, which packs values as C structures. The native byte order is always little-endian.
/// </summary>
internal static class StructLibrary
{
    private const int IntegerBytesMax = 32;

    public static LuaTable Create() =>
        Library.Of("struct", ("pack", Pack), ("unpack", Unpack), ("size", Size)).Free(FreeStrings.Second, "unpack");

    /// <summary>Reads a format string option by option, tracking the byte order and alignment.</summary>
    private ref struct FormatReader(ReadOnlySpan<byte> format)
    {
        private ReadOnlySpan<byte> _remaining = format;
        private int _alignment = 1;

        public bool IsBigEndian { get; private set; }

        /// <summary>Reads the next option that describes data.</summary>
        /// <param name="call">The call, for error messages.</param>
        /// <param name="offset">The offset of the data before alignment.</param>
        /// <param name="option">The option character.</param>
        /// <param name="size">The size in bytes, or 0 if it depends on the value.</param>
        /// <param name="padding">The number of alignment bytes before the data.</param>
        public bool TryNext(in LuaCall call, int offset, out char option, out int size, out int padding)
        {
            (option, size, padding) = ('\0', 0, 0);
            while (!_remaining.IsEmpty)
            {
                option = (char)_remaining[0];
                _remaining = _remaining[1..];
                if (TrySet(option)) continue;
                size = option switch
                {
                    'b' or 'B' or 'x' => 1,
                    'h' or 'H' => 2,
                    'f' => 4,
                    'l' or 'L' or 'T' or 'd' => 8,
                    'i' or 'I' => Math.Min(ReadNumber(4), int.MaxValue),
                    'c' => ReadNumber(1),
                    's' => 0,
                    _ => throw call.Wrong(0, $"invalid format option '{option}'"),
                };
                if (option is 'i' or 'I' && size > IntegerBytesMax)
                    throw new LuaException($"integral size {size} is larger than limit of {IntegerBytesMax}");
                var unit = Math.Min(size, _alignment);
                if (unit > 0 && option != 'c') padding = (unit - (offset & (unit - 1))) & (unit - 1);
                return true;
            }

            return false;
        }

        private bool TrySet(char option)
        {
            switch (option)
            {
                case '<' or '=':
                    IsBigEndian = false;
                    return true;
                case '>':
                    IsBigEndian = true;
                    return true;
                case ' ':
                    return true;
                case '!':
                    _alignment = ReadNumber(8);
                    return BitOperations.IsPow2(_alignment) ? true : throw new LuaException($"alignment {_alignment} is not a power of 2");
                default:
                    return false;
            }
        }

        private int ReadNumber(int defaultValue)
        {
            if (_remaining.IsEmpty || !char.IsAsciiDigit((char)_remaining[0])) return defaultValue;
            var number = 0L;
            for (; !_remaining.IsEmpty && char.IsAsciiDigit((char)_remaining[0]); _remaining = _remaining[1..])
            {
                number = (number * 10) + _remaining[0] - '0';
                if (number > int.MaxValue) throw new LuaException("integral size overflow");
            }

            return (int)number;
        }
    }

    private static void Pack(ref LuaCall call)
    {
        var reader = new FormatReader(call.String(0).Span);
        var bytes = new ByteBuilder(call.Meter);
        var argument = 0;
        while (reader.TryNext(call, bytes.Length, out var option, out var size, out var padding))
        {
            call.Work(1);
            bytes.Extend(padding).Clear();
            switch (option)
            {
                case 'x':
                    bytes.Add(0);
                    break;
                case 'f':
                    var single = BitConverter.SingleToUInt32Bits((float)CanonicalizeNaN(call.Number(++argument)));
                    WriteInteger(bytes.Extend(4), single, reader.IsBigEndian);
                    break;
                case 'd':
                    WriteInteger(
                        bytes.Extend(8), BitConverter.DoubleToUInt64Bits(CanonicalizeNaN(call.Number(++argument))), reader.IsBigEndian);
                    break;
                case 's' or 'c':
                    var text = call.String(++argument).Span;
                    if (size > text.Length) throw call.Wrong(argument, "string too short");
                    bytes.Add(size > 0 ? text[..size] : text);
                    if (option == 's') bytes.Add(0);
                    break;
                default:
                    var number = call.Number(++argument);
                    WriteInteger(bytes.Extend(size), number < 0 ? (ulong)(long)number : (ulong)number, reader.IsBigEndian);
                    break;
            }
        }

        call.Return(bytes.ToLuaString());
    }

    /// <summary>Replaces any NaN with one fixed NaN, because their bit patterns differ between CPUs.</summary>
    private static double CanonicalizeNaN(double number) => double.IsNaN(number) ? double.NaN : number;

    private static void Unpack(ref LuaCall call)
    {
        var reader = new FormatReader(call.String(0).Span);
        var bytes = call.String(1).Span;
        var begin = call.Integer(2, 1);
        if (begin < 1) throw call.Wrong(2, "offset must be 1 or greater");
        var offset = (int)Math.Min(begin - 1, int.MaxValue);
        while (reader.TryNext(call, offset, out var option, out var size, out var padding))
        {
            call.Work(1);
            if ((long)offset + padding + size > bytes.Length) throw call.Wrong(1, "data string too short");
            offset += padding;
            if (option == 'c' && size == 0) size = PopLength(ref call, bytes.Length - offset);
            var part = bytes.Slice(offset, size);
            offset += size;
            switch (option)
            {
                case 'x':
                    break;
                case 'f':
                    call.Push((double)BitConverter.UInt32BitsToSingle((uint)ReadInteger(part, reader.IsBigEndian)));
                    break;
                case 'd':
                    call.Push(BitConverter.UInt64BitsToDouble(ReadInteger(part, reader.IsBigEndian)));
                    break;
                case 'c':
                    call.Push(call.NewString(part));
                    break;
                case 's':
                    var length = bytes[offset..].IndexOf((byte)0);
                    call.Meter.SurchargeScan(length < 0 ? bytes.Length - offset : length);
                    if (length < 0) throw new LuaException("unfinished string in data");
                    call.Push(call.NewString(bytes.Slice(offset, length)));
                    offset += length + 1;
                    break;
                default:
                    var number = ReadInteger(part, reader.IsBigEndian);
                    var unused = Math.Max(0, 64 - (8 * size));
                    call.Push(char.IsAsciiLetterLower(option) && size > 0 ? (long)(number << unused) >> unused : (double)number);
                    break;
            }
        }

        call.Push(offset + 1.0);
    }

    /// <summary>Implements the option c0: pops the previous result, which is the length of the string that replaces it.</summary>
    private static int PopLength(ref LuaCall call, int available)
    {
        if (!call.TryPop(out var length) || !length.IsNumber) throw new LuaException("format 'c0' needs a previous size");
        return length.Number >= 0 && length.Number <= available ? (int)length.Number : throw call.Wrong(1, "data string too short");
    }

    private static void Size(ref LuaCall call)
    {
        var reader = new FormatReader(call.String(0).Span);
        var total = 0L;
        while (reader.TryNext(call, (int)total, out var option, out var size, out var padding))
        {
            call.Work(1);
            if (option == 's') throw call.Wrong(0, "option 's' has no fixed size");
            if (option == 'c' && size == 0) throw call.Wrong(0, "option 'c0' has no fixed size");
            total += padding + size;
            if (total > int.MaxValue) throw new LuaException("format is too large");
        }

        call.Return((double)total);
    }

    /// <summary>Writes an integer. Bytes beyond the lowest eight are zero.</summary>
    private static void WriteInteger(Span<byte> bytes, ulong number, bool isBigEndian)
    {
        for (var i = 0; i < bytes.Length; i++, number >>= 8) bytes[isBigEndian ? bytes.Length - 1 - i : i] = (byte)number;
    }

    private static ulong ReadInteger(ReadOnlySpan<byte> bytes, bool isBigEndian)
    {
        var number = 0UL;
        for (var i = Math.Min(bytes.Length, 8) - 1; i >= 0; i--) number = (number << 8) | bytes[isBigEndian ? bytes.Length - 1 - i : i];
        return number;
    }
}
