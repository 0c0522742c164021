namespace AkkaKv.Storage;

/// <summary>Where the log gets its next segment from.</summary>
internal interface ISegmentSource : IDisposable
{
    /// <summary>Announces that a segment will be wanted. The one that was taken before has got its name.</summary>
    void Prepare();

    /// <summary>The file <see cref="FileNames.NextSegment"/>, complete and durable; null while the disk has no room for it.</summary>
    IFile? Take();
}

/// <summary>
/// Makes segments on the caller's thread. A segment is filled with zeroes, synced, and only then given its name, so every
/// file with the name of a segment has its full length, and writing to it later cannot run out of room.
/// </summary>
/// <remarks>
/// Measured on ext4 with batches of 512 bytes, a write and an fdatasync each, in two rounds: a growing file 2,400 and 1,800
/// a second, fallocate alone 3,700 and 4,400, zeroes 5,400 and 3,700 with the shortest tail. fallocate leaves blocks
/// marked as unwritten, so that each first write still changes the file's own records, and it does not count as a
/// reservation everywhere. But it takes no time: whoever writes 8 MiB after 8 MiB may fill segments faster than they are made at their
/// pace, and then all who write would wait for the rest of the zeroes.
/// </remarks>
internal sealed class SegmentFactory(IFileSystem files, DiskReserve reserve, int segmentBytes, bool hasSpare = false) : ISegmentSource
{
    /// <summary>The shortest segment: a head, a reserve and a few records.</summary>
    public const int SegmentBytesMin = 16 * 1024;

    private static readonly byte[] Zeroes = new byte[IoThrottle.ChunkBytes];

    private bool _hasSpare = hasSpare;

    public void Prepare()
    {
    }

    public IFile? Take() => CreateOrReuse(new IoThrottle(pause: null), isWriterWaiting: static () => false);

    /// <summary>The same at a pace.</summary>
    /// <param name="throttle">How it is filled with zeroes.</param>
    /// <param name="isWriterWaiting">The log cannot go on without it: then it is not filled any more, only its room is reserved.</param>
    public IFile? CreateOrReuse(IoThrottle throttle, Func<bool> isWriterWaiting)
    {
        if (!_hasSpare) return Create(throttle, isWriterWaiting);

        _hasSpare = false;
        var spare = files.Open(FileNames.NextSegment);
        if (spare.Length == segmentBytes) return spare;

        spare.Dispose(); // Made when the setting was another one.
        return Create(throttle, isWriterWaiting);
    }

    public void Dispose()
    {
    }

    private IFile? Create(IoThrottle throttle, Func<bool> isWriterWaiting)
    {
        var temporary = FileNames.TemporaryFor(FileNames.NextSegment);
        try
        {
            // The segment taken before must have its name for good before another file takes its place as the next one.
            files.SyncDirectory();
            using (var file = files.Create(temporary))
            {
                // Piece by piece, so that the log's own fdatasync never waits behind the whole file.
                for (var offset = 0; offset < segmentBytes; offset += IoThrottle.ChunkBytes)
                {
                    if (isWriterWaiting() && TryReserve(file)) break;
                    reserve.WriteLog(file, offset, Zeroes.AsSpan(0, Math.Min(IoThrottle.ChunkBytes, segmentBytes - offset)));
                    file.Sync();
                    throttle.Pause();
                }
            }

            files.Rename(temporary, FileNames.NextSegment);
            files.SyncDirectory();
            return files.Open(FileNames.NextSegment);
        }
        catch (StorageFailureException exception) when (exception.IsDiskFull)
        {
            // Whatever was made is only zeroes: without it there is more room for what matters.
            foreach (var leftover in files.List())
                if (leftover == temporary || leftover == FileNames.NextSegment) files.Delete(leftover);
            return null;
        }
    }

    /// <summary>Gives the file its full length at once. False where the disk is full: the log may still have what is kept for it.</summary>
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
