using System.Diagnostics;
using System.Runtime.InteropServices;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Storage;

/// <summary>
/// What the log's writer says, on its own thread: quickly, without throwing. An actor turns each into a message to itself.
/// </summary>
public interface ILogWriterListener
{
    /// <summary>All records up to this ticket are durable, or were undone by a durable record up to it.</summary>
    void OnPersisted(long ticket);

    /// <summary>A snapshot that was handed to <see cref="LogWriter.Checkpoint"/> is in force.</summary>
    void OnCheckpoint(LogPosition position);

    /// <summary>
    /// There is less room now, or more. With none, entries wait. Promises and truncations go on: a truncation from the first entry that
    /// waits cancels those that wait, and what comes after it can be durable at once.
    /// </summary>
    void OnDiskSpaceChanged(DiskRoom space);

    /// <summary>The disk failed, or an invariant did: the process must stop (rule R13). Nothing is written any more.</summary>
    void OnFailed(Exception failure);
}

/// <summary>Counters of the writer since it started.</summary>
/// <param name="Syncs">Batches, each one write and one fdatasync.</param>
/// <param name="Records">Records in them.</param>
/// <param name="SyncTime">Time spent in writes and syncs together.</param>
/// <param name="SlowSyncs">Batches that took longer than <see cref="LogWriter.SlowSync"/>.</param>
/// <param name="Waiting">Records handed in and not durable yet.</param>
/// <param name="Times">How long each batch took; null while there is no writer.</param>
public readonly record struct LogWriterCounters(
    long Syncs, long Records, TimeSpan SyncTime, long SlowSyncs, int Waiting, Histogram? Times);

/// <summary>
/// Group commit: one thread writes everything that was handed in while the last fdatasync ran, as one batch with one
/// fdatasync. A lone record is written at once; batches grow by themselves with the load. Steady traffic allocates nothing.
/// </summary>
/// <remarks>
/// The queue is bounded by its user, the replica, which holds the bounds on entries in flight (<c>Limits</c>); refusing a
/// record here would tear a hole into the log.
/// </remarks>
public sealed class LogWriter : IDisposable
{
    /// <summary>A batch that took longer than this counts as slow: ten times what a healthy disk needs at worst.</summary>
    public static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(50);

    /// <summary>How often it is tried again when there is too little room.</summary>
    private static readonly TimeSpan DiskFullRetryInterval = TimeSpan.FromSeconds(1);

    /// <summary>Under a steady stream the next batch says that the one before it was synced, so a mark would only cost a write.</summary>
    private static readonly TimeSpan MarkerDelay = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private readonly WriterSignal _work = new();
    private readonly Lock _spaceLock = new();
    private readonly object _cleanupLock = new();
    private readonly DurableStore _store;
    private readonly ILogWriterListener _listener;
    private readonly Thread _thread;
    private readonly Thread _cleanupThread;
    private readonly Histogram _times = new();
    private List<DurableRecord> _incoming = [];
    private List<DurableRecord> _pending = [];
    private LogPosition? _checkpoint;
    private bool _isCheckpointStuck;
    private bool _isStopping;
    private bool _hasFailed;
    private bool _isCleanupRequested = true;
    private bool _isCleanupStopping;
    private bool _isFull;
    private DiskRoom _reserveSpace = DiskRoom.Enough;
    private DiskRoom _reportedSpace = DiskRoom.Enough;
    private LogWriterCounters _counters;

    public LogWriter(DurableStore store, ILogWriterListener listener)
    {
        _store = store;
        _listener = listener;
        _thread = new Thread(Run) { IsBackground = true, Name = "log writer" };
        _cleanupThread = new Thread(RunCleanup) { IsBackground = true, Name = "log cleanup", Priority = ThreadPriority.BelowNormal };
        _thread.Start();
        _cleanupThread.Start();
    }

    /// <summary>What it has done so far.</summary>
    public LogWriterCounters Counters
    {
        get
        {
            lock (_lock) return _counters with { Waiting = _incoming.Count + _pending.Count, Times = _times };
        }
    }

    /// <summary>Hands records in, in the order of their tickets. Never waits for the disk.</summary>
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
    /// Puts a snapshot of this log, which is complete, in force after the records handed in so far; then older snapshots
    /// and the log before it are deleted. A later call replaces one that was not carried out yet.
    /// </summary>
    public void Checkpoint(LogPosition position)
    {
        lock (_lock) KeepNewest(position);
        _work.Set();
    }

    /// <summary>Writes what was handed in, unless the disk is full or failed, and ends.</summary>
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
                if (isMarked) _store.Log.MarkDurable();
                else WritePending();
                WriteCheckpoint();
            }

            if (!_hasFailed) _store.Log.MarkDurable();
        }
        catch (Exception failure)
        {
            Fail(failure);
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
                timeout = !isMarked ? MarkerDelay : _pending.Count > 0 || _isCheckpointStuck ? DiskFullRetryInterval : null;
            }

            if (!_work.Wait(timeout)) return isMarked ? Work.Write : Work.Mark;
        }
    }

    /// <summary>
    /// Not while the log still waits to get as far as the snapshot, nor while it holds other entries there, which a record that waits
    /// takes away: recovery would believe them to follow the snapshot.
    /// </summary>
    private bool IsCheckpointReady => _checkpoint is { } position && position.Index <= _store.Log.Last
        && !Replaces(_pending, position) && !Replaces(_incoming, position);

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

    private void WritePending()
    {
        var done = 0;
        var needsCleanup = false;
        while (done < _pending.Count)
        {
            var records = CollectionsMarshal.AsSpan(_pending)[done..];
            var start = Stopwatch.GetTimestamp();
            var count = _store.Log.Write(records);
            RecordBatch(count, Stopwatch.GetElapsedTime(start));
            if (count == 0) break;

            foreach (ref readonly var record in records[..count])
                needsCleanup |= record.Kind is DurableRecordKind.Restart or DurableRecordKind.Identity;
            done += count;
            _listener.OnPersisted(records[count - 1].Ticket);
        }

        lock (_lock) _pending.RemoveRange(0, done);
        ReportDiskSpace(isFull: _pending.Count > 0, reserveSpace: null);
        if (needsCleanup || _store.IsCleanupDue) RequestCleanup();
    }

    /// <summary>A snapshot of a diverged state may be completed after the newer one that repairs it, and must not displace it.</summary>
    private void KeepNewest(LogPosition checkpoint)
    {
        if (_checkpoint is not { } waiting || waiting.Index < checkpoint.Index) _checkpoint = checkpoint;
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

        // A restart behind a newer snapshot may have overtaken it.
        if (position.Index <= _store.Log.Base.Index) return;
        _isCheckpointStuck = !_store.Log.TryCheckpoint(position);
        if (_isCheckpointStuck)
        {
            // Not even this has room: it is tried again.
            lock (_lock) KeepNewest(position);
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

    /// <summary>The two threads notice different things.</summary>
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

    /// <summary>Deleting large files takes the file system a while, which must not be the writer's.</summary>
    private void RunCleanup()
    {
        try
        {
            while (WaitForCleanupRequest())
                ReportDiskSpace(isFull: null, _store.CleanUp(PauseCleanup));
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    /// <summary>Waits on a lock of its own: the writer's is pulsed for every batch.</summary>
    private bool WaitForCleanupRequest()
    {
        TimedWait.While(_cleanupLock, _reserveSpace == DiskRoom.Enough ? TimeSpan.FromHours(1) : DiskFullRetryInterval, () =>
            !_isCleanupRequested && !_isCleanupStopping);
        lock (_cleanupLock)
        {
            var shouldRun = _isCleanupRequested || !_isCleanupStopping;
            _isCleanupRequested = false;
            return shouldRun;
        }
    }

    private void PauseCleanup(TimeSpan time) => TimedWait.While(_cleanupLock, time, () => !_isCleanupStopping);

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

        /// <summary>Idle, and the disk does not say yet what is durable.</summary>
        Mark,
        Stop,
    }
}
