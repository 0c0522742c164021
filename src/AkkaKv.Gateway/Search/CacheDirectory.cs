using AkkaKv.Core.Search;

namespace AkkaKv.Gateway.Search;

/// <summary>The directory of a server's saved graphs, or of its saved indexes. It is created for the first file.</summary>
/// <param name="contents">What the files hold, for a warning.</param>
/// <param name="warn">Reports a failure.</param>
internal sealed class CacheDirectory(string path, string extension, string contents, Func<long?> findFreeBytes, Action<string> warn)
    : ICacheFiles
{
    /// <summary>A file is only saved if it leaves this much space, and its own length once more, to the log and the snapshots.</summary>
    public const long FreeBytesMin = 256 * 1024 * 1024;

    /// <summary>The name of the file that is being written. After a crash it is listed, and deleted like any unknown file.</summary>
    private const string Unfinished = "unfinished";

    private const int BufferBytes = 256 * 1024;

    /// <summary>A file is synced in parts of this length, because a sync of the log may have to wait for one.</summary>
    private const int SyncBytes = 4 * 1024 * 1024;

    private volatile bool _isClosed;

    public static CacheDirectory OfGraphs(string path, Func<long?> findFreeBytes, Action<string> warn) =>
        new(path, ".hnsw", "vector graphs", findFreeBytes, warn);

    public static CacheDirectory OfIndexes(string path, Func<long?> findFreeBytes, Action<string> warn) =>
        new(path, ".index", "search indexes", findFreeBytes, warn);

    /// <summary>Returns the free space of the disk; null if it is unknown.</summary>
    public long? FindFreeBytes() => findFreeBytes();

    /// <summary>Makes a running read or write, and all later ones, throw <see cref="OperationCanceledException"/>. Thread-safe.</summary>
    public void Close() => _isClosed = true;

    public IEnumerable<string> List() => Try("list", () => Directory.Exists(path) ? Directory.GetFiles(path, "*" + extension) : [])
        ?.Select(static file => Path.GetFileNameWithoutExtension(file)) ?? [];

    public T? Read<T>(string name, Func<Stream, T?> read)
        where T : class => Try("read", () =>
        {
            using var file = new ClosableFile(this, name, new FileStreamOptions { BufferSize = 0 });
            using var input = new BufferedStream(file, BufferBytes);
            return read(input);
        });

    public bool TryWrite(string name, long bytes, Action<Stream> write)
    {
        var isWritten = false;
        try
        {
            return isWritten = Try("save", () => Write(name, bytes, write)) is not null;
        }
        finally
        {
            if (!isWritten && File.Exists(PathOf(Unfinished)))
                Delete(Unfinished);
        }
    }

    public void Delete(string name) => Try("delete", () =>
    {
        File.Delete(PathOf(name));
        return name;
    });

    private string Write(string name, long bytes, Action<Stream> write)
    {
        Directory.CreateDirectory(path);
        RequireSpace(2 * bytes);
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        using (var file = new ClosableFile(this, Unfinished, options))
        {
            using var output = new BufferedStream(file, BufferBytes);
            write(output);
            output.Flush();
            file.Flush(flushToDisk: true); // The previous file is deleted next.
        }

        File.Move(PathOf(Unfinished), PathOf(name), overwrite: true);
        return name;
    }

    private void RequireSpace(long bytes)
    {
        if ((FindFreeBytes() ?? 0) < FreeBytesMin + bytes)
            throw new IOException("The disk has too little free space.");
    }

    private string PathOf(string name) => Path.Combine(path, name + extension);

    private T? Try<T>(string verb, Func<T?> action)
        where T : class
    {
        try
        {
            return action();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            warn($"Cannot {verb} the {contents} in {path}, so they may have to be built again after a restart: {failure.Message}");
            return null;
        }
    }

    /// <summary>A file may have hundreds of megabytes, so each buffer is a chance to stop. .NET passes spans to these overloads.</summary>
    private sealed class ClosableFile(CacheDirectory directory, string name, FileStreamOptions options)
        : FileStream(directory.PathOf(name), options)
    {
        private long _unsyncedBytes;

        public override int Read(byte[] buffer, int offset, int count)
        {
            ThrowIfClosed();
            return base.Read(buffer, offset, count);
        }

        public override void Write(byte[] buffer, int offset, int count)
        {
            ThrowIfClosed();
            base.Write(buffer, offset, count);
            _unsyncedBytes += count;
            if (_unsyncedBytes < SyncBytes)
                return;
            _unsyncedBytes = 0;
            Flush(flushToDisk: true);
            directory.RequireSpace(SyncBytes);
        }

        private void ThrowIfClosed()
        {
            if (directory._isClosed)
                throw new OperationCanceledException();
        }
    }
}
