using System.Buffers.Binary;
using AkkaKv.Core;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage.Salvage;

/// <summary>
/// Finds the records of a damaged log whose checksums are valid, in the order in which they were written. A checksum covers its address, so
/// the search can continue after any damage.
/// </summary>
internal sealed class IntactRecords(IFileSystem files, StoreId storage)
{
    private const int DurableSegmentOffset = 16;

    /// <summary>Returns the storage id in the first intact segment header; null if there is none.</summary>
    public static StoreId? FindStorage(IFileSystem files)
    {
        foreach (var name in SegmentsIn(files))
        {
            using var file = files.Open(name);
            var content = Read(file, LogFormat.BatchHeaderBytes + LogFormat.RecordHeaderBytes, SegmentHeader.Bytes);
            if (SegmentHeader.TryRead(content.Span, out var header) && new IntactRecords(files, header.StoreId).NumberOf(name) > 0)
                return header.StoreId;
        }

        return null;
    }

    /// <summary>Returns each record, and whether records are missing before it.</summary>
    public IEnumerable<(LogRecord Record, bool FollowsGap)> Read()
    {
        var expected = 0L;
        var segments = SegmentsIn(files).Select(name => (Name: name, Number: NumberOf(name))).Where(static segment => segment.Number > 0);
        foreach (var (name, number) in segments.OrderBy(static segment => segment.Number))
        {
            using var file = files.Open(name);
            var (length, seed) = (file.Length, LogFormat.Seed(storage, number));
            for (var offset = 0L; offset < length;)
            {
                if (HeaderAt(file, seed, offset) is not { Records: > 0 } batch)
                {
                    offset += LogFormat.BlockBytes;
                    continue;
                }

                var start = offset + LogFormat.BatchHeaderBytes;
                var cursor = new RecordCursor(Read(file, start, batch.PayloadLength), seed, start);
                var count = 0;
                while (cursor.TryNext(out var record)) yield return (record, count++ == 0 && batch.Sequence != expected);
                expected = count == batch.Records ? batch.Sequence + 1 : 0;
                offset += batch.Bytes;
            }
        }
    }

    private static IEnumerable<string> SegmentsIn(IFileSystem files) =>
        files.List().Where(static name => name == FileNames.NextSegment || FileNames.IsSegment(name, out _));

    private static BatchHeader? HeaderAt(IFile file, uint seed, long offset) =>
        BatchHeader.TryRead(LogFormat.Seed(seed, offset), Read(file, offset, LogFormat.BatchHeaderBytes).Span, out var header, out _)
            ? header
            : null;

    /// <summary>Returns nothing for a part of the disk that cannot be read. Reading ahead would lose its neighbours too.</summary>
    private static ReadOnlyMemory<byte> Read(IFile file, long offset, int bytes)
    {
        try
        {
            return new FileWindow(file, buffer: [], file.Length).GetMemory(offset, bytes);
        }
        catch (DamagedDataException)
        {
            return default;
        }
    }

    /// <summary>Returns a segment's number according to its first intact batch; 0 if it has none.</summary>
    private long NumberOf(string name)
    {
        using var file = files.Open(name);
        var length = file.Length;
        for (var offset = 0L; offset < length; offset += LogFormat.BlockBytes)
        {
            if (Read(file, offset, LogFormat.BatchHeaderBytes).Span is not { Length: LogFormat.BatchHeaderBytes } bytes) continue;

            // All batches but the first follow a durable one in their own segment.
            var number = offset == 0
                ? BatchHeader.PeekSegment(bytes)
                : BinaryPrimitives.ReadInt64LittleEndian(bytes[DurableSegmentOffset..]);
            if (HeaderAt(file, LogFormat.Seed(storage, number), offset) is not null) return number;
        }

        return 0;
    }
}
