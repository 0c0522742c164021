namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// The memory for long requests and transactions, which all clients of a server share. A request that does not fit is discarded as it
/// arrives and gets an error, so it never reaches the log. Clients use the budget through a <see cref="RequestClaim"/>. Thread-safe.
/// </summary>
internal sealed class RequestBudget(long bytesMax)
{
    /// <summary>Requests and transactions up to this size need no claim, so long ones can never cause them to be refused.</summary>
    public const int FreeBytesMax = 1024 * 1024;

    private long _bytes;

    public string Error { get; } =
        $"OOM long requests need more than the {bytesMax} bytes that this server buffers (see max-command-memory); nothing was executed";

    public long FreeBytes => bytesMax - Volatile.Read(ref _bytes);

    /// <summary>Adds bytes that are already in use, or releases bytes if the number is negative.</summary>
    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);

    /// <summary>Adds bytes only if they fit.</summary>
    public bool TryAdd(long bytes)
    {
        for (var used = Volatile.Read(ref _bytes); used + bytes <= bytesMax; used = Volatile.Read(ref _bytes))
        {
            if (Interlocked.CompareExchange(ref _bytes, used + bytes, used) == used)
                return true;
        }

        return false;
    }
}

/// <summary>One client's share of the <see cref="RequestBudget"/>. Used by the thread that owns the client's processor.</summary>
internal sealed class RequestClaim(RequestBudget budget)
{
    private long _bytes;

    /// <summary>Claims more memory. Returns false if the budget does not have it.</summary>
    public bool TryGrow(long bytes)
    {
        if (!budget.TryAdd(bytes))
            return false;
        _bytes += bytes;
        return true;
    }

    /// <summary>Raises the claim to a total. Returns false if the budget does not have the difference.</summary>
    public bool TryGrowTo(long bytes) => bytes <= _bytes || TryGrow(bytes - _bytes);

    /// <summary>Sets the claim to the memory that the client holds.</summary>
    public void Set(long bytes)
    {
        bytes = bytes > RequestBudget.FreeBytesMax ? bytes : 0;
        if (bytes == _bytes)
            return;
        budget.Add(bytes - _bytes);
        _bytes = bytes;
    }
}
