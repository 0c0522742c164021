using System.Buffers;
using System.Buffers.Binary;
using AkkaKv.Core;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Wal;

/// <summary>
/// Reads entries from the segments, concurrently with the writer. Every batch header and record that it reads is verified.
/// </summary>
internal sealed class LogReader(IFileSystem files, EntryIndex index, Func<long, LogSegment?> findSegment)
{
    /// <summary>The size of a read from the file for small records. What lies beyond the requested entries is read in vain.</summary>
    private const int WindowBytes = 32 * 1024;

    private const int BytesPerRead = 4 * 1024 * 1024;

    private readonly List<Entry> _entries = [];
    private byte[] _buffer = [];
    private FileWindow? _window;
    private (LogAddress Address, long PayloadEnd, long End) _batch;
    private long _bytes;

    /// <summary>Whether each payload is in a <see cref="PooledBuffer"/>, which the caller releases.</summary>
    public bool IsPooled { get; init; }

    /// <summary>Enumerates all entries after an index, and holds only the result of one read in memory.</summary>
    /// <param name="index">The entry before the first one.</param>
    /// <param name="read">Calls <see cref="Read"/> on a new reader.</param>
    public static IEnumerable<Entry> ReadAfter(LogIndex index, Func<LogIndex, int, IReadOnlyList<Entry>> read)
    {
        for (; read(index.Next, BytesPerRead) is { Count: > 0 } entries; index = entries[^1].Index)
            foreach (var entry in entries) yield return entry;
    }

    public IReadOnlyList<Entry> Read(LogIndex from, int bytesMax)
    {
        var number = 0L;
        _buffer = ArrayPool<byte>.Shared.Rent(WindowBytes);
        try
        {
            // Fetch all runs before reading, because the window would not contain what the writer appends afterwards.
            foreach (var run in index.Find(from, 2 + (bytesMax / EntryIndex.RunBytes)))
            {
                number = run.Segment;
                if (findSegment(number) is not { } segment || !ReadRun(run, segment, from, bytesMax)) break;
            }
        }
        catch (Exception e) when (e is ObjectDisposedException || (e is DamagedDataException && findSegment(number) is null))
        {
            // The segment was deleted or reused concurrently. The entries read so far are valid.
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(_buffer);
        }

        return _entries;
    }

    /// <returns>False once the byte limit is reached.</returns>
    private bool ReadRun(EntryRun run, LogSegment segment, LogIndex from, int bytesMax)
    {
        if (_window?.File != segment.File)
            _window = new FileWindow(segment.File, _buffer, segment.Tail.Offset > 0 ? segment.Tail.Offset : segment.Length);
        if (_batch.Address != new LogAddress(segment.Number, run.BatchOffset)) OpenBatch(segment, run.BatchOffset);
        var offset = run.RecordOffset;
        for (var next = run.First; next <= run.Last;)
        {
            if (offset == _batch.PayloadEnd) offset = OpenBatch(segment, _batch.End);
            var length = LengthOfRecord(segment, offset);
            if (_entries.Count > 0 && _bytes + length - LogFormat.RecordHeaderBytes > bytesMax) return false;
            var bytes = IsPooled && next >= from ? PooledBuffer.Rent(length) : GC.AllocateUninitializedArray<byte>(length);
            if (!_window.TryCopy(offset, bytes.Span) || !new RecordCursor(bytes, segment.Seed, offset).TryNext(out var record))
                throw Damage(segment, offset);

            offset += length;
            if (record.Kind != LogRecordKind.Append) continue;
            if (next >= from) Add(segment, record, next);
            next = next.Next;
        }

        return true;
    }

    /// <returns>The offset of the batch's first record.</returns>
    private long OpenBatch(LogSegment segment, long offset)
    {
        var seed = LogFormat.Seed(segment.Seed, offset);
        if (!BatchHeader.TryRead(seed, _window!.GetSpan(offset, LogFormat.BatchHeaderBytes), out var header, out _) || header.Records == 0)
            throw Damage(segment, offset);

        var payload = offset + LogFormat.BatchHeaderBytes;
        _batch = (new LogAddress(segment.Number, offset), payload + header.PayloadLength, offset + header.Bytes);
        return payload;
    }

    /// <summary>Returns the length of a record with its header. It is not verified yet, but lies within the batch.</summary>
    private int LengthOfRecord(LogSegment segment, long offset) =>
        BinaryPrimitives.TryReadInt32LittleEndian(_window!.GetSpan(offset, LogFormat.RecordHeaderBytes), out var length)
        && length >= 0 && length <= _batch.PayloadEnd - offset - LogFormat.RecordHeaderBytes
            ? LogFormat.RecordHeaderBytes + length
            : throw Damage(segment, offset);

    private void Add(LogSegment segment, in LogRecord record, LogIndex next)
    {
        var status = EntryCodec.TryRead(record.Content, int.MaxValue, out var entry, out _);
        if (status != OperationStatus.Done || entry!.Index != next) throw Damage(segment, record.Offset);
        _bytes += entry.EncodedLength;
        _entries.Add(entry);
    }

    private DamagedDataException Damage(LogSegment segment, long offset) =>
        new(files.PathOf(FileNames.Segment(segment.First)), offset, "a durable entry is corrupt");
}
