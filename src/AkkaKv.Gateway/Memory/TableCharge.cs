namespace AkkaKv.Gateway.Memory;

/// <summary>
/// The part of the <see cref="ClientMemory"/> of one table or backlog that belongs to no single client. Evicting clients does not free it,
/// so its owner refuses or drops entries when it has no room. Thread-safe.
/// </summary>
/// <param name="bytesMax">The size that is enough in any heap.</param>
internal sealed class TableCharge(ClientMemory memory, long bytesMax = long.MaxValue)
{
    private long _bytes;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>A table may take a quarter of the memory for clients.</summary>
    public long Limit => Math.Min(bytesMax, memory.Limit / 4);

    /// <summary>Returns true if the table may grow by this much. While too much is kept in all, it gets an eighth of its limit.</summary>
    public bool HasRoomFor(long bytes) => Bytes + bytes <= (memory.KeptBytes + bytes <= memory.KeptBytesMax ? Limit : Limit / 8);

    /// <summary>Records a change, positive or negative.</summary>
    public void Add(long bytes)
    {
        Interlocked.Add(ref _bytes, bytes);
        memory.Keep(bytes);
    }

    public void Set(long bytes)
    {
        if (bytes != Bytes)
            memory.Keep(bytes - Interlocked.Exchange(ref _bytes, bytes));
    }
}
