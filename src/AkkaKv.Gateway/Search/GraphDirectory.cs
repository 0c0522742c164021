using AkkaKv.Core.Search;

namespace AkkaKv.Gateway.Search;

/// <summary>
/// The directory of a server's saved graphs. It is created for the first one. A file that a crash has left incomplete fails its checksum.
/// </summary>
/// <param name="warn">Reports a failure.</param>
internal sealed class GraphDirectory(string path, Action<string> warn) : IGraphFiles
{
    private const string Extension = ".hnsw";
    private const int BufferBytes = 256 * 1024;

    /// <summary>A graph is only saved if it leaves this much space, and its own length once more, to the log and the snapshots.</summary>
    private const long FreeBytesMin = 256 * 1024 * 1024;

    private volatile bool _isClosed;

    /// <summary>Makes a running read or write, and all later ones, throw <see cref="OperationCanceledException"/>. Thread-safe.</summary>
    public void Close() => _isClosed = true;

    public IEnumerable<string> List() => Try("list", () => Directory.Exists(path) ? Directory.GetFiles(path, "*" + Extension) : [])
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
            if (!isWritten && File.Exists(PathOf(name)))
                Delete(name);
        }
    }

    public void Delete(string name) => Try("delete", () =>
    {
        File.Delete(PathOf(name));
        return name;
    });

    private string Write(string name, long bytes, Action<Stream> write)
    {
        if (new DriveInfo(Directory.CreateDirectory(path).FullName).AvailableFreeSpace < FreeBytesMin + (2 * bytes))
            throw new IOException("The disk has too little free space.");
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        using var file = new ClosableFile(this, name, options);
        using var output = new BufferedStream(file, BufferBytes);
        write(output);
        output.Flush();
        file.Flush(flushToDisk: true); // The previous file is deleted next.
        return name;
    }

    private string PathOf(string name) => Path.Combine(path, name + Extension);

    private T? Try<T>(string verb, Func<T?> action)
        where T : class
    {
        try
        {
            return action();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            warn($"Cannot {verb} the vector graphs in {path}, so they may have to be built again after a restart: {failure.Message}");
            return null;
        }
    }

    /// <summary>A graph may have hundreds of megabytes, so each buffer is a chance to stop. .NET passes spans to these overloads.</summary>
    private sealed class ClosableFile(GraphDirectory directory, string name, FileStreamOptions options)
        : FileStream(directory.PathOf(name), options)
    {
        public override int Read(byte[] buffer, int offset, int count)
        {
            ThrowIfClosed();
            return base.Read(buffer, offset, count);
        }

        public override void Write(byte[] buffer, int offset, int count)
        {
            ThrowIfClosed();
            base.Write(buffer, offset, count);
        }

        private void ThrowIfClosed()
        {
            if (directory._isClosed)
                throw new OperationCanceledException();
        }
    }
}
