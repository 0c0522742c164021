using System.Buffers.Binary;

namespace AkkaKv.Lua;

/// <summary>Encodes MessagePack. Tables nested deeper than <see cref="DepthMax"/> are written as nil, as in Redis.</summary>
internal ref struct MessagePackWriter(Meter meter)
{
    private const int DepthMax = 16;

    private ByteBuilder _bytes = new(meter);

    public static void Pack(ref LuaCall call)
    {
        if (call.Count == 0) throw call.Wrong(-1, "MessagePack pack needs input.");
        var writer = new MessagePackWriter(call.Meter);
        for (var i = 0; i < call.Count; i++) writer.Write(call[i], 0);
        call.Return(writer._bytes.ToLuaString());
    }

    private void Write(in LuaValue value, int depth)
    {
        meter.Charge(1);
        if (value.Object is LuaString text) WriteString(text.Span);
        else if (value.IsNumber) WriteNumber(value.Number);
        else if (value.Object is LuaTable table && depth < DepthMax) WriteTable(table, depth);
        else if (value.Type == LuaType.Boolean) _bytes.Add((byte)(value.IsTrue ? 0xC3 : 0xC2));
        else _bytes.Add(0xC0);
    }

    private void WriteString(ReadOnlySpan<byte> text)
    {
        if (text.Length < 32) _bytes.Add((byte)(0xA0 | text.Length));
        else if (text.Length <= byte.MaxValue) WriteHeader(0xD9, text.Length, 1);
        else if (text.Length <= ushort.MaxValue) WriteHeader(0xDA, text.Length, 2);
        else WriteHeader(0xDB, text.Length, 4);
        _bytes.Add(text);
    }

    private void WriteNumber(double number)
    {
        if (number is >= long.MinValue and < long.MaxValue && (long)number == number) WriteInteger((long)number);
        else if ((float)number == number || double.IsNaN(number))
            WriteHeader(0xCA, BitConverter.SingleToInt32Bits(double.IsNaN(number) ? float.NaN : (float)number), 4);
        else WriteHeader(0xCB, BitConverter.DoubleToInt64Bits(number), 8);
    }

    private void WriteInteger(long number)
    {
        switch (number)
        {
            case >= -32 and <= 127:
                _bytes.Add((byte)number);
                break;
            case >= 0:
                var size = number <= byte.MaxValue ? 0 : number <= ushort.MaxValue ? 1 : number <= uint.MaxValue ? 2 : 3;
                WriteHeader((byte)(0xCC + size), number, 1 << size);
                break;
            default:
                size = number >= sbyte.MinValue ? 0 : number >= short.MinValue ? 1 : number >= int.MinValue ? 2 : 3;
                WriteHeader((byte)(0xD0 + size), number, 1 << size);
                break;
        }
    }

    private void WriteTable(LuaTable table, int depth)
    {
        var (count, largest, isArray) = (0, 0.0, true);
        for (var offsetResult = 0; table.TryAdvance(ref offsetResult, out var key, out _); count++)
        {
            meter.Charge(1);
            isArray &= key.IsNumber && key.Number >= 1 && Math.Floor(key.Number) == key.Number;
            if (key.IsNumber) largest = Math.Max(largest, key.Number);
        }

        if (isArray && largest == count)
        {
            WriteCount(0x90, 0xDC, count);
            for (var i = 1; i <= count; i++) Write(table.Get(i), depth + 1);
            return;
        }

        WriteCount(0x80, 0xDE, count);
        for (var offsetResult = 0; table.TryAdvance(ref offsetResult, out var key, out var value);)
        {
            Write(key, depth + 1);
            Write(value, depth + 1);
        }
    }

    private void WriteCount(byte small, byte large, int count)
    {
        if (count < 16) _bytes.Add((byte)(small | count));
        else if (count <= ushort.MaxValue) WriteHeader(large, count, 2);
        else WriteHeader((byte)(large + 1), count, 4);
    }

    /// <summary>Writes a type marker followed by the low <paramref name="size"/> bytes of a number, big-endian.</summary>
    private void WriteHeader(byte marker, long number, int size)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        _bytes.Add(marker);
        _bytes.Add(bytes[^size..]);
    }
}
