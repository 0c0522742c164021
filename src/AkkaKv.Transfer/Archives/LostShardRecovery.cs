using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;

namespace AkkaKv.Transfer;

/// <summary>
/// Turns the newest backup of a series and the archived log of one shard into a backup of that shard, in a temporary file. It takes no key
/// from another shard, whose copy may be older than the key's move. Of the stores that have served as the shard, it uses the last. Their
/// own states tell which that is, because an interrupted replacement has already changed the directory.
/// </summary>
/// <param name="successor">The empty store that takes the shard's place.</param>
internal sealed class LostShardRecovery(ShardDirectory directory, int shard, ClusterId successor, TextWriter output)
{
    /// <summary>Returns the backup to read.</summary>
    /// <param name="source">A series, or a backup, which is read as it is.</param>
    /// <exception cref="IOException">The series does not have the shard's data, or is damaged.</exception>
    public BackupLocation Resolve(BackupLocation source)
    {
        if (!source.IsSeries)
            return source;
        var backup = ArchiveRecovery.Choose(new BackupSeries(source), RecoveryPoint.End, output);
        var parts = BackupFile.Read(backup.Location, static _ => new SnapshotReader(loadsItems: false)).Parts;
        if (!IsOfDeployment(parts[0].Shard, parts[0].Cluster))
            throw new IOException($"{backup.Location} is not of this deployment. To use it anyway, name that file instead of the series.");

        // A backup without shards has all slots.
        var (all, listed) = (ShardReplay.OfParts(backup, output), directory.Shards[shard].Cluster);
        var saved = all.Where((_, part) => (parts[part].Shard?.Id ?? shard) == shard).FirstOrDefault();
        var savedVersion = parts.Select(part => part.Shard?.Id == shard ? VersionOf(part.Shard) : 0).Max();
        var last = saved?.Cluster == listed ? saved : FindUnsaved(backup, listed, savedVersion) ?? saved;
        if (listed == successor)
            output.WriteLine($"Continuing a replacement. If a store of shard {shard} was never archived, its writes are missing.");
        else if (last?.Cluster != listed)
            output.WriteLine($"The series has no data of the last store of shard {shard}. Any writes that it accepted are missing.");
        return last?.HasEntries != true && !all.Exists(static store => store.HasEntries) ? backup.Location
            : last is null ? throw Missing(backup)
            : backup.Location with { Replayed = Replay(last, backup) };
    }

    /// <summary>Each replacement raises the version.</summary>
    private long VersionOf(ShardState state) => state.Directory.Shards[shard].Version;

    private bool IsOfDeployment(ShardState? state, ClusterId store) =>
        state is null ? directory.WasFoundedBy(store) : state.Directory.Deployment == directory.Deployment;

    /// <summary>Returns the last store that has begun to serve as the shard after the backup; null if there is none.</summary>
    private ShardReplay? FindUnsaved(BaseBackup backup, ClusterId listed, long savedVersion)
    {
        // The logs that cannot be the one are not read, so that their damage does no harm.
        var start = backup.Parts.Min(static part => part.Timestamp);
        var stores = (
            from cluster in LogArchive.StoresIn(BackupSeries.Around(backup.Location))
            where cluster != successor && backup.Find(cluster) is null
                && (cluster == listed || !directory.Shards.Any(other => other.Cluster == cluster))
            let store = new ShardReplay(backup, part: null, cluster, output)
            where store.Segments is [{ First.Value: 1 }, ..] && (cluster == listed || store.Segments.Exists(name => name.Until >= start))
            select store).ToList();
        return stores.Where(store => store.Cluster == listed).FirstOrDefault(HasServed)
            ?? stores.Where(store => store.Cluster != listed && HasServed(store)).MaxBy(store => VersionOf(store.Last!));

        bool HasServed(ShardReplay store)
        {
            store.Run(RecoveryPoint.End, static _ => { });
            return store.Last is { IsSuspended: false } state && state.Id == shard && IsOfDeployment(state, store.Cluster)
                && VersionOf(state) > savedVersion;
        }
    }

    private FileStream Replay(ShardReplay store, BaseBackup backup) =>
        LocalBackupStorage.WriteTemporary(Path.GetTempPath(), sink => store.Run(RecoveryPoint.End, view =>
        {
            if (view.Shard?.Id is { } id && id != shard)
                throw Missing(backup);
            if (view.Shard is not null)
                DeploymentBackupFormat.WriteHeader(sink, parts: 1, isPartial: true);
            store.Write(view, number: 0, sink);
        }));

    private InvalidBackupException Missing(BaseBackup backup) =>
        new($"Neither {backup.Location} nor the log after it has the data of shard {shard}. {ShardFilling.SeriesAdvice}");
}
