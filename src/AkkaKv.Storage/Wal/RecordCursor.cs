using System.Buffers.Binary;
using AkkaKv.Core;

namespace AkkaKv.Storage.Wal;

/// <summary>Iterates over the records in a batch's payload and verifies each. Invalid input never throws.</summary>
/// <param name="payload">The records, back to back.</param>
/// <param name="segmentSeed">See <see cref="LogFormat.Seed(StoreId, long)"/>.</param>
/// <param name="offset">The payload's offset in its segment.</param>
internal struct RecordCursor(ReadOnlyMemory<byte> payload, uint segmentSeed, long offset)
{
    private int _position;

    /// <summary>The next record's offset in the segment.</summary>
    public readonly long Offset => offset + _position;

    /// <summary>True if all records have been read and verified.</summary>
    public readonly bool IsAtEnd => _position == payload.Length;

    /// <summary>Reads the next record. Returns false at the end of the payload or at an invalid record.</summary>
    public bool TryNext(out LogRecord record)
    {
        record = default;
        var rest = payload.Span[_position..];
        if (rest.Length < LogFormat.RecordHeaderBytes) return false;

        var length = BinaryPrimitives.ReadInt32LittleEndian(rest);
        if (length < 0 || length > rest.Length - LogFormat.RecordHeaderBytes) return false;

        var recordBytes = rest[..(LogFormat.RecordHeaderBytes + length)];
        if (BinaryPrimitives.ReadUInt32LittleEndian(rest[4..]) != Checksum(segmentSeed, Offset, recordBytes)) return false;

        record = new LogRecord(
            (LogRecordKind)rest[8], Offset, payload.Slice(_position + LogFormat.RecordHeaderBytes, length));
        _position += recordBytes.Length;
        return true;
    }

    /// <summary>Computes a record's checksum over its address, length, kind and content.</summary>
    public static uint Checksum(uint segmentSeed, long recordOffset, ReadOnlySpan<byte> record)
    {
        var checksum = Crc32C.Append(LogFormat.Seed(segmentSeed, recordOffset), record[..4]);
        return Crc32C.Append(checksum, record[8..]);
    }
}
