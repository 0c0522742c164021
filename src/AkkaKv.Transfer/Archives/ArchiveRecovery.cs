using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;

namespace AkkaKv.Transfer;

/// <summary>
/// Turns a backup of a series and the archived log after it into an ordinary backup, in a temporary file. Shards are replayed one at a
/// time, so it takes the memory of one server.
/// </summary>
internal sealed class ArchiveRecovery
{
    /// <summary>How far the result may fall short of the requested time, because shards are not archived at one instant.</summary>
    private const long SkewMillisecondsMax = 10_000;

    private readonly BaseBackup _backup;
    private readonly TextWriter _output;
    private readonly List<ShardReplay> _shards;

    private ArchiveRecovery(BaseBackup backup, TextWriter output) =>
        (_backup, _output, _shards) = (backup, output, ShardReplay.OfParts(backup, output));

    /// <summary>Returns the backup to read.</summary>
    /// <param name="source">A series, or a backup. Without a recovery point, a backup is read as it is.</param>
    /// <param name="until">A <see cref="RecoveryPoint"/>, or null.</param>
    /// <exception cref="IOException">The series does not cover the recovery point, or is damaged.</exception>
    public static BackupLocation Resolve(BackupLocation source, string? until, TextWriter output)
    {
        if (!source.IsSeries && until is null)
            return source;
        if (source.IsStandardStream)
            throw new IOException("--until needs a series, or a backup in it, and not standard input.");
        var end = RecoveryPoint.Parse(until);
        var backup = source.IsSeries ? Choose(new BackupSeries(source), end, output) : BaseBackup.Read(source);
        if (end.IsIndex && backup.Parts.Count > 1)
            throw new IOException("--until: each shard has a log of its own, so an index or an id does not apply. Name a time.");
        if (!Precedes(backup, end))
            throw new IOException($"--until is before the end of {source}, at {TextFormat.Time(backup.From)}. Name an earlier backup.");
        return Replay(backup, end == RecoveryPoint.End ? end : end with { Text = until }, output, isUneven: until is not null);
    }

    /// <summary>Returns the backup to read.</summary>
    /// <param name="isUneven">True if the logs of the shards may end at very different times.</param>
    /// <exception cref="IOException">The archive does not cover the recovery point, or is damaged.</exception>
    public static BackupLocation Replay(BaseBackup backup, RecoveryPoint end, TextWriter output, bool isUneven = false) =>
        new ArchiveRecovery(backup, output).Run(end, isUneven);

    /// <summary>Returns the newest backup that has nothing after a recovery point.</summary>
    public static BaseBackup Choose(BackupSeries series, RecoveryPoint end, TextWriter output)
    {
        if (end == RecoveryPoint.End)
        {
            var newest = series.FindNewest(DateTimeOffset.UtcNow);
            output.WriteLine($"The newest backup is {newest}.");
            return BaseBackup.Read(newest);
        }

        // An index has a meaning only in the log of the newest store.
        BaseBackup? first = null;
        foreach (var backup in series.NewestFirst().Select(BaseBackup.Read))
        {
            if (end.IsIndex && !backup.IsRelatedTo(first ??= backup))
                break;
            if (!Precedes(backup, end) && !(end.IsIndex && backup.Parts.Count > 1))
                continue;
            output.WriteLine($"Starting from {backup.Location}.");
            return backup;
        }

        throw new IOException($"--until is before all backups in {series.Directory}. See `akkakv backup {series.Directory} --list`.");
    }

    private static bool Precedes(BaseBackup backup, RecoveryPoint end) =>
        backup.Parts.All(part => end.Reaches(part.Position.Index, part.Timestamp));

    private BackupLocation Run(RecoveryPoint end, bool isUneven)
    {
        if (end == RecoveryPoint.End && !_shards.Exists(static shard => shard.HasEntries))
            return _backup.Location;
        var file = Write(end, mayEndEarly: false);
        if (end == RecoveryPoint.End && !isUneven && FindEarlyEnd() is { } early)
        {
            file.Dispose();
            throw new InvalidBackupException(
                $"The archived log of shard {early.Last!.Id} ends at {TextFormat.Time(early.Until)}, long before that of another shard. "
                + "`restore` and `backup --from` take that time as --until, or `--until end` for the newest data of each shard.");
        }

        if (FindMismatch(long.MaxValue) is { } mismatch)
        {
            // Each shard's log ends at another instant, and a moving slot is briefly in no shard.
            file.Dispose();
            var time = _shards.SelectMany(static shard => shard.History.Skip(1)).Select(static change => change.Timestamp - 1)
                .OrderDescending().Cast<long?>().FirstOrDefault(time => FindMismatch(time!.Value) is null)
                ?? throw new InvalidBackupException($"The archived logs of the shards do not fit together: {mismatch}.");
            var lastComplete = TextFormat.Time(
                _shards.Where(static shard => shard.HasSlots).Select(static shard => shard.Until).Append(time).Min());
            if (time < Math.Min(end.Timestamp, _shards.Max(static shard => shard.Until)) - SkewMillisecondsMax)
            {
                throw new InvalidBackupException(
                    $"The archived logs of the shards do not fit together: {mismatch}. The last time that can be recovered from "
                    + $"{_backup.Location} is {lastComplete}.");
            }

            _output.WriteLine($"Slots were moving then: {mismatch}. The data is recovered as of {lastComplete} instead.");
            file = Write(new RecoveryPoint(Timestamp: time), mayEndEarly: true);
        }

        return _backup.Location with { Replayed = file };
    }

    /// <summary>Returns a shard whose log ends more than two intervals of the archiver, and some seconds, before another's.</summary>
    private ShardReplay? FindEarlyEnd()
    {
        var longest = _shards.MaxBy(static shard => shard.Until)!;
        var time = Math.Min(longest.Until - SkewMillisecondsMax, longest.Segments.TakeLast(3).Min(static name => (long?)name.Until) ?? 0);
        return _shards.Where(shard => shard.HasSlots && shard.Until < time).MinBy(static shard => shard.Until);
    }

    /// <summary>Returns why the shards did not hold every slot exactly once at a time; null if they did, or without shards.</summary>
    private string? FindMismatch(long time)
    {
        var states = _shards.Select(shard => shard.History.Last(change => change.Timestamp <= time).State).OfType<ShardState>().ToList();
        return states.Count == 0 ? null : DeploymentBackupFormat.FindMismatch(states);
    }

    private FileStream Write(RecoveryPoint end, bool mayEndEarly)
    {
        var parts = 0;
        var file = LocalBackupStorage.WriteTemporary(Path.GetTempPath(), sink =>
        {
            // The list grows with the shards that were added after the backup.
            for (var i = 0; i < _shards.Count; i++)
            {
                var shard = _shards[i];
                shard.Run(end, view => WritePart(shard, view, sink), mayEndEarly);
                AddShardsKnownTo(shard);
            }
        });
        if (_shards[0].Last is not null)
            DeploymentBackupFormat.WriteHeader(file.Write, parts);
        file.Flush();
        return file;

        void WritePart(ShardReplay shard, PointInTimeView view, BackupFile.ChunkSink sink)
        {
            if (shard.IsNew && !shard.HasSlots)
                return;
            if (parts == 0 && view.Shard is not null)
                DeploymentBackupFormat.WriteHeader(sink, parts: 0); // The number follows when it is known.
            shard.Write(view, parts++, sink);
        }
    }

    /// <summary>A removed shard has handed all its data over, and the end of its log may never have been archived.</summary>
    private void AddShardsKnownTo(ShardReplay known)
    {
        foreach (var listing in known.Last?.Directory.Shards.Where(static listing => !listing.IsRemoved) ?? [])
        {
            var isListed = _shards.Exists(shard => shard.Cluster == listing.Cluster);
            var added = new ShardReplay(_backup, part: null, listing.Cluster, _output);
            if (!isListed && !listing.MayBeReplacement && added.Segments is [{ First.Value: 1 }, ..])
                _shards.Add(added);
        }
    }
}
