namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// The memory that one client has charged to the gateway's limit (see <see cref="GatewayContext.TryHold"/>): unsent replies, queued
/// transaction commands, subscriptions and unprocessed input. The loop's thread changes it; any thread may read it and evict the client.
/// </summary>
internal sealed class MemoryCharge
{
    /// <summary>The value of <see cref="_evictedBytes"/> that prevents the eviction of a client that has ended.</summary>
    private const long Ended = -1;

    private long _bytes;
    private long _evictedBytes;
    private long _lastProgressAt;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>When the client last made progress reading its output, or when memory was first held for it.</summary>
    public long LastProgressAt
    {
        get => Volatile.Read(ref _lastProgressAt);
        set => Volatile.Write(ref _lastProgressAt, value);
    }

    /// <summary>True if the client has been evicted for holding too much memory, or has ended.</summary>
    public bool IsEvicted => Volatile.Read(ref _evictedBytes) != 0;

    /// <summary>Sets the charge, and returns the change.</summary>
    public long Set(long bytes, long now)
    {
        var change = bytes - _bytes;
        if (change == 0)
            return 0;
        if (_bytes == 0)
            LastProgressAt = now;
        Volatile.Write(ref _bytes, bytes);
        return change;
    }

    /// <summary>Marks the client as evicted. Only the first call succeeds.</summary>
    /// <param name="bytes">The bytes that the client will free.</param>
    public bool TryMarkEvicted(out long bytes)
    {
        bytes = Math.Max(1, Bytes);
        return Interlocked.CompareExchange(ref _evictedBytes, bytes, 0) == 0;
    }

    /// <summary>Prevents a later eviction. Returns the bytes that <see cref="TryMarkEvicted"/> reported, or 0.</summary>
    public long End() => Interlocked.Exchange(ref _evictedBytes, Ended);
}
