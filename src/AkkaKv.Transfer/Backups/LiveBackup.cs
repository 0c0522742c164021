using System.Collections.Immutable;
using System.Diagnostics;
using AkkaKv.Core.Sharding;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>Downloads a point-in-time snapshot of a running store, or one of each shard of a deployment.</summary>
internal static class LiveBackup
{
    /// <summary>How long to try for snapshots between which no slot has changed its owner.</summary>
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    /// <param name="target">The backup to write, or a series to add it to.</param>
    /// <param name="keep">How many backups of a series stay; null for all.</param>
    /// <exception cref="ServerLostException">No server is reachable, or the connection was lost.</exception>
    /// <exception cref="IOException">The server refuses the backup, it cannot be written, or older ones cannot be deleted.</exception>
    public static void Run(
        ImmutableArray<ServerAddress> servers, BackupLocation target, TextWriter output, bool allowsPartial = false, int? keep = null)
    {
        // The backup holds every write that was acknowledged before this time. The timestamp of an idle store's snapshot is much older.
        var time = DateTimeOffset.UtcNow;
        var series = target.IsSeries ? new BackupSeries(target) : null;
        var backup = series?.At(time) ?? target;
        var progress = new ProgressReporter(output, "Backing up", ProgressReporter.Bytes);
        ServerAddress? server = null;
        var (content, length) = backup.Write(
            sink => server = Download(servers, sink, progress, allowsPartial), allowsPartial ? null : BackupFile.RequireAllSlots);
        output.WriteLine(
            $"{backup.TargetName}: all data {(server is null ? "" : $"of {server} ")}{content.Origin}, "
            + $"{TextFormat.Bytes(length)}, read back and verified.");
        ReportMissing(content, output);

        // The reader of a pipe may yet fail to store the backup.
        if (!backup.IsStandardStream)
            BackupRecorder.Record(servers, content, time, output);
        try
        {
            if (keep is { } count)
                series?.Prune(backup, content, count, output);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"The new backup is good, but older ones were not deleted. {failure.Message}", failure);
        }
    }

    /// <summary>Names the slots that a partial backup lacks.</summary>
    public static void ReportMissing(BackupContent content, TextWriter output)
    {
        var missing = SlotSet.All.Except(content.Slots);
        foreach (var owner in missing.GroupBy(slot => content.Parts[0].Shard!.Directory.Slots[slot].Shard))
            output.WriteLine($"Missing: the slots {TextFormat.Ranges(SlotSet.Of(owner))} of shard {owner.Key}.");
    }

    /// <summary>Passes the bytes of a new backup to a sink.</summary>
    /// <param name="allowsPartial">True to leave out the shards that are down.</param>
    /// <returns>The server that sent them; null for several shards.</returns>
    public static ServerAddress? Download(
        ImmutableArray<ServerAddress> servers, BackupFile.ChunkSink sink, ProgressReporter progress, bool allowsPartial)
    {
        var started = Stopwatch.GetTimestamp();
        while (true)
        {
            var map = DeploymentDiscovery.DiscoverReachable(servers);
            if (map.Shards is [var store])
                return DownloadStore(store, sink, progress);
            var (shards, lacking) = ChooseShards(map, allowsPartial);
            if (TryDownloadShards(shards, lacking, sink, progress) is not { } mismatch)
                return null;
            if (Stopwatch.GetElapsedTime(started) > RetryTimeout)
                throw new IOException($"For {RetryTimeout.TotalSeconds:0} s, no snapshots fit together: {mismatch}. See `shard list`.");
            Thread.Sleep(RetryPause);
        }
    }

    /// <summary>Returns the shards to back up, and the slots of those that are left out, which is null if there are none.</summary>
    private static (List<MappedShard> Shards, SlotSet? Lacking) ChooseShards(DeploymentMap map, bool allowsPartial)
    {
        if (map.Directory is null)
            return ([.. map.Shards], null);
        using var deployment = new DeploymentClient(map);
        var view = deployment.ReadAsync().GetAwaiter().GetResult();
        var down = view.Shards.Where(shard => IsDown(shard) && map.Shards.Any(mapped => mapped.Id == shard.Id)).ToList();
        if (down is not [var first, ..])
            return ([.. map.Shards], null);
        if (down.Count == map.Shards.Length)
            throw new IOException("No shard is ready; see `akkakv status`.");
        if (!allowsPartial)
        {
            throw new IOException(
                $"Shard {first.Id} is down. {first.Failure ?? "See `akkakv status`."} Pass --allow-partial to leave it out.");
        }

        var lacking = down.Aggregate(SlotSet.Empty, (all, shard) => all.Union(view.SlotsOf(shard)));
        return ([.. map.Shards.Where(mapped => !down.Exists(shard => shard.Id == mapped.Id))], lacking);

        bool IsDown(ShardView shard) => shard switch
        {
            { Report: null } or { Current.IsSuspended: true } => true,

            // A server answers, but is not ready yet. Only a partial backup leaves its shard out; any other waits for it.
            { Current: null } => allowsPartial,
            _ => false,
        };
    }

    private static ServerAddress? DownloadStore(MappedShard store, BackupFile.ChunkSink sink, ProgressReporter progress)
    {
        using var download = new SnapshotDownload(store.Servers, TimeProvider.System);
        download.Begin();
        while (download.Next() is { IsEmpty: false } chunk)
        {
            sink(chunk.Span);
            progress.Add(chunk.Length);
        }

        return download.Server;
    }

    /// <summary>Returns why the snapshots do not fit together, in which case the sink has received nothing; otherwise null.</summary>
    /// <param name="lacking">The slots that may be missing; null if no shard is left out.</param>
    private static string? TryDownloadShards(
        List<MappedShard> shards, SlotSet? lacking, BackupFile.ChunkSink sink, ProgressReporter progress)
    {
        var downloads = shards.Select(static shard => new SnapshotDownload(shard.Servers, TimeProvider.System)).ToList();
        try
        {
            // The closer together the snapshots begin, the less likely a slot moves between them.
            downloads.ForEach(static download => download.Connect());
            downloads.ForEach(static download => download.Begin());
            var states = downloads.ConvertAll(static download => download.PeekShardState());
            if (DeploymentBackupFormat.FindMismatch(states, lacking) is { } mismatch)
                return mismatch;

            DeploymentBackupFormat.WriteHeader(sink, downloads.Count, isPartial: lacking is not null);
            var unfinished = new Queue<int>(Enumerable.Range(0, downloads.Count));
            while (unfinished.TryDequeue(out var part))
            {
                if (downloads[part].Next() is not { IsEmpty: false } chunk)
                    continue;
                DeploymentBackupFormat.WriteFrame(sink, part, chunk.Span);
                progress.Add(chunk.Length);
                unfinished.Enqueue(part);
            }

            return null;
        }
        finally
        {
            downloads.ForEach(static download => download.Dispose());
        }
    }
}
