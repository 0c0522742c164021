namespace AkkaKv.Core.State;

/// <summary>The data files on the host's disk. Thread-safe; only <see cref="Read"/> waits for the disk.</summary>
internal interface IDataFiles
{
    /// <summary>Keeps a file on disk until <see cref="Release"/>. Returns false if it has been deleted.</summary>
    /// <param name="isForReader">True for a backup or a transfer, which may keep the file long after a checkpoint has replaced it.</param>
    bool TryRetain(DataFileId id, bool isForReader = false);

    void Release(DataFileId id, bool isForReader = false);

    bool IsDamaged(DataFileId id);

    /// <summary>Has the next checkpoint replace a file.</summary>
    void MarkDamaged(DataFileId id);

    /// <summary>Fills a span from a retained file.</summary>
    /// <param name="isRetry">True to bypass caches, and to wait for a bounded time until an error has passed.</param>
    /// <exception cref="SnapshotDamagedException">The file is truncated, or has stayed missing or unreadable.</exception>
    /// <exception cref="IOException">The read has failed, but a later one may succeed.</exception>
    void Read(DataFileId id, long offset, Span<byte> destination, bool isRetry);
}
