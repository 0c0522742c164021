using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>
/// Adds backups to the series of an archive, and deletes what is too old. It runs on a thread of its own. A recovery starts from the newest
/// backup, so it never adds one behind that of another store.
/// </summary>
internal sealed class BaseKeeper(
    Func<ImmutableList<ShardArchiver>> readShards, BackupSeries series, ArchiveOptions options, TextWriter output)
{
    private static readonly TimeSpan AgeMax = TimeSpan.FromDays(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly HashSet<string> _damaged = [];
    private volatile BaseBackup? _newest;
    private volatile bool _isFailing;

    /// <summary>The sum of <see cref="ArchiveProgress.Bytes"/> when the newest backup began.</summary>
    private long _bytesAtNewest;

    /// <summary>For any thread.</summary>
    public BaseBackup? Newest => _newest;

    /// <summary>The progress of all shards if the series recovers it; otherwise null. For any thread.</summary>
    public List<ArchiveProgress>? Recoverable => !_isFailing && ReadProgress() is { } shards && IsContinued(shards) ? shards : null;

    /// <summary>Reads the newest backup of the series. A damaged one is reported, and is replaced.</summary>
    /// <exception cref="IOException">The series cannot be read.</exception>
    /// <exception cref="InvalidDataException">The backup is of another store.</exception>
    public void Refresh()
    {
        try
        {
            var file = series.NewestFirst().Count == 0 ? null : series.FindNewest(DateTimeOffset.UtcNow);
            if (file?.Path == _newest?.Location.Path)
                return;
            var backup = file is null ? null : BaseBackup.Read(file);
            _newest = backup is null || readShards().Exists(shard => backup.Find(shard.Cluster) is not null)
                ? backup
                : throw new InvalidDataException($"{file} is of another store. Give this one a series of its own.");
        }
        catch (InvalidBackupException damage)
        {
            output.WriteLine($"{damage.Message} The archive continues with a new backup.");
            _newest = null;
        }
    }

    /// <exception cref="InvalidDataException">Another store has added a backup to the series.</exception>
    public void Run(CancellationToken stop)
    {
        try
        {
            Maintain(stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // An interrupted backup or deletion leaves the series valid.
        }
    }

    private void Maintain(CancellationToken stop)
    {
        var (backups, deletions) = (new RepeatedStep("The backup", output), new RepeatedStep("Deleting old files", output));
        var (refreshesAt, pause) = (DateTimeOffset.MinValue, PollInterval);
        while (!stop.WaitHandle.WaitOne(pause))
        {
            var shards = ReadProgress();
            var isTime = DateTimeOffset.UtcNow >= refreshesAt;
            if (shards is null || (!isTime && !_isFailing && !IsDue(shards)))
                continue;
            if (isTime && options.Retention is { } retention)
                deletions.Try(() => Prune(shards, retention, stop));
            refreshesAt = isTime ? DateTimeOffset.UtcNow + options.RecordInterval : refreshesAt;
            _isFailing = !backups.Try(() =>
            {
                Refresh();
                if (IsDue(shards))
                    TakeBackup(shards, stop);
            });

            // A server offers one backup at a time, so the pause must keep two archivers from cancelling each other's forever.
            var longer = pause * (1.5 + Random.Shared.NextDouble());
            pause = !_isFailing ? PollInterval
                : longer < options.RecordInterval ? longer
                : options.RecordInterval * Random.Shared.NextDouble();
        }
    }

    private static BaseBackup? TryRead(BackupLocation file)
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

    private static BackupFile.ChunkSink Interruptible(BackupFile.ChunkSink sink, CancellationToken stop) =>
        bytes => sink(stop.IsCancellationRequested ? throw new OperationCanceledException(stop) : bytes);

    /// <summary>The logs cannot continue a backup of other stores, such as the empty successor of shard 0, which has all slots.</summary>
    private void RequireSameStores(BackupContent content)
    {
        BackupFile.RequireAllSlots(content);
        var (answered, archived) = (content.Parts.Select(static part => part.Cluster).ToHashSet(), readShards());
        if (answered.SetEquals(archived.Select(static shard => shard.Cluster)))
            return;
        throw new IOException(answered.Count == 1 && archived.Count == 1
            ? "Another store has answered than the one that is archived. If it has replaced that one, give the new store a new series."
            : "Other stores have answered than those that are archived. That is expected while a shard is added or replaced. If `akkakv "
                + "shard replace` has failed, run it again. Otherwise make sure that the archiver's user may run SHARD STATE, and restart "
                + "the archiver.");
    }

    private List<ArchiveProgress>? ReadProgress() =>
        readShards().ConvertAll(static shard => shard.Progress) is var all && all.Contains(null)
            ? null
            : [.. all.OfType<ArchiveProgress>()];

    /// <summary>Returns true if the archived logs continue the newest backup, and it has no other shards.</summary>
    private bool IsContinued(List<ArchiveProgress> shards) => _newest is { } newest && newest.Parts.Count == shards.Count
        && shards.TrueForAll(shard => newest.Find(shard.Cluster)?.Position.Index >= shard.ContinuousAfter);

    private bool IsDue(List<ArchiveProgress> shards)
    {
        if (!IsContinued(shards))
            return true;
        var age = DateTimeOffset.UtcNow - DateTimeOffset.FromUnixTimeMilliseconds(BaseBackup.TimeOf(_newest!.Location));
        return age >= (options.Retention < AgeMax ? options.Retention : AgeMax)
            || shards.Sum(static shard => shard.Bytes) - _bytesAtNewest > Math.Max(options.LogBytesMin, _newest.Length);
    }

    private void TakeBackup(List<ArchiveProgress> shards, CancellationToken stop)
    {
        var (backup, progress) = (series.At(DateTimeOffset.UtcNow), new ProgressReporter(TextWriter.Null, "", ProgressReporter.Bytes));
        if (string.CompareOrdinal(_newest?.Location.Path, backup.Path) >= 0)
            throw new IOException($"{_newest!.Location} has a later time than this machine's clock.");

        ImmutableArray<ServerAddress> servers = [.. readShards()[0].Tail.Servers];
        var (content, length) = backup.Write(
            sink => LiveBackup.Download(servers, Interruptible(sink, stop), progress, allowsPartial: false), RequireSameStores);
        var parts = content.Parts.Select(static part => new SnapshotHead(part.Cluster, part.Applied, part.Timestamp));
        (_newest, _bytesAtNewest) = (new BaseBackup(backup, [.. parts], length), shards.Sum(static shard => shard.Bytes));
        output.WriteLine($"{backup}: all data {content.Origin}, {TextFormat.Bytes(length)}, read back and verified.");
    }

    private bool IsIntact(BackupLocation backup, CancellationToken stop)
    {
        if (_damaged.Contains(backup.Path))
            return false;
        try
        {
            using var content = backup.Open();
            using var interruption = stop.Register(content.Dispose);
            BackupFile.Verify(backup.Path, content, BackupFile.RequireAllSlots);
            return true;
        }
        catch (Exception) when (stop.IsCancellationRequested)
        {
            throw new OperationCanceledException(stop);
        }
        catch (InvalidBackupException damage)
        {
            output.WriteLine($"{damage.Message} The backup before it is kept.");
            _damaged.Add(backup.Path);
            return false;
        }
    }

    /// <summary>
    /// Keeps the newest intact backup from before the retention, with all that follows. Both the store's clock and this machine's must
    /// agree that it is that old. The files of other stores stay. A backup is deleted before its log, so an interruption leaves no gap.
    /// </summary>
    private void Prune(List<ArchiveProgress> shards, TimeSpan retention, CancellationToken stop)
    {
        var now = Math.Min(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), shards.Max(static shard => shard.StoredUntil));
        var cutoff = now - (long)retention.TotalMilliseconds;
        var old = series.NewestFirst().Where(file => BaseBackup.TimeOf(file) <= cutoff).Select(TryRead).OfType<BaseBackup>()
            .Where(backup => _newest?.IsRelatedTo(backup) == true && backup.From <= cutoff).ToList();
        while (old.Count > 1 && !IsIntact(old[0].Location, stop))
            old.RemoveAt(0);
        if (old is not [var kept, .. var expired])
            return;
        foreach (var backup in expired)
        {
            backup.Location.Storage.Delete(backup.Location.Path);
            output.WriteLine($"Deleted {backup.Location}.");
            foreach (var removed in backup.Parts.Where(part => kept.Find(part.Cluster) is null && _newest!.Find(part.Cluster) is null))
                new LogArchive(series, removed.Cluster).DeleteBefore(LogIndex.End, stop);
        }

        foreach (var part in kept.Parts)
            new LogArchive(series, part.Cluster).DeleteBefore(part.Position.Index, stop);
    }
}
