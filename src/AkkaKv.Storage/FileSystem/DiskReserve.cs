namespace AkkaKv.Storage.FileSystem;

/// <summary>
/// Disk space that is held back so that a full disk can be freed again: a snapshot must be written before the log it covers can be deleted,
/// and deleting keys requires log entries. The reserve consists of spares, which are old log segments that wait to be reused, and of a
/// preallocated empty file for the rest. It shrinks when a write hits a full disk, and grows back when space is available. Thread-safe.
/// </summary>
internal sealed class DiskReserve
{
    /// <summary>The number of bytes released at a time.</summary>
    private const long StepBytes = 1024 * 1024;

    private readonly Lock _lock = new();
    private readonly IFileSystem _files;
    private readonly bool _hasFile;
    private readonly Queue<(string Name, long Bytes)> _spares = new();

    /// <summary>The size of the reserve. The spares alone may be larger.</summary>
    private long _bytes;
    private long _fileBytes;
    private long _spareBytes;

    /// <param name="hasFile">False to only account for the file, so that the reserve takes no space beyond its spares.</param>
    public DiskReserve(IFileSystem files, bool hasFile = true)
    {
        (_files, _hasFile) = (files, hasFile);
        if (files.List().Contains(FileNames.Reserve)) _bytes = _fileBytes = LengthOf(FileNames.Reserve);
    }

    /// <summary>The size of the reserve. Reading it never waits for the disk.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Deletes the reserve of a stopped server. Returns false if there is none.</summary>
    public static bool TryDelete(IFileSystem files)
    {
        var names = files.List().Where(static name => name == FileNames.Reserve || FileNames.IsSpare(name)).ToList();
        foreach (var name in names) files.Delete(name);
        return names.Count > 0;
    }

    /// <summary>Moves the space of an earlier run's spares to the file. Only the run that wrote a segment knows what it contains.</summary>
    public void AbsorbOldSpares(IEnumerable<string> names)
    {
        foreach (var name in names)
        {
            var bytes = LengthOf(name);
            _files.Delete(name);
            TryResize(_bytes + bytes);
        }
    }

    /// <summary>Resizes the reserve. Returns false and leaves its size unchanged if the disk is too full.</summary>
    public bool TryResize(long bytes)
    {
        lock (_lock)
        {
            try
            {
                ResizeFile(Math.Max(0, bytes - _spareBytes));
            }
            catch (StorageFailureException exception) when (exception.IsDiskFull)
            {
                return false;
            }

            _bytes = bytes;
            return true;
        }
    }

    /// <summary>Durably removes a closed segment from the log, and keeps it as a spare. The next resize shrinks the file by it.</summary>
    /// <returns>False if the disk is too full for the new name. The segment is then unchanged.</returns>
    public bool TryAddSpare(string segment, string spare, long bytes)
    {
        if (!_files.TryRename(segment, spare)) return false;
        _files.SyncDirectory();
        lock (_lock)
        {
            _spares.Enqueue((spare, bytes));
            _spareBytes += bytes;
        }

        return true;
    }

    /// <summary>Takes a spare out of the reserve, and returns its name. Returns null if there is none.</summary>
    /// <param name="keptBytes">The size up to which spares are not taken.</param>
    public string? TakeSpare(long keptBytes = 0)
    {
        lock (_lock)
        {
            if (_spareBytes <= keptBytes) return null;
            var name = DequeueSpare();
            Restore();
            return name;
        }
    }

    /// <summary>Enlarges the reserve if it holds less than <paramref name="bytes"/>. Returns false if the disk is too full.</summary>
    public bool TryHold(long bytes)
    {
        lock (_lock) return bytes <= _bytes || TryResize(bytes);
    }

    /// <summary>Enlarges the reserve as far towards <paramref name="bytes"/> as the disk allows, to within a 64th of that.</summary>
    public void HoldUpTo(long bytes)
    {
        if (TryHold(bytes)) return;
        for (var step = (bytes - Bytes) / 2; step > bytes / 128; step /= 2) TryHold(Bytes + step);
    }

    /// <summary>Writes to a snapshot or a new log segment, using the reserve if the disk is full.</summary>
    /// <exception cref="StorageFailureException">The write failed, or the disk is full and the reserve is used up.</exception>
    public void Write(IFile file, long offset, ReadOnlySpan<byte> source)
    {
        while (true)
        {
            try
            {
                file.Write(offset, source);
                return;
            }
            catch (StorageFailureException exception) when (exception.IsDiskFull)
            {
                if (!TryRelease()) break;
            }
        }

        // An attempt to enlarge the reserve fills the disk until it fails, so only a failure under the lock is final.
        lock (_lock)
        {
            TryRelease();
            file.Write(offset, source);
        }
    }

    /// <summary>
    /// Runs a small, repeatable write, using the reserve if the disk is full. If it ends with a sync, it must write all that the sync is to
    /// make durable, because a failed sync drops the data (rule R13).
    /// </summary>
    /// <exception cref="StorageFailureException">The write failed, or the disk is full and the reserve is used up.</exception>
    public void RunWithReserve(Action write)
    {
        do
        {
            try
            {
                write();
                return;
            }
            catch (StorageFailureException exception) when (exception.IsDiskFull)
            {
                // Retry with more space.
            }
        }
        while (TryRelease());

        lock (_lock)
        {
            TryRelease();
            write();
        }
    }

    /// <summary>Creates a file, using the reserve if the disk is full. On XFS, even an empty file needs free space.</summary>
    /// <exception cref="StorageFailureException">The call failed, or the disk is full and the reserve is used up.</exception>
    public IFile Create(IFileSystem files, string name)
    {
        IFile? file = null;
        RunWithReserve(() => file = files.Create(name));
        return file!;
    }

    /// <summary>Like <see cref="RunWithReserve"/>, but returns false if the disk is full and the reserve is used up.</summary>
    public bool TryRun(Action write)
    {
        try
        {
            RunWithReserve(write);
            return true;
        }
        catch (StorageFailureException exception) when (exception.IsDiskFull)
        {
            return false;
        }
    }

    private bool TryRelease()
    {
        lock (_lock)
        {
            var held = _fileBytes + _spareBytes;
            if (held == 0) return false;
            if (_fileBytes > 0) ResizeFile(Math.Max(0, _fileBytes - StepBytes));
            else _files.Delete(DequeueSpare());
            _bytes = Math.Min(_bytes, Math.Max(_fileBytes + _spareBytes, held - StepBytes));
            Restore();
            return true;
        }
    }

    /// <summary>Lets the file make up for a spare that has left, if the disk has the space.</summary>
    private void Restore()
    {
        if (_bytes > _fileBytes + _spareBytes && !TryResize(_bytes)) _bytes = _fileBytes + _spareBytes;
    }

    private string DequeueSpare()
    {
        var (name, bytes) = _spares.Dequeue();
        _spareBytes -= bytes;
        return name;
    }

    private void ResizeFile(long bytes)
    {
        if (_hasFile && bytes != _fileBytes) _files.Preallocate(FileNames.Reserve, bytes);
        _fileBytes = bytes;
    }

    private long LengthOf(string name)
    {
        using var file = _files.Open(name);
        return file.Length;
    }
}
