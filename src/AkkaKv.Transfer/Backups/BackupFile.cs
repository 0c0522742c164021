using System.IO.Pipelines;
using AkkaKv.Core.State;

namespace AkkaKv.Transfer;

/// <summary>
/// Reads and verifies backups. A backup of one store is a snapshot of its state, in the format that servers use. For a deployment
/// see <see cref="DeploymentBackupFormat"/>.
/// </summary>
internal static class BackupFile
{
    private const int ReadBytes = 1024 * 1024;
    private const int HeadChunkBytes = 16 * 1024;

    /// <summary>Receives the next bytes of a backup.</summary>
    public delegate void ChunkSink(ReadOnlySpan<byte> bytes);

    /// <summary>Receives an item of a backup, and the time of its snapshot in Unix milliseconds.</summary>
    public delegate void TimedItemSink(int database, Item item, long timestamp);

    /// <summary>Passes each part of a backup to a reader.</summary>
    /// <param name="createReader">Receives the number of a part.</param>
    /// <exception cref="IOException">The file cannot be read, or is damaged.</exception>
    public static BackupContent Read(BackupLocation backup, Func<int, SnapshotReader> createReader)
    {
        using var stream = backup.Open();
        return Read(backup.Path, stream, createReader, progress: null);
    }

    /// <summary>Passes one part of a backup to a reader, and only verifies the others.</summary>
    /// <exception cref="IOException">The file cannot be read, or is damaged.</exception>
    public static BackupContent ReadPart(BackupLocation backup, int wanted, SnapshotReader reader) =>
        Read(backup, part => part == wanted ? reader : new SnapshotReader(loadsItems: false));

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
                if (part == 0 || database != Databases.SystemDatabase)
                    onItem(database, item, reader!.Timestamp);
            });
        }
    }

    /// <summary>Reads only the beginning of each part, and the length of the backup.</summary>
    /// <exception cref="InvalidBackupException">The file is no backup.</exception>
    public static (List<SnapshotHead> Heads, long Length) ReadHeads(BackupLocation backup)
    {
        using var content = backup.Open();
        var buffer = new byte[HeadChunkBytes];
        return Translate(backup.Path, () =>
        {
            var length = content.ReadAtLeast(buffer.AsSpan(0, SnapshotFormat.PreambleBytes), SnapshotFormat.PreambleBytes);
            var isDeployment = DeploymentBackupFormat.IsPreamble(buffer.AsSpan(0, length), out _);
            var parts = isDeployment ? DeploymentBackupFormat.ReadPartCount(content) : 1;
            var readers = Enumerable.Range(0, parts).Select(static _ => new SnapshotReader(loadsItems: false)).ToList();
            foreach (var (part, chunk) in isDeployment ? DeploymentBackupFormat.ReadFrames(content, parts, buffer) : Chunks(length))
            {
                // What follows the first block may need a later release.
                for (var i = 0; i < chunk.Length && readers[part].Head is null; i++)
                    readers[part].Append(chunk.Span.Slice(i, 1));
                if (readers.TrueForAll(static reader => reader.Head is not null))
                    return (readers.ConvertAll(static reader => reader.Head!), content.Length);
            }

            throw new EndOfStreamException();
        });

        IEnumerable<(int, ReadOnlyMemory<byte>)> Chunks(int length)
        {
            for (; length > 0; length = content.Read(buffer))
                yield return (0, buffer.AsMemory(0, length));
        }
    }

    /// <summary>Passes a new backup on to a sink, and verifies it meanwhile on another thread.</summary>
    /// <exception cref="IOException">The backup is invalid, so the sink must discard what it has received.</exception>
    public static BackupContent VerifyInPassing(Action<ChunkSink> produce, ChunkSink sink, Action<BackupContent>? check)
    {
        var pipe = new Pipe(
            new PipeOptions(pauseWriterThreshold: 4 * ReadBytes, resumeWriterThreshold: 2 * ReadBytes, minimumSegmentSize: ReadBytes));
        var verification =
            Task.Factory.StartNew(VerifyCopy, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        using (var copy = pipe.Writer.AsStream())
        {
            produce(bytes =>
            {
                if (verification.IsFaulted)
                    verification.GetAwaiter().GetResult();
                copy.Write(bytes);
                sink(bytes);
            });
        }

        return verification.GetAwaiter().GetResult();

        BackupContent VerifyCopy()
        {
            using var received = pipe.Reader.AsStream();
            return Verify("The download", received, check);
        }
    }

    /// <summary>Verifies that a backup that was just written could be restored.</summary>
    /// <param name="check">Throws if the content is not what the caller needs.</param>
    /// <exception cref="IOException">It could not.</exception>
    public static BackupContent Verify(string name, Stream backup, Action<BackupContent>? check)
    {
        var content = Read(name, backup, static _ => SnapshotReader.Verifying(), progress: null);
        check?.Invoke(content);
        return content;
    }

    /// <exception cref="IOException">The content is that of one shard among several.</exception>
    public static void RequireAllSlots(BackupContent content)
    {
        if (!content.HasAllSlots)
            throw new IOException($"The server sent the data {content.Origin}, so no backup was written. Try again.");
    }

    private static BackupContent Read(string file, Stream content, Func<int, SnapshotReader> createReader, ProgressReporter? progress) =>
        Translate(file, () =>
        {
            var buffer = new byte[ReadBytes];
            var preamble = buffer.AsSpan(0, SnapshotFormat.PreambleBytes);
            var length = content.ReadAtLeast(preamble, preamble.Length, throwOnEndOfStream: false);
            if (DeploymentBackupFormat.IsPreamble(preamble[..length], out var isPartial))
                return DeploymentBackupFormat.Read(content, isPartial, createReader, buffer, progress);

            var reader = createReader(0);
            for (; length > 0; length = content.Read(buffer))
            {
                reader.Append(buffer.AsSpan(0, length));
                progress?.Add(length);
            }

            return new BackupContent([reader.Complete()], reader.HasKeys);
        });

    private static T Translate<T>(string file, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception damage) when (damage is SnapshotDamagedException or InvalidDataException or EndOfStreamException)
        {
            var reason = damage is EndOfStreamException ? "it ends too early" : damage.Message;
            var name = file == StandardStreams.FileName ? "Standard input" : file;
            throw new InvalidBackupException($"{name} is not a valid backup: {reason}", damage);
        }
    }
}

/// <summary>A file of a series could be read, but is damaged or something else. Trying again does not help.</summary>
internal sealed class InvalidBackupException(string message, Exception? cause = null) : IOException(message, cause);
