using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Gateway.Backups;

namespace AkkaKv.Transfer;

/// <summary>How far the log of one store has been archived.</summary>
/// <param name="ContinuousAfter">The archive has no gap after this entry, so any backup from there on can be continued.</param>
/// <param name="Bytes">The size of the entries that this process has read.</param>
/// <param name="StoredUntil">Every write that was acknowledged by this time is stored, unless it precedes a gap; 0 if unknown.</param>
internal sealed record ArchiveProgress(ClusterId Cluster, LogIndex ContinuousAfter, bool HasKeys, long Bytes = 0, long StoredUntil = 0);

/// <summary>Reads the log of one store or shard, and cuts it into segments. It runs on a thread of its own.</summary>
/// <param name="newest">Returns the newest backup of the series, if there is one.</param>
/// <param name="isNew">True for a shard that was added while the archiver runs. Its log is archived from the first entry.</param>
internal sealed class ShardArchiver(
    MappedShard shard, BackupSeries series, ArchiveSpool spool, Func<BaseBackup?> newest, TimeSpan interval, bool isNew, TextWriter output)
    : IDisposable
{
    /// <summary>The size at which a segment ends before its time.</summary>
    private const int SegmentBytes = 16 * 1024 * 1024;

    /// <summary>Each poll costs a server a linearizable read.</summary>
    private static readonly TimeSpan PollIntervalMax = TimeSpan.FromMilliseconds(250);

    private readonly LogTail _tail = new(shard.Servers);
    private readonly RetentionProbe _retention = new(output);
    private readonly Lock _lock = new();
    private volatile ArchiveProgress? _progress;
    private volatile bool _isRemoved;
    private ArchiveSegment _segment = new(ClusterId.None);
    private long _segmentBegan = Stopwatch.GetTimestamp();

    /// <summary>The last entry that has been read.</summary>
    private LogIndex _index;

    /// <summary>The shard with its current servers. Any thread may set it.</summary>
    public MappedShard Shard { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = shard;

    /// <summary>Null until a server has answered. For any thread.</summary>
    public ArchiveProgress? Progress => _progress;

    /// <summary>Makes <see cref="Run"/> return, because the shard has left the deployment.</summary>
    public void OnRemoved() => _isRemoved = true;

    /// <summary>Reads the log once, and passes the failure on.</summary>
    /// <exception cref="IOException">No server can send its log, or the series cannot be read.</exception>
    /// <exception cref="InvalidDataException">The store's log is not the one that has been archived.</exception>
    public void Poll()
    {
        CutIfDue();
        _tail.Add(Shard.Servers);
        var end = _tail.ReadPosition();
        if (end.Cluster != _progress?.Cluster)
            Begin(end);
        if (end.Index < _index)
            throw Forked();
        while (_index < end.Index)
        {
            CutIfDue();
            if (_tail.Read(_index, end) is { } entries)
                Add(entries);
            else
                SkipTo(end);
        }

        _segment.Confirm(end.Time, end.Checksum);
        _retention.OnPosition(end);
        Update(progress => progress with { HasKeys = end.HasKeys });
        CutIfDue();
    }

    /// <summary>Returns false if not all that was read before the end could be handed over.</summary>
    /// <exception cref="InvalidDataException">The store's log is not the one that has been archived.</exception>
    public bool Run(CancellationToken stop)
    {
        var whose = Shard.Slots.Count == Resp.HashSlot.Count ? "" : $" of shard {Shard.Id}";
        var step = new RepeatedStep($"Reading the log{whose}", output);
        var pause = interval / 2 < PollIntervalMax ? interval / 2 : PollIntervalMax;
        while (!_isRemoved && !stop.WaitHandle.WaitOne(pause))
            step.Try(Poll);
        return step.Try(Poll) & step.Try(Cut);
    }

    public void Dispose() => _tail.Dispose();

    /// <summary>Continues the archive of a store, or begins it.</summary>
    private void Begin(CommittedPosition end)
    {
        Cut();
        var start = isNew && end.First.Value == 1 ? LogIndex.Zero : end.Index;
        var (after, last) = newest()?.Find(end.Cluster) is { } backup ? FindEnd(end, backup.Position) : (start, start);
        (_index, _segment) = (last, new ArchiveSegment(end.Cluster));
        _progress = new ArchiveProgress(end.Cluster, after, end.HasKeys);
    }

    /// <summary>Returns the last entries without a gap that the series has, from its newest backup on.</summary>
    private (LogIndex After, LogIndex Last) FindEnd(CommittedPosition end, LogPosition backup)
    {
        var archive = new LogArchive(series, end.Cluster);
        var segments = archive.ListAfter(backup.Index);
        var (after, last) = (backup.Index, backup);
        try
        {
            if (LogArchive.Join(segments) is [.., var range])
                (after, last) = (range.First.Previous, archive.Read(segments.MaxBy(static name => name.Last)!).Entries[^1].Position);
        }
        catch (InvalidBackupException damage)
        {
            output.WriteLine($"{damage.Message} The archive continues with a new backup.");
            return (end.Index, end.Index);
        }

        if (last.Index > end.Index)
            throw Forked();
        if (last.Index > LogIndex.Zero && _tail.Read(last.Index.Previous, end) is { } own && EntryCodec.ReadPosition(own.Span) != last)
            throw Forked();
        return (after, last.Index);
    }

    private void Add(ReadOnlyMemory<byte> entries)
    {
        _segment.Add(entries);
        _index = _segment.Entries[^1].Index;
        Update(progress => progress with { Bytes = progress.Bytes + entries.Length });
    }

    private void SkipTo(CommittedPosition end)
    {
        Cut();
        output.WriteLine(
            $"The archive has a gap: no server has entry {_index.Next} of store {end.Cluster} any more. It continues with a new backup. "
            + "A larger log-retention bridges a longer pause.");
        _index = end.Index;
        Update(progress => progress with { ContinuousAfter = end.Index });
    }

    private void CutIfDue()
    {
        if (_segment.EntryBytes >= SegmentBytes || Stopwatch.GetElapsedTime(_segmentBegan) >= interval)
            Cut();
    }

    private void Cut()
    {
        if (_progress is not { Cluster: var cluster } || _segment.Until is not (> 0 and var until))
            return;
        spool.Add(cluster, _segment, () => Update(known => known.Cluster == cluster ? known with { StoredUntil = until } : known));
        (_segment, _segmentBegan) = (new ArchiveSegment(cluster), Stopwatch.GetTimestamp());
    }

    private void Update(Func<ArchiveProgress, ArchiveProgress> change)
    {
        lock (_lock)
            _progress = change(_progress!);
    }

    private InvalidDataException Forked() => new(
        $"The store's log does not continue the one in {series.Directory}, as after its data directories were replaced with older copies. "
        + "Nothing was overwritten. Archive it into another series.");
}
