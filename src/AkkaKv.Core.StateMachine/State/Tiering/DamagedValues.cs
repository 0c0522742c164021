namespace AkkaKv.Core.State;

/// <summary>The stubs whose values have been found damaged, until the replica takes them over for repair. Thread-safe.</summary>
internal sealed class DamagedValues
{
    /// <summary>The most that are listed. Others are found again when they are read.</summary>
    public const int CountMax = 16 * 1024;

    private readonly Lock _lock = new();
    private volatile List<ColdItem>? _found;

    public bool IsEmpty => _found is null;

    public void Add(ColdItem item)
    {
        lock (_lock)
            if ((_found ??= []).Count < CountMax) _found.Add(item);
    }

    /// <summary>Returns the findings since the last call; null if there are none.</summary>
    public List<ColdItem>? Take()
    {
        if (_found is not { } found) return null;
        lock (_lock) _found = null;
        return found;
    }
}
