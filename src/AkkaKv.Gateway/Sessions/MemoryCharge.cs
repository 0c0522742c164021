namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// One client's part of the <see cref="ClientMemory"/>, apart from its messages. The loop's thread changes it; any thread may read it.
/// </summary>
internal sealed class MemoryCharge
{
    /// <summary>The bytes that a client must send or read to count as making progress. A trickle does not count.</summary>
    private const int ProgressBytesMin = 256 * 1024;

    private long _bytes;
    private long _evictedBytes;
    private long _lastProgressAt;
    private long _trafficAtProgress;
    private volatile bool _isIdle = true;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>True if only subscriptions are charged: the client has read all that was sent, and has no request in progress.</summary>
    public bool IsIdle => _isIdle;

    /// <summary>When the client last made progress, or ceased to be idle.</summary>
    public long LastProgressAt => Volatile.Read(ref _lastProgressAt);

    /// <summary>True if the client has been evicted, or has ended. Used under the lock of the <see cref="ClientMemory"/>.</summary>
    public bool IsEvicted { get; private set; }

    /// <summary>Sets the charge, and returns the change.</summary>
    /// <param name="bufferBytes">The memory of unsent replies, input and a transaction.</param>
    /// <param name="traffic">All bytes that the client has sent and read so far.</param>
    public long Set(long bufferBytes, long subscriptionBytes, long traffic, long now)
    {
        var change = bufferBytes + subscriptionBytes - _bytes;
        if (_isIdle || traffic - _trafficAtProgress >= ProgressBytesMin)
        {
            _trafficAtProgress = traffic;
            Volatile.Write(ref _lastProgressAt, now);
        }

        Volatile.Write(ref _bytes, _bytes + change);
        _isIdle = bufferBytes == 0;
        return change;
    }

    /// <summary>Marks the client as evicted, and returns the bytes that it will free when it ends.</summary>
    /// <param name="borrowedBytes">The message that the client is in the middle of sending.</param>
    public long MarkEvicted(long borrowedBytes)
    {
        IsEvicted = true;
        return _evictedBytes = Bytes + borrowedBytes;
    }

    /// <summary>Prevents a later eviction. Returns the bytes that <see cref="MarkEvicted"/> reported, or 0.</summary>
    public long End()
    {
        IsEvicted = true;
        return _evictedBytes;
    }
}
