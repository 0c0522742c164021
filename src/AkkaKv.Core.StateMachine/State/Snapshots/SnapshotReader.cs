using System.Buffers.Binary;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Sharding;

namespace AkkaKv.Core.State;

/// <summary>
/// Builds a state from a snapshot that arrives in chunks of any size. Corrupt, truncated or trailing bytes cause a
/// <see cref="SnapshotDamagedException"/> and no other exception. Only a complete snapshot yields a state. The reader cannot be used after
/// an exception.
/// </summary>
internal sealed class SnapshotReader
{
    /// <summary>A long value gets its array once this fraction of its block has arrived, so a header alone allocates nothing.</summary>
    private const int TrustedFactor = 128;

    private const int BufferBytesMin = 2 * SnapshotFormat.BlockBytesTarget;

    /// <summary>The received bytes from <see cref="_offset"/> on, which do not form a complete block yet.</summary>
    private byte[] _buffer = new byte[BufferBytesMin];
    private int _bufferLength;
    private long _offset;

    /// <summary>The size of the incomplete block, once its header has been verified.</summary>
    private long _blockBytes;

    /// <summary>The long value that ends the incomplete block, and is not in the buffer; null if there is none.</summary>
    private BlockTail? _tail;

    /// <summary>With a tail, the checksum of the payload so far.</summary>
    private uint _checksum;

    private readonly SnapshotAssembler _assembler;

    /// <summary>The digest of what has been read; null unless the reader is <see cref="Verifying"/>.</summary>
    private readonly StateDigest? _digest;
    private readonly StateDigest? _expected;

    /// <param name="loadsItems">False to discard the items, which yields a metadata-only state.</param>
    /// <param name="onItem">Receives each item as soon as it is complete, so that a caller can stream a snapshot of any size.</param>
    public SnapshotReader(bool loadsItems = true, ItemSink? onItem = null) => _assembler = new(loadsItems, onItem, digest: null);

    private SnapshotReader(StateDigest digest, StateDigest? expected)
    {
        _digest = digest;
        _expected = expected;
        _assembler = new(loadsItems: false, onItem: null, digest);
    }

    /// <summary>
    /// Creates a reader that needs little memory, and also refuses any item that could not be restored or moved. It yields a metadata-only
    /// state.
    /// </summary>
    /// <param name="expected">The digest of the state that was written, if it is known.</param>
    /// <param name="operations">The commands that this build supports.</param>
    public static SnapshotReader Verifying(StateDigest? expected = null, OperationSet? operations = null) =>
        new(new StateDigest(), expected) { SupportedOperations = operations ?? OperationSet.Supported };

    /// <summary>The commands that this build supports.</summary>
    internal OperationSet SupportedOperations
    {
        init => _assembler.SupportedOperations = value;
    }

    /// <summary>Lets the host load items on several threads; null to do all work on the caller's.</summary>
    internal PieceRunner? RunPieces
    {
        init => _assembler.RunPieces = value;
    }

    /// <summary>The time of the snapshot in Unix milliseconds. It is known from the first item on.</summary>
    internal long Timestamp => _assembler.State.Timestamp;

    /// <summary>See <see cref="KeyValueState.Shard"/>. It is known before the first item.</summary>
    internal ShardState? Shard => _offset > SnapshotFormat.PreambleBytes ? _assembler.State.Shard : null;

    /// <inheritdoc cref="SnapshotAssembler.HasKeys"/>
    internal bool HasKeys => _assembler.HasKeys;

    /// <summary>The number of bytes parsed so far.</summary>
    public long Length => _offset;

    /// <summary>True once the footer has been read. No bytes may follow it.</summary>
    public bool IsComplete => _assembler.IsComplete;

    /// <summary>Parses the next chunk of the snapshot.</summary>
    /// <exception cref="SnapshotDamagedException">The snapshot is corrupt.</exception>
    /// <exception cref="SoftwareTooOldException">The snapshot has a feature level that this build does not support.</exception>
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

    /// <summary>Returns the state after all bytes have been appended.</summary>
    /// <exception cref="SnapshotDamagedException">The snapshot is truncated, or does not have the expected digest.</exception>
    public KeyValueState Complete()
    {
        if (!IsComplete) throw new SnapshotDamagedException(_offset + _bufferLength, "it ends too early");
        if (_expected?.FindDifference(_digest!) is { } part)
            throw new SnapshotDamagedException($"Damaged snapshot: it differs from the state in memory in its {part}.");
        return _assembler.State;
    }

    /// <summary>Consumes the preamble or one block. Returns false if it has not arrived completely.</summary>
    private bool TryReadNext(ref ReadOnlySpan<byte> rest)
    {
        if (_offset == 0) return TryReadPreamble(ref rest);
        if (rest.IsEmpty) return false;
        if (IsComplete) throw new SnapshotDamagedException(_offset, "bytes follow its end");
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

        _assembler.ReadBlock((SnapshotBlock)header[0], payload, _offset, _tail);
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
        if (start.Length >= length || _assembler.FindTail((SnapshotBlock)_buffer[0], start, length) is not { } tail) return;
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

        _assembler.Version = version;
        _offset = SnapshotFormat.PreambleBytes;
        rest = rest[SnapshotFormat.PreambleBytes..];
        return true;
    }
}

/// <summary>Receives the items of a snapshot in the order of their databases. Database 16 holds scripts and functions.</summary>
internal delegate void ItemSink(int database, Item item);
