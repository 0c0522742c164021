using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Gateway.Backups;

namespace AkkaKv.Transfer;

/// <summary>How far the log of one store has been archived.</summary>
/// <param name="ContinuousAfter">The archive has no gap after this entry, so any backup from there on can be continued.</param>
/// <param name="Bytes">The size of the entries that this process has read.</param>
/// <param name="StoredUntil">Every write that was acknowledged by this time is stored, unless it precedes a gap; 0 if unknown.</param>
internal sealed record ArchiveProgress(ClusterId Cluster, LogIndex ContinuousAfter, long Bytes = 0, long StoredUntil = 0);

/// <summary>Reads the log of one store or shard on a thread of its own, and cuts it into segments.</summary>
/// <param name="newest">Returns the newest backup of the series, if there is one.</param>
internal sealed class ShardArchiver(
    MappedShard shard, ClusterId cluster, BackupSeries series, ArchiveSpool spool, Func<BaseBackup?> newest, TimeSpan interval,
    TextWriter output)
{
    /// <summary>The size at which a segment ends before its time.</summary>
    private const int SegmentBytes = 16 * 1024 * 1024;

    /// <summary>Each poll costs a server a linearizable read.</summary>
    private static readonly TimeSpan PollIntervalMax = TimeSpan.FromMilliseconds(250);

    private readonly RetentionProbe _retention = new(output);
    private readonly Lock _segmentLock = new(), _progressLock = new();
    private volatile ArchiveProgress? _progress;
    private volatile bool _isRetired;
    private ArchiveSegment _segment = new(cluster);

    /// <summary>The last entry that has been passed to the spool, or was skipped.</summary>
    private LogIndex _cut;

    /// <summary>When the end of the log was last reached, and when that was the case in the last segment.</summary>
    private long _confirmedAt, _cutConfirmedAt = Stopwatch.GetTimestamp();

    public int Id => shard.Id;

    public ClusterId Cluster => cluster;

    public LogTail Tail { get; } = new(shard.Servers, cluster);

    /// <summary>Null until a server has answered. For any thread.</summary>
    public ArchiveProgress? Progress => _progress;

    /// <summary>Makes <see cref="Run"/> return, because the store has left the deployment.</summary>
    public void Retire() => _isRetired = true;

    /// <summary>Returns false if not all that was acknowledged before the stop could be handed over.</summary>
    /// <exception cref="InvalidDataException">The store's log is not the one that has been archived.</exception>
    public bool Run(CancellationToken stop)
    {
        var whose = shard.Slots.Count == Resp.HashSlot.Count ? "" : $" of shard {Id}";
        RepeatedStep reading = new($"Reading the log{whose}", output), spooling = new($"Spooling the log{whose}", output);
        var pause = interval / 2 < PollIntervalMax ? interval / 2 : PollIntervalMax;
        using var tail = Tail;

        // What has been read must be stored in time, also while the reader waits for a server.
        using var timer = new Timer(_ => CutIf(IsDue), null, pause, pause);
        while (!_isRetired && !stop.WaitHandle.WaitOne(pause))
            reading.Try(Poll);
        timer.DisposeAsync().AsTask().GetAwaiter().GetResult();
        return (reading.Try(Poll) | _isRetired) & CutIf(static () => true);

        bool IsDue() => Stopwatch.GetElapsedTime(_cutConfirmedAt) >= interval;

        bool CutIf(Func<bool> condition)
        {
            lock (_segmentLock)
                return !condition() || spooling.Try(Cut);
        }
    }

    private void Poll()
    {
        if (_progress is null)
            Begin();
        var end = Tail.ReadEnd();
        while (Tail.Index < end.Index)
        {
            lock (_segmentLock)
            {
                if (_segment.EntryBytes >= SegmentBytes)
                    Cut();
            }

            if (!Tail.TryRead(end, Add))
                SkipGap(end);
        }

        lock (_segmentLock)
        {
            _segment.Confirm(end.Time, end.Checksum);
            _confirmedAt = Stopwatch.GetTimestamp();
        }

        _retention.OnPosition(end, Tail.Server);
    }

    /// <summary>Continues the archive after its last entry. A new shard is archived from its first, if a server has that.</summary>
    private void Begin()
    {
        Tail.MoveTo(LogIndex.Zero, epoch: null);
        var (end, backup) = (Tail.ReadEnd(), newest());

        // The last entry is read too, because only an entry tells which history the archive belongs to.
        var latest = end.First <= end.Index ? end.Index.Previous : end.Index;
        var start = backup is not null && end.First.Value == 1 ? LogIndex.Zero : latest;
        Tail.MoveTo(start, epoch: null);
        try
        {
            if (backup?.Find(cluster) is { } part)
                start = Resume(part.Position);
        }
        catch (InvalidBackupException damage)
        {
            output.WriteLine($"{damage.Message} The archive continues with a new backup.");
            Tail.MoveTo(latest, epoch: null);
            start = end.Index;
        }

        _cut = Tail.Index;
        _progress = new ArchiveProgress(cluster, start);
    }

    /// <summary>Moves to the end of the archive, and returns the entry after which that has no gap.</summary>
    private LogIndex Resume(LogPosition backup)
    {
        var archive = new LogArchive(series, cluster);
        if (archive.ReadEnd(from: backup.Index) is var (continuousAfter, last))
        {
            Tail.MoveTo(last.Index, last.Epoch);
            return continuousAfter;
        }

        // A backup can be stored before the log that leads to it. The servers must then continue both, which ReadEnd checks.
        Tail.MoveTo(backup.Index, backup.Epoch);
        Tail.ReadEnd();
        if (archive.ReadEnd(from: LogIndex.Zero) is var (_, earlier))
            Tail.MoveTo(earlier.Index, earlier.Epoch);
        return backup.Index;
    }

    private LogPosition Add(ReadOnlyMemory<byte> entries)
    {
        Update(progress => progress with { Bytes = progress.Bytes + entries.Length });
        lock (_segmentLock)
            return _segment.Add(entries);
    }

    /// <summary>Continues at the newest backup if that is after the missing entry, and otherwise at the end of the log.</summary>
    private void SkipGap(CommittedPosition end)
    {
        var backup = newest()?.Find(cluster)?.Position.Index ?? LogIndex.Zero;
        var (index, what) = backup > Tail.Index && backup <= end.Index ? (backup, "the newest") : (end.Index, "a new");
        lock (_segmentLock)
        {
            Cut();
            _cut = index;
        }

        output.WriteLine(
            $"The archive has a gap: no server has entry {Tail.Index.Next} of store {cluster} any more. It continues with {what} backup. "
            + "A larger log-retention bridges a longer pause.");
        Tail.MoveTo(index, epoch: null);
        Update(progress => progress with { ContinuousAfter = index });
    }

    private void Cut()
    {
        if (_segment.Until == 0)
            return;
        var name = _segment.Entries.Count > 0 ? _segment.Name : new SegmentName(_cut.Next, _cut, _segment.Until);
        spool.Add(cluster, name, _segment, () => Update(progress => progress with { StoredUntil = name.Until }));
        (_segment, _cut, _cutConfirmedAt) = (new ArchiveSegment(cluster), name.Last, Math.Max(_confirmedAt, _cutConfirmedAt));
    }

    private void Update(Func<ArchiveProgress, ArchiveProgress> change)
    {
        lock (_progressLock)
            _progress = change(_progress!);
    }
}
