using AkkaKv.Core.State;
using AkkaKv.Storage;

namespace AkkaKv.Server.Commands.Transfer;

/// <summary>
/// Reads and writes backups. A backup of one store is a snapshot of its state, in the format that servers use. For a deployment see
/// <see cref="DeploymentBackupFormat"/>.
/// </summary>
internal static class BackupFile
{
    private const int ReadBytes = 1024 * 1024;

    /// <summary>Receives the next bytes of a backup.</summary>
    public delegate void ChunkSink(ReadOnlySpan<byte> bytes);

    /// <summary>Receives an item of a backup, and the time of its snapshot in Unix milliseconds.</summary>
    public delegate void TimedItemSink(int database, Item item, long timestamp);

    /// <summary>Writes a backup. The file gets its name only after it is complete, synced and read back.</summary>
    /// <param name="file">A path that does not exist yet.</param>
    /// <param name="produce">Passes the content to a sink, chunk by chunk.</param>
    /// <param name="needsAllSlots">True to fail if the content is that of one shard among several.</param>
    /// <returns>The states in the backup, without their items.</returns>
    /// <exception cref="IOException">The file exists, its directory does not, or it does not read back.</exception>
    /// <exception cref="StorageFailureException">The disk is full, or has failed.</exception>
    public static BackupContent Write(string file, Action<ChunkSink> produce, bool needsAllSlots)
    {
        var (path, name) = (Path.GetFullPath(file), Path.GetFileName(file));
        if (Path.Exists(path))
            throw new IOException($"{file} exists and was not overwritten.");
        var directory = Path.GetDirectoryName(path)!;
        if (!Directory.Exists(directory))
            throw new IOException($"{directory} does not exist.");

        // FileStream does not report a failed fsync.
        var (files, unfinished) = (LocalFiles.In(directory), $"{name}.unfinished");
        try
        {
            using (var target = files.Create(unfinished))
            {
                var length = 0L;
                produce(bytes =>
                {
                    target.Write(length, bytes);
                    length += bytes.Length;
                });
                target.Sync();
            }

            var content = Read($"{path}.unfinished", static _ => new SnapshotReader(loadsItems: false));
            if (needsAllSlots && !content.HasAllSlots)
                throw new IOException($"The server sent the data {content.Origin}, so {file} was not written. Try again.");
            files.Rename(unfinished, name);
            files.SyncDirectory();
            return content;
        }
        finally
        {
            File.Delete($"{path}.unfinished");
        }
    }

    /// <summary>Passes each part of a backup to a reader.</summary>
    /// <param name="createReader">Receives the number of a part.</param>
    /// <exception cref="IOException">The file cannot be read, or is damaged.</exception>
    public static BackupContent Read(string file, Func<int, SnapshotReader> createReader)
    {
        using var stream = Open(file);
        return Read(file, stream, createReader, progress: null);
    }

    /// <summary>Verifies the rest of an open backup, and streams its items. Scripts and functions are those of the first part.</summary>
    /// <param name="onItem">Null to only verify.</param>
    /// <exception cref="IOException">The file cannot be read, or is damaged.</exception>
    public static BackupContent ReadItems(string file, Stream content, TimedItemSink? onItem, ProgressReporter? progress = null)
    {
        return Read(file, content, CreateReader, progress);

        SnapshotReader CreateReader(int part)
        {
            SnapshotReader? reader = null;
            return reader = new SnapshotReader(loadsItems: false, onItem is null ? null : (database, item) =>
            {
                if (part == 0 || database != Databases.ScriptDatabase)
                    onItem(database, item, reader!.Timestamp);
            });
        }
    }

    public static FileStream Open(string file) => new(file, FileMode.Open, FileAccess.Read, FileShare.Read, bufferSize: 0);

    private static BackupContent Read(string file, Stream content, Func<int, SnapshotReader> createReader, ProgressReporter? progress)
    {
        try
        {
            var buffer = new byte[ReadBytes];
            var preamble = buffer.AsSpan(0, SnapshotFormat.PreambleBytes);
            var length = content.ReadAtLeast(preamble, preamble.Length, throwOnEndOfStream: false);
            if (DeploymentBackupFormat.IsPreamble(preamble[..length]))
                return new BackupContent(DeploymentBackupFormat.Read(content, createReader, buffer, progress));

            var reader = createReader(0);
            for (; length > 0; length = content.Read(buffer))
            {
                reader.Append(buffer.AsSpan(0, length));
                progress?.Add(length);
            }

            return new BackupContent([reader.Complete()]);
        }
        catch (Exception damage) when (damage is SnapshotDamagedException or InvalidDataException or EndOfStreamException)
        {
            var reason = damage is EndOfStreamException ? "it ends too early" : damage.Message;
            throw new IOException($"{file} is not a valid backup: {reason}", damage);
        }
    }
}
