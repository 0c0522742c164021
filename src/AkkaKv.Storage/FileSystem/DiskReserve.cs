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

    /// <summary>The part of the reserve that the log must not use.</summary>
    private long _bytesForSnapshot = long.MaxValue;

    public DiskReserve(IFileSystem files)
    {
        _files = files;
        if (!files.List().Contains(FileNames.Reserve)) return;
        using var file = files.Open(FileNames.Reserve);
        _bytes = file.Length;
    }

    /// <summary>Resizes the reserve. Returns false and leaves its size unchanged if the disk is too full.</summary>
    /// <param name="bytesForSnapshot">Space that only the next snapshot may use.</param>
    /// <param name="bytesForLog">Space that the log or a snapshot may use.</param>
    public bool TryResize(long bytesForSnapshot, long bytesForLog)
    {
        var bytes = bytesForSnapshot + bytesForLog;
        lock (_lock)
        {
            try
            {
                if (bytes != _bytes) _files.Preallocate(FileNames.Reserve, bytes);
            }
            catch (StorageFailureException exception) when (exception.IsDiskFull)
            {
                _bytesForSnapshot = Math.Min(_bytesForSnapshot, bytesForSnapshot);
                return false;
            }

            (_bytes, _bytesForSnapshot) = (bytes, bytesForSnapshot);
            return true;
        }
    }

    /// <summary>Returns whether the reserve holds at least <paramref name="bytes"/> bytes.</summary>
    public bool Has(long bytes)
    {
        lock (_lock) return bytes <= _bytes;
    }

    /// <summary>Writes to a new log segment, using the reserve if the disk is full.</summary>
    /// <exception cref="StorageFailureException">The write failed, or the disk is full and the log's share is used up.</exception>
    public void WriteLog(IFile file, long offset, ReadOnlySpan<byte> source)
    {
        while (!TryWrite(file, offset, source, forLog: true))
        {
        }
    }

    /// <summary>Writes to a snapshot, using the reserve if the disk is full.</summary>
    /// <exception cref="StorageFailureException">The write failed, or the disk is full and the reserve is used up.</exception>
    public void WriteSnapshot(IFile file, long offset, ReadOnlySpan<byte> source)
    {
        while (!TryWrite(file, offset, source, forLog: false))
        {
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
            catch (StorageFailureException exception) when (exception.IsDiskFull && TryRelease(forLog: false))
            {
                // Space was released. Retry.
            }
        }
    }

    private bool TryWrite(IFile file, long offset, ReadOnlySpan<byte> source, bool forLog)
    {
        try
        {
            file.Write(offset, source);
            return true;
        }
        catch (StorageFailureException exception) when (exception.IsDiskFull && TryRelease(forLog))
        {
            return false;
        }
    }

    private bool TryRelease(bool forLog)
    {
        lock (_lock)
        {
            var floor = forLog ? _bytesForSnapshot : 0;
            if (_bytes <= floor) return false;
            _bytes = Math.Max(floor, _bytes - StepBytes);
            _files.Preallocate(FileNames.Reserve, _bytes);
            return true;
        }
    }
}
