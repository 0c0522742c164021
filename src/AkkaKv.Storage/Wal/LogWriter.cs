using System.Runtime.InteropServices;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Wal;

/// <summary>
/// Group commit: one thread writes all records that were queued during the previous fdatasync as one batch. A single record is written
/// immediately, and batches grow with the load. Steady traffic does not allocate.
/// </summary>
/// <remarks>
/// The queue has no limit of its own, because rejecting a record would leave a gap in the log. The replica bounds it by ignoring
/// entries while too many are unwritten (rule R11).
/// </remarks>
internal sealed class LogWriter : IDisposable
{
    /// <summary>The threshold for a slow batch: ten times the worst case of a healthy disk.</summary>
    public static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(50);

    /// <summary>The longest time between cleanups, which notice that another program is filling the disk.</summary>
    private static readonly TimeSpan CleanupInterval = TimeSpan.FromSeconds(5);

    /// <summary>The interval between cleanups while disk space is insufficient.</summary>
    private static readonly TimeSpan DiskFullRetryInterval = TimeSpan.FromSeconds(1);

    /// <summary>The interval at which waiting records are retried. It is short, because clients wait for them.</summary>
    private static readonly TimeSpan WriteRetryInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The idle time before a durability marker is written. Under steady traffic the next batch serves the same purpose.</summary>
    private static readonly TimeSpan MarkerDelay = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private readonly WriterSignal _work = new();
    private readonly Lock _spaceLock = new();
    private readonly object _cleanupLock = new();
    private readonly ReplicaStorage _storage;
    private readonly ILogWriterListener _listener;
    private readonly Thread _thread;
    private readonly Thread _cleanupThread;
    private readonly Histogram _times = new();
    private readonly WriteWatchdog _watchdog;
    private List<DurableRecord> _incoming = [];
    private List<DurableRecord> _pending = [];
    private LogPosition? _checkpoint;
    private LogPosition? _skippedTo;
    private bool _isCheckpointStuck;
    private bool _isStopping;
    private bool _hasFailed;
    private bool _isCleanupRequested = true;
    private bool _isCleanupStopping;
    private bool _isFull;
    private DiskRoom _reserveSpace = DiskRoom.Enough;
    private DiskRoom _reportedSpace = DiskRoom.Enough;
    private LogWriterCounters _counters;

    public LogWriter(ReplicaStorage storage, ILogWriterListener listener)
    {
        _storage = storage;
        _listener = listener;
        _watchdog = new WriteWatchdog(TimeProvider.System, listener.OnDiskReport);
        _thread = new Thread(Run) { IsBackground = true, Name = "log writer" };
        _cleanupThread = new Thread(RunCleanup) { IsBackground = true, Name = "log cleanup", Priority = ThreadPriority.BelowNormal };
        _thread.Start();
        _cleanupThread.Start();
    }

    public LogWriterCounters Counters
    {
        get
        {
            lock (_lock) return _counters with { Waiting = _incoming.Count + _pending.Count, Times = _times };
        }
    }

    /// <summary>How long the writer has been blocked in its current write; zero between writes, and while it waits for space.</summary>
    public TimeSpan BlockedFor => _watchdog.Outstanding;

    /// <summary>Queues records, which must be in ticket order. Never waits for the disk.</summary>
    public void Enqueue(ReadOnlySpan<DurableRecord> records)
    {
        if (records.IsEmpty) return;
        lock (_lock)
        {
            Invariant.Holds(!_isStopping);
            _incoming.AddRange(records);
        }

        _work.Set();
    }

    /// <summary>
    /// Makes a completed local snapshot current once the entries it covers are written. Older snapshots and covered segments are then
    /// deleted. If several checkpoints are pending, only the newest is written.
    /// </summary>
    public void Checkpoint(LogPosition position)
    {
        lock (_lock) SetPendingCheckpoint(position);
        _work.Set();
    }

    /// <summary>Sets <see cref="DiskBudget.State"/>, and has the disk reserve enlarged if it has changed enough.</summary>
    public void SetStateSize(StateSize size, LogIndex applied)
    {
        _storage.Budget.State = (size, applied);
        if (_storage.Budget.IsUpdateDue || _storage.LogErasure?.AwaitsFirstCleanup == true) RequestCleanup();
    }

    /// <summary>Writes the queued records, unless the disk is full or has failed, and stops the threads.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            if (_isStopping) return;
            _isStopping = true;
        }

        _work.Set();
        _thread.Join();
        StopCleanup();
        _cleanupThread.Join();
        _work.Dispose();
    }

    private void Run()
    {
        try
        {
            var isMarked = false;
            while (true)
            {
                var work = WaitForWork(isMarked);
                if (work == Work.Stop) break;
                isMarked = work == Work.Mark;
                if (isMarked) WriteMarker();
                else WritePending();
                if (_pending.Count > 0 && TrySkipToCheckpoint()) WritePending();
                WriteCheckpoint();
                if (AwaitsCleanSegment && _storage.LogErasure!.TryBeginSegment()) RequestCleanup();
            }

            if (!_hasFailed) WriteMarker();
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
        finally
        {
            _watchdog.Dispose();
        }
    }

    private Work WaitForWork(bool isMarked)
    {
        while (true)
        {
            TimeSpan? timeout;
            lock (_lock)
            {
                if (_hasFailed) return Work.Stop;
                if (TakeIncoming() || (IsCheckpointReady && !_isCheckpointStuck)) return Work.Write;
                if (_isStopping) return Work.Stop;
                var mustRetry = _pending.Count > 0 || _isCheckpointStuck || AwaitsCleanSegment;
                timeout = !isMarked ? MarkerDelay : mustRetry ? WriteRetryInterval : null;
            }

            if (!_work.Wait(timeout)) return isMarked ? Work.Write : Work.Mark;
        }
    }

    /// <summary>
    /// True once the log reaches the snapshot's index and no queued record will replace entries up to it. Checkpointing earlier would make
    /// recovery treat stale entries as the snapshot's successors.
    /// </summary>
    private bool IsCheckpointReady => _checkpoint is { } position && position.Index <= _storage.Log.Last
        && !Replaces(_pending, position) && !Replaces(_incoming, position);

    private bool AwaitsCleanSegment => _storage.LogErasure is { AwaitsSegment: true };

    private static bool Replaces(List<DurableRecord> waiting, LogPosition position)
    {
        foreach (ref readonly var record in CollectionsMarshal.AsSpan(waiting))
        {
            if (record.Kind == DurableRecordKind.Restart) return true;
            if (record.Kind == DurableRecordKind.Truncate && record.From <= position.Index) return true;
        }

        return false;
    }

    private bool TakeIncoming()
    {
        if (_incoming.Count == 0) return false;
        if (_pending.Count == 0)
        {
            (_pending, _incoming) = (_incoming, _pending);
        }
        else
        {
            _pending.AddRange(_incoming);
            _incoming.Clear();
        }

        return true;
    }

    private void WriteMarker()
    {
        _watchdog.BeginWrite();
        _storage.Log.MarkDurable();
        _watchdog.EndWrite();
    }

    private void WritePending()
    {
        var done = 0;
        var needsCleanup = false;
        while (done < _pending.Count)
        {
            var records = CollectionsMarshal.AsSpan(_pending)[done..];
            _watchdog.BeginWrite();
            var count = _storage.Log.Write(records);
            RecordBatch(count, _watchdog.EndWrite());
            if (count == 0) break;

            foreach (ref readonly var record in records[..count])
                needsCleanup |= record.Kind is DurableRecordKind.Restart or DurableRecordKind.Identity;
            done += count;
            _listener.OnPersisted(records[count - 1].Ticket);
        }

        lock (_lock) _pending.RemoveRange(0, done);
        ReportDiskSpace(isFull: _pending.Count > 0, reserveSpace: null);
        if (needsCleanup || _storage.Budget.IsUpdateDue) RequestCleanup();
    }

    /// <summary>A snapshot of a diverged state may be completed after the newer one that repairs it, and must not displace it.</summary>
    private void SetPendingCheckpoint(LogPosition checkpoint)
    {
        if (_checkpoint is not { } waiting || waiting.Index < checkpoint.Index) _checkpoint = checkpoint;
    }

    /// <summary>
    /// Entries that a majority has committed are applied before they are written here, so a snapshot can be ahead of a log that waits for
    /// the space that this snapshot frees. It then replaces the log, as a received one does: its last entry becomes a restart record.
    /// </summary>
    private bool TrySkipToCheckpoint()
    {
        lock (_lock)
        {
            if (_checkpoint is not { } position || Replaces(_pending, position) || Replaces(_incoming, position)) return false;
            var last = _pending.FindIndex(record => record.Entry?.Position == position);
            if (last < 0) return false;
            _pending[last] = new DurableRecord { Kind = DurableRecordKind.Restart, Ticket = _pending[last].Ticket, Base = position };
            _skippedTo = position;
            return true;
        }
    }

    private void WriteCheckpoint()
    {
        LogPosition position;
        lock (_lock)
        {
            if (!IsCheckpointReady) return;
            position = _checkpoint!.Value;
            _checkpoint = null;
        }

        if (position == _skippedTo && position == _storage.Log.Base) _listener.OnCheckpoint(position);
        _skippedTo = null;

        // A newer snapshot may have been installed in the meantime, and one of the same entry needs no record.
        if (position.Index <= _storage.Log.Base.Index)
        {
            RequestCleanup();
            return;
        }

        _watchdog.BeginWrite();
        _isCheckpointStuck = !_storage.Log.TryCheckpoint(position);
        _watchdog.EndWrite();
        if (_isCheckpointStuck)
        {
            // The disk is too full even for the checkpoint record. Retry later.
            lock (_lock) SetPendingCheckpoint(position);
            return;
        }

        _listener.OnCheckpoint(position);
        RequestCleanup();
    }

    private void RecordBatch(int records, TimeSpan elapsed)
    {
        if (records == 0) return;
        _times.Add((long)elapsed.TotalNanoseconds, 1);
        lock (_lock)
        {
            _counters = _counters with
            {
                Syncs = _counters.Syncs + 1,
                Records = _counters.Records + records,
                SyncTime = _counters.SyncTime + elapsed,
                SlowSyncs = _counters.SlowSyncs + (elapsed > SlowSync ? 1 : 0),
            };
        }
    }

    /// <summary>
    /// Combines the observations of the writer thread and the cleanup thread, and reports any change. Null leaves a value unchanged.
    /// </summary>
    private void ReportDiskSpace(bool? isFull, DiskRoom? reserveSpace)
    {
        lock (_spaceLock)
        {
            (_isFull, _reserveSpace) = (isFull ?? _isFull, reserveSpace ?? _reserveSpace);
            var space = _isFull ? DiskRoom.None : _reserveSpace;
            if (space == _reportedSpace) return;
            _reportedSpace = space;
            _listener.OnDiskSpaceChanged(space);
        }
    }

    private void RequestCleanup()
    {
        lock (_cleanupLock)
        {
            _isCleanupRequested = true;
            Monitor.Pulse(_cleanupLock);
        }
    }

    private void StopCleanup()
    {
        lock (_cleanupLock)
        {
            _isCleanupStopping = true;
            Monitor.Pulse(_cleanupLock);
        }
    }

    /// <summary>Runs cleanup on its own thread, because deleting large files is slow and must not delay the writer.</summary>
    private void RunCleanup()
    {
        try
        {
            while (WaitForCleanupRequest()) CleanUp();
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    private void CleanUp()
    {
        try
        {
            ReportDiskSpace(isFull: null, _storage.CleanUp(PauseCleanup));
            if (AwaitsCleanSegment) _work.Set();
        }
        catch (StorageFailureException failure) when (failure.Operation == OsFileSystem.ListOperation)
        {
            // The directory is listed only between complete steps, so the next cleanup can do the rest. Any other call that lacks a
            // descriptor is fatal: a segment may have been forgotten but not deleted, and deleting its successor would leave a gap.
        }
    }

    /// <summary>
    /// Waits until cleanup is requested or due, and returns false on shutdown. Uses its own lock, so batches do not wake this thread.
    /// </summary>
    private bool WaitForCleanupRequest()
    {
        TimedWait.While(_cleanupLock, _reserveSpace == DiskRoom.Enough ? CleanupInterval : DiskFullRetryInterval, () =>
            !_isCleanupRequested && !_isCleanupStopping);
        lock (_cleanupLock)
        {
            var shouldRun = _isCleanupRequested || !_isCleanupStopping;
            _isCleanupRequested = false;
            return shouldRun;
        }
    }

    /// <summary>A deletion does not pause while the reserve waits to be enlarged.</summary>
    private void PauseCleanup(TimeSpan time) => TimedWait.While(_cleanupLock, time, () => !_isCleanupStopping && !_isCleanupRequested);

    private void Fail(Exception failure)
    {
        lock (_lock)
        {
            if (_hasFailed) return;
            _hasFailed = true;
        }

        _work.Set();
        StopCleanup();
        _listener.OnFailed(failure);
    }

    private enum Work
    {
        Write,

        /// <summary>The log is idle and needs a durability marker.</summary>
        Mark,
        Stop,
    }
}
