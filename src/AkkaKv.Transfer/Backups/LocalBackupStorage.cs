using AkkaKv.Storage;

namespace AkkaKv.Transfer;

/// <summary>Keeps backups in files. The path "-" is standard input or output.</summary>
internal sealed class LocalBackupStorage : IBackupStorage
{
    private const int CopyBytes = 1024 * 1024;

    public static LocalBackupStorage Instance { get; } = new();

    /// <summary>
    /// Writes a backup into a nameless file that only this process can read, and rewinds it. A server abandons a backup that pauses for a
    /// slow consumer, so a pipe is fed from such a file.
    /// </summary>
    public static FileStream WriteTemporary(string directory, Action<BackupFile.ChunkSink> produce)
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

    public Stream Open(string path) => path == StandardStreams.FileName
        ? StandardStreams.OpenInput()
        : new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read, bufferSize: 0);

    /// <summary>The file gets its name only after it is complete, synced and read back.</summary>
    /// <exception cref="StorageFailureException">The disk is full, or has failed.</exception>
    public (BackupContent Content, long Length) Write(string path, Action<BackupFile.ChunkSink> produce, Action<BackupContent>? check)
    {
        if (path == StandardStreams.FileName)
            return WriteToStandardOutput(produce, check);
        var file = Path.GetFullPath(path);
        if (Path.Exists(file))
            throw new IOException($"{path} exists and was not overwritten.");
        var directory = Path.GetDirectoryName(file)!;
        if (!Directory.Exists(directory))
            throw new IOException($"{directory} does not exist.");

        BackupContent? content = null;
        WriteWhole(file, produce, unfinished =>
        {
            using var written = Open(unfinished);
            content = BackupFile.Verify(unfinished, written, check);
        });
        return (content!, new FileInfo(file).Length);
    }

    public void Put(string path, ArraySegment<byte> content) => WriteWhole(Path.GetFullPath(path), sink => sink(content), verify: null);

    public IEnumerable<string> List(string directory, string? after = null) => Directory.Exists(directory)
        ? new DirectoryInfo(directory).EnumerateFiles().Select(static file => file.Name)
            .Where(name => string.CompareOrdinal(name, after) > 0).Order(StringComparer.Ordinal)
        : after is null ? throw new IOException($"{directory} does not exist.") : [];

    public IEnumerable<string> ListDirectories(string directory) =>
        Directory.Exists(directory) ? new DirectoryInfo(directory).EnumerateDirectories().Select(static inner => inner.Name) : [];

    public void Delete(string path) => File.Delete(path);

    /// <param name="verify">Receives the path of the synced file, before that gets its name.</param>
    private static void WriteWhole(string file, Action<BackupFile.ChunkSink> produce, Action<string>? verify)
    {
        // FileStream does not report a failed fsync.
        var (files, name) = (LocalFiles.In(Path.GetDirectoryName(file)!), Path.GetFileName(file));
        try
        {
            using (var target = files.Create($"{name}.unfinished"))
            {
                var length = 0L;
                produce(bytes =>
                {
                    target.Write(length, bytes);
                    length += bytes.Length;
                });
                target.Sync();
            }

            verify?.Invoke($"{file}.unfinished");
            files.Rename($"{name}.unfinished", name);
            files.SyncDirectory();
        }
        finally
        {
            File.Delete($"{file}.unfinished");
        }
    }

    /// <summary>Verifies the backup first, because bytes that went to a pipe cannot be withdrawn.</summary>
    private static (BackupContent, long) WriteToStandardOutput(Action<BackupFile.ChunkSink> produce, Action<BackupContent>? check)
    {
        if (!Console.IsOutputRedirected)
            throw new IOException("A backup is binary data, and standard output is a terminal. Redirect it, or name a file.");
        using var backup = WriteTemporary(Path.GetTempPath(), produce);
        var content = BackupFile.Verify("The download", backup, check);
        backup.Position = 0;
        try
        {
            using var output = StandardStreams.OpenOutput();
            backup.CopyTo(output, CopyBytes);
        }
        catch (IOException failure)
        {
            throw new IOException($"The backup on standard output is incomplete: {failure.Message}", failure);
        }

        return (content, backup.Length);
    }
}
