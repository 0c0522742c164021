using System.Buffers.Binary;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Storage.Wal;

/// <summary>
/// Builds one batch at a time in a reused buffer, so that steady traffic does not allocate. Large payloads are written from their own
/// memory, because copying 8 MiB would fault in fresh pages.
/// </summary>
internal sealed class BatchBuilder
{
    /// <summary>A buffer that has grown beyond this size is released before the next batch.</summary>
    private const int RetainedBytesMax = 1024 * 1024;

    /// <summary>Smaller payloads are copied, because a separate write for each would cost more.</summary>
    private const int BorrowedBytesMin = 256 * 1024;

    private readonly List<BorrowedPayload> _borrowed = [];
    private byte[] _buffer = new byte[64 * 1024];
    private uint _segmentSeed;
    private long _offset;

    /// <summary>The number of bytes used in the buffer.</summary>
    private int _length;
    private int _borrowedBytes;
    private int _records;

    /// <summary>True if a block inside the last written batch starts like a batch header, as a client's value can make it do.</summary>
    public bool HasImitation { get; private set; }

    /// <summary>The batch's length on disk.</summary>
    public int BatchBytes => LogFormat.BatchBytes(Length - LogFormat.BatchHeaderBytes);

    /// <summary>The length of the batch so far, including borrowed payloads.</summary>
    private int Length => _length + _borrowedBytes;

    /// <summary>Starts a batch at <paramref name="offset"/> of a segment.</summary>
    public void Begin(uint segmentSeed, long offset)
    {
        if (_buffer.Length > RetainedBytesMax) _buffer = new byte[64 * 1024];
        _segmentSeed = segmentSeed;
        _offset = offset;
        _length = LogFormat.BatchHeaderBytes;
        _borrowedBytes = 0;
        _records = 0;
        _borrowed.Clear();
    }

    /// <returns>The record's offset in the segment.</returns>
    public long Add(in DurableRecord record)
    {
        if (record is { Kind: DurableRecordKind.Append, Entry: { } entry } && entry.Payload.Length >= BorrowedBytesMin)
        {
            EntryCodec.WriteHeader(entry, Reserve(EntryCodec.HeaderBytes));
            return Seal(LogRecordKind.Append, EntryCodec.HeaderBytes, entry.Payload);
        }

        var content = Reserve(LogRecord.ContentBytes(record));
        return Seal(LogRecord.WriteContent(record, content), content.Length);
    }

    public void AddSegmentHeader(in SegmentHeader header)
    {
        var content = Reserve(SegmentHeader.Bytes);
        header.Write(content);
        Seal(LogRecordKind.Header, content.Length);
    }

    public void AddStart(long incarnation)
    {
        BinaryPrimitives.WriteInt64LittleEndian(Reserve(sizeof(long)), incarnation);
        Seal(LogRecordKind.Start, sizeof(long));
    }

    public void AddCheckpoint(LogPosition position)
    {
        var content = Reserve(LogRecord.PositionBytes);
        LogRecord.WritePosition(position, content);
        Seal(LogRecordKind.Checkpoint, content.Length);
    }

    /// <summary>Adds the header, pads the batch to a block boundary, and writes it without syncing. It can be repeated.</summary>
    /// <param name="file">The segment file.</param>
    /// <param name="fileBytes">The file's length.</param>
    /// <param name="checksum">The header's checksum, which is the next batch's chain value.</param>
    /// <returns>The batch's length on disk.</returns>
    public int Write(IFile file, long fileBytes, long sequence, LogAddress durable, uint chain, out uint checksum)
    {
        var header = new BatchHeader(sequence, durable, Length - LogFormat.BatchHeaderBytes, _records, PayloadChecksum(), chain);
        checksum = header.Write(LogFormat.Seed(_segmentSeed, _offset), _buffer);
        var padding = (int)(EndOfWrite(file.PageBytes, fileBytes, header.Bytes) - _offset) - Length;
        Grow(_length + padding);
        _buffer.AsSpan(_length, padding).Clear();

        HasImitation = false;
        var (from, offset) = (0, _offset);
        foreach (var payload in _borrowed)
        {
            WritePart(file, offset, _buffer.AsSpan(from, payload.Offset - from));
            offset += payload.Offset - from;
            WritePart(file, offset, payload.Bytes.Span);
            offset += payload.Bytes.Length;
            from = payload.Offset;
        }

        WritePart(file, offset, _buffer.AsSpan(from, _length + padding - from));
        return header.Bytes;
    }

    /// <summary>Lets go of the borrowed payloads, once the batch will not be written again.</summary>
    public void Release() => _borrowed.Clear();

    /// <summary>The first write to a page fills all of it, so that the kernel need not read the rest from disk.</summary>
    private long EndOfWrite(int pageBytes, long fileBytes, int batchBytes)
    {
        var end = _offset + batchBytes;
        var lastPage = (end - 1) / pageBytes * pageBytes;
        return lastPage < _offset ? end : Math.Min(lastPage + pageBytes, fileBytes);
    }

    private void WritePart(IFile file, long offset, ReadOnlySpan<byte> bytes)
    {
        var first = offset == _offset ? LogFormat.BlockBytes : (int)(-offset & (LogFormat.BlockBytes - 1));
        for (var at = first; at < bytes.Length; at += LogFormat.BlockBytes) HasImitation |= BatchHeader.MayStartWith(bytes[at..]);
        file.Write(offset, bytes);
    }

    private uint PayloadChecksum()
    {
        var (checksum, from) = (0u, LogFormat.BatchHeaderBytes);
        foreach (var payload in _borrowed)
        {
            checksum = Crc32C.Append(Crc32C.Append(checksum, _buffer.AsSpan(from, payload.Offset - from)), payload.Bytes.Span);
            from = payload.Offset;
        }

        return Crc32C.Append(checksum, _buffer.AsSpan(from, _length - from));
    }

    private Span<byte> Reserve(int contentBytes)
    {
        Grow(_length + LogFormat.RecordHeaderBytes + contentBytes);
        return _buffer.AsSpan(_length + LogFormat.RecordHeaderBytes, contentBytes);
    }

    /// <param name="kind">The record's kind.</param>
    /// <param name="contentBytes">The length of the content that is in the buffer.</param>
    /// <param name="borrowed">Further content, which is not copied.</param>
    private long Seal(LogRecordKind kind, int contentBytes, ReadOnlyMemory<byte> borrowed = default)
    {
        var recordOffset = _offset + Length;
        var record = _buffer.AsSpan(_length, LogFormat.RecordHeaderBytes + contentBytes);
        BinaryPrimitives.WriteInt32LittleEndian(record, contentBytes + borrowed.Length);
        BinaryPrimitives.WriteInt32LittleEndian(record[8..], (byte)kind);
        var checksum = Crc32C.Append(RecordCursor.Checksum(_segmentSeed, recordOffset, record), borrowed.Span);
        BinaryPrimitives.WriteUInt32LittleEndian(record[4..], checksum);
        _length += record.Length;
        _records++;
        if (borrowed.IsEmpty) return recordOffset;
        _borrowed.Add(new BorrowedPayload(_length, borrowed));
        _borrowedBytes += borrowed.Length;
        return recordOffset;
    }

    private void Grow(int bytes)
    {
        if (bytes <= _buffer.Length) return;
        Array.Resize(ref _buffer, Math.Max(bytes, checked(_buffer.Length * 2)));
    }

    /// <summary>A payload that is written without being copied into the buffer.</summary>
    /// <param name="Offset">The buffer offset at which the payload is inserted.</param>
    /// <param name="Bytes">The immutable payload.</param>
    private readonly record struct BorrowedPayload(int Offset, ReadOnlyMemory<byte> Bytes);
}
