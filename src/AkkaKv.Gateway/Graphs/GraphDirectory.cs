using AkkaKv.Core.Search;

namespace AkkaKv.Gateway.Graphs;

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

    public IEnumerable<string> List() => Try("list", () => Directory.Exists(path) ? Directory.GetFiles(path, "*" + Extension) : [])
        ?.Select(static file => Path.GetFileNameWithoutExtension(file)) ?? [];

    public T? Read<T>(string name, Func<Stream, T?> read)
        where T : class => Try("read", () =>
        {
            using var input = new FileStream(PathOf(name), FileMode.Open, FileAccess.Read, FileShare.Read, BufferBytes);
            return read(input);
        });

    public bool TryWrite(string name, long bytes, Action<Stream> write)
    {
        var written = Try("save", () =>
        {
            if (new DriveInfo(Directory.CreateDirectory(path).FullName).AvailableFreeSpace < FreeBytesMin + (2 * bytes))
                throw new IOException("The disk has too little free space.");
            var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write, BufferSize = BufferBytes };
            if (!OperatingSystem.IsWindows())
                options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            using var output = new FileStream(PathOf(name), options);
            write(output);
            output.Flush(flushToDisk: true); // The previous file is deleted next.
            return name;
        });
        if (written is null && File.Exists(PathOf(name)))
            Delete(name);
        return written is not null;
    }

    public void Delete(string name) => Try("delete", () =>
    {
        File.Delete(PathOf(name));
        return name;
    });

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
}
