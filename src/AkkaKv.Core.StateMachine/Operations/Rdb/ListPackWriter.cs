using System.Buffers;
using System.Buffers.Binary;

namespace AkkaKv.Core.Operations.Rdb;

/// <summary>Builds a listpack: see <see cref="Packing.ListPack"/>.</summary>
/// <param name="hasShortBackLengths">True for the form of Redis 8.8 and Valkey 9. It differs from Redis 7's for three lengths.</param>
internal sealed class ListPackWriter(bool hasShortBackLengths = false)
{
    private const int HeaderBytes = sizeof(uint) + sizeof(ushort);
    private const int EndBytes = 5;
    private const byte End = 0xFF;

    private readonly ArrayBufferWriter<byte> _pack = new();

    /// <summary>The number of elements written so far.</summary>
    public int Count { get; private set; }

    public void WriteNumber(long number)
    {
        Span<byte> bytes = stackalloc byte[1 + sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes[1..], number);
        var length = number is >= 0 and < 0x80 ? 0
            : number is >= short.MinValue and <= short.MaxValue ? 2
            : number is >= int.MinValue and <= int.MaxValue ? 4
            : 8;
        bytes[0] = length switch { 0 => (byte)number, 2 => 0xF1, 4 => 0xF3, _ => 0xF4 };
        Add(bytes[..(1 + length)], []);
    }

    public void WriteString(ReadOnlySpan<byte> text)
    {
        Span<byte> header = stackalloc byte[1 + sizeof(uint)];
        BinaryPrimitives.WriteInt32LittleEndian(header[1..], text.Length);
        if (text.Length < 0x40)
        {
            header[0] = (byte)(0x80 | text.Length);
            header = header[..1];
        }
        else if (text.Length < 0x1000)
        {
            BinaryPrimitives.WriteUInt16BigEndian(header, (ushort)(0xE000 | text.Length));
            header = header[..2];
        }
        else
        {
            header[0] = 0xF0;
        }

        Add(header, text);
    }

    /// <summary>Returns the finished listpack and resets the writer.</summary>
    public byte[] Complete()
    {
        var pack = new byte[HeaderBytes + _pack.WrittenCount + 1];
        BinaryPrimitives.WriteInt32LittleEndian(pack, pack.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(pack.AsSpan(sizeof(uint)), (ushort)Math.Min(Count, ushort.MaxValue));
        _pack.WrittenSpan.CopyTo(pack.AsSpan(HeaderBytes));
        pack[^1] = End;
        _pack.ResetWrittenCount();
        Count = 0;
        return pack;
    }

    /// <summary>Appends an element and its back length: seven bits per byte, least significant last.</summary>
    private void Add(ReadOnlySpan<byte> header, ReadOnlySpan<byte> text)
    {
        _pack.Write(header);
        _pack.Write(text);
        var length = header.Length + text.Length;
        var bytes = PackedElements.BackLengthBytes(length) - (hasShortBackLengths && PackedElements.HasTwoBackLengths(length) ? 1 : 0);
        var end = _pack.GetSpan(EndBytes);
        for (var i = bytes - 1; i >= 0; i--, length >>= 7) end[i] = (byte)((length & 0x7F) | (i == 0 ? 0 : 0x80));
        _pack.Advance(bytes);
        Count++;
    }
}
