using System.Buffers;
using System.Buffers.Binary;
using AkkaKv.Core;

namespace AkkaKv.Actors;

/// <summary>
/// Writes fixed-width little-endian fields into a pooled array, which grows if the estimate was too small. Only the result is allocated,
/// and long blocks are borrowed instead of copied (<see cref="WireBytes"/>).
/// </summary>
internal sealed class WireWriter(int bytesExpected)
{
    /// <summary>The minimum size of a borrowed block. Smaller blocks are copied.</summary>
    public const int BorrowedBytesMin = 1024;

    private byte[] _bytes = ArrayPool<byte>.Shared.Rent(bytesExpected);
    private int _length;
    private List<(int At, ReadOnlyMemory<byte> Bytes)>? _borrowed;

    public WireWriter Byte(byte value)
    {
        Take(1)[0] = value;
        return this;
    }

    public WireWriter Bool(bool value) => Byte(value ? (byte)1 : (byte)0);

    public WireWriter Int32(int value)
    {
        BinaryPrimitives.WriteInt32LittleEndian(Take(sizeof(int)), value);
        return this;
    }

    public WireWriter Int64(long value)
    {
        BinaryPrimitives.WriteInt64LittleEndian(Take(sizeof(long)), value);
        return this;
    }

    public WireWriter UInt64(ulong value)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(Take(sizeof(ulong)), value);
        return this;
    }

    public WireWriter Guid(Guid value)
    {
        value.TryWriteBytes(Take(16), bigEndian: true, out _);
        return this;
    }

    public WireWriter Epoch(Epoch value) => UInt64(value.Round).Byte(value.Ordinal).UInt64(value.Nonce);

    public WireWriter Index(LogIndex value) => Int64(value.Value);

    public WireWriter Position(LogPosition value) => Epoch(value.Epoch).Index(value.Index);

    /// <summary>Writes a length followed by the bytes.</summary>
    public WireWriter Block(ReadOnlyMemory<byte> value)
    {
        Int32(value.Length);
        return Bytes(value);
    }

    public WireWriter Entry(Entry entry)
    {
        EntryCodec.WriteHeader(entry, Take(EntryCodec.HeaderBytes));
        return Bytes(entry.Payload);
    }

    /// <summary>Returns the encoded message and releases the buffer. The writer cannot be used afterwards.</summary>
    public WireBytes Take()
    {
        var result = new WireBytes(_bytes.AsSpan(0, _length).ToArray(), _borrowed);
        Replace([]);
        return result;
    }

    private WireWriter Bytes(ReadOnlyMemory<byte> value)
    {
        if (value.Length >= BorrowedBytesMin)
            (_borrowed ??= []).Add((_length, value));
        else
            value.Span.CopyTo(Take(value.Length));
        return this;
    }

    private Span<byte> Take(int count)
    {
        if (_bytes.Length - _length < count)
            Grow(count);
        var taken = _bytes.AsSpan(_length, count);
        _length += count;
        return taken;
    }

    private void Grow(int count)
    {
        var larger = ArrayPool<byte>.Shared.Rent(Math.Max(_length + count, _bytes.Length * 2));
        _bytes.AsSpan(0, _length).CopyTo(larger);
        Replace(larger);
    }

    private void Replace(byte[] bytes)
    {
        ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = bytes;
    }
}
