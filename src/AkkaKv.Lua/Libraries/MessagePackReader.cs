using System.Buffers.Binary;

namespace AkkaKv.Lua;

/// <summary>Decodes untrusted MessagePack. Declared lengths never cause allocations beyond the bytes that are present.</summary>
internal ref struct MessagePackReader(ReadOnlySpan<byte> bytes, Meter meter)
{
    private const int DepthMax = 200;

    private readonly ReadOnlySpan<byte> _bytes = bytes;
    private int _depth;

    public int Position { get; private set; }

    public readonly bool IsAtEnd => Position == _bytes.Length;

    public LuaValue Read()
    {
        meter.Charge(1);
        var marker = ReadBytes(1)[0];
        return marker switch
        {
            < 0x80 => (double)marker,
            < 0x90 => ReadMap(marker & 15),
            < 0xA0 => ReadArray(marker & 15),
            < 0xC0 => meter.NewString(ReadBytes(marker & 31)),
            0xC0 => default,
            0xC2 => false,
            0xC3 => true,
            0xCA => (double)BinaryPrimitives.ReadSingleBigEndian(ReadBytes(4)),
            0xCB => BinaryPrimitives.ReadDoubleBigEndian(ReadBytes(8)),
            >= 0xCC and <= 0xCF => (double)ReadUnsigned(1 << (marker - 0xCC)),
            >= 0xD0 and <= 0xD3 => ReadSigned(1 << (marker - 0xD0)),
            >= 0xD9 and <= 0xDB => meter.NewString(ReadBytes(ReadUnsigned(1 << (marker - 0xD9)))),
            0xDC or 0xDD => ReadArray(ReadUnsigned(2 << (marker - 0xDC))),
            0xDE or 0xDF => ReadMap(ReadUnsigned(2 << (marker - 0xDE))),
            >= 0xE0 => (double)(sbyte)marker,
            _ => throw BadFormat(),
        };
    }

    private static LuaException BadFormat() => new("Bad data format in input.");

    private ReadOnlySpan<byte> ReadBytes(ulong count)
    {
        if (count > (ulong)(_bytes.Length - Position)) throw new LuaException("Missing bytes in input.");
        Position += (int)count;
        return _bytes.Slice(Position - (int)count, (int)count);
    }

    private ReadOnlySpan<byte> ReadBytes(int count) => ReadBytes((ulong)count);

    private ulong ReadUnsigned(int size)
    {
        var number = 0UL;
        foreach (var value in ReadBytes(size)) number = (number << 8) | value;
        return number;
    }

    private double ReadSigned(int size)
    {
        var unused = 64 - (8 * size);
        return (long)(ReadUnsigned(size) << unused) >> unused;
    }

    private LuaValue ReadArray(int count) => ReadArray((ulong)count);

    private LuaValue ReadMap(int count) => ReadMap((ulong)count);

    private LuaValue ReadArray(ulong count)
    {
        Enter();
        var table = new LuaTable(meter, 0, 0);
        for (var i = 1UL; i <= count; i++) table.Set(new LuaValue((double)i), Read());
        _depth--;
        return table;
    }

    private LuaValue ReadMap(ulong count)
    {
        Enter();
        var table = new LuaTable(meter, 0, 0);
        for (; count > 0; count--)
        {
            var key = Read();
            table.Set(key, Read());
        }

        _depth--;
        return table;
    }

    private void Enter()
    {
        if (++_depth > DepthMax) throw BadFormat();
    }
}
