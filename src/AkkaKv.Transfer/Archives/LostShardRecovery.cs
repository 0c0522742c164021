using AkkaKv.Core;
using AkkaKv.Core.State;

namespace AkkaKv.Transfer;

/// <summary>
/// Turns the newest backup of a series and the archived log of one shard into a backup of that shard, in a temporary file. It takes no key
/// from another shard, whose copy may be older than the key's move.
/// </summary>
internal static class LostShardRecovery
{
    /// <summary>Returns the backup to read.</summary>
    /// <param name="source">A series, or a backup, which is read as it is.</param>
    /// <param name="cluster">The store that the deployment lists for the shard.</param>
    /// <exception cref="IOException">The series does not have the shard's data, or is damaged.</exception>
    public static BackupLocation Resolve(BackupLocation source, int shard, ClusterId cluster, TextWriter output)
    {
        if (!source.IsSeries)
            return source;
        var backup = ArchiveRecovery.Choose(new BackupSeries(source), RecoveryPoint.End, output);
        var saved = ShardReplay.OfParts(backup, output);
        var listed = saved.Find(store => store.Cluster == cluster) ?? new ShardReplay(backup, part: null, cluster, output);
        var hasLog = listed.HasEntries || saved.Exists(static store => store.HasEntries);
        if (hasLog && TryReplay(listed, shard) is { } newest)
            return backup.Location with { Replayed = newest };
        if (listed.IsNew)
            output.WriteLine($"The series has no data of the last store of shard {shard}. Any writes that it accepted are missing.");
        if (!hasLog)
            return backup.Location;
        var file = TryReplay(FindPredecessor(backup, saved, shard), shard) ?? throw new InvalidBackupException(
            $"Neither {backup.Location} nor the log after it has the data of shard {shard}. {ShardFilling.SeriesAdvice}");
        return backup.Location with { Replayed = file };
    }

    /// <summary>Returns the shard's store in a backup. One without shards has all slots.</summary>
    private static ShardReplay? FindPredecessor(BaseBackup backup, List<ShardReplay> saved, int shard)
    {
        var parts = BackupFile.Read(backup.Location, static _ => new SnapshotReader(loadsItems: false)).Parts;
        return saved.Where((_, part) => (parts[part].Shard?.Id ?? shard) == shard).FirstOrDefault();
    }

    /// <summary>Returns null for a store that has no data of the shard, such as that of an interrupted replacement.</summary>
    private static FileStream? TryReplay(ShardReplay? store, int shard)
    {
        if (store is null)
            return null;
        var file = LocalBackupStorage.WriteTemporary(Path.GetTempPath(), sink => store.Run(RecoveryPoint.End, view =>
        {
            if (view.Shard?.Id is { } id && id != shard)
                return;
            if (store.IsNew && view.Shard is not { IsSuspended: false, Owned.IsEmpty: false })
                return;
            if (view.Shard is not null)
                DeploymentBackupFormat.WriteHeader(sink, parts: 1, isPartial: true);
            store.Write(view, number: 0, sink);
        }));
        if (file.Length > 0)
            return file;
        file.Dispose();
        return null;
    }
}
