using AkkaKv.Core;
using AkkaKv.Core.State;

namespace AkkaKv.Transfer;

/// <summary>Shows what a series can recover: by the names of its files, or by a replay. It needs no server.</summary>
internal sealed class ArchiveInspector(BackupSeries series, TextWriter output)
{
    private readonly Dictionary<ClusterId, List<SegmentName>> _segments = [];
    private int _problems;

    /// <summary>Prints the times that can be recovered, and the gaps between them.</summary>
    /// <exception cref="IOException">The series cannot be read, or a backup is damaged.</exception>
    public void List()
    {
        var spans = new List<(long From, long? To, string Text)>();
        foreach (var span in ReadBackups().SelectMany(SpansOf))
        {
            if (spans is [.., var last] && last.Text == span.Text && last.To >= span.From)
                spans[^1] = last with { To = span.To };
            else
                spans.Add(span);
        }

        foreach (var (from, to, text) in spans)
            output.WriteLine($"{TextFormat.Time(from)} to {(to is { } time ? TextFormat.Time(time) : "the end"),-24}  {text}");
        ThrowIfProblems();
    }

    /// <summary>Recovers the time of each backup from the one before it, and the newest data, as a restore would.</summary>
    /// <exception cref="IOException">The series cannot be read, or has a gap or a damaged file.</exception>
    public void Check()
    {
        foreach (var (backup, next) in ReadBackups())
        {
            // The time between two backups is not expected to be recoverable if archiving of the log began later.
            var isRelated = next?.IsRelatedTo(backup) == true;
            var isPlain = isRelated && !backup.Parts.Any(part => SegmentsOf(part) is [var first, ..] && first.Until < next!.From);
            var end = isRelated ? new RecoveryPoint(Timestamp: next!.From - 1) { Text = $"{next.Location}" } : RecoveryPoint.End;
            try
            {
                var result = isPlain ? backup.Location : ArchiveRecovery.Replay(backup, end, TextWriter.Null);
                using var replayed = result.Replayed;
                using var content = result.Open();
                var time = BackupFile.Verify(result.Path, content, BackupFile.RequireAllSlots).Parts.Max(static part => part.Timestamp);
                output.WriteLine($"{backup.Location}: verified up to {TextFormat.Time(time)}{(isPlain ? ", without a log" : "")}.");
            }
            catch (InvalidBackupException problem)
            {
                Report(problem);
            }
        }

        ThrowIfProblems();
        output.WriteLine($"{series.Directory} has no gap and no damage.");
    }

    private IEnumerable<(long From, long? To, string Text)> SpansOf((BaseBackup Backup, BaseBackup? Next) pair)
    {
        var (backup, next) = pair;
        var isRelated = next?.IsRelatedTo(backup) == true;
        var until = Math.Max(backup.From, backup.Parts.Min(part => RangeAfter(part)?.Until ?? 0));
        if (isRelated && !next!.Parts.Select(static part => part.Cluster).SequenceEqual(backup.Parts.Select(static part => part.Cluster)))
        {
            yield return (backup.From, next.From, "the shards change; --check shows what is recoverable");
            yield break;
        }

        until = isRelated && until >= next!.From - 1 ? next.From : until;
        yield return (backup.From, until, $"recoverable: store {backup.Parts[0].Cluster}");
        if (next is not null ? until < next.From : backup.Parts.Any(HasGapAfter))
            yield return (until, next?.From, "gap");
    }

    /// <summary>Returns the backups that can be read, oldest first, each with the next.</summary>
    private List<(BaseBackup Backup, BaseBackup? Next)> ReadBackups()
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

        return [.. backups.Zip(backups.Skip(1).Append(null))];
    }

    private List<SegmentName> SegmentsOf(SnapshotHead part) => _segments.TryGetValue(part.Cluster, out var segments)
        ? segments
        : _segments[part.Cluster] = new LogArchive(series, part.Cluster).ListFrom(LogIndex.Zero);

    private List<SegmentName> RangesOf(SnapshotHead part) => LogArchive.Join(SegmentsOf(part));

    /// <summary>Returns the entries without a gap that continue a part of a backup; null if there are none.</summary>
    private SegmentName? RangeAfter(SnapshotHead part) =>
        RangesOf(part).Find(range => range.First <= part.Position.Index.Next && range.Last >= part.Position.Index);

    private bool HasGapAfter(SnapshotHead part) =>
        RangesOf(part) is [.., var last] && last.Last > part.Position.Index && last != RangeAfter(part);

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
