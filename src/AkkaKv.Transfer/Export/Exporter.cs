using System.Collections.Immutable;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Backups;
using AkkaKv.RespClient;
using AkkaKv.Storage;

namespace AkkaKv.Transfer;

/// <summary>
/// Converts a point-in-time snapshot into commands that <c>redis-cli --pipe</c> can replay, or into an RDB file. The snapshot is streamed,
/// so the program holds one key in memory at a time.
/// </summary>
/// <param name="servers">The cluster that provides the snapshot.</param>
/// <param name="backup">A backup to read instead; null to ask the servers.</param>
/// <param name="log">Receives progress and the summary.</param>
internal sealed class Exporter(ImmutableArray<ServerAddress> servers, BackupLocation? backup, TextWriter log)
{
    private const string StandardOutput = StandardStreams.FileName;

    /// <summary>True to leave out the shards that are down.</summary>
    public bool AllowsPartial { get; init; }

    public bool WritesRdb { get; init; }

    /// <param name="file">A path that does not exist yet, or "-" for standard output.</param>
    /// <exception cref="ServerLostException">No server is reachable, or the connection was lost.</exception>
    /// <exception cref="IOException">A file cannot be read or written, or the backup is damaged.</exception>
    public void Run(string file)
    {
        if (file != StandardOutput && Path.Exists(file))
            throw new IOException($"{file} exists and was not overwritten.");
        var directory = file == StandardOutput ? Path.GetTempPath() : Path.GetDirectoryName(Path.GetFullPath(file))!;
        using var snapshot = backup is null ? Download(directory) : backup.Open();
        var (keys, content) = file == StandardOutput ? ExportToStandardOutput(snapshot) : ExportToFile(snapshot, file);
        var advice = WritesRdb ? "Start Redis with the file as its dump.rdb." : "Load them with `redis-cli --pipe`.";
        log.WriteLine($"Exported {keys} keys {content.Origin}. {advice}");
        LiveBackup.ReportMissing(content, log);
    }

    private FileStream Download(string directory) => LocalBackupStorage.WriteTemporary(
        directory,
        sink => LiveBackup.Download(servers, sink, new ProgressReporter(log, "Downloading", ProgressReporter.Bytes), AllowsPartial));

    /// <summary>Verifies the snapshot first, because commands that went to a pipe cannot be withdrawn.</summary>
    private (long Keys, BackupContent Content) ExportToStandardOutput(Stream snapshot)
    {
        if (snapshot.CanSeek)
        {
            Read(snapshot, onItem: null, "Verifying");
            snapshot.Position = 0;
        }

        using var output = StandardStreams.OpenOutput();
        return Export(snapshot, output);
    }

    /// <summary>The file gets its name last, because a truncated export would replay without an error.</summary>
    private (long Keys, BackupContent Content) ExportToFile(Stream snapshot, string file)
    {
        var unfinished = $"{file}.unfinished";
        var output = new FileStream(unfinished, FileMode.Create, FileAccess.Write, FileShare.Delete, bufferSize: 0);
        try
        {
            (long Keys, BackupContent Content) result;
            using (output)
                result = Export(snapshot, output);

            // FileStream does not report a failed fsync.
            var files = LocalFiles.In(Path.GetDirectoryName(Path.GetFullPath(file))!);
            using (var written = files.Open(Path.GetFileName(unfinished)))
                written.Sync();
            File.Move(unfinished, file);
            files.SyncDirectory();
            return result;
        }
        finally
        {
            File.Delete(unfinished);
        }
    }

    private (long Keys, BackupContent Content) Export(Stream snapshot, Stream output) =>
        WritesRdb ? WriteRdb(snapshot, output) : WriteCommands(snapshot, output);

    private (long Keys, BackupContent Content) WriteRdb(Stream snapshot, Stream output)
    {
        using var writer = new RdbWriter(output.Write);
        var content = Read(snapshot, Write, "Exporting");
        writer.Complete();
        output.Flush();
        return (writer.Keys, content);

        void Write(int database, Item item, long now)
        {
            if (database == Databases.SystemDatabase && IndexTable.Table.HasName(item.Key))
                log.WriteLine("Warning: An RDB file does not carry the search indexes. Create them again, or export commands.");
            writer.Write(database, item, now);
        }
    }

    private (long Keys, BackupContent Content) WriteCommands(Stream snapshot, Stream output)
    {
        var writer = new CommandWriter(commands =>
        {
            output.Write(commands);
            output.Flush();
        });
        var exporter = new ItemExporter(writer);
        var content = Read(snapshot, exporter.Write, "Exporting");
        writer.Flush();
        return (exporter.Keys, content);
    }

    private BackupContent Read(Stream snapshot, BackupFile.TimedItemSink? onItem, string activity)
    {
        var progress = new ProgressReporter(log, activity, ProgressReporter.Bytes, snapshot.CanSeek ? snapshot.Length : 0);
        return BackupFile.ReadItems(backup?.Path ?? "The downloaded snapshot", snapshot, onItem, progress);
    }
}
