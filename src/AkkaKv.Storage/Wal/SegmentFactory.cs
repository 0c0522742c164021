using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Wal;

/// <summary>Supplies the log with new segments.</summary>
internal interface ISegmentSource : IDisposable
{
    /// <summary>Requests the next segment. The previous one must already have been renamed.</summary>
    void Prepare();

    /// <summary>
    /// Returns the complete, durable file <see cref="FileNames.NextSegment"/> or <see cref="FileNames.ReusedSegment"/>, or null while the
    /// disk is too full for it.
    /// </summary>
    IFile? Take();
}

/// <summary>
/// Supplies segments on the caller's thread, from the reserve's spares if there are any. A new segment is zero-filled and synced before it
/// gets its name, so every segment has its full length. Later writes to it need space only if the file system copies on write.
/// </summary>
/// <remarks>
/// Zero-filling gives lower fdatasync latency than fallocate, which leaves blocks marked as unwritten (so each first write still updates
/// metadata) and does not guarantee space on every file system. But fallocate is instant, so it is used when large writes fill segments
/// faster than throttled zero-filling can supply them.
/// </remarks>
/// <param name="files">The data directory.</param>
/// <param name="reserve">The space to use when the disk is full.</param>
/// <param name="segmentBytes">The length of a segment.</param>
/// <param name="hasNext">Whether the previous run left an unused next segment.</param>
/// <param name="tryAdmit">Returns whether the log may take the space for another segment. Null admits every segment.</param>
internal sealed class SegmentFactory(
    IFileSystem files, DiskReserve reserve, int segmentBytes, bool hasNext = false, Func<bool>? tryAdmit = null) : ISegmentSource
{
    /// <summary>The smallest segment size, which fits the header, the reserved tail and a few records.</summary>
    public const int SegmentBytesMin = 16 * 1024;

    private bool _hasNext = hasNext;

    public void Prepare()
    {
    }

    public IFile? Take() => CreateOrReuse(new IoThrottle(pause: null), isWriterWaiting: static () => false);

    /// <summary>Returns the previous run's next segment, a spare or a new segment. Returns null if the disk is full.</summary>
    /// <param name="throttle">Throttles the zero-filling.</param>
    /// <param name="isWriterWaiting">
    /// Returns whether the log is blocked on this segment. The rest is then preallocated instead of zero-filled.
    /// </param>
    public IFile? CreateOrReuse(IoThrottle throttle, Func<bool> isWriterWaiting)
    {
        var file = OpenNext();
        if (file is null && tryAdmit?.Invoke() != false) file = Reuse() ?? Create(throttle, isWriterWaiting);
        file?.DropCache();
        return file;
    }

    public void Dispose()
    {
    }

    private IFile? OpenNext()
    {
        if (!_hasNext) return null;

        _hasNext = false;
        var file = files.Open(FileNames.NextSegment);
        if (file.Length == segmentBytes) return file;

        file.Dispose(); // The segment size setting has changed.
        files.Delete(FileNames.NextSegment);
        return null;
    }

    private IFile? Reuse()
    {
        if (reserve.TakeSpare() is not { } spare) return null;
        if (!files.TryRename(spare, FileNames.ReusedSegment))
        {
            files.Delete(spare);
            return null;
        }

        // The previous segment's rename must be durable before that of its successor can be.
        files.SyncDirectory();
        return files.Open(FileNames.ReusedSegment);
    }

    private IFile? Create(IoThrottle throttle, Func<bool> isWriterWaiting)
    {
        var temporary = FileNames.TemporaryFor(FileNames.NextSegment);
        try
        {
            // The previous segment's rename must be durable before another file takes over its old name.
            files.SyncDirectory();
            using (var file = reserve.Create(files, temporary))
            {
                // Sync each chunk, so that the log's fdatasync never has to wait for the whole file.
                for (var offset = 0; offset < segmentBytes; offset += IoThrottle.ChunkBytes)
                {
                    if (isWriterWaiting() && TryReserve(file)) break;
                    reserve.RunWithReserve(() =>
                    {
                        file.WriteZeros(offset, Math.Min(IoThrottle.ChunkBytes, segmentBytes - offset));
                        file.Sync();
                    });
                    throttle.Pause();
                }
            }

            reserve.RunWithReserve(() => files.Rename(temporary, FileNames.NextSegment));
            files.SyncDirectory();
            return files.Open(FileNames.NextSegment);
        }
        catch (StorageFailureException exception) when (exception.IsDiskFull)
        {
            // The partial file contains only zeros. Delete it to free the space.
            foreach (var leftover in files.List())
                if (leftover == temporary || leftover == FileNames.NextSegment) files.Delete(leftover);
            return null;
        }
    }

    /// <summary>
    /// Preallocates the file's full length. Returns false if the disk is full, in which case zero-filling can still use the disk reserve.
    /// </summary>
    private bool TryReserve(IFile file)
    {
        try
        {
            files.Preallocate(file.Name, segmentBytes);
        }
        catch (StorageFailureException exception) when (exception.IsDiskFull)
        {
            return false;
        }

        if (file.Length != segmentBytes) return false;
        file.Sync();
        return true;
    }
}
