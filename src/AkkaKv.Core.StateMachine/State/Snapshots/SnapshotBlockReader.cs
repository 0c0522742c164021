using System.Buffers.Binary;

namespace AkkaKv.Core.State;

/// <summary>Splits a snapshot or a data file, which arrives in chunks of any size, into blocks with valid checksums.</summary>
internal sealed class SnapshotBlockReader(ISnapshotBlocks target)
{
    /// <summary>A long value gets its array once this fraction of its block has arrived, so a header alone allocates nothing.</summary>
    private const int TrustedFactor = 128;

    /// <summary>The received bytes from <see cref="_offset"/> on, which do not form a complete block yet.</summary>
    private byte[] _buffer = [];
    private int _bufferLength;
    private long _offset;

    /// <summary>The size of the incomplete block, once its header has been verified.</summary>
    private long _blockBytes;

    /// <summary>The long value that ends the incomplete block, and is not in the buffer; null if there is none.</summary>
    private BlockTail? _tail;

    /// <summary>With a tail, the checksum of the payload so far.</summary>
    private uint _checksum;

    /// <summary>The number of bytes parsed so far.</summary>
    public long Length => _offset;

    /// <exception cref="SnapshotDamagedException">The bytes are corrupt.</exception>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        bytes = ContinueTail(bytes);
        var needed = checked(_bufferLength + bytes.Length);
        if (needed > _buffer.Length)
            Array.Resize(ref _buffer, (int)Math.Max(needed, Math.Min(2L * _buffer.Length, Array.MaxLength)));

        bytes.CopyTo(_buffer.AsSpan(_bufferLength));
        var rest = (ReadOnlySpan<byte>)_buffer.AsSpan(0, needed);
        while (TryReadNext(ref rest))
        {
        }

        if (rest.Length < needed) rest.CopyTo(_buffer);
        _bufferLength = rest.Length;
        if (_tail is null && _blockBytes > BlockTail.LengthMin && _bufferLength >= _blockBytes / TrustedFactor) BeginTail();
    }

    /// <exception cref="SnapshotDamagedException">Blocks are missing.</exception>
    public void Complete()
    {
        if (!target.IsComplete) throw new SnapshotDamagedException(_offset + _bufferLength, "it ends too early");
    }

    /// <summary>Consumes the preamble or one block. Returns false if it has not arrived completely.</summary>
    private bool TryReadNext(ref ReadOnlySpan<byte> rest)
    {
        if (_offset == 0) return TryReadPreamble(ref rest);
        if (rest.IsEmpty) return false;
        if (target.IsComplete) throw new SnapshotDamagedException(_offset, "bytes follow its end");
        if (rest.Length < SnapshotFormat.BlockHeaderBytes) return false;

        var header = rest[..SnapshotFormat.BlockHeaderBytes];
        if (BinaryPrimitives.ReadUInt32LittleEndian(header[5..]) != SnapshotFormat.Checksum(_offset, header[..5]))
            throw new SnapshotDamagedException(_offset, "a block header does not match its checksum");

        var length = BinaryPrimitives.ReadInt32LittleEndian(header[1..]);
        if (length < 0) throw new SnapshotDamagedException(_offset, "a block has a negative length");
        var blockBytes = (long)SnapshotFormat.BlockHeaderBytes + length + SnapshotFormat.BlockTrailerBytes;
        _blockBytes = blockBytes;
        var tailBytes = _tail?.Length ?? 0;
        if (rest.Length < blockBytes - tailBytes) return false;

        var payload = rest.Slice(SnapshotFormat.BlockHeaderBytes, length - tailBytes);
        var checksum = BinaryPrimitives.ReadUInt32LittleEndian(rest[(SnapshotFormat.BlockHeaderBytes + payload.Length)..]);
        if (checksum != (_tail is null ? SnapshotFormat.Checksum(_offset, payload) : _checksum))
            throw new SnapshotDamagedException(_offset, "a block does not match its checksum");

        target.ReadBlock((SnapshotBlock)header[0], payload, _offset, _tail);
        _offset += blockBytes;
        _blockBytes = 0;
        _tail = null;
        rest = rest[(int)(blockBytes - tailBytes)..];
        return true;
    }

    /// <summary>Moves the long value that ends the incomplete block out of the buffer, if it has begun and not yet ended.</summary>
    private void BeginTail()
    {
        var start = _buffer.AsSpan(SnapshotFormat.BlockHeaderBytes.._bufferLength);
        var length = (int)(_blockBytes - SnapshotFormat.BlockHeaderBytes - SnapshotFormat.BlockTrailerBytes);
        if (start.Length >= length || target.FindTail((SnapshotBlock)_buffer[0], start, length) is not { } tail) return;
        var head = length - tail.Length;
        tail.Append(start[head..]);
        _tail = tail;
        _checksum = SnapshotFormat.Checksum(_offset, start);
        _bufferLength = SnapshotFormat.BlockHeaderBytes + head;
    }

    /// <summary>Passes bytes to the tail, and returns those that follow it.</summary>
    private ReadOnlySpan<byte> ContinueTail(ReadOnlySpan<byte> bytes)
    {
        if (_tail is null) return bytes;
        var part = bytes[..Math.Min(bytes.Length, _tail.Missing)];
        _tail.Append(part);
        _checksum = Crc32C.Append(_checksum, part);
        return bytes[part.Length..];
    }

    private bool TryReadPreamble(ref ReadOnlySpan<byte> rest)
    {
        if (rest.Length < SnapshotFormat.PreambleBytes) return false;
        if (!rest.StartsWith(SnapshotFormat.Magic)) throw new SnapshotDamagedException(0, "this is not the beginning of a snapshot");
        var version = BinaryPrimitives.ReadUInt32LittleEndian(rest[SnapshotFormat.Magic.Length..]);
        if (version is < SnapshotFormat.VersionMin or > SnapshotFormat.Version)
            throw new SnapshotDamagedException(SnapshotFormat.Magic.Length, $"format version {version} is not supported");

        target.Version = version;
        _offset = SnapshotFormat.PreambleBytes;
        rest = rest[SnapshotFormat.PreambleBytes..];
        return true;
    }
}

/// <summary>Receives the blocks of a <see cref="SnapshotBlockReader"/>.</summary>
internal interface ISnapshotBlocks
{
    /// <summary>The format version, which is set before the first block.</summary>
    uint Version { get; set; }

    /// <summary>True if no bytes may follow.</summary>
    bool IsComplete { get; }

    /// <summary>Returns the long value that ends a block, of which only the beginning has arrived; null if there is none.</summary>
    /// <param name="start">The beginning of the payload, whose checksum is not known yet.</param>
    /// <param name="length">The length of the whole payload.</param>
    BlockTail? FindTail(SnapshotBlock kind, ReadOnlySpan<byte> start, int length);

    /// <param name="tail">The result of <see cref="FindTail"/>, which continues the payload; null if the payload is complete.</param>
    void ReadBlock(SnapshotBlock kind, ReadOnlySpan<byte> payload, long offset, BlockTail? tail);
}
