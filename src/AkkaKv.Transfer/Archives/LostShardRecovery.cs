using AkkaKv.Core.Sharding;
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
    /// <exception cref="IOException">The series does not have the shard's data, or is damaged.</exception>
    public static BackupLocation Resolve(BackupLocation source, int shard, TextWriter output)
    {
        if (!source.IsSeries)
            return source;
        var backup = ArchiveRecovery.Choose(new BackupSeries(source), RecoveryPoint.End, output);
        var stores = ShardReplay.OfParts(backup, output);
        if (!stores.Exists(static store => store.HasEntries))
            return backup.Location;

        var lost = Find(backup, stores, shard, output) ?? throw Missing();
        var file = LocalBackupStorage.WriteTemporary(Path.GetTempPath(), sink => lost.Run(RecoveryPoint.End, view => Write(view, sink)));
        return backup.Location with { Replayed = file };

        void Write(PointInTimeView view, BackupFile.ChunkSink sink)
        {
            if (lost.IsNew && !lost.HasSlots)
                throw Missing();
            if (view.Shard is not null)
                DeploymentBackupFormat.WriteHeader(sink, parts: 1, isPartial: true);
            lost.Write(view, number: 0, sink);
        }

        InvalidBackupException Missing() => new($"Neither {backup.Location} nor the log after it has slots of shard {shard}.");
    }

    /// <summary>Returns null if the series has no store of the shard.</summary>
    private static ShardReplay? Find(BaseBackup backup, List<ShardReplay> stores, int shard, TextWriter output)
    {
        var parts = BackupFile.Read(backup.Location, static _ => new SnapshotReader(loadsItems: false)).Parts;
        if (stores.Where((_, part) => parts[part].Shard?.Id == shard).FirstOrDefault() is { } saved)
            return saved;

        // The shard was added after the backup, so only the log of another one names its store.
        foreach (var store in stores)
        {
            if (ReadLastState(store) is not { } state)
                return store; // It has no shards yet, and so has all slots.
            if (state.Directory.Shards.ElementAtOrDefault(shard) is { } listing)
                return listing.Cluster == store.Cluster ? store : ShardReplay.OfAdded(backup, listing, output);
        }

        return null;
    }

    private static ShardState? ReadLastState(ShardReplay store)
    {
        try
        {
            store.Run(RecoveryPoint.End, static _ => { });
        }
        catch (InvalidBackupException)
        {
            // The entries before the damage may suffice.
        }

        return store.Last;
    }
}
