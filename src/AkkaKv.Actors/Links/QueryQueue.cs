using System.Diagnostics.CodeAnalysis;

namespace AkkaKv.Actors;

/// <summary>Bounds the number of queries of other shards that are in progress, and so the memory of their parts. Thread-safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphores have no wait handles, so there is nothing to dispose.")]
internal sealed class QueryQueue
{
    /// <summary>The reply to a query that has waited too long.</summary>
    public static readonly LinkFrame Busy =
        new(LinkFrameKind.Done, "-TRYAGAIN too many slow queries are waiting in one of the shards\r\n"u8.ToArray());

    private const int QuickMax = 32;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim _quick = new(QuickMax);
    private readonly SemaphoreSlim _slow = new(SlowMax);

    /// <summary>How many queries without the limits of quick ones run at once. Each may take 64 MiB several times.</summary>
    public static int SlowMax { get; } = Math.Clamp(Environment.ProcessorCount / 2, 2, 8);

    /// <summary>Waits for a query's turn. Returns false if the reply must be <see cref="Busy"/>; otherwise the caller must leave.</summary>
    public Task<bool> TryEnterAsync(LinkFrame query) => PermitsOf(query).WaitAsync(Timeout);

    public void Leave(LinkFrame query) => PermitsOf(query).Release();

    private SemaphoreSlim PermitsOf(LinkFrame query) => query.Kind == LinkFrameKind.QuickQuery ? _quick : _slow;
}
