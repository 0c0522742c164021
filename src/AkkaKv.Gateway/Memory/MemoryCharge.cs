namespace AkkaKv.Gateway.Memory;

/// <summary>
/// One client's part of the <see cref="ClientMemory"/>, apart from its messages. The thread that owns the client's processor changes it;
/// any thread may read it.
/// </summary>
internal sealed class MemoryCharge(ClientMemory memory)
{
    /// <summary>The bytes that a client must send or read to count as making progress. A trickle does not count.</summary>
    private const int ProgressBytesMin = 256 * 1024;

    private long _requestBytes;
    private long _outputBytes;
    private long _evictedBytes;
    private long _trafficAtProgress;
    private bool _hasWaitedForServer;
    private volatile bool _isIdle = true;

    /// <summary>The buffers and the kept memory, without the connection itself.</summary>
    public long Bytes => BufferBytes + KeptBytes + Socket.ExcessBytes;

    public SocketCharge Socket { get; } = new(memory.Sockets);

    public int ConnectionBytes { get; private set; }

    public long BufferBytes { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    public long KeptBytes { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The part of <see cref="BufferBytes"/> that the replica holds until it replies.</summary>
    public int SubmittedBytes { get; set; }

    public long ReservedBytes { get; private set; }

    /// <summary>The part of <see cref="BufferBytes"/> that a reservation replaces.</summary>
    public long CommandBytes => Math.Max(_requestBytes, ReservedBytes);

    /// <summary>True while the client is in the <see cref="ReservationQueue"/>.</summary>
    public bool IsWaiting { get; set; }

    /// <summary>True if the client has no buffers: it has read all that was sent, and has no request in progress.</summary>
    public bool IsIdle => _isIdle;

    /// <summary>When the client last made progress, or the server began to wait for it.</summary>
    public long LastProgressAt { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>True if the client has been evicted, or has ended. Used under the lock of the <see cref="ClientEvictor"/>.</summary>
    public bool IsEvicted { get; private set; }

    /// <summary>Counts the objects that the connection has from now until <see cref="End"/>.</summary>
    public void Begin(int connectionBytes)
    {
        ConnectionBytes = connectionBytes;
        memory.Keep(connectionBytes);
    }

    /// <summary>Sets the charge to what has been measured, and evicts clients if its growth exceeds the limit.</summary>
    /// <param name="requestBytes">The memory of the current request and the transaction, which a reservation covers.</param>
    /// <param name="outputBytes">The other buffers: replies, writes without a reply, and input that was read ahead.</param>
    public void Set(long requestBytes, long outputBytes, long keptBytes)
    {
        if (requestBytes != _requestBytes || outputBytes != _outputBytes || keptBytes != KeptBytes)
            Update(requestBytes, outputBytes, keptBytes);
    }

    /// <summary>Raises the reservation. Only the <see cref="ReservationQueue"/> does that.</summary>
    public void Reserve(long bytes)
    {
        ReservedBytes = bytes;
        CountBuffers();
    }

    /// <summary>Replaces the reservation with the measured memory in one step, so that no other client can reserve it in between.</summary>
    public void EndReservation(long requestBytes, long outputBytes, long keptBytes)
    {
        ReservedBytes = 0;
        Update(requestBytes, outputBytes, keptBytes);
    }

    /// <summary>
    /// Charges output that grows and cannot wait, until the next <see cref="Set"/>. Returns false if all clients together would
    /// then hold more than fifteen sixteenths of their limit.
    /// </summary>
    /// <param name="bytes">The total of the output.</param>
    public bool TryHold(long bytes)
    {
        if (bytes <= Math.Max(_outputBytes, ClientMemory.SmallWorkBytesMax))
            return true;
        if (memory.Bytes + bytes - _outputBytes > (memory.ReservableBytes + memory.Limit) / 2)
            return false;
        _outputBytes = bytes;
        CountBuffers();
        return true;
    }

    /// <summary>Adds memory that the client is about to keep, until the next <see cref="Set"/>. Returns false if it does not fit.</summary>
    public bool TryKeep(long bytes)
    {
        if (KeptBytes + bytes <= ClientMemory.ShortBytesMax)
            return true;
        if (!memory.TryKeep(bytes))
            return false;
        KeptBytes += bytes;
        return true;
    }

    /// <summary>Notes that the client waits for the server, which does not make it stalled.</summary>
    public void OnAwaitingServer() => _hasWaitedForServer = true;

    /// <summary>Notes that the server is about to wait for the client.</summary>
    /// <param name="traffic">All bytes that the client has sent and read so far.</param>
    public void OnAwaitingClient(long traffic, long now)
    {
        if (_isIdle || _hasWaitedForServer || traffic - _trafficAtProgress >= ProgressBytesMin)
        {
            _trafficAtProgress = traffic;
            LastProgressAt = now;
        }

        _isIdle = BufferBytes == 0;
        _hasWaitedForServer = false;
    }

    /// <summary>Marks the client as evicted, and returns the bytes that it will free when it ends.</summary>
    /// <param name="borrowedBytes">The message that the client is in the middle of sending.</param>
    public long MarkEvicted(long borrowedBytes)
    {
        IsEvicted = true;
        return _evictedBytes = ConnectionBytes + Bytes - SubmittedBytes + borrowedBytes;
    }

    /// <summary>Releases the charge, and prevents a later eviction. Returns what <see cref="MarkEvicted"/> reported, or 0.</summary>
    /// <param name="abandonedBytes">Stays counted for an <see cref="AbandonedRequest"/>, so that no client reserves it in between.</param>
    public long End(long abandonedBytes)
    {
        IsEvicted = true;
        EndReservation(0, abandonedBytes, 0);
        memory.Keep(-ConnectionBytes);
        return _evictedBytes;
    }

    private void Update(long requestBytes, long outputBytes, long keptBytes)
    {
        var before = BufferBytes + KeptBytes;
        var keptChange = keptBytes - KeptBytes;
        _requestBytes = requestBytes;
        _outputBytes = outputBytes;
        KeptBytes = keptBytes;

        // Memory that changes its kind is removed first, so that it is never counted twice.
        memory.Keep(Math.Min(0, keptChange));
        CountBuffers();
        memory.Keep(Math.Max(0, keptChange));
        if (BufferBytes + KeptBytes > before)
            memory.Evictor.EvictIfExceeded();
    }

    private void CountBuffers()
    {
        var before = BufferBytes;
        BufferBytes = CommandBytes + _outputBytes;
        if (IsWaiting)
            memory.Reservations.AddWaitingBytes(BufferBytes - before);
        memory.ChangeBuffers(before, BufferBytes);
    }
}
