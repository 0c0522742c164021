namespace AkkaKv.Storage;

/// <summary>
/// All access to one server's data directory. Names are plain file names within it. Calls are synchronous. File content is durable after
/// <see cref="IFile.Sync"/>, and names are durable after <see cref="SyncDirectory"/>. Every failure throws
/// <see cref="StorageFailureException"/>; only interrupted calls are retried.
/// </summary>
internal interface IFileSystem
{
    /// <summary>The directory's path, for error messages.</summary>
    string Root { get; }

    /// <summary>False if <see cref="SyncDirectory"/> does nothing, so that a rename becomes durable only after some time.</summary>
    bool SyncsDirectory => true;

    /// <summary>Returns the free space of the disk; null if it is unknown.</summary>
    long? FindFreeBytes()
    {
        try
        {
            return new DriveInfo(Root).AvailableFreeSpace;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Returns which file has a name now; null if none has, or if this implementation cannot tell files apart.</summary>
    /// <param name="name">A file's name, or "" for the directory.</param>
    FileId? Identify(string name) => null;

    /// <summary>Locks the directory until the result is disposed, creating the lock file if needed.</summary>
    /// <exception cref="StorageRefusedException">Another process holds the lock, or the directory is inaccessible.</exception>
    IDisposable Lock(string name);

    /// <summary>Returns the names of the files directly in the directory, in ordinal order.</summary>
    IReadOnlyList<string> List();

    /// <summary>Opens an existing file for reading and writing.</summary>
    IFile Open(string name);

    /// <summary>Creates an empty file, truncating any existing file of that name.</summary>
    IFile Create(string name);

    /// <summary>Renames a file atomically, replacing any existing file with the new name.</summary>
    void Rename(string name, string newName);

    void Delete(string name);

    /// <summary>
    /// Deletes a file that has no more readers, and syncs the directory. The blocks of a large file may then be freed in chunks, with a
    /// pause after each.
    /// </summary>
    /// <param name="name">The file's name.</param>
    /// <param name="pause">Sleeps for at most the given time; null for no throttling.</param>
    void DeleteDurably(string name, Action<TimeSpan>? pause)
    {
        Delete(name);
        SyncDirectory();
    }

    /// <summary>
    /// Grows or shrinks a file's disk allocation to <paramref name="bytes"/>, creating the file if needed. New bytes are zero. If the disk
    /// is too full, the call throws and the length is unchanged. An implementation without preallocation may do nothing.
    /// </summary>
    void Preallocate(string name, long bytes);

    /// <summary>Moves a file into a subdirectory, which is created if needed, and syncs both directories.</summary>
    void Quarantine(string name, string folder);

    /// <summary>Makes file creations, renames and deletions durable.</summary>
    void SyncDirectory();
}

/// <summary>Tells a file from another one that has taken its name. It is unique while the file is open.</summary>
internal readonly record struct FileId(ulong Device, ulong Inode)
{
    /// <summary>The mount through which the file was reached. Two bind mounts of one device differ only in this.</summary>
    public ulong Mount { get; init; }

    public bool IsSameFileAs(FileId? other) => other is { } id && (id.Device, id.Inode) == (Device, Inode);

    public bool IsOnVolumeOf(FileId other) => (other.Device, other.Mount) == (Device, Mount);
}

/// <summary>An open file. Reads may run concurrently with each other and with writes. Writes must not run concurrently.</summary>
internal interface IFile : IDisposable
{
    string Name { get; }

    /// <summary>The file's current length in bytes.</summary>
    long Length { get; }

    /// <summary>The unit of the page cache. A write to a part of a page that is not cached must first read that page from disk.</summary>
    int PageBytes => 1;

    /// <summary>Reads into <paramref name="destination"/>, starting at <paramref name="offset"/>.</summary>
    /// <returns>The number of bytes read, which is less than requested only at the end of the file.</returns>
    int Read(long offset, Span<byte> destination);

    /// <summary>
    /// Writes all of <paramref name="source"/> at <paramref name="offset"/>. If the call throws, part of the data may have been written.
    /// </summary>
    void Write(long offset, ReadOnlySpan<byte> source);

    /// <summary>Blocks until all previous writes are durable. After a failure, the content on disk is unknown.</summary>
    void Sync();

    /// <summary>
    /// Removes the synced content from <paramref name="offset"/> on from the page cache. Linux caches what was read or written in bulk as
    /// large folios, and processes and accounts a whole folio for every small write to it.
    /// </summary>
    void DropCache(long offset = 0)
    {
    }
}
