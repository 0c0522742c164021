using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Watching;

/// <summary>
/// The data directory of a running server, whose files someone else may delete, move or hide under another volume. The server must not exit
/// then, because its open files and its memory may hold the last copy. The storage sees only a pause: its calls wait until the
/// <see cref="Watch"/> has the files back, and one that has missed a file is repeated.
/// </summary>
/// <param name="dataFilesMax">The most data files to keep open.</param>
internal sealed class WatchedFileSystem(IFileSystem files, int dataFilesMax) : IFileSystem
{
    private volatile KeptFiles? _kept;
    private volatile DirectoryWatch? _watch;

    /// <summary>The length of the reserve. It is not kept open, so that deleting it frees its space.</summary>
    private long _reserveBytes;

    public string Root => files.Root;

    public bool SyncsDirectory => files.SyncsDirectory;

    /// <summary>Null until the directory is locked.</summary>
    public DirectoryWatch? Watch => _watch;

    private KeptFiles Kept => _kept!;

    public long? FindFreeBytes() => files.FindFreeBytes();

    public FileId? Identify(string name) => files.Identify(name);

    /// <summary>Must precede every change; earlier reads are not watched. Disposing the result also closes the kept files.</summary>
    public IDisposable Lock(string name)
    {
        var kept = new KeptFiles(files, dataFilesMax);
        _kept = kept; // Other threads take the watch as the sign that both are set.
        _watch = new DirectoryWatch(kept, Root, RestoreReserve);
        return kept;
    }

    public IReadOnlyList<string> List() => _watch is null ? files.List() : ByName(files.List);

    /// <summary>Never waits, so that cold values and snapshots can be read while their files are lost.</summary>
    public IFile Open(string name)
    {
        if (_watch is null) return files.Open(name);
        if (!FileNames.IsDataFile(name, out _)) return Kept.Find(name) is { } kept ? new WatchedFile(name, kept, _watch!) : OpenOther(name);
        try
        {
            // An operator may have replaced a damaged data file with a good copy.
            return files.Open(name);
        }
        catch (StorageFailureException) when (Kept.Find(name) is { } kept)
        {
            return new WatchedFile(name, kept, _watch!);
        }
    }

    public IFile Create(string name) => ByName(() => name == FileNames.Applying // The operator may delete that file.
        ? files.Create(name)
        : new WatchedFile(name, Kept.Create(name), _watch!));

    public void Rename(string name, string newName) => ByName(() => Kept.Rename(name, newName));

    public void Delete(string name) => Remove(name, () => files.Delete(name));

    public void DeleteDurably(string name, Action<TimeSpan>? pause) => Remove(name, () => files.DeleteDurably(name, pause));

    public void Quarantine(string name, string folder) => Remove(name, () => files.Quarantine(name, folder));

    public void Preallocate(string name, long bytes) => ByName(() =>
    {
        // The call would create another file in place of a lost one.
        if (name != FileNames.Reserve) files.Open(name).Dispose();
        files.Preallocate(name, bytes);
        if (name == FileNames.Reserve) _reserveBytes = bytes;
    });

    public void SyncDirectory() => ByName(files.SyncDirectory);

    private IFile OpenOther(string name)
    {
        var file = files.Open(name);
        if (name == FileNames.Reserve) _reserveBytes = file.Length;
        return file;
    }

    private void RestoreReserve()
    {
        try
        {
            if (_reserveBytes > 0) files.Preallocate(FileNames.Reserve, _reserveBytes);
        }
        catch (StorageFailureException failure) when (failure.IsDiskFull)
        {
            // The next update of the reserve reports the shortage.
        }
    }

    private void Remove(string name, Action remove) => ByName(() =>
    {
        var wasKept = Kept.Forget(name);
        try
        {
            remove();
        }
        catch (StorageFailureException failure) when (failure.IsMissing && wasKept)
        {
            // Someone else has been faster. A deletion must still be durable before the next one.
            if (Kept.IsLocked) files.SyncDirectory();
        }
    });

    private void ByName(Action call) => ByName(() =>
    {
        call();
        return 0;
    });

    private T ByName<T>(Func<T> call)
    {
        var watch = _watch!;
        while (true)
        {
            if (!Kept.IsLocked) watch.Check();
            var losses = watch.Losses;
            try
            {
                using (watch.Enter()) return call();
            }
            catch (Exception failure) when (failure is StorageFailureException { IsMissing: true } or StorageRefusedException)
            {
                watch.Check();
                if (watch.Losses == losses) throw;
            }
        }
    }

    private sealed class WatchedFile(string name, KeptFile kept, DirectoryWatch watch) : IFile
    {
        private int _isClosed;

        public string Name => name;

        public long Length => Kept.Read(0, static (file, _) => file.Length);

        public int PageBytes => kept.File.PageBytes;

        private KeptFile Kept => Volatile.Read(ref _isClosed) == 0 ? kept : throw new ObjectDisposedException(name);

        public int Read(long offset, Span<byte> destination)
        {
            var count = Kept.Read(new Request(offset, destination), static (file, request) => file.Read(request.Offset, request.Bytes));

            // A file that was closed during this read may be being truncated for deletion. That is not its real end.
            ObjectDisposedException.ThrowIf(count < destination.Length && Volatile.Read(ref _isClosed) != 0, this);
            return count;
        }

        public void Write(long offset, ReadOnlySpan<byte> source)
        {
            try
            {
                using (watch.Enter()) Kept.File.Write(offset, source);
            }
            catch (StorageFailureException failure) when (!failure.IsDiskFull)
            {
                DelayFailure();
                throw;
            }
        }

        public void Sync()
        {
            try
            {
                using (watch.Enter()) Kept.File.Sync();
            }
            catch (StorageFailureException failure) when (!failure.IsDiskFull)
            {
                DelayFailure();
                throw;
            }

            // If the file was found to be lost meanwhile, only its copy is durable.
            watch.AwaitFiles();
        }

        public void DropCache(long offset = 0) => Kept.Read(offset, static (file, offset) =>
        {
            file.DropCache(offset);
            return 0;
        });

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isClosed, 1) == 0) kept.Release();
        }

        /// <summary>A failed write ends the server (rule R13), but not while its files are lost, which on NFS makes writes fail.</summary>
        private void DelayFailure()
        {
            watch.Check();
            watch.AwaitFiles();
        }

        private readonly ref struct Request(long offset, Span<byte> bytes)
        {
            public long Offset { get; } = offset;

            public Span<byte> Bytes { get; } = bytes;
        }
    }
}
