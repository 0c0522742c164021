using System.Buffers;
using AkkaKv.Core;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Wal;

/// <summary>
/// Reads entries from the segments, concurrently with the writer. Every batch header and record that it reads is verified.
/// </summary>
internal sealed class LogReader(IFileSystem files, EntryIndex index, Func<long, LogSegment?> findSegment)
{
    /// <summary>The smallest read buffer. Small reads avoid allocating the full megabyte.</summary>
    private const int WindowBytesMin = 64 * 1024;

    private const int BytesPerRead = 4 * 1024 * 1024;

    private readonly List<Entry> _entries = [];
    private FileWindow? _window;
    private long _bytes;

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
        try
        {
            // Fetch all runs before reading, because the window would not contain what the writer appends afterwards.
            foreach (var run in index.Find(from, 2 + (bytesMax / EntryIndex.RunBytes)))
            {
                if (findSegment(run.Segment) is not { } segment || !ReadRun(run, segment, from, bytesMax)) break;
            }
        }
        catch (ObjectDisposedException)
        {
            // The segment was deleted concurrently. The entries read so far are valid.
        }

        return _entries;
    }

    /// <returns>False once the byte limit is reached.</returns>
    private bool ReadRun(EntryRun run, LogSegment segment, LogIndex from, int bytesMax)
    {
        if (_window?.File != segment.File)
            _window = new FileWindow(segment.File, Math.Clamp(bytesMax, WindowBytesMin, FileWindow.ChunkBytes));
        var offset = run.BatchOffset;
        var next = run.First;
        while (next <= run.Last)
        {
            var cursor = OpenBatch(segment, offset, out var header);
            while (next <= run.Last && cursor.TryNext(out var record))
            {
                if (record.Kind != LogRecordKind.Append || record.Offset < run.RecordOffset) continue;
                if (next >= from && !TryAddEntry(segment, record, next, bytesMax)) return false;
                next = next.Next;
            }

            if (next <= run.Last && !cursor.IsAtEnd) throw Damage(segment, cursor.Offset);
            offset += header.Bytes;
        }

        return true;
    }

    private RecordCursor OpenBatch(LogSegment segment, long offset, out BatchHeader header)
    {
        var seed = LogFormat.Seed(segment.Seed, offset);
        if (!BatchHeader.TryRead(seed, _window!.GetSpan(offset, LogFormat.BatchHeaderBytes), out header, out _) || header.Records == 0)
            throw Damage(segment, offset);

        var payload = _window.GetSpan(offset + LogFormat.BatchHeaderBytes, header.PayloadLength).ToArray();
        return new RecordCursor(payload, segment.Seed, offset + LogFormat.BatchHeaderBytes);
    }

    private bool TryAddEntry(LogSegment segment, in LogRecord record, LogIndex next, int bytesMax)
    {
        var status = EntryCodec.TryRead(record.Content, int.MaxValue, out var entry, out _);
        if (status != OperationStatus.Done || entry!.Index != next) throw Damage(segment, record.Offset);
        if (_entries.Count > 0 && _bytes + entry.EncodedLength > bytesMax) return false;

        _bytes += entry.EncodedLength;
        _entries.Add(entry);
        return true;
    }

    private DamagedDataException Damage(LogSegment segment, long offset) =>
        new(files.PathOf(FileNames.Segment(segment.First)), offset, "a durable entry is corrupt");
}
