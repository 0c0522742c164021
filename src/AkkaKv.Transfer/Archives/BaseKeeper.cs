using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>Adds backups to the series of an archive, and deletes what is too old. It runs on a thread of its own.</summary>
/// <param name="readProgress">Returns the progress of all shards; null while that of one is unknown.</param>
internal sealed class BaseKeeper(
    ImmutableArray<ServerAddress> servers, BackupSeries series, ArchiveOptions options, Func<IReadOnlyList<ArchiveProgress>?> readProgress,
    TextWriter output)
{
    private static readonly TimeSpan AgeMax = TimeSpan.FromDays(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private volatile BaseBackup? _newest;
    private volatile bool _isFailing;

    /// <summary>The sum of <see cref="ArchiveProgress.Bytes"/> when the newest backup began.</summary>
    private long _bytesAtNewest;
    private bool _isWaitingForKeys;

    /// <summary>For any thread.</summary>
    public BaseBackup? Newest => _newest;

    /// <summary>True if the last backup has failed, so that a recovery takes ever longer. For any thread.</summary>
    public bool IsFailing => _isFailing;

    /// <summary>Reads the newest backup of the series. A damaged one is reported, and is replaced.</summary>
    /// <exception cref="IOException">The series cannot be read.</exception>
    public void Open()
    {
        try
        {
            _newest = series.NewestFirst().Count == 0 ? null : BaseBackup.Read(series.FindNewest(DateTimeOffset.UtcNow));
        }
        catch (InvalidBackupException damage)
        {
            output.WriteLine($"{damage.Message} The archive continues with a new backup.");
        }
    }

    /// <summary>Returns true if the archived logs continue the newest backup. For any thread.</summary>
    public bool IsContinued(IReadOnlyList<ArchiveProgress> shards) =>
        _newest is { } newest && shards.All(shard => newest.Find(shard.Cluster)?.Position.Index >= shard.ContinuousAfter);

    public void Run(CancellationToken stop)
    {
        var (backups, deletions) = (new RepeatedStep("The backup", output), new RepeatedStep("Deleting old files", output));
        var deletesAt = DateTimeOffset.MinValue;
        while (!stop.WaitHandle.WaitOne(PollInterval))
        {
            if (readProgress() is not { } shards)
                continue;
            if (IsDue(shards))
            {
                // A server offers one backup at a time, so the pause keeps two archivers from cancelling each other's forever.
                _isFailing = !backups.Try(() => TakeBackup(shards, stop));
                if (_isFailing)
                    stop.WaitHandle.WaitOne(options.RecordInterval * (0.5 + Random.Shared.NextDouble()));
            }
            else if (options.Retention is { } retention && DateTimeOffset.UtcNow >= deletesAt && IsContinued(shards))
            {
                var cutoff = shards.Min(static shard => shard.StoredUntil) - (long)retention.TotalMilliseconds;
                deletions.Try(() => Prune(cutoff, () => stop.IsCancellationRequested || (readProgress() is { } now && IsDue(now))));
                deletesAt = DateTimeOffset.UtcNow + (10 * options.RecordInterval);
            }
        }
    }

    private bool IsDue(IReadOnlyList<ArchiveProgress> shards)
    {
        if (_newest is not { } newest)
            return true;

        // A restore takes the newest backup, so the empty store that replaces a lost one must not add its own.
        if (newest.Store != shards[0].Cluster && !shards.Any(static shard => shard.HasKeys))
        {
            if (!_isWaitingForKeys)
                output.WriteLine($"{newest.Location} is of another store. This one is empty, so it is not backed up until it has keys.");
            _isWaitingForKeys = true;
            return false;
        }

        var age = DateTimeOffset.UtcNow - DateTimeOffset.FromUnixTimeMilliseconds(newest.BeganAt);
        return !IsContinued(shards) || age >= (options.Retention < AgeMax ? options.Retention : AgeMax)
            || shards.Sum(static shard => shard.Bytes) - _bytesAtNewest > Math.Max(options.LogBytesMin, newest.Length);
    }

    private void TakeBackup(IReadOnlyList<ArchiveProgress> shards, CancellationToken stop)
    {
        var time = DateTimeOffset.UtcNow;
        var (backup, progress) = (series.At(time), new ProgressReporter(TextWriter.Null, "Backing up", ProgressReporter.Bytes));
        var (content, length) = backup.Write(
            sink => LiveBackup.Download(
                servers, bytes => sink(stop.IsCancellationRequested ? throw new IOException("It was interrupted.") : bytes), progress,
                allowsPartial: false),
            needsAllSlots: true);
        var parts = content.Parts.Select(static part => new SnapshotHead(part.Cluster, part.Applied, part.Timestamp));
        _newest = new BaseBackup(backup, [.. parts], length, time.ToUnixTimeMilliseconds());
        _bytesAtNewest = shards.Sum(static shard => shard.Bytes);
        output.WriteLine($"{backup}: all data {content.Origin}, {TextFormat.Bytes(length)}, read back and verified.");
    }

    /// <summary>
    /// Keeps the newest backup from before a time, with all that follows. The backups of other stores and their logs stay, so that an empty
    /// store that replaces a lost one cannot displace them. A backup is deleted before its log, so an interruption leaves no gap.
    /// </summary>
    private void Prune(long cutoff, Func<bool> isInterrupted)
    {
        BaseBackup? kept = null;
        foreach (var file in series.NewestFirst().Where(file => BaseBackup.TimeOf(file) <= cutoff))
        {
            if (TryRead(file) is not { } backup || backup.Store != _newest!.Store || backup.From > cutoff)
                continue;
            if ((kept ??= backup) == backup)
                continue;
            file.Storage.Delete(file.Path);
            output.WriteLine($"Deleted {file}.");
            foreach (var removed in backup.Parts.Where(part => kept.Find(part.Cluster) is null && _newest.Find(part.Cluster) is null))
                new LogArchive(series, removed.Cluster).DeleteUpTo(LogIndex.End, static () => false);
        }

        foreach (var part in kept?.Parts ?? [])
            new LogArchive(series, part.Cluster).DeleteUpTo(part.Position.Index, isInterrupted);

        static BaseBackup? TryRead(BackupLocation file)
        {
            try
            {
                return BaseBackup.Read(file);
            }
            catch (InvalidBackupException)
            {
                return null; // --check reports it.
            }
        }
    }
}
