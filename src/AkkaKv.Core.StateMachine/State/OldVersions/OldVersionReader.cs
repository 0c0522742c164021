namespace AkkaKv.Core.State;

/// <summary>
/// A reader that keeps old versions of keys alive while the writer continues. It is counted in <see cref="HeapShare.OldVersions"/> from
/// <see cref="KeyValueState.NewReaders"/> on, and is abandoned if that share is used up.
/// </summary>
internal abstract class OldVersionReader : IDisposable
{
    private volatile bool _isClosed;
    private volatile string? _abandonedBecause;

    public bool IsClosed => _isClosed;

    public bool IsAbandoned => _abandonedBecause is not null;

    public bool HasEnded => IsClosed || IsAbandoned;

    /// <summary>Why the reader must fail; null unless it is abandoned.</summary>
    public string? AbandonedBecause => _abandonedBecause;

    /// <summary>True if the reader has been abandoned because it <see cref="KeepsFiles"/>, and not for its memory.</summary>
    public bool IsAbandonedForDiskSpace { get; private set; }

    /// <summary>True for the server's own snapshot, without which its disk would fill. Applying waits for it.</summary>
    public bool IsOwnSnapshot { get; set; }

    /// <summary>True if applying waits for all of this snapshot, which must therefore not be throttled. For any thread.</summary>
    public bool IsAwaited { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The memory that only this reader keeps alive, as far as it has been measured. For any thread.</summary>
    public abstract long RetainedBytes { get; }

    /// <summary>True if the reader keeps data files on disk, because it may need their cold values.</summary>
    public abstract bool KeepsFiles { get; }

    /// <summary>
    /// The values that the reader has loaded or copied for its current step. They count in the share too, but never make this reader fail
    /// by themselves, because another attempt would need them again. For any thread.
    /// </summary>
    public long LoadedBytes { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The <see cref="RetainedBytes"/> at which a view is abandoned before the current entry has ended.</summary>
    public long RetainedBytesMax { get; set; } = long.MaxValue;

    /// <summary>Updates <see cref="RetainedBytes"/>. Called by the writer between commands.</summary>
    /// <param name="state">The current state, which may have replaced the one that is read.</param>
    public abstract void Measure(KeyValueState state);

    /// <summary>Releases what has not been read, and makes the reader fail. It stays open until it is disposed. Thread-safe.</summary>
    /// <param name="reason">A clause for the reader's error.</param>
    public void Abandon(string reason)
    {
        _abandonedBecause = reason;
        Interlocked.MemoryBarrier(); // A reader that has seen a released record being reused must see the reason too.
        Release();
    }

    public void AbandonForDiskSpace()
    {
        IsAbandonedForDiskSpace = true;
        Abandon("the disk is full, and writes need the space of the files that it keeps");
    }

    /// <exception cref="InsufficientMemoryException">The reader has been abandoned.</exception>
    public void ThrowIfAbandoned()
    {
        if (_abandonedBecause is { } reason) throw new InsufficientMemoryException(reason);
    }

    /// <summary>Closes the reader and releases what has not been read. Thread-safe and idempotent.</summary>
    public void Dispose()
    {
        Release();
        _isClosed = true;
    }

    private protected abstract void Release();
}
