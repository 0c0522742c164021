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

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);

    private Instant? _exceededSince;

    /// <summary>While applying must wait for evicted clients, the time of the next check; otherwise null.</summary>
    public Instant? WaitsUntil { get; private set; }

    /// <summary>Called on the replica's thread before a batch of entries.</summary>
    public void Check()
    {
        if (heap.LeftOf(HeapShare.Clients) + (heap.Limit.CommandBytes / ExcessDivisor) >= 0 || !heap.EvictClients())
        {
            (_exceededSince, WaitsUntil) = (null, null);
            return;
        }

        var now = clock.Now;
        WaitsUntil = now - (_exceededSince ??= now) < Patience ? now + PollInterval : null;
    }
}
