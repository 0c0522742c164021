using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Snapshots;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage;

/// <summary>
/// Sizes the <see cref="DiskReserve"/> so that the next snapshot and all later ones fit, and keeps the log out of that space (rule R19).
/// Callable from any thread.
/// </summary>
internal sealed class DiskBudget(IFileSystem files, StorageOptions options, SnapshotDirectory snapshots, WriteAheadLog log)
{
    private readonly Lock _lock = new();
    private readonly DiskReserve _reserve = snapshots.Reserve;
    private readonly int _segmentBytes = options.SegmentBytes;
    private (StateSize Size, LogIndex Index) _state;
    private (long Written, long Bytes, long DirtyOrLargeBytes) _updateDueAt;

    /// <summary>The snapshot at the last update, and the space that it, a running checkpoint and the reserve held together.</summary>
    private (SnapshotSize Files, long Bytes) _held = (snapshots.Measure(log.Base.Index).Current, 0);

    /// <summary>The free space that counts as part of the reserve.</summary>
    private long _unallocatedBytes;

    private long _freeBytes = -1;
    private volatile Checkpoint? _lastCheckpoint;
    private volatile DiskRoom _room = DiskRoom.Enough;
    private volatile bool _isSegmentRefused;
    private volatile bool _awaitsReaders;

    /// <summary>The result of the last <see cref="Update"/>.</summary>
    public DiskRoom Room => _room;

    public long ReservedBytes => _reserve.Bytes;

    /// <summary>The free space beside the reserve at the last <see cref="Update"/>; null if it is unknown.</summary>
    public long? FreeBytes => Volatile.Read(ref _freeBytes) is >= 0 and var bytes ? bytes : null;

    /// <summary>The number of data files in the current snapshot.</summary>
    public int DataFiles => snapshots.Measure(log.Base.Index).Current.DataFiles;

    /// <summary>True while writes may be waiting for the space that the next snapshot frees.</summary>
    public bool IsSnapshotAwaited => _isSegmentRefused || !HasRoomToApply(State.Size);

    /// <summary>True if a replaced snapshot was still being sent at the last <see cref="Update"/>, and kept its space.</summary>
    public bool AwaitsReaders => _awaitsReaders;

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

    /// <summary>True if the log or the data has changed so much that the reserve must be enlarged.</summary>
    public bool IsUpdateDue
    {
        get
        {
            lock (_lock)
            {
                var (due, size) = (_updateDueAt, _state.Size);
                return due.Written <= log.Written || due.Bytes <= size.Bytes || due.DirtyOrLargeBytes <= size.DirtyOrLargeBytes
                    || (Room != DiskRoom.Short && !HasRoomToApply(size));
            }
        }
    }

    /// <summary>The reserve is at least as large as this, so spare segments take no extra space.</summary>
    public long SpareBytesMax => OrdinaryBytesMax(State.Size) + (2L * _segmentBytes);

    /// <summary>
    /// Space for what the data still gains once growth is refused: writes in flight, locks, cached scripts and users. Data counts twice,
    /// because a snapshot is written beside the previous one.
    /// </summary>
    private long LateGrowthBytes => Math.Max(_segmentBytes / 2, 2 * options.LateGrowthBytesMin);

    private Checkpoint? Running => LastCheckpoint is { Stage: CheckpointStage.Writing or CheckpointStage.Written } found ? found : null;

    /// <summary>Records a checkpoint together with the size that the state has without its keys, so that they count exactly once.</summary>
    public void OnBegun(Checkpoint checkpoint, StateSize size)
    {
        lock (_lock) (_lastCheckpoint, _state) = (checkpoint, (size, checkpoint.Position.Index));
    }

    /// <summary>Returns true if the next checkpoint fits into the space that is held, even after another batch of entries.</summary>
    public bool HasRoomToApply(StateSize size)
    {
        lock (_lock)
        {
            // Nothing else is left on a short disk for the keys of a running checkpoint that fails.
            var retry = Room == DiskRoom.Short && Running is { Stage: CheckpointStage.Writing } running ? running.NewBytes : 0;
            var afterFailure = retry == 0 ? 0 : _held.Files.Bytes + NextBytesMax(size with { DirtyBytes = size.DirtyBytes + retry });
            return _held.Files.DataFiles == 0 || Math.Max(PeakBytes(size, _held.Files, Running), afterFailure) <= _held.Bytes;
        }
    }

    /// <summary>Returns whether the log may create another segment.</summary>
    public bool TryAdmitSegment()
    {
        var isAdmitted = _reserve.TryHold(SpaceThatTheLogLeaves() + _segmentBytes);
        _isSegmentRefused = !isAdmitted;
        return isAdmitted;
    }

    /// <summary>
    /// Resizes the reserve for the snapshots and one segment. An extra eighth of the next snapshot is reserved so that a snapshot is
    /// triggered before space runs out, and so that a state that fills half the disk is not rewritten after every few bytes. Calls must not
    /// be concurrent.
    /// </summary>
    /// <param name="cleanedUpTo">The snapshot whose predecessors have just been deleted.</param>
    /// <param name="awaitsReaders">See <see cref="AwaitsReaders"/>.</param>
    public DiskRoom Update(LogIndex cleanedUpTo, bool awaitsReaders)
    {
        var (written, size) = (log.Written, State.Size);
        var (next, forSnapshots) = Measure();
        var forLargeCommand = Math.Min(forSnapshots, DataFiles == 0 ? 0 : NextBytesMax(size) - OrdinaryBytesMax(size));
        var forCleaning = DataFiles == 0 ? 0 : (size.DirtyBytes - size.DirtyLargeBytes) / 2;
        var headroom = Math.Max(Math.Max(_segmentBytes / 2, (next - forLargeCommand) / 8), forCleaning);

        // A snapshot that frees all segments but one does not end a shortage if the next one is about to take that space again.
        var lacksNext = log.Summary.Segments == 1
            && !files.List().Any(static name => name is FileNames.NextSegment or FileNames.ReusedSegment);
        var needed = forSnapshots + ((lacksNext && Room == DiskRoom.Short ? 2L : 1L) * _segmentBytes);

        // The space for a large command is rarely needed, so it stays free while the disk has it twice.
        var free = files.FindFreeBytes();
        var unallocated = free >= needed + headroom + forLargeCommand - _reserve.Bytes ? forLargeCommand : 0;
        var isEnough = _reserve.TryResize(needed + headroom - unallocated);
        Volatile.Write(ref _unallocatedBytes, isEnough ? unallocated : 0);
        Volatile.Write(ref _freeBytes, free ?? -1);

        // Without the headroom, a shortage must be noticed before the data has grown by LateGrowthBytes. Data counts twice: for the next
        // snapshot and its successor.
        var step = isEnough ? headroom / 2 : _segmentBytes / 16;
        lock (_lock) _updateDueAt = (written + step, size.Bytes + (step / 2), size.DirtyOrLargeBytes + step);

        // Hysteresis: leaving the Short state takes some extra space. Otherwise the status would flap.
        if (Room == DiskRoom.Short) needed += headroom / 2;
        var room = isEnough ? DiskRoom.Enough : _reserve.TryHold(needed) ? DiskRoom.Low : DiskRoom.Short;

        // Take back what the last snapshot has freed, before another program uses it.
        var forLog = lacksNext ? _segmentBytes : 0;
        if (room == DiskRoom.Short) _reserve.HoldUpTo(forSnapshots + forLog);
        var (current, pending) = snapshots.Measure(cleanedUpTo);
        lock (_lock) _held = (current, current.Bytes + OwnPartOf(pending) + _reserve.Bytes + _unallocatedBytes - forLog);
        _awaitsReaders = awaitsReaders;
        return _room = room;
    }

    /// <summary>Adds the framing of the files, which is less than a thousandth.</summary>
    private static long WithFraming(long bytes) => bytes + (bytes / 1_000);

    /// <summary>Returns the most that the next checkpoint writes if one more batch of ordinary entries adds no data.</summary>
    private long OrdinaryBytesMax(StateSize size) => Math.Min(size.Bytes, size.DirtyOrLargeBytes + options.CheckpointMarginBytes);

    /// <summary>The same for any entries. A large command needs memory for each changed record, but none for long strings.</summary>
    private long NextBytesMax(StateSize size) =>
        Math.Min(size.Bytes, OrdinaryBytesMax(size) + options.CommandMemoryBytes + size.CleanLongStringBytes);

    /// <summary>Returns the most that all files take while the next checkpoint is written. A running one is assumed to succeed.</summary>
    private long PeakBytes(StateSize size, SnapshotSize current, Checkpoint? running) =>
        (running is not null ? running.KeptBytes + running.NewBytes : current.Bytes) + NextBytesMax(size);

    /// <summary>Leaves out a snapshot that is being received, which may never replace anything.</summary>
    private long OwnPartOf(long pendingBytes) => Math.Min(pendingBytes, Running?.NewBytes ?? 0);

    /// <summary>Returns the most that the next snapshot takes, and the space that the log must leave for it and all later ones.</summary>
    private (long Next, long Needed) Measure()
    {
        // Measure the log first, so that a concurrent checkpoint can only enlarge the result.
        var (running, (size, index)) = (Running, State);
        var logBytes = log.BytesAfter(log.Base.Index);
        var unapplied = log.BytesAfter(LogIndex.Max(index, log.Base.Index));
        var (current, pending) = snapshots.Measure(log.Base.Index);
        var expected = WithFraming(size.Bytes);
        long next, total, least = 0;
        if (current.DataFiles == 0)
        {
            // The next snapshot writes everything. The state lacks entries that are not applied yet, and all data while it is loading.
            total = next = Math.Max(expected, Math.Min(current.Bytes + logBytes, Math.Max(current.Bytes, expected) + unapplied));
        }
        else
        {
            // The files may come to hold some dead bytes that are not worth cleaning.
            total = expected + (expected / CleaningPlan.CopiedPerFreedMax) + unapplied;
            var writing = running?.Position.Index > log.Base.Index ? running.NewBytes : 0;
            next = current.OwnBytes + WithFraming(Math.Max(writing, NextBytesMax(size) + unapplied));
            least = PeakBytes(size, current, running) + LateGrowthBytes - current.Bytes - OwnPartOf(pending);
        }

        // A snapshot that has grown leaves less space for its successor. The segments that it frees make up for that, except for the
        // entries in the segment in which it ends.
        var freed = Math.Max(0, logBytes - _segmentBytes);
        var growth = Math.Max(0, total - current.Bytes - freed);
        return (next, Math.Max(0, Math.Max(least, next + growth + LateGrowthBytes - pending)));
    }

    /// <summary>The log leaves the space for snapshots, unless waiting for a snapshot would gain nothing.</summary>
    private long SpaceThatTheLogLeaves()
    {
        // No snapshot frees the only segment.
        if (log.Summary.Segments == 1) return 0;

        // Data that has outgrown the disk must be deleted first, and that takes log. An older snapshot that is still being sent is about
        // to free its space. No room is left for late growth then, because no snapshot could hold it.
        var dirtyBytes = WithFraming(Math.Max(State.Size.DirtyBytes, Running?.NewBytes ?? 0));
        var isOutgrown = !snapshots.HasObsoleteReaders(log.Base.Index) && Running?.Stage != CheckpointStage.Written
            && !_reserve.TryHold(dirtyBytes - snapshots.Measure(log.Base.Index).Pending);
        return isOutgrown ? _segmentBytes / 2 : Measure().Needed - Volatile.Read(ref _unallocatedBytes);
    }
}
