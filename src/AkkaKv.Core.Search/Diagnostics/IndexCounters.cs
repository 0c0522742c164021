namespace AkkaKv.Core.Search;

/// <summary>How this server's clients have used an index. Thread-safe.</summary>
internal sealed class IndexCounters
{
    private long _uses;
    private int _dialects;

    public long Uses => Volatile.Read(ref _uses);

    /// <summary>The gateway calls this after a command, because a read may run several times.</summary>
    public void CountUse() => Interlocked.Increment(ref _uses);

    public bool HasDialect(int dialect) => (Volatile.Read(ref _dialects) & (1 << dialect)) != 0;

    public void AddDialect(int dialect) => Interlocked.Or(ref _dialects, 1 << dialect);
}
