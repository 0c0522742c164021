using System.Collections.Immutable;
using System.Diagnostics;
using AkkaKv.Cli;
using AkkaKv.Server.Commands.Shards;

namespace AkkaKv.Server.Commands.Transfer;

/// <summary>Downloads a point-in-time snapshot of a running store, or one of each shard of a deployment, into a file.</summary>
internal static class BackupCommand
{
    /// <summary>How long to try for snapshots between which no slot has changed its owner.</summary>
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    /// <exception cref="ServerLostException">No server is reachable, or the connection was lost.</exception>
    /// <exception cref="IOException">The server refuses the backup, or the file cannot be written.</exception>
    public static int Run(ImmutableArray<ServerAddress> servers, string file, TextWriter output)
    {
        var progress = new ProgressReporter(output, "Backing up", ProgressReporter.Bytes);
        ServerAddress? server = null;
        var (content, length) = BackupFile.Write(file, sink => server = Download(servers, sink, progress), needsAllSlots: true);
        output.WriteLine(
            $"{BackupFile.NameOf(file)}: all data {(server is null ? "" : $"of {server} ")}{content.Origin}, "
            + $"{TextTable.FormatBytes(length)}, read back and verified.");
        return ExitCode.Success;
    }

    /// <summary>Passes the bytes of a new backup to a sink.</summary>
    /// <returns>The server that sent them; null for several shards.</returns>
    public static ServerAddress? Download(ImmutableArray<ServerAddress> servers, BackupFile.ChunkSink sink, ProgressReporter progress)
    {
        for (var started = Stopwatch.GetTimestamp(); ; Thread.Sleep(RetryPause))
        {
            var shards = DeploymentDiscovery.DiscoverReachable(servers).Shards;
            if (shards is [var store])
                return DownloadStore(store, sink, progress);
            if (TryDownloadShards(shards, sink, progress) is not { } mismatch)
                return null;
            if (Stopwatch.GetElapsedTime(started) > RetryTimeout)
                throw new IOException($"For {RetryTimeout.TotalSeconds:0} s, no snapshots fit together: {mismatch}. See `shard list`.");
        }
    }

    private static ServerAddress? DownloadStore(MappedShard store, BackupFile.ChunkSink sink, ProgressReporter progress)
    {
        using var download = new SnapshotDownload(store.Servers);
        download.Begin();
        while (download.Next() is { IsEmpty: false } chunk)
        {
            sink(chunk.Span);
            progress.Add(chunk.Length);
        }

        return download.Server;
    }

    /// <summary>Returns why the snapshots do not fit together, in which case the sink has received nothing; otherwise null.</summary>
    private static string? TryDownloadShards(ImmutableArray<MappedShard> shards, BackupFile.ChunkSink sink, ProgressReporter progress)
    {
        var downloads = shards.Select(static shard => new SnapshotDownload(shard.Servers)).ToList();
        try
        {
            // The closer together the snapshots begin, the less likely a slot moves between them.
            downloads.ForEach(static download => download.Connect());
            downloads.ForEach(static download => download.Begin());
            if (DeploymentBackupFormat.FindMismatch(downloads.ConvertAll(static download => download.PeekShardState())) is { } mismatch)
                return mismatch;

            DeploymentBackupFormat.WriteHeader(sink, downloads.Count);
            for (var unfinished = new Queue<int>(Enumerable.Range(0, downloads.Count)); unfinished.TryDequeue(out var part);)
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
