namespace AkkaKv.Storage.FileSystem;

/// <summary>
/// Disk space that is held back so that a full disk can be freed again: a snapshot must be written before the log it covers can be deleted,
/// and deleting keys requires log entries. The reserve is a preallocated empty file. It shrinks when a write hits a full disk, and grows
/// back when space is available. Thread-safe.
/// </summary>
internal sealed class DiskReserve
{
    /// <summary>The number of bytes released at a time.</summary>
    private const long StepBytes = 1024 * 1024;

    private readonly Lock _lock = new();
    private readonly IFileSystem _files;
    private long _bytes;

    public DiskReserve(IFileSystem files)
    {
        _files = files;
        if (!files.List().Contains(FileNames.Reserve)) return;
        using var file = files.Open(FileNames.Reserve);
        _bytes = file.Length;
    }

    /// <summary>Resizes the reserve. Returns false and leaves its size unchanged if the disk is too full.</summary>
    public bool TryResize(long bytes)
    {
        lock (_lock)
        {
            try
            {
                if (bytes != _bytes) _files.Preallocate(FileNames.Reserve, bytes);
            }
            catch (StorageFailureException exception) when (exception.IsDiskFull)
            {
                return false;
            }

            _bytes = bytes;
            return true;
        }
    }

    /// <summary>Enlarges the reserve if it holds less than <paramref name="bytes"/>. Returns false if the disk is too full.</summary>
    public bool TryHold(long bytes)
    {
        lock (_lock) return bytes <= _bytes || TryResize(bytes);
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

    /// <summary>Runs a small, repeatable write, using the reserve if the disk is full.</summary>
    public void RunWithReserve(Action write)
    {
        while (true)
        {
            try
            {
                write();
                return;
            }
            catch (StorageFailureException exception) when (exception.IsDiskFull && TryRelease())
            {
                // Space was released. Retry.
            }
        }
    }

    private bool TryRelease()
    {
        lock (_lock)
        {
            if (_bytes == 0) return false;
            _bytes = Math.Max(0, _bytes - StepBytes);
            _files.Preallocate(FileNames.Reserve, _bytes);
            return true;
        }
    }
}
