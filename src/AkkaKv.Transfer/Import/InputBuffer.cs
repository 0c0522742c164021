using System.Buffers;
using System.Text;
using AkkaKv.Core;

namespace AkkaKv.Transfer;

/// <summary>
/// Buffered reading from a file or socket that tracks the offset and, on request, the CRC-64 of the consumed bytes. Every read throws
/// <see cref="EndOfStreamException"/> if the input ends too early.
/// </summary>
internal sealed class InputBuffer(Stream stream)
{
    private const int BufferBytes = 256 * 1024;

    private readonly byte[] _buffer = new byte[BufferBytes];
    private long _bufferOffset;
    private int _start;
    private int _end;

    /// <summary>The checksum of the bytes before <see cref="_checksumEnd"/>; null while none is computed.</summary>
    private ulong? _checksum;
    private int _checksumEnd;

    /// <summary>The number of bytes consumed so far.</summary>
    public long Offset => _bufferOffset + _start;

    /// <summary>Returns the next byte without consuming it, or -1 at the end of the input.</summary>
    public int Peek() => _start < _end || TryFill() ? _buffer[_start] : -1;

    public byte ReadByte() => Read(1)[0];

    /// <summary>Consumes a short field. The span is valid until the next read.</summary>
    public ReadOnlySpan<byte> Read(int count)
    {
        var field = Peek(count);
        _start += count;
        return field;
    }

    /// <summary>Returns a short field without consuming it. The span is valid until the next read.</summary>
    public ReadOnlySpan<byte> Peek(int count)
    {
        while (_end - _start < count)
            Fill();
        return _buffer.AsSpan(_start, count);
    }

    /// <summary>Copies bytes as they arrive, so that a corrupt length allocates no more than the input holds.</summary>
    /// <param name="target">Null to skip the bytes.</param>
    public void CopyTo(IBufferWriter<byte>? target, ulong count)
    {
        while (count > 0)
        {
            if (_start == _end)
                Fill();
            var chunk = Read((int)Math.Min(count, (ulong)(_end - _start)));
            target?.Write(chunk);
            count -= (ulong)chunk.Length;
        }
    }

    public ReadOnlyMemory<byte> ReadBytes(int count)
    {
        if (count <= BufferBytes)
            return Read(count).ToArray();
        var bytes = new ArrayBufferWriter<byte>(BufferBytes);
        CopyTo(bytes, (ulong)count);
        return bytes.WrittenMemory;
    }

    /// <summary>Reads a line without its line break.</summary>
    /// <exception cref="InvalidDataException">The line is longer than the buffer.</exception>
    public string ReadLine()
    {
        int length;
        while ((length = _buffer.AsSpan(_start.._end).IndexOf((byte)'\n')) < 0)
        {
            if (_end - _start == BufferBytes)
                throw new InvalidDataException("a line has no end");
            Fill();
        }

        return Encoding.UTF8.GetString(Read(length + 1).TrimEnd("\r\n"u8));
    }

    public void BeginChecksum() => (_checksum, _checksumEnd) = (0, _start);

    /// <summary>Returns the CRC-64 of the bytes consumed since <see cref="BeginChecksum"/>.</summary>
    public ulong EndChecksum()
    {
        UpdateChecksum();
        var checksum = _checksum.GetValueOrDefault();
        _checksum = null;
        return checksum;
    }

    private void UpdateChecksum()
    {
        if (_checksum is { } checksum)
            _checksum = Crc64.Compute(_buffer.AsSpan(_checksumEnd.._start), checksum);
    }

    private void Fill()
    {
        if (!TryFill())
            throw new EndOfStreamException();
    }

    private bool TryFill()
    {
        UpdateChecksum();
        _buffer.AsSpan(_start.._end).CopyTo(_buffer);
        _bufferOffset = Offset;
        _end -= _start;
        _start = 0;
        _checksumEnd = 0;
        var received = stream.Read(_buffer.AsSpan(_end));
        _end += received;
        return received > 0;
    }
}
