using AkkaKv.Core.State;
using AkkaKv.Storage;

namespace AkkaKv.Transfer;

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
    /// <param name="file">A path that does not exist yet, or "-" for standard output.</param>
    /// <param name="produce">Passes the content to a sink, chunk by chunk.</param>
    /// <param name="needsAllSlots">True to fail if the content is that of one shard among several.</param>
    /// <returns>The states in the backup, without their items, and its length in bytes.</returns>
    /// <exception cref="IOException">The file exists, its directory does not, or it does not read back.</exception>
    /// <exception cref="StorageFailureException">The disk is full, or has failed.</exception>
    public static (BackupContent Content, long Length) Write(string file, Action<ChunkSink> produce, bool needsAllSlots)
    {
        if (file == StandardStreams.FileName)
            return WriteToStandardOutput(produce, needsAllSlots);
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

            BackupContent content;
            using (var written = Open($"{path}.unfinished"))
                content = Verify(written.Name, written, needsAllSlots);
            files.Rename(unfinished, name);
            files.SyncDirectory();
            return (content, new FileInfo(path).Length);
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

    /// <param name="file">A path, or "-" for standard input.</param>
    public static FileStream Open(string file) => file == StandardStreams.FileName
        ? StandardStreams.OpenInput()
        : new(file, FileMode.Open, FileAccess.Read, FileShare.Read, bufferSize: 0);

    /// <summary>
    /// Writes a backup into a nameless file that only this process can read, and rewinds it. A server abandons a backup that pauses for a
    /// slow consumer, so a pipe is fed from such a file.
    /// </summary>
    public static FileStream WriteTemporary(string directory, Action<ChunkSink> produce)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, Share = FileShare.Delete };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var backup = new FileStream(Path.Combine(directory, $"akkakv-backup-{Guid.NewGuid():N}"), options);
        try
        {
            File.Delete(backup.Name);
            produce(backup.Write);
            backup.Position = 0;
            return backup;
        }
        catch
        {
            backup.Dispose();
            throw;
        }
    }

    /// <summary>Returns how messages name a backup that was written.</summary>
    public static string NameOf(string file) => file == StandardStreams.FileName ? "Standard output" : file;

    /// <summary>Verifies the backup first, because bytes that went to a pipe cannot be withdrawn.</summary>
    private static (BackupContent, long) WriteToStandardOutput(Action<ChunkSink> produce, bool needsAllSlots)
    {
        if (!Console.IsOutputRedirected)
            throw new IOException("A backup is binary data, and standard output is a terminal. Redirect it, or name a file.");
        using var backup = WriteTemporary(Path.GetTempPath(), produce);
        var content = Verify("The download", backup, needsAllSlots);
        backup.Position = 0;
        try
        {
            using var output = StandardStreams.OpenOutput();
            backup.CopyTo(output, ReadBytes);
        }
        catch (IOException failure)
        {
            throw new IOException($"The backup on standard output is incomplete: {failure.Message}", failure);
        }

        return (content, backup.Length);
    }

    private static BackupContent Verify(string name, Stream backup, bool needsAllSlots)
    {
        var content = Read(name, backup, static _ => SnapshotReader.Verifying(), progress: null);
        return needsAllSlots && !content.HasAllSlots
            ? throw new IOException($"The server sent the data {content.Origin}, so no backup was written. Try again.")
            : content;
    }

    private static BackupContent Read(string file, Stream content, Func<int, SnapshotReader> createReader, ProgressReporter? progress)
    {
        try
        {
            var buffer = new byte[ReadBytes];
            var preamble = buffer.AsSpan(0, SnapshotFormat.PreambleBytes);
            var length = content.ReadAtLeast(preamble, preamble.Length, throwOnEndOfStream: false);
            if (DeploymentBackupFormat.IsPreamble(preamble[..length], out var isPartial))
                return new BackupContent(DeploymentBackupFormat.Read(content, isPartial, createReader, buffer, progress));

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
            var name = file == StandardStreams.FileName ? "Standard input" : file;
            throw new IOException($"{name} is not a valid backup: {reason}", damage);
        }
    }
}
