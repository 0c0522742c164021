using AkkaKv.Core.State;
using AkkaKv.Storage;

namespace AkkaKv.Server.Commands.Transfer;

/// <summary>Reads and writes backups. A backup is a snapshot of the state, in the format that servers use.</summary>
internal static class BackupFile
{
    private const int ReadBytes = 1024 * 1024;

    /// <summary>Receives the next bytes of a backup.</summary>
    public delegate void ChunkSink(ReadOnlySpan<byte> bytes);

    /// <summary>Writes a backup. The file gets its name only after it is complete, synced and read back.</summary>
    /// <param name="file">A path that does not exist yet.</param>
    /// <param name="produce">Passes the content to a sink, chunk by chunk.</param>
    /// <returns>The state in the backup, without its items.</returns>
    /// <exception cref="IOException">The file exists, its directory does not, or it does not read back.</exception>
    /// <exception cref="StorageFailureException">The disk is full, or has failed.</exception>
    public static KeyValueState Write(string file, Action<ChunkSink> produce)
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

            var state = Read($"{path}.unfinished", new SnapshotReader(loadsItems: false));
            files.Rename(unfinished, name);
            files.SyncDirectory();
            return state;
        }
        finally
        {
            File.Delete($"{path}.unfinished");
        }
    }

    /// <summary>Passes a whole backup to a reader.</summary>
    /// <exception cref="IOException">The file cannot be read, or is damaged.</exception>
    public static KeyValueState Read(string file, SnapshotReader reader)
    {
        using var stream = Open(file);
        return Read(file, stream, reader);
    }

    /// <summary>Passes the rest of an open backup to a reader.</summary>
    /// <exception cref="IOException">The file cannot be read, or is damaged.</exception>
    public static KeyValueState Read(string file, Stream content, SnapshotReader reader, ProgressReporter? progress = null)
    {
        try
        {
            var buffer = new byte[ReadBytes];
            while (content.Read(buffer) is > 0 and var length)
            {
                reader.Append(buffer.AsSpan(0, length));
                progress?.Add(length);
            }

            return reader.Complete();
        }
        catch (SnapshotDamagedException damaged)
        {
            throw new IOException($"{file} is not a valid backup: {damaged.Message}", damaged);
        }
    }

    public static FileStream Open(string file) => new(file, FileMode.Open, FileAccess.Read, FileShare.Read, bufferSize: 0);
}
