using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage.Recovery;

/// <summary>The result of recovery: the log's state and the point at which writing continues.</summary>
/// <param name="HasNext">An unused preallocated segment exists.</param>
internal sealed record RecoveredLog(
    LogState Content, NotableEntries Notable, IReadOnlyList<LogSegment> Segments, LogTail Tail, bool HasNext);

/// <summary>
/// Recovers the log at startup (rule R11). Everything it returns is durable. The last batches are rewritten and synced, because a crash
/// between write and fdatasync may have left them only in the page cache. A torn tail is zeroed.
/// </summary>
internal sealed class LogRecovery
{
    private readonly IFileSystem _files;
    private readonly StoreId _storage;
    private readonly DiskReserve? _reserve;
    private readonly List<LogSegment> _segments = [];
    private LogReplay? _replay;
    private long _sequence;
    private uint _chain;

    private LogRecovery(IFileSystem files, StoreId storage, DiskReserve? reserve) =>
        (_files, _storage, _reserve) = (files, storage, reserve);

    /// <summary>Recovers the storage's log.</summary>
    /// <param name="files">The data directory.</param>
    /// <param name="storage">The storage's id.</param>
    /// <param name="reserve">The space for rewriting the tail on a full disk; null to inspect the log without changing it.</param>
    /// <exception cref="DamagedDataException">Durable data is missing or corrupt.</exception>
    public static RecoveredLog Run(IFileSystem files, StoreId storage, DiskReserve? reserve) =>
        new LogRecovery(files, storage, reserve).Run();

    private RecoveredLog Run()
    {
        try
        {
            return Recover();
        }
        catch
        {
            foreach (var segment in _segments) segment.File.Dispose();
            throw;
        }
    }

    private RecoveredLog Recover()
    {
        var found = new SegmentSearch(_files, _storage).Run();
        SegmentScanner? scanner = null;
        foreach (var segment in found.InUse) scanner = ReadSegment(segment, previous: scanner);

        scanner!.ThrowIfDurableAfterEnd();

        // The next segment is started only after this one is fully synced, so this one cannot have a torn tail.
        if (found.Next == NextSegmentState.Torn && !scanner.EndsCleanly)
            throw scanner.Damage(scanner.Offset, "a durable batch is corrupt");
        if (!_replay!.IsComplete)
            throw Damage(found.InUse[0].Name, "entries between the snapshot and this segment are missing");

        // Nothing on disk has been modified up to this point.
        if (_reserve is not null)
        {
            MakeTailDurable(scanner, _segments[^1].File, _reserve);
            FinishRotation(found);
        }

        var tail = new LogTail(scanner.Offset, _sequence + 1, _chain);
        return new RecoveredLog(_replay.Content, _replay.Notable, _segments, tail, found.Next == NextSegmentState.Unused);
    }

    private SegmentScanner ReadSegment(FoundSegment found, SegmentScanner? previous)
    {
        if (previous is not null && found.Header.Previous.Offset != previous.Offset)
            throw previous.Damage(previous.Offset, "a durable batch is corrupt");

        var file = _files.Open(found.Name);
        var segment = new LogSegment(found.Number, file, file.Length, found.Header.Last, LogFormat.Seed(_storage, found.Number));
        if (_segments is [.., var before])
            _segments[^1] = before with { Tail = new LogTail(previous!.Offset, _sequence + 1, _chain) };
        _segments.Add(segment);

        var scanner = new SegmentScanner(file, _files.PathOf(found.Name), _storage);
        if (previous is null && scanner.TryPeek(out var header)) (_sequence, _chain) = (header.Sequence - 1, header.Chain);
        var offset = 0L;
        while (scanner.TryNext(_sequence + 1, _chain, out var payload, out _, out var checksum))
        {
            var cursor = new RecordCursor(payload, scanner.Seed, offset + LogFormat.BatchHeaderBytes);
            if (offset == 0) ReadHeader(ref cursor, found, scanner);
            ReadRecords(ref cursor, scanner, new LogAddress(found.Number, offset));
            (_sequence, _chain, offset) = (_sequence + 1, checksum, scanner.Offset);
        }

        return scanner;
    }

    private void ReadHeader(ref RecordCursor cursor, FoundSegment found, SegmentScanner scanner)
    {
        cursor.TryNext(out _);
        var header = found.Header;
        if (header.SegmentBytes != scanner.Length) throw scanner.Damage(scanner.Length, "the file's length does not match its header");

        _replay ??= new LogReplay(header);
        if (header.StoreId != _storage || !_replay.TryContinue(header, isNext: found.Number == header.Previous.Segment + 1))
            throw scanner.Damage(0, "the segment does not follow the previous one");
    }

    private void ReadRecords(ref RecordCursor cursor, SegmentScanner scanner, LogAddress batch)
    {
        while (cursor.TryNext(out var record))
        {
            if (!_replay!.TryApply(record, batch)) throw scanner.Damage(record.Offset, "the record contradicts earlier records");
        }

        if (!cursor.IsAtEnd) throw scanner.Damage(cursor.Offset, "the record is corrupt");
    }

    /// <summary>
    /// Rewrites the batches that are not known to be synced, and zeroes the rest of the file, which may hold a torn write. Being readable
    /// does not prove that they are durable: they may exist only in the page cache. After a failed fsync the kernel marks such pages clean,
    /// so a sync alone would not write them.
    /// </summary>
    private static void MakeTailDurable(SegmentScanner scanner, IFile file, DiskReserve reserve)
    {
        var buffer = new byte[64 * 1024];
        for (var offset = scanner.DurableOffset; offset < scanner.Offset; offset += buffer.Length)
        {
            var chunk = buffer.AsSpan(0, (int)Math.Min(buffer.Length, scanner.Offset - offset));
            file.Read(offset, chunk);
            reserve.Write(file, offset, chunk);
        }

        Array.Clear(buffer);
        var dirty = scanner.FirstNonZero(scanner.Offset);
        while (dirty < scanner.Length)
        {
            var chunk = buffer.AsSpan(0, (int)Math.Min(buffer.Length, scanner.Length - dirty));
            reserve.Write(file, dirty, chunk);
            dirty = scanner.FirstNonZero(dirty + chunk.Length);
        }

        file.Sync();
        file.DropCache(scanner.Offset);
    }

    /// <summary>
    /// Completes an interrupted rotation: renames the last segment, whose header is now durable, and deletes obsolete segments.
    /// </summary>
    private void FinishRotation(FoundLog found)
    {
        var last = found.InUse[^1];
        var obsolete = found.Obsolete.Select(segment => segment.Name).ToList();
        if (found.Next == NextSegmentState.Torn) obsolete.Add(FileNames.NextSegment);
        if (found.Next == NextSegmentState.InUse)
        {
            _segments[^1].File.Dispose();
            var name = FileNames.Segment(last.Header.First);
            _files.Rename(last.Name, name);
            _files.SyncDirectory(); // Under its old name, the segment is accepted only beside the one that it supersedes.
            obsolete.Remove(name);
            _segments[^1] = _segments[^1] with { File = _files.Open(name) };
        }
        else if (obsolete.Count == 0)
        {
            return;
        }

        foreach (var name in obsolete) _files.Delete(name);
        _files.SyncDirectory();
    }

    private DamagedDataException Damage(string name, string reason) => new(_files.PathOf(name), 0, reason);
}
