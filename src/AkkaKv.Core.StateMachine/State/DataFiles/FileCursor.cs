using System.Buffers;
using System.Buffers.Binary;

namespace AkkaKv.Core.State;

/// <summary>Fills a span with the bytes of a file from an offset on, or throws.</summary>
internal delegate void FileBytes(long offset, Span<byte> destination);

/// <summary>
/// Reads a range of a data file from front to back, and verifies the checksums of <see cref="DataFileFormat"/>. A span is valid until the
/// next call. Any fault causes a <see cref="SnapshotDamagedException"/>.
/// </summary>
/// <param name="readAheadBytes">The length of a read, unless more is needed or less is left.</param>
internal sealed class FileCursor(FileBytes read, long start, long end, int readAheadBytes) : IDisposable
{
    /// <summary>The most bytes of one <see cref="TakeChunk"/>.</summary>
    private const int ChunkBytesMax = 64 * 1024;

    private byte[] _buffer = [];
    private int _start;
    private int _length;
    private uint _checksum;

    public long Offset { get; private set; } = start;

    public long Remaining => end - Offset;

    /// <summary>Returns this many of the next bytes, or all that remain.</summary>
    public ReadOnlySpan<byte> Peek(int count)
    {
        count = (int)Math.Min(count, Remaining);
        if (_length < count) Fill((int)Math.Min(Math.Max(count, readAheadBytes), Remaining));
        return _buffer.AsSpan(_start, count);
    }

    /// <summary>Takes bytes, and adds them to the checksum.</summary>
    public ReadOnlySpan<byte> Take(int count)
    {
        var bytes = TakeUnchecked(count);
        _checksum = Crc32C.Append(_checksum, bytes);
        return bytes;
    }

    /// <summary>Takes a bounded part of this many bytes, outside of a checksum.</summary>
    public ReadOnlySpan<byte> TakeChunk(long count) => TakeUnchecked((int)Math.Min(count, ChunkBytesMax));

    /// <summary>Takes the bytes of a long value, and adds them to the checksum.</summary>
    public void TakeInto(BlockTail tail)
    {
        while (tail.Missing > 0) tail.Append(Take(Math.Min(tail.Missing, ChunkBytesMax)));
    }

    /// <summary>Passes bytes without reading them.</summary>
    public void Skip(int count)
    {
        if (count > Remaining) throw Damaged("a length exceeds the file");
        var buffered = Math.Min(count, _length);
        (_start, _length, Offset) = (_start + buffered, _length - buffered, Offset + count);
    }

    public void BeginChecksum() => _checksum = DataFileFormat.SeedAt(Offset);

    /// <summary>Takes the last bytes of a value or a key list, and verifies the checksum that follows them.</summary>
    public ReadOnlySpan<byte> TakeLast(int count)
    {
        if (count < 0) throw Damaged("a length is negative");
        var bytes = TakeUnchecked(count + DataFileFormat.ChecksumBytes);
        return Crc32C.Append(_checksum, bytes[..count]) == BinaryPrimitives.ReadUInt32LittleEndian(bytes[count..])
            ? bytes[..count]
            : throw Damaged("the bytes do not match their checksum");
    }

    public SnapshotDamagedException Damaged(string reason) => new(Offset, reason);

    public void Dispose()
    {
        if (_buffer.Length > 0) ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
    }

    private ReadOnlySpan<byte> TakeUnchecked(int count)
    {
        if (count < 0 || count > Remaining) throw Damaged("a length exceeds the file");
        var bytes = Peek(count);
        (_start, _length, Offset) = (_start + count, _length - count, Offset + count);
        return bytes;
    }

    private void Fill(int length)
    {
        var buffer = length <= _buffer.Length ? _buffer : ArrayPool<byte>.Shared.Rent(length);
        _buffer.AsSpan(_start, _length).CopyTo(buffer);
        if (buffer != _buffer) Dispose();
        (_buffer, _start) = (buffer, 0);
        read(Offset + _length, buffer.AsSpan(_length..length));
        _length = length;
    }
}
