namespace AkkaKv.Core.Replication;

/// <summary>
/// Takes back the memory that clients have borrowed from the data, before the data grows further. A few batches can fill a store, which
/// takes less time than closing connections does.
/// </summary>
internal sealed class ClientGuard(HeapTable heap, IClock clock)
{
    /// <summary>How long applying waits, until the clients are within their share again. It is well below a request's timeout.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>Clients may exceed their share by the memory of a command divided by this number.</summary>
    private const int ExcessDivisor = 4;

    private Instant? _exceededSince;

    /// <summary>Called on the replica's thread before a batch of entries. Returns true if that must wait for evicted clients.</summary>
    public bool Check()
    {
        var isExceeded = heap.LeftOf(HeapShare.Clients) + (heap.Limit.CommandBytes / ExcessDivisor) < 0 && heap.EvictClients();
        _exceededSince = isExceeded ? _exceededSince ?? clock.Now : null;
        return _exceededSince is { } since && clock.Now - since < Patience;
    }
}
