using AkkaKv.Core;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage.Recovery;

/// <summary>A segment file whose first batch is valid and contains a segment header.</summary>
internal sealed record FoundSegment(string Name, long Number, SegmentHeader Header);

/// <summary>The state of the file <see cref="FileNames.NextSegment"/>.</summary>
internal enum NextSegmentState
{
    Missing,

    /// <summary>The file contains only zeros.</summary>
    Unused,

    /// <summary>A crash interrupted the write of the first batch.</summary>
    Torn,

    /// <summary>The file is the last segment in use. Its rename did not happen or was lost in a crash.</summary>
    InUse,
}

/// <param name="InUse">The segments in use, oldest first. Never empty.</param>
/// <param name="Obsolete">Segments that were superseded, or were being deleted at the time of a crash.</param>
internal sealed record FoundLog(List<FoundSegment> InUse, List<FoundSegment> Obsolete, NextSegmentState Next);

/// <summary>
/// Finds the log's segments by starting at the highest segment number and following each header's link to its predecessor. The result does
/// not depend on which renames and deletions survived a crash.
/// </summary>
internal sealed class SegmentSearch(IFileSystem files, StoreId storage)
{
    private readonly Dictionary<long, FoundSegment> _found = [];

    /// <exception cref="DamagedDataException">A segment header is invalid, or there are no segments.</exception>
    public FoundLog Run()
    {
        var names = files.List();
        foreach (var name in names)
            if (FileNames.IsSegment(name, out var first)) Add(ReadNamed(name, first));

        var newest = _found.Count == 0 ? 0 : _found.Keys.Max();
        var next = names.Contains(FileNames.NextSegment) ? InspectNext(newest) : NextSegmentState.Missing;
        if (_found.Count == 0)
        {
            throw new DamagedDataException(
                files.PathOf(FileNames.Segment(LogIndex.Zero.Next)), 0, "the directory has an identity but no log");
        }

        var inUse = new List<FoundSegment>();
        var number = _found.Keys.Max();
        while (_found.Remove(number, out var segment))
        {
            inUse.Add(segment);
            number = segment.Header.Previous.Segment;
        }

        inUse.Reverse();
        return new FoundLog(inUse, [.. _found.Values.OrderBy(segment => segment.Number)], next);
    }

    private void Add(FoundSegment segment)
    {
        if (!_found.TryAdd(segment.Number, segment))
            throw Damage(segment.Name, $"the same segment also exists as {_found[segment.Number].Name}");
    }

    private FoundSegment ReadNamed(string name, LogIndex first)
    {
        using var file = files.Open(name);
        var scanner = new SegmentScanner(file, files.PathOf(name), storage);
        var segment = ReadHeader(name, scanner) ?? throw Damage(name, "the segment's first batch is corrupt");
        return segment.Header.First == first ? segment : throw Damage(name, $"the segment's header starts at entry {segment.Header.First}");
    }

    private static FoundSegment? ReadHeader(string name, SegmentScanner scanner)
    {
        if (!scanner.TryReadFirst(out var payload)) return null;

        var cursor = new RecordCursor(payload, scanner.Seed, LogFormat.BatchHeaderBytes);
        if (!cursor.TryNext(out var record) || record.Kind != LogRecordKind.Header
            || !SegmentHeader.TryRead(record.Content.Span, out var header))
        {
            throw scanner.Damage(0, "the segment has no valid header");
        }

        return header.Previous.Segment < scanner.Number
            ? new FoundSegment(name, scanner.Number, header)
            : throw scanner.Damage(0, "the segment does not follow the previous one");
    }

    private NextSegmentState InspectNext(long newest)
    {
        const string name = FileNames.NextSegment;
        using var file = files.Open(name);
        var path = files.PathOf(name);
        var header = ReadHeader(name, new SegmentScanner(file, path, storage));
        if (header is not null)
        {
            if (header.Number != newest + 1) throw Damage(name, "the segment does not follow the previous one");
            Add(header);
            return NextSegmentState.InUse;
        }

        // The file gets this name only at its full length, so a shorter one has been truncated.
        var scanner = new SegmentScanner(file, path, storage, newest + 1);
        if (scanner.Length < SegmentFactory.SegmentBytesMin) throw scanner.Damage(scanner.Length, "the file is truncated");
        scanner.ThrowIfDurableAfterEnd();
        return scanner.IsZeroFromHere ? NextSegmentState.Unused : NextSegmentState.Torn;
    }

    private DamagedDataException Damage(string name, string reason) => new(files.PathOf(name), 0, reason);
}
