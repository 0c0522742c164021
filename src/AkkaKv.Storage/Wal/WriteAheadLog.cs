using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Recovery;
using AkkaKv.Storage.Snapshots;

namespace AkkaKv.Storage.Wal;

/// <summary>Log statistics for metrics.</summary>
/// <param name="Segments">The number of segments in use.</param>
/// <param name="Bytes">The total length of the segments.</param>
/// <param name="First">The index of the oldest readable entry, or null if there is none.</param>
/// <param name="Last">The index of the last durable entry.</param>
/// <param name="Base">The last position that the current snapshot covers.</param>
internal readonly record struct LogSummary(int Segments, long Bytes, LogIndex? First, LogIndex Last, LogPosition Base);

/// <summary>
/// A replica's durable log. Entries, truncations, promises and the storage's mode share one ordered stream (hazard H16);
/// <see cref="LogFormat"/> describes the layout. All work runs on the caller's thread. Calls must not be concurrent unless a member is
/// documented as callable from any thread.
/// </summary>
/// <remarks>
/// On most file systems, a full disk can only prevent the creation of a segment. The last <see cref="StorageOptions.ReserveBytes"/> of
/// each segment are reserved for promises, truncations and barriers, so the cluster can still elect a leader and serve reads on a full
/// disk. A file system that copies on write needs space for every write. That comes from the <see cref="DiskReserve"/>, and each attempt
/// writes all its bytes again, because a failed sync has dropped them (rule R13).
/// </remarks>
internal sealed class WriteAheadLog : IDisposable, ILogView
{
    private readonly ISegmentSource _source;
    private readonly LogState _content;
    private readonly List<LogSegment> _segments;
    private readonly Lock _segmentsLock = new();
    private readonly IFileSystem _files;
    private readonly SnapshotDirectory _snapshots;
    private readonly BatchBuilder _builder = new();
    private readonly List<long> _recordOffsets = [];

    /// <summary>Repeatable steps that must succeed before the next batch. They remain only while the reserve is used up.</summary>
    private readonly Queue<Action> _owed = new();

    /// <summary>Makes the built batch durable. It is a field, so that a batch allocates nothing.</summary>
    private readonly Action _writeBuilt;

    private readonly int _reserveBytes;
    private readonly int _batchBytes;
    private long _offset;
    private long _written;
    private long _sequence;
    private uint _chain;
    private LogAddress _durable;
    private bool _failed;

    /// <summary>The file of the last rotation, which is still open if the disk has had no space for its header.</summary>
    private IFile? _begun;

    /// <summary>What becomes the current segment's <see cref="LogSegment.IsReusable"/>. An earlier run's segments never are.</summary>
    private bool _isReusable;

    internal WriteAheadLog(
        IFileSystem files, StorageOptions options, RecoveredLog recovered, SnapshotDirectory snapshots, ISegmentSource source)
    {
        _files = files;
        _snapshots = snapshots;
        _source = source;
        _content = recovered.Content;
        _segments = [.. recovered.Segments];
        Current = _segments[^1];
        _writeBuilt = () => WriteAndSync(Current, new LogTail(_offset, _sequence, _chain));
        _reserveBytes = options.ReserveBytes;
        _batchBytes = Math.Min(BatchBytesTarget, options.SegmentBytes / 4);
        (_offset, _sequence, _chain) = recovered.Tail;
        _durable = new LogAddress(Current.Number, _offset);
    }

    /// <summary>
    /// The maximum payload of a batch, unless a single record is larger. Small segments lower it to a quarter of their size.
    /// </summary>
    public const int BatchBytesTarget = 4 * 1024 * 1024;

    public StoreMode Mode => _content.Mode;

    public ClusterId ClusterId => _content.ClusterId;

    public Epoch Promised => _content.Promised;

    /// <summary>The durable count of how often the storage has been opened, including this time.</summary>
    public long Incarnation => _content.Incarnation;

    /// <summary>Index of the last durable entry.</summary>
    public LogIndex Last => _content.Last;

    /// <summary>The last position that the current snapshot covers.</summary>
    public LogPosition Base => _content.Base;

    /// <inheritdoc/>
    public LogIndex? First => _content.Index.First;

    public LogSummary Summary
    {
        get
        {
            lock (_segmentsLock)
                return new(_segments.Count, _segments.Sum(segment => segment.Length), _content.Index.First, _content.Last, _content.Base);
        }
    }

    /// <summary>The number of bytes that this process has written. Readable from any thread.</summary>
    internal long Written => Volatile.Read(ref _written);

    internal LogState Content => _content;

    /// <summary>The number of the oldest segment in use. Readable from any thread.</summary>
    internal long OldestSegment
    {
        get
        {
            lock (_segmentsLock) return _segments[0].Number;
        }
    }

    /// <summary>The last segment. The writer reads it without the lock, while another thread may be shifting the list.</summary>
    private LogSegment Current { get; set; }

    /// <summary>
    /// Makes a prefix of <paramref name="records"/> durable as one batch. On a full disk, entries that a later truncation or restart record
    /// cancels are skipped, so that the control records can still be written.
    /// </summary>
    /// <returns>The number of records handled; 0 if the disk is full and nothing changed.</returns>
    /// <exception cref="StorageFailureException">The disk failed. This process cannot write to the log again.</exception>
    public int Write(ReadOnlySpan<DurableRecord> records)
    {
        Invariant.Holds(!_failed);
        Invariant.Holds(!records.IsEmpty);
        if (!TryRunOwedSteps()) return 0;
        var plan = Plan(records);
        if (!Fits(plan))
        {
            if (TryBeginSegment())
            {
                plan = Plan(records);
            }
            else
            {
                plan = PlanForFullDisk(records);
                if (plan.Count == 0 || !TryEnsureSpace(plan)) return 0;
            }
        }

        // ReplicaStorage.Open validates the segment size, so every batch must fit in a new segment.
        Invariant.Holds(Fits(plan));
        return TryWriteBatch(records, plan) ? plan.Count : 0;
    }

    /// <summary>Returns the size of the log after an entry, possibly slightly overestimated. Callable from any thread.</summary>
    internal long BytesAfter(LogIndex index)
    {
        if (_content.Index.Find(index.Next, countMax: 1) is not [var first]) return 0;
        lock (_segmentsLock)
        {
            var end = _segments.Where(segment => segment.Number >= first.Segment).Sum(segment => segment.Tail.Offset);
            return end + (Current.Tail.Offset == 0 ? Volatile.Read(ref _offset) : 0) - first.BatchOffset;
        }
    }

    /// <summary>Durably increments the incarnation. The new batch also records that the previous run's last batch was synced.</summary>
    /// <exception cref="StorageFailureException">The disk is full, including the reserved space.</exception>
    internal void Start()
    {
        // A crash may have interrupted the last rotation, and earlier releases write no such marker.
        if (_segments is [.., var previous, _]) _owed.Enqueue(() => MarkContinued(previous));
        _source.Prepare();
        if (!TryWriteControlRecord(sizeof(long), () => _builder.AddStart(_content.Incarnation + 1)))
            throw new StorageFailureException("pwrite", _files.Root, StorageFailureException.NoSpace);
        _content.Start(_content.Incarnation + 1);
    }

    /// <summary>Records that a durable local snapshot ends at <paramref name="position"/>, so that recovery starts from it.</summary>
    /// <returns>False if the disk is full. The previous snapshot then stays current.</returns>
    public bool TryCheckpoint(LogPosition position)
    {
        Invariant.Holds(!_failed);
        if (!TryWriteControlRecord(LogRecord.PositionBytes, () => _builder.AddCheckpoint(position))) return false;
        _content.Checkpoint(position);
        return true;
    }

    /// <summary>Continues in another segment although the current one is not full, and returns it; null if the disk is full.</summary>
    public LogSegment? TryRotate()
    {
        Invariant.Holds(!_failed);
        if (!TryRunOwedSteps() || !TryBeginSegment()) return null;
        _files.SyncDirectory(); // The new name may have replaced that of a segment without entries.
        return Current;
    }

    /// <summary>
    /// Writes a durability marker without syncing it, so that after a process crash damage in the last batch is not mistaken for a torn
    /// write. Called when the log is idle. The next batch overwrites the marker.
    /// </summary>
    public void MarkDurable()
    {
        Invariant.Holds(!_failed);
        if (_owed.Count > 0) return;
        _failed = true;
        try
        {
            WriteMarker();
        }
        catch (StorageFailureException failure) when (failure.IsDiskFull)
        {
            // Nothing depends on the marker, so it gets no space from the reserve.
        }

        _failed = false;
    }

    /// <summary>
    /// Removes the segments that contain only entries up to <paramref name="index"/> and that recovery does not need. Concurrent reads end
    /// as if those entries were already gone. Callable from any thread, but not concurrently.
    /// </summary>
    /// <param name="index">The last index that may be deleted.</param>
    /// <param name="pause">See <see cref="IFileSystem.DeleteDurably"/>.</param>
    /// <param name="retained">The number of deletable segments to retain.</param>
    /// <param name="tryKeep">Is offered each reusable segment, and returns true if it has durably renamed the file.</param>
    public void DropThrough(LogIndex index, Action<TimeSpan>? pause, int retained = 0, Func<LogSegment, bool>? tryKeep = null)
    {
        while (true)
        {
            LogSegment dropped;
            lock (_segmentsLock)
            {
                var bound = LogIndex.Min(index, _content.Base.Index);
                if (_segments.Count < 2 + retained || _segments[1 + retained].LastBefore > bound) return;
                dropped = _segments[0];
                _content.Index.DropBefore(_segments[1].Number);
                _segments.RemoveAt(0);
            }

            // Delete oldest first and sync each deletion, so that a crash leaves no gap.
            if (dropped.IsReusable) dropped.File.DropCache();
            dropped.File.Dispose();
            if (!dropped.IsReusable || tryKeep?.Invoke(dropped) != true) _files.DeleteDurably(FileNames.Segment(dropped.First), pause);
        }
    }

    /// <summary>
    /// Reads and verifies entries starting at <paramref name="from"/>. Callable from any thread. Entries may be truncated concurrently, so
    /// the caller must check their epochs.
    /// </summary>
    /// <param name="bytesMax">The size limit. The first entry is returned even if it is larger.</param>
    /// <returns>
    /// Consecutive entries; empty if <paramref name="from"/> is not on disk, for example because the snapshot replaced it.
    /// </returns>
    /// <exception cref="DamagedDataException">An entry is corrupt (rule R13: the process stops).</exception>
    public IReadOnlyList<Entry> Read(LogIndex from, int bytesMax) =>
        new LogReader(_files, _content.Index, FindSegment).Read(from, bytesMax);

    /// <summary>Like <see cref="Read"/>, but each payload is in a <see cref="PooledBuffer"/>, which the caller releases.</summary>
    public IReadOnlyList<Entry> ReadPooled(LogIndex from, int bytesMax) =>
        new LogReader(_files, _content.Index, FindSegment) { IsPooled = true }.Read(from, bytesMax);

    public void Dispose()
    {
        _source.Dispose();
        _begun?.Dispose();
        lock (_segmentsLock)
            foreach (var segment in _segments) segment.File.Dispose();
    }

    private LogSegment? FindSegment(long number)
    {
        lock (_segmentsLock)
        {
            // The current segment ends where it has been written. Reading ahead would fill the page cache for the writer with large folios.
            var found = _segments.Find(segment => segment.Number == number);
            return found is { Tail.Offset: 0 } ? found with { Tail = found.Tail with { Offset = Volatile.Read(ref _offset) } } : found;
        }
    }

    private void WriteMarker()
    {
        if (_offset + LogFormat.BlockBytes > Current.Length) return;
        BeginBatch();
        _builder.Write(Current.File, Current.Length, _sequence, _durable, _chain, out _);
    }

    /// <summary>Ends a segment with a marker that points into its durable successor, so that recovery notices if that is lost.</summary>
    private void MarkContinued(LogSegment segment)
    {
        var (offset, sequence, chain) = segment.Tail;
        if (offset + LogFormat.BlockBytes > segment.Length) return; // An earlier release has filled it.
        _builder.Begin(segment.Seed, offset);
        _builder.Write(segment.File, segment.Length, sequence, _durable, chain, out _);
        segment.File.Sync();
    }

    private BatchPlan Plan(ReadOnlySpan<DurableRecord> records)
    {
        var bytes = 0;
        var count = 0;
        var hasEntries = false;
        var needsSegment = false;
        var first = Current.First;
        foreach (ref readonly var record in records)
        {
            var size = LogFormat.RecordHeaderBytes + LogRecord.ContentBytes(record);
            if (count > 0 && bytes + size > _batchBytes) break;
            if (record.Kind == DurableRecordKind.Append && record.Entry!.Index < first)
            {
                if (count > 0) break;
                (needsSegment, first) = (true, record.Entry.Index);
            }

            bytes += size;
            count++;
            hasEntries |= record.Entry is { Kind: not EntryKind.Barrier };
        }

        return new BatchPlan(count, bytes, hasEntries, WithoutEntries: false, needsSegment);
    }

    /// <summary>Plans a batch for a full disk. It contains only control records, and skips any entries that they cancel.</summary>
    private BatchPlan PlanForFullDisk(ReadOnlySpan<DurableRecord> records)
    {
        var count = 0;
        while (count < records.Length && records[count].Kind != DurableRecordKind.Append) count++;
        for (var i = records.Length - 1; i >= count; i--)
        {
            ref readonly var record = ref records[i];
            var cancels = record.Kind == DurableRecordKind.Restart
                || (record.Kind == DurableRecordKind.Truncate && record.From <= _content.Last.Next);
            if (!cancels) continue;
            count = i + 1;
            break;
        }

        var bytes = 0;
        foreach (ref readonly var record in records[..count])
            if (record.Kind != DurableRecordKind.Append) bytes += LogFormat.RecordHeaderBytes + LogRecord.ContentBytes(record);
        return new BatchPlan(count, bytes, HasEntries: false, WithoutEntries: true, NeedsSegment: false);
    }

    private bool TryEnsureSpace(BatchPlan plan) => TryRunOwedSteps() && (Fits(plan) || TryBeginSegment());

    private bool TryRunOwedSteps()
    {
        _failed = true; // Stays set if a step throws.
        while (_owed.TryPeek(out var step) && _snapshots.Reserve.TryRun(step)) _owed.Dequeue();
        _failed = false;
        return _owed.Count == 0;
    }

    private bool TryWriteControlRecord(int contentBytes, Action add)
    {
        if (!TryEnsureSpace(BatchPlan.ForControlRecord(contentBytes))) return false;
        BeginBatch();
        add();
        return TryFinishBatch();
    }

    private bool Fits(BatchPlan plan)
    {
        // The last block is for the marker that ends the segment.
        var limit = Current.Length - (plan.HasEntries ? _reserveBytes : LogFormat.BlockBytes);
        return !plan.NeedsSegment && _offset + LogFormat.BatchBytes(plan.Bytes) <= limit;
    }

    /// <summary>
    /// Rotates to a new segment. The header is synced as its own batch, which is cheap because rotation is rare, so no batch spans
    /// segments.
    /// </summary>
    private bool TryBeginSegment()
    {
        if (_source.Take() is not { } file) return false;

        var number = Current.Number + 1;
        var segment = new LogSegment(number, file, file.Length, _content.Last, LogFormat.Seed(_content.StoreId, number))
        {
            IsReused = file.Name == FileNames.ReusedSegment,
        };
        if (Current.IsReused && !segment.IsReused)
        {
            // If the next header is torn, recovery takes anything but zeros or a marker after this segment's end for a corrupt batch.
            _owed.Enqueue(() =>
            {
                WriteMarker();
                Current.File.Sync();
            });
        }

        _owed.Enqueue(() => WriteSegmentHeader(segment));
        _owed.Enqueue(() => _files.Rename(file.Name, FileNames.Segment(segment.First))); // The directory may need another block.
        _owed.Enqueue(() => SyncName(segment));
        if (segment.First > Current.First) _owed.Enqueue(() => MarkContinued(Current)); // Any other predecessor has its marker already.
        _owed.Enqueue(() => RunOnce(() => ActivateSegment(segment)));
        _begun = file;
        return TryRunOwedSteps();
    }

    private void WriteSegmentHeader(LogSegment segment)
    {
        LogAddress previous = default;
        var (sequence, chain) = (_sequence, _chain);
        lock (_segmentsLock)
        {
            _segments[^1] = Current = Current with { Tail = new LogTail(_offset, _sequence, _chain), IsReusable = _isReusable };
            if (_segments.FindLast(other => other.First < segment.First) is { } predecessor)
            {
                previous = new LogAddress(predecessor.Number, predecessor.Tail.Offset);
                (sequence, chain) = (predecessor.Tail.Sequence, predecessor.Tail.Chain);
            }
        }

        _builder.Begin(segment.Seed, offset: 0);
        _builder.AddSegmentHeader(_content.CreateHeader(segment.Length, previous));
        WriteAndSync(segment, new LogTail(0, sequence, chain));
        _isReusable = true;
        segment.File.Dispose();
    }

    /// <summary>
    /// Recovery also finds a new segment under its old name, so the directory need not be synced until the next one is prepared. But it
    /// would delete a reused one, and it accepts a new one only beside the segment with the preceding number, which may be superseded.
    /// </summary>
    private void SyncName(LogSegment segment)
    {
        if (segment.IsReused || segment.First < Current.First) RunOnce(_files.SyncDirectory);
    }

    /// <summary>Runs a step that must not be repeated, so that even a lack of space is a failure of the disk.</summary>
    private static void RunOnce(Action step)
    {
        try
        {
            step();
        }
        catch (StorageFailureException failure) when (failure.IsDiskFull)
        {
            throw new StorageFailureException(failure.Message, failure);
        }
    }

    /// <summary>Adds a segment with a durable header and its final name to the log, and deletes the segments it supersedes.</summary>
    private void ActivateSegment(LogSegment segment)
    {
        var named = segment with { File = _files.Open(FileNames.Segment(segment.First)) };

        List<LogSegment> superseded;
        lock (_segmentsLock)
        {
            superseded = _segments.FindAll(other => other.First >= segment.First);
            _segments.RemoveRange(_segments.Count - superseded.Count, superseded.Count);
            _segments.Add(named);
            Current = named;
        }

        foreach (var other in superseded)
        {
            other.File.Dispose();
            if (other.First != segment.First) _files.Delete(FileNames.Segment(other.First));
        }

        _source.Prepare();
    }

    private bool TryWriteBatch(ReadOnlySpan<DurableRecord> records, BatchPlan plan)
    {
        BeginBatch();
        _recordOffsets.Clear();
        var last = _content.Last;
        foreach (ref readonly var record in records[..plan.Count])
        {
            if (plan.Skips(record, last)) continue;
            if (record.Kind == DurableRecordKind.Restart) Invariant.Holds(_snapshots.Has(record.Base.Index));
            if (record.Kind == DurableRecordKind.Append) Invariant.Holds(record.Entry!.Index >= Current.First);
            _recordOffsets.Add(_builder.Add(record));
        }

        var batch = new LogAddress(Current.Number, _offset);
        if (_recordOffsets.Count > 0 && !TryFinishBatch()) return false;
        var written = 0;
        foreach (ref readonly var record in records[..plan.Count])
        {
            if (plan.Skips(record, last)) continue;
            _content.Apply(record, batch, _recordOffsets[written++]);
        }

        return true;
    }

    private void BeginBatch() => _builder.Begin(Current.Seed, _offset);

    /// <returns>False if the disk is full and the reserve is used up. The batch is then not part of the log.</returns>
    private bool TryFinishBatch()
    {
        _failed = true; // Stays set if the write throws.
        var isWritten = _snapshots.Reserve.TryRun(_writeBuilt);
        _failed = false;
        if (isWritten) return true;

        // The next batch may be shorter, and recovery must not find the rest of this one behind it.
        OweZeros(_builder.BatchBytes);
        _builder.Release();
        return false;
    }

    private void OweZeros(int bytes) => _owed.Enqueue(() =>
    {
        Current.File.WriteZeros(_offset, bytes);
        Current.File.Sync();
    });

    /// <summary>Makes the built batch durable. A failure changes nothing in memory, so the call can be repeated.</summary>
    private void WriteAndSync(LogSegment segment, LogTail at)
    {
        var bytes = _builder.Write(segment.File, segment.Length, at.Sequence, _durable, at.Chain, out var checksum);
        segment.File.Sync();
        _builder.Release();
        _isReusable &= !_builder.HasImitation;
        (_offset, _sequence, _chain) = (at.Offset + bytes, at.Sequence + 1, checksum);
        Volatile.Write(ref _written, _written + bytes);
        _durable = new LogAddress(segment.Number, _offset);
    }
}
