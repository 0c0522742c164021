using AkkaKv.Polling;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// The memory for long requests and transactions, which all clients of a server share. When it runs short, stalled clients are evicted,
/// the largest first. A request that still does not fit is discarded as it arrives and gets an error, so it never reaches the log. Clients
/// use the budget through a <see cref="RequestClaim"/>. Thread-safe.
/// </summary>
/// <param name="bytesMax">Returns the current size of the budget.</param>
internal sealed class RequestBudget(Func<long> bytesMax, TimeProvider time)
{
    /// <summary>Requests and transactions up to this size need no claim, so long ones can never cause them to be refused.</summary>
    public const int FreeBytesMax = 1024 * 1024;

    private readonly Lock _lock = new();
    private readonly HashSet<RequestClaim> _claims = [];
    private long _bytes;

    public string Error =>
        $"OOM long requests need more than the {bytesMax()} bytes that this server buffers (see max-command-memory); nothing was executed";

    public long FreeBytes => bytesMax() - Volatile.Read(ref _bytes);

    /// <summary>Sets a claim to the memory that is already in use, whether it fits or not.</summary>
    public void Set(RequestClaim claim, long bytes)
    {
        lock (_lock)
        {
            Volatile.Write(ref _bytes, _bytes + bytes - claim.Bytes);
            claim.Bytes = bytes;
            if (bytes > 0)
                _claims.Add(claim);
            else
                _claims.Remove(claim);
        }
    }

    /// <summary>Raises a claim if the bytes fit, or can be taken from stalled clients.</summary>
    public bool TryGrow(RequestClaim claim, long bytes)
    {
        lock (_lock)
        {
            if (!TryMakeRoom(bytes))
                return false;
            Set(claim, claim.Bytes + bytes);
            return true;
        }
    }

    /// <summary>Returns true if this many bytes are free. Evicts stalled clients if that frees enough.</summary>
    public bool TryMakeRoom(long bytes)
    {
        if (bytes <= FreeBytes)
            return true;
        lock (_lock)
        {
            var stalled = FindEvictable(time.GetMilliseconds());
            if (bytes > FreeBytes + stalled.Sum(static claim => claim.Bytes))
                return false;
            foreach (var claim in stalled.TakeWhile(_ => bytes > FreeBytes))
            {
                // The client frees its buffer soon, but not synchronously. Its bytes stop counting now.
                claim.Client.Evict("it stalled in a long request or transaction, and others needed the memory (see max-command-memory)");
                Set(claim, 0);
            }

            return true;
        }
    }

    private List<RequestClaim> FindEvictable(long now) => EvictionOrder.OfStalled(
        _claims.Select(claim => new MemoryHolder<RequestClaim>(claim, claim.Bytes, claim.Client.IsStalled(now), claim.Client.NoEvict, [])),
        bytesMax());
}

/// <summary>One client's share of the <see cref="RequestBudget"/>. Used by the thread that owns the client's processor.</summary>
internal sealed class RequestClaim(RequestBudget budget, ClientState client)
{
    public ClientState Client => client;

    /// <summary>The claimed bytes. Only the budget changes them, under its lock.</summary>
    public long Bytes { get; set; }

    /// <summary>Claims more memory. Returns false if the budget does not have it.</summary>
    public bool TryGrow(long bytes) => budget.TryGrow(this, bytes);

    /// <summary>Raises the claim to a total. Returns false if the budget does not have the difference.</summary>
    public bool TryGrowTo(long bytes) => bytes <= Bytes || TryGrow(bytes - Bytes);

    /// <summary>Sets the claim to the memory that the client holds.</summary>
    public void Set(long bytes)
    {
        bytes = bytes > RequestBudget.FreeBytesMax ? bytes : 0;
        if (bytes != Bytes)
            budget.Set(this, bytes);
    }
}
