namespace AkkaKv.Storage.Watching;

/// <summary>
/// One descriptor for a file of the data directory, which keeps the content readable after the name is gone. All users of the file share
/// it, so that they all follow when it is replaced by that of a copy. It is closed when the last user has released it. Thread-safe.
/// </summary>
/// <param name="id">The file that <paramref name="file"/> has opened.</param>
internal sealed class KeptFile(IFile file, FileId? id)
{
    private volatile IFile _file = file;
    private int _users = 1;

    public IFile File => _file;

    public FileId? Id { get; private set; } = id;

    /// <summary>The length that a segment of the log had when it got its name, and keeps; 0 for any other file.</summary>
    public long FixedLength { get; set; }

    public bool IsTruncated => FixedLength > 0 && Read(0, static (file, _) => file.Length) < FixedLength;

    /// <summary>Adds a user. The caller must be one already, or know of one.</summary>
    public void Retain() => Interlocked.Increment(ref _users);

    public void Release()
    {
        if (Interlocked.Decrement(ref _users) == 0) _file.Dispose();
    }

    /// <summary>Continues with another descriptor for the same content. No write may be running.</summary>
    public void Replace(IFile file, FileId? id)
    {
        var previous = _file;
        (_file, Id) = (file, id);
        previous.Dispose();
    }

    /// <summary>Runs a read, which may be concurrent with <see cref="Replace"/>.</summary>
    public TResult Read<TArgument, TResult>(TArgument argument, Func<IFile, TArgument, TResult> read)
        where TArgument : allows ref struct
    {
        while (true)
        {
            var file = _file;
            try
            {
                return read(file, argument);
            }
            catch (ObjectDisposedException) when (file != _file)
            {
                // Continue with the new descriptor.
            }
        }
    }
}
