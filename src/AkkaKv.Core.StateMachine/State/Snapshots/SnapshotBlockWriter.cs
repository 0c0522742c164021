using System.Buffers;
using System.Buffers.Binary;

namespace AkkaKv.Core.State;

/// <summary>Collects the payload of one block of a snapshot or a data file at a time, and writes it with its checksums.</summary>
internal sealed class SnapshotBlockWriter
{
    /// <summary>The most bytes of a large value that one call writes, so that the output never buffers the whole value.</summary>
    public const int SliceBytes = 1024 * 1024;

    /// <summary>
    /// A large value that ends the current block. It is written directly to the output, without being copied into the block.
    /// </summary>
    private ReadOnlyMemory<byte> _last;

    /// <summary>The checksum of what has been written of the current block's payload.</summary>
    private uint _checksum;

    public ArrayBufferWriter<byte> Payload { get; } = new();

    /// <summary>The number of bytes written so far.</summary>
    public long Length { get; private set; }

    /// <summary>The number of blocks written so far.</summary>
    public long Count { get; private set; }

    /// <summary>True if the block ends with a large value that has not been written completely.</summary>
    public bool HasTail => !_last.IsEmpty;

    public bool IsEmpty => Payload.WrittenCount == 0 && !HasTail;

    public bool IsFull => Payload.WrittenCount + _last.Length >= SnapshotFormat.BlockBytesTarget;

    public void WritePreamble(IBufferWriter<byte> output)
    {
        output.Write(SnapshotFormat.Magic);
        BinaryPrimitives.WriteUInt32LittleEndian(output.GetSpan(sizeof(uint)), SnapshotFormat.Version);
        output.Advance(sizeof(uint));
        Length += SnapshotFormat.PreambleBytes;
    }

    public void Put(ReadOnlySpan<byte> bytes) => Payload.Write(bytes);

    /// <summary>Writes the final bytes of a record. Large ones bypass the block buffer.</summary>
    public void PutLast(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length >= SnapshotFormat.BlockBytesTarget) _last = bytes;
        else Payload.Write(bytes.Span);
    }

    /// <summary>Ends the block. While it <see cref="HasTail"/> afterwards, only <see cref="Continue"/> may follow.</summary>
    public void Write(IBufferWriter<byte> output, SnapshotBlock kind)
    {
        var payload = Payload.WrittenSpan;
        var length = payload.Length + _last.Length;
        var header = output.GetSpan(SnapshotFormat.BlockHeaderBytes);
        header[0] = (byte)kind;
        BinaryPrimitives.WriteInt32LittleEndian(header[1..], length);
        BinaryPrimitives.WriteUInt32LittleEndian(header[5..], SnapshotFormat.Checksum(Length, header[..5]));
        output.Advance(SnapshotFormat.BlockHeaderBytes);
        output.Write(payload);
        _checksum = SnapshotFormat.Checksum(Length, payload);
        Length += SnapshotFormat.BlockHeaderBytes + payload.Length;
        Count++;
        Payload.ResetWrittenCount();
        Continue(output);
    }

    /// <summary>Writes the next slice of <see cref="_last"/>, and the block's checksum after the final one.</summary>
    public void Continue(IBufferWriter<byte> output)
    {
        var slice = _last.Span[..Math.Min(_last.Length, SliceBytes)];
        output.Write(slice);
        _checksum = Crc32C.Append(_checksum, slice);
        Length += slice.Length;
        _last = slice.Length < _last.Length ? _last[slice.Length..] : default;
        if (!_last.IsEmpty) return;
        BinaryPrimitives.WriteUInt32LittleEndian(output.GetSpan(sizeof(uint)), _checksum);
        output.Advance(sizeof(uint));
        Length += SnapshotFormat.BlockTrailerBytes;
    }

    public void PutByte(byte value)
    {
        Payload.GetSpan(1)[0] = value;
        Payload.Advance(1);
    }

    public void PutInt32(int value)
    {
        BinaryPrimitives.WriteInt32LittleEndian(Payload.GetSpan(sizeof(int)), value);
        Payload.Advance(sizeof(int));
    }

    public void PutInt64(long value)
    {
        BinaryPrimitives.WriteInt64LittleEndian(Payload.GetSpan(sizeof(long)), value);
        Payload.Advance(sizeof(long));
    }
}
