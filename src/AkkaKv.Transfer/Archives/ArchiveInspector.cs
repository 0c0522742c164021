using AkkaKv.Core;
using AkkaKv.Core.State;

namespace AkkaKv.Transfer;

/// <summary>Shows what a series can recover: by the names of its files, or by a replay. It needs no server.</summary>
internal sealed class ArchiveInspector(BackupSeries series, TextWriter output)
{
    private readonly Dictionary<ClusterId, List<SegmentName>> _ranges = [];
    private int _problems;

    /// <summary>Prints the times that can be recovered, and the gaps between them.</summary>
    /// <exception cref="IOException">The series cannot be read, or a backup is damaged.</exception>
    public void List()
    {
        var backups = ReadBackups();
        BaseBackup? first = null;
        var (count, until) = (0, 0L);
        foreach (var (backup, next) in backups.Zip(backups.Skip(1).Append(null)))
        {
            (first, count) = (first ?? backup, count + 1);
            until = Math.Max(until, Math.Max(backup.From, backup.Parts.Min(part => RangeAfter(part)?.Until ?? 0)));
            if (next?.Store == backup.Store && (until >= next.From || Reaches(backup, next)))
                continue;
            var files = count == 1 ? "1 backup" : $"{count} backups";
            output.WriteLine($"{TextFormat.Time(first.From)} to {TextFormat.Time(until)}  recoverable: store {first.Store}, {files}");
            if (next is not null ? until < next.From : backup.Parts.Any(HasGapAfter))
                output.WriteLine($"{TextFormat.Time(until)} to {(next is null ? $"{"the end",-24}" : TextFormat.Time(next.From))}  gap");
            (first, count, until) = (null, 0, 0);
        }

        ThrowIfProblems();
    }

    /// <summary>Replays the log from each backup to the next, and verifies that the result could be restored.</summary>
    /// <exception cref="IOException">The series cannot be read, or has a gap or a damaged file.</exception>
    public void Check()
    {
        var backups = ReadBackups();
        foreach (var (backup, next) in backups.Zip(backups.Skip(1).Append(null)))
        {
            try
            {
                foreach (var (number, part) in backup.Parts.Index())
                    Check(backup, new ShardReplay(backup, number, part.Cluster, output), next?.Find(part.Cluster));
                foreach (var added in next?.Parts.Where(part => next.Store == backup.Store && backup.Find(part.Cluster) is null) ?? [])
                {
                    if (RangesOf(added.Cluster) is [{ First.Value: 1 }, ..])
                        Check(backup, new ShardReplay(backup, part: null, added.Cluster, output), added);
                }
            }
            catch (InvalidBackupException problem)
            {
                Report(problem);
            }
        }

        ThrowIfProblems();
        output.WriteLine($"{series.Directory} has no gap and no damage.");
    }

    private void Check(BaseBackup backup, ShardReplay replay, SnapshotHead? next)
    {
        // A series of plain backups promises nothing between them.
        var end = next is null || RangesOf(replay.Cluster).Count == 0 ? RecoveryPoint.End : new RecoveryPoint(next.Position.Index.Value);
        replay.Run(end, view =>
        {
            BackupFile.VerifyInPassing(sink => PointInTimeBackup.WriteSnapshot(view, sink), static _ => { }, needsAllSlots: false);
            var shard = view.Shard is { } own ? $", shard {own.Id}" : "";
            var entry = PointInTimeBackup.Describe(view.Position.Index, view.Timestamp);
            output.WriteLine($"{backup.Location}{shard}: verified up to {entry}.");
        });
    }

    /// <summary>Returns the backups that can be read, oldest first.</summary>
    private List<BaseBackup> ReadBackups()
    {
        var (files, backups) = (series.NewestFirst(), new List<BaseBackup>());
        if (files.Count == 0)
            throw new IOException($"{series.Directory} holds no backup with a name like akkakv-TIME.backup.");
        foreach (var file in Enumerable.Reverse(files))
        {
            try
            {
                backups.Add(BaseBackup.Read(file));
            }
            catch (InvalidBackupException problem)
            {
                Report(problem);
            }
        }

        return backups;
    }

    private List<SegmentName> RangesOf(ClusterId cluster) => _ranges.TryGetValue(cluster, out var ranges)
        ? ranges
        : _ranges[cluster] = LogArchive.Join(new LogArchive(series, cluster).ListAfter(LogIndex.Zero));

    /// <summary>Returns the entries without a gap that continue a part of a backup; null if there are none.</summary>
    private SegmentName? RangeAfter(SnapshotHead part) =>
        RangesOf(part.Cluster).Find(range => range.First <= part.Position.Index.Next && range.Last > part.Position.Index);

    private bool HasGapAfter(SnapshotHead part) =>
        RangesOf(part.Cluster) is [.., var last] && last.Last > part.Position.Index && last != RangeAfter(part);

    private bool Reaches(BaseBackup backup, BaseBackup next) => backup.Parts.All(
        part => next.Find(part.Cluster) is not { } later || (RangeAfter(part)?.Last ?? part.Position.Index) >= later.Position.Index);

    private void Report(InvalidBackupException problem)
    {
        _problems++;
        output.WriteLine(problem.Message);
    }

    private void ThrowIfProblems()
    {
        if (_problems > 0)
            throw new IOException($"{series.Directory} has {(_problems == 1 ? "1 problem" : $"{_problems} problems")}, see above.");
    }
}
