namespace AkkaKv.Storage.FileSystem;

/// <summary>
/// New storage within a locked data directory. Its files have names that the old storage treats as temporary, so a server that starts
/// on the directory deletes them.
/// </summary>
internal sealed class ReplacementFiles(IFileSystem files) : IFileSystem
{
    private static readonly string Suffix = FileNames.TemporaryFor(".recovered");

    public string Root => files.Root;

    /// <summary>The caller holds the directory's lock already.</summary>
    public IDisposable Lock(string name) => Stream.Null;

    public IReadOnlyList<string> List() =>
    [
        .. files.List().Where(static name => name.EndsWith(Suffix, StringComparison.Ordinal))
            .Select(static name => name[..^Suffix.Length]).Order(StringComparer.Ordinal),
    ];

    public IFile Open(string name) => new ReplacementFile(files.Open(name + Suffix), name);

    public IFile Create(string name) => new ReplacementFile(files.Create(name + Suffix), name);

    public void Rename(string name, string newName) => files.Rename(name + Suffix, newName + Suffix);

    public void Delete(string name) => files.Delete(name + Suffix);

    public void Preallocate(string name, long bytes) => files.Preallocate(name + Suffix, bytes);

    public void Quarantine(string name, string folder) => files.Quarantine(name + Suffix, folder);

    public void SyncDirectory() => files.SyncDirectory();

    /// <summary>Durably gives a file its plain name.</summary>
    public void Publish(string name)
    {
        files.Rename(name + Suffix, name);
        files.SyncDirectory();
    }

    /// <summary>Durably deletes all files of the new storage.</summary>
    public void Clear()
    {
        foreach (var name in List()) Delete(name);
        files.SyncDirectory();
    }

    private sealed class ReplacementFile(IFile file, string name) : IFile
    {
        public string Name => name;

        public long Length => file.Length;

        public int Read(long offset, Span<byte> destination) => file.Read(offset, destination);

        public void Write(long offset, ReadOnlySpan<byte> source) => file.Write(offset, source);

        public void Sync() => file.Sync();

        public void Dispose() => file.Dispose();
    }
}
