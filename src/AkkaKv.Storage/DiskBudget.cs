using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Snapshots;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage;

/// <summary>
/// Keeps the <see cref="DiskReserve"/> at its <see cref="ReserveSize"/>, and tells the log and applying when they would use up the space of
/// the next snapshot (rule R19). Callable from any thread.
/// </summary>
internal sealed class DiskBudget(IFileSystem files, StorageOptions options, SnapshotDirectory snapshots, WriteAheadLog log)
{
    private readonly Lock _lock = new();
    private readonly DiskReserve _reserve = snapshots.Reserve;
    private readonly int _segmentBytes = options.SegmentBytes;
    private (StateSize Size, LogIndex Index) _state;
    private volatile Checkpoint? _lastCheckpoint;
    private volatile Holding _holding = new(DiskRoom.Enough, snapshots.Measure(log.Base.Index).Current);
    private volatile bool _isSegmentRefused;

    /// <summary>The result of the last <see cref="Update"/>.</summary>
    public DiskRoom Room => _holding.Room;

    public long ReservedBytes => _reserve.Bytes;

    /// <summary>The free space beside the reserve at the last <see cref="Update"/>; null if it is unknown.</summary>
    public long? FreeBytes => _holding.FreeBytes;

    /// <summary>The reserve and the free space together at the last <see cref="Update"/>; null if that is unknown.</summary>
    public long? AvailableBytes => _holding.AvailableBytes;

    /// <summary>The size of the current snapshot.</summary>
    public SnapshotSize Current => snapshots.Measure(log.Base.Index).Current;

    /// <summary>The length of the current snapshot's data files at the last <see cref="Update"/>.</summary>
    public long DataFileBytes => _holding.Current.DataFileBytes;

    /// <summary>True while writes may be waiting, or be refused, until the next snapshot frees space.</summary>
    public bool IsSnapshotAwaited => _isSegmentRefused || Room == DiskRoom.Short || !HasSpaceToApply(State.Size);

    /// <summary>True if a replaced snapshot was still being sent at the last <see cref="Update"/>, and kept its space.</summary>
    public bool AwaitsReaders => _holding.AwaitsReaders;

    /// <summary>True if data files have been given up whose space the last <see cref="Update"/> has not seen.</summary>
    public bool AwaitsDeletions => snapshots.DataFiles.HasUnusedFiles || snapshots.DataFiles.Deletions != _holding.Deletions;

    /// <summary>The last checkpoint that this run has begun.</summary>
    public Checkpoint? LastCheckpoint => _lastCheckpoint;

    /// <summary>
    /// The size of the replica's state, and the last entry that it includes. The log alone does not bound the size, because a short command
    /// such as SETBIT can add much data. All later entries count as growth of the data.
    /// </summary>
    public (StateSize Size, LogIndex Index) State
    {
        get
        {
            lock (_lock) return _state;
        }
        set
        {
            lock (_lock) _state = value;
        }
    }

    /// <summary>True if the log or the data has changed so much that the reserve must be enlarged, or files can be deleted.</summary>
    public bool IsUpdateDue
    {
        get
        {
            var (due, size) = (_holding.UpdateDueAt, State.Size);
            return due.Written <= log.Written || due.Bytes <= size.Bytes || due.DirtyOrLargeBytes <= size.DirtyOrLargeBytes
                || (Room != DiskRoom.Short && !HasSpaceToApply(size)) || snapshots.DataFiles.HasUnusedFiles;
        }
    }

    /// <summary>The reserve is at least as large as this, so spare segments take no extra space.</summary>
    public long SpareBytesMax => new ReserveSize(options, State.Size, Current).OrdinaryBytes + (2L * _segmentBytes);

    private Checkpoint? Running => LastCheckpoint is { Stage: CheckpointStage.Writing or CheckpointStage.Written } found ? found : null;

    /// <summary>Records a checkpoint together with the size that the state has without its keys, so that they count exactly once.</summary>
    public void OnBegun(Checkpoint checkpoint, StateSize size)
    {
        lock (_lock) (_lastCheckpoint, _state) = (checkpoint, (size, checkpoint.Position.Index));
    }

    /// <summary>Returns true if the next checkpoint fits into the space that is held, even after another batch of entries.</summary>
    public bool HasSpaceToApply(StateSize size)
    {
        // Read the checkpoint first: it stops running only after an update has measured its files.
        var (running, holding) = (Running, _holding);
        var need = new ReserveSize(options, size, holding.Current) { Running = SizeOf(running) };

        // On a short disk, the reserve cannot grow for the keys of a checkpoint that fails.
        var mustCoverFailure = holding.Room == DiskRoom.Short && running?.Stage == CheckpointStage.Writing;
        return need.FitsInto(holding.Bytes) && (!mustCoverFailure || need.AfterFailure().FitsInto(holding.Bytes));
    }

    /// <summary>Returns whether the log may create another segment.</summary>
    public bool TryAdmitSegment()
    {
        var isAdmitted = _reserve.TryHold(SpaceThatTheLogLeaves() + _segmentBytes);
        _isSegmentRefused = !isAdmitted;
        return isAdmitted;
    }

    /// <summary>Resizes the reserve for the snapshots, one segment and the headroom. Calls must not be concurrent.</summary>
    /// <param name="cleanedUpTo">The snapshot whose predecessors have just been deleted.</param>
    /// <param name="awaitsReaders">See <see cref="AwaitsReaders"/>.</param>
    public DiskRoom Update(LogIndex cleanedUpTo, bool awaitsReaders)
    {
        var deletions = snapshots.DataFiles.Deletions;
        var (written, size, free) = (log.Written, Measure(), files.FindFreeBytes());
        var available = free + _reserve.Bytes;

        // The log always gets a second segment, so that space is not held for snapshots.
        var lacksSecondSegment = log.Summary.Segments == 1
            && !files.List().Any(static name => name is FileNames.NextSegment or FileNames.ReusedSegment);
        var owedToLog = lacksSecondSegment ? _segmentBytes : 0;
        var (room, unallocated) = Allocate(size, available, owedToLog);

        // Without the headroom, a shortage must be noticed before the data has grown by LateGrowthBytes. Data counts twice: for the next
        // snapshot and its successor.
        var step = room == DiskRoom.Enough ? size.HeadroomBytes / 2 : _segmentBytes / 16;
        var (current, pending) = snapshots.Measure(cleanedUpTo);
        _holding = new Holding(room, current)
        {
            Bytes = Math.Min(pending, Running?.NewBytes ?? 0) + _reserve.Bytes + unallocated - owedToLog,
            UnallocatedBytes = unallocated,
            FreeBytes = free,
            AvailableBytes = available,
            AwaitsReaders = awaitsReaders,
            Deletions = deletions,
            UpdateDueAt = (written + step, size.State.Bytes + (step / 2), size.State.DirtyOrLargeBytes + step),
        };
        return room;
    }

    private static (long, long)? SizeOf(Checkpoint? checkpoint) => checkpoint is null ? null : (checkpoint.KeptBytes, checkpoint.NewBytes);

    private (DiskRoom Room, long UnallocatedBytes) Allocate(ReserveSize size, long? availableBytes, long owedToLog)
    {
        // Ending a shortage takes extra space: the segment that the log is about to take, and half the headroom. Otherwise it would flap.
        var wasShort = Room == DiskRoom.Short;
        var needed = size.SnapshotBytes + _segmentBytes + (wasShort ? owedToLog : 0);
        var wanted = needed + size.HeadroomBytes;

        // The space for a large command is rarely needed, so it stays free while the disk has it twice.
        var forLargeCommand = Math.Min(size.SnapshotBytes, size.LargeCommandBytes);
        var unallocated = availableBytes >= wanted + forLargeCommand ? forLargeCommand : 0;
        if (_reserve.TryResize(wanted - unallocated)) return (DiskRoom.Enough, unallocated);
        if (_reserve.TryHold(needed + (wasShort ? size.HeadroomBytes / 2 : 0))) return (DiskRoom.Low, 0);

        // Take back what the last snapshot has freed, before another program uses it.
        _reserve.HoldUpTo(size.SnapshotBytes + owedToLog);
        return (DiskRoom.Short, 0);
    }

    private (StateSize Size, LogIndex Applied, Checkpoint? Running) ReadState()
    {
        lock (_lock) return (_state.Size, _state.Index, Running);
    }

    private ReserveSize Measure()
    {
        // Measure the log first, so that a concurrent checkpoint can only enlarge the result.
        var (size, applied, running) = ReadState();
        var logBytes = log.BytesAfter(log.Base.Index);
        var unapplied = log.BytesAfter(LogIndex.Max(applied, log.Base.Index));
        var isCurrent = running is { Stage: CheckpointStage.Written } && running.Position.Index <= log.Base.Index;
        var (current, pending) = snapshots.Measure(log.Base.Index);
        return new ReserveSize(options, size, current)
        {
            Running = isCurrent ? null : SizeOf(running),
            PendingBytes = pending,
            LogBytes = logBytes,
            UnappliedBytes = unapplied,
        };
    }

    /// <summary>The log leaves the space for snapshots, unless waiting for a snapshot would gain nothing.</summary>
    private long SpaceThatTheLogLeaves()
    {
        // No snapshot frees the only segment.
        if (log.Summary.Segments == 1) return 0;

        // Data that has outgrown the disk must be deleted first, and that takes log. No room is left for late growth then, because no
        // snapshot could hold it.
        var size = Measure();
        var isSpaceAboutToBeFreed = snapshots.HasObsoleteReaders(log.Base.Index) || Running?.Stage == CheckpointStage.Written;
        var isOutgrown = !isSpaceAboutToBeFreed && !_reserve.TryHold(size.LeastBytes);
        return isOutgrown ? _segmentBytes / 2 : size.SnapshotBytes - _holding.UnallocatedBytes;
    }

    /// <summary>What an update has found and reserved.</summary>
    private sealed record Holding(DiskRoom Room, SnapshotSize Current)
    {
        /// <summary>The space for checkpoints beside the current snapshot: the reserve, and what a running one has written.</summary>
        public long Bytes { get; init; }

        /// <summary>The free space that counts as part of the reserve.</summary>
        public long UnallocatedBytes { get; init; }

        public long? FreeBytes { get; init; }

        public long? AvailableBytes { get; init; }

        public bool AwaitsReaders { get; init; }

        public long Deletions { get; init; }

        public (long Written, long Bytes, long DirtyOrLargeBytes) UpdateDueAt { get; init; }
    }
}
