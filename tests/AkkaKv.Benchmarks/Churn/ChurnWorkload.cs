using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Churn;

/// <summary>Data as applications store it: values of varying length that expire or are evicted.</summary>
/// <param name="Name">The name for <c>--only</c>. With the prefix "churn-", it also names the workload's block in documents.</param>
/// <param name="Title">The description in reports.</param>
/// <param name="Format">The commands that write a value.</param>
/// <param name="MeanBytes">The mean length of a value.</param>
internal sealed record ChurnWorkload(string Name, string Title, SessionFormat Format, int MeanBytes)
{
    public static readonly ChurnWorkload Sessions = new("sessions", "Sessions", SessionFormat.ExpiringString, 600);

    public static readonly IReadOnlyList<ChurnWorkload> All =
    [
        Sessions,
        new("hashes", "Small hashes", SessionFormat.ExpiringHash, 150),
        new("cache", "Cache", SessionFormat.CachedString, 600),
    ];

    /// <summary>Whether the server runs with a memory limit and <c>allkeys-lru</c>.</summary>
    public bool Evicts => Format == SessionFormat.CachedString;

    /// <summary>The mean length of a key and its value.</summary>
    public int PayloadBytes => SessionWire.KeyBytes + MeanBytes;
}
