namespace AkkaKv.Storage;

/// <summary>
/// Room that is kept for what makes room: a snapshot has to be written before the log that it covers can go, and deletions have to be
/// logged. It is a file with nothing in it. Whoever meets the end of the disk takes from it; it is made anew when there is room again.
/// Any thread may use it.
/// </summary>
internal sealed class DiskReserve
{
    /// <summary>Given back at a time, at least.</summary>
    private const long StepBytes = 1024 * 1024;

    private readonly Lock _lock = new();
    private readonly IFileSystem _files;
    private long _bytes;

    /// <summary>What the log leaves.</summary>
    private long _bytesForSnapshot = long.MaxValue;

    public DiskReserve(IFileSystem files)
    {
        _files = files;
        if (!files.List().Contains(FileNames.Reserve)) return;
        using var file = files.Open(FileNames.Reserve);
        _bytes = file.Length;
    }

    /// <summary>Makes it hold so much: false, and it stays as it is, when there is no room.</summary>
    /// <param name="bytesForSnapshot">For the next snapshot, and nothing else.</param>
    /// <param name="bytesForLog">For the log; a snapshot may have these, too.</param>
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

    /// <summary>It holds at least so much.</summary>
    public bool Has(long bytes)
    {
        lock (_lock) return bytes <= _bytes;
    }

    /// <summary>Writes to a new segment of the log, if need be at the expense of the reserve.</summary>
    /// <exception cref="StorageFailureException">The disk is full, and the log has had its part; or it failed.</exception>
    public void WriteLog(IFile file, long offset, ReadOnlySpan<byte> source)
    {
        while (!TryWrite(file, offset, source, forLog: true))
        {
        }
    }

    /// <summary>Writes to a snapshot, if need be at the expense of the reserve.</summary>
    /// <exception cref="StorageFailureException">The disk is full, and there is no reserve any more; or it failed.</exception>
    public void WriteSnapshot(IFile file, long offset, ReadOnlySpan<byte> source)
    {
        while (!TryWrite(file, offset, source, forLog: false))
        {
        }
    }

    /// <summary>Does something small for which there may be no room, if need be at the expense of the reserve.</summary>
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
                // Once more.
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
