namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>The memory of one read of the <see cref="ChangeLog"/>. A read that finds nothing within it is repeated with more.</summary>
internal sealed class ReadAllowance(long bytesMax)
{
    public long UsedBytes { get; set; }

    /// <summary>The allowance that the read would have needed to go on; 0 while it has had enough.</summary>
    public long NeededBytes { get; private set; }

    public bool IsExceeded => NeededBytes > 0;

    /// <summary>Returns true if there is room for memory that is needed only briefly.</summary>
    public bool Fits(long bytes)
    {
        if (!IsExceeded && bytes > bytesMax - UsedBytes) NeededBytes = UsedBytes + bytes;
        return !IsExceeded;
    }

    public bool TryUse(long bytes)
    {
        if (!Fits(bytes)) return false;
        UsedBytes += bytes;
        return true;
    }

    /// <summary>Reads entries, and counts them. Returns none if they do not fit.</summary>
    /// <param name="chunkBytes">The size at which to stop if the allowance is plentiful.</param>
    public IReadOnlyList<Entry> Read(ILogView log, LogIndex from, int chunkBytes)
    {
        var entries = log.Read(from, (int)Math.Min(chunkBytes, (bytesMax - UsedBytes) / 4));
        return TryUse(entries.Sum(static entry => (long)entry.EncodedLength)) ? entries : [];
    }
}
