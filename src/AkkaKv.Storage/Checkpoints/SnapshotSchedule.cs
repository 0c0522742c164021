using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Storage.Checkpoints;

/// <summary>
/// Decides when to take a snapshot: after <c>snapshot-after</c> bytes of entries, but not before the log is large enough to justify what
/// the snapshot writes. A complete snapshot waits until the log is as large as the last one, as in Redis. A checkpoint waits for the size
/// of its large values and half that of the others, but never longer. The work of applying entries counts too, because recovery repeats it.
/// </summary>
/// <remarks>
/// All servers write the same log, so their snapshots are staggered to avoid slowing all of them at once. Server s of n takes its first
/// snapshot after (s + 1)/n of the interval. A restart preserves the offset. After installing a peer's snapshot, a server offsets itself by
/// its distance by ordinal from that peer. A requested snapshot is an extra one and does not shift the schedule. Staggering never
/// delays a snapshot.
/// <para>
/// A snapshot also frees disk space by making log segments obsolete. It is due sooner when space is low, and after every change when the
/// disk is full, because a deletion may have made it small enough to fit. While the log waits for space, it is due even without a change,
/// because none can be logged.
/// </para>
/// </remarks>
/// <param name="bytesMin">The setting <c>snapshot-after</c>.</param>
/// <param name="self">This server's ordinal.</param>
/// <param name="members">The initial value of <see cref="Members"/>.</param>
/// <param name="clock">This machine's clock.</param>
internal sealed class SnapshotSchedule(long bytesMin, ReplicaId self, ReplicaSet members, IClock clock)
{
    private const int LowSpaceDivisor = 8;
    private const int DoublingsMax = 5;

    /// <summary>The limit on a full disk, where writes resume only after a snapshot.</summary>
    private const int DoublingsWhenShortMax = 1;

    /// <summary>The units of apply work that count as one byte of log. With the default of 64 MiB, this bounds replay to seconds.</summary>
    private const int WorkPerByte = 256;

    /// <summary>
    /// The minimum back-off after a failed snapshot, and after any snapshot on a full disk. It doubles with each failure, and is never
    /// shorter than the attempt took.
    /// </summary>
    private static readonly TimeSpan BackoffMin = TimeSpan.FromSeconds(2);

    // Progress towards the next scheduled snapshot. The initial value staggers the servers.
    private long _bytes = bytesMin / members.Count * (members.Count - 1 - members.CountBefore(self));
    private long _bytesAtStart;
    private long _workDone;
    private long _lastLength;
    private long? _checkpointBytes;
    private bool _running;
    private bool _isRequested;
    private bool _wasRequested;
    private LogIndex _applied;
    private LogIndex _appliedAtStart;
    private LogIndex _covered;
    private LogIndex _recovered;
    private DiskRoom _diskSpace = DiskRoom.Enough;
    private int _failures;
    private Instant _startedAt;
    private Instant _backoffUntil = clock.Now;

    /// <summary>The ordinals of the current servers.</summary>
    public ReplicaSet Members { get; set; } = members;

    /// <summary>True while applying waits for the disk space that a checkpoint frees.</summary>
    public bool IsAwaited { get; set; }

    public bool IsDue => !_running && (IsUrgent || (IsWanted && _backoffUntil <= clock.Now));

    private bool IsWanted => _isRequested || IsIntervalReached || (IsShort && IsChanged) || _diskSpace == DiskRoom.None;

    /// <summary>Writes wait for a snapshot that covers the newest entries, so it does not rest after the last one.</summary>
    private bool IsUrgent => ((_diskSpace == DiskRoom.None && IsChanged) || IsAwaited) && _failures == 0;

    private bool IsChanged => _applied > _covered;

    /// <summary>A snapshot during the replay would slow down the start, and leave the rest of the recovered log on disk.</summary>
    private bool IsIntervalReached => _bytes >= IntervalBytes && _applied >= _recovered;

    private long IntervalBytes =>
        Math.Max(bytesMin, Math.Min(_lastLength, _checkpointBytes ?? _lastLength)) / (_diskSpace == DiskRoom.Enough ? 1 : LowSpaceDivisor);

    private bool IsShort => _diskSpace <= DiskRoom.Short;

    /// <summary>Restores the schedule from what recovery found on disk.</summary>
    /// <param name="covered">The last entry in the snapshot.</param>
    /// <param name="snapshotLength">The snapshot's size; null if there is none.</param>
    /// <param name="entryBytes">The size of the entries after the snapshot.</param>
    /// <param name="last">The last of these entries.</param>
    public void OnRecovered(LogIndex covered, long? snapshotLength, long entryBytes, LogIndex last = default)
    {
        (_covered, _recovered) = (covered, last);
        if (snapshotLength is { } length)
            (_lastLength, _bytes) = (length, 0);
        _bytes += entryBytes;
    }

    /// <summary>
    /// Makes a snapshot due regardless of the log's size, for another server, an operator or a <see cref="CheckpointReason"/>.
    /// </summary>
    public void OnRequested() => _isRequested = true;

    /// <summary>Records a change in free disk space.</summary>
    public void OnDiskSpaceChanged(DiskRoom diskSpace) => _diskSpace = diskSpace;

    /// <param name="records">The records that are being appended to the log.</param>
    /// <param name="workDone">See <see cref="AkkaKv.Core.State.KeyValueState.WorkDone"/>.</param>
    public void Count(List<DurableRecord> records, long workDone)
    {
        _workDone = Math.Min(_workDone, workDone); // The counter restarts when the state is replaced.
        var bytes = (workDone - _workDone) / WorkPerByte;
        _bytes += bytes;
        _workDone += bytes * WorkPerByte;
        foreach (var record in records)
            _bytes += record.Entry?.EncodedLength ?? 0;
    }

    /// <summary>Records the last entry that a snapshot would cover now. An entry changes the state only when it is applied.</summary>
    public void OnApplied(LogIndex applied) => _applied = applied;

    /// <summary>
    /// Records that the next snapshot is a checkpoint, and what it would write now. A deletion does not bring it forward, because that
    /// would end point-in-time recovery just when it is needed.
    /// </summary>
    public void OnCheckpointSize(StateSize size, long manifestBytes) =>
        _checkpointBytes = Math.Max(_checkpointBytes ?? 0, manifestBytes + ((size.DirtyBytes + size.DirtyLargeBytes) / 2));

    public void OnStarted()
    {
        _running = true;
        _startedAt = clock.Now;
        _wasRequested = _isRequested;
        _isRequested = false;
        _appliedAtStart = _applied;
        _bytesAtStart = IsIntervalReached ? _bytes : 0;
        _checkpointBytes = null;
    }

    public void OnTaken(long length)
    {
        _lastLength = length;
        _covered = _appliedAtStart;
        _failures = 0;
        Finish(backOff: IsShort);
    }

    /// <summary>
    /// Records a failed snapshot. It is retried if it was requested, or if the disk is full, because space may be freed without a change.
    /// Otherwise the next is due after another interval.
    /// </summary>
    public void OnFailed()
    {
        _isRequested |= _wasRequested;
        Finish(backOff: true);
        _failures = Math.Min(_failures + 1, DoublingsMax);
    }

    /// <summary>Records that a peer's snapshot has replaced this server's log.</summary>
    /// <param name="length">The snapshot's size.</param>
    /// <param name="sender">The server that sent it.</param>
    public void OnInstalled(long length, ReplicaId sender)
    {
        _lastLength = length;
        _bytesAtStart = 0; // A snapshot of the previous state may still be in progress.
        var servers = Members.Count;
        var distance = (Members.CountBefore(self) - Members.CountBefore(sender) + servers) % servers;
        _bytes = distance == 0 ? 0 : IntervalBytes / servers * (servers - distance);
    }

    private void Finish(bool backOff)
    {
        _running = false;
        _bytes -= _bytesAtStart;
        if (!backOff)
            return;
        var (now, least) = (clock.Now, BackoffMin * (1 << Math.Min(_failures, IsShort ? DoublingsWhenShortMax : DoublingsMax)));
        var took = now - _startedAt;
        _backoffUntil = now + (took < least ? least : took);
    }
}
