namespace AkkaKv.Core.State;

/// <summary>
/// Limits the work of one entry, so that applying it takes bounded time and memory (rule R18). Once the budget is exhausted, every replica
/// skips the remaining commands, and the originating server submits them again. The values are part of the replicated state machine and
/// must be the same on all replicas.
/// </summary>
/// <param name="WorkBytes">
/// The limit for written values, replies and visited elements (<see cref="Limits.ElementWorkBytes"/>) together. The first command of an
/// entry is always executed.
/// </param>
/// <param name="SessionResultBytes">
/// The limit for the results that a session retains for retries. A session that retains none always gets one command executed.
/// </param>
internal sealed record EntryBudget(long WorkBytes, long SessionResultBytes)
{
    /// <summary>The work limit for one transaction or script, which cannot be split across entries.</summary>
    public long AtomicWorkBytes { get; init; } = Limits.TransactionWorkBytesMax;

    /// <summary>The budget used in production.</summary>
    public static EntryBudget Default { get; } = new(Limits.EntryWorkBytesMax, Limits.SessionResultBytesMax);

    /// <summary>
    /// The budget for <see cref="EntryKind.UnboundedRequests"/> entries. It is large enough for any request that a server without budgets
    /// could complete.
    /// </summary>
    internal static EntryBudget Legacy { get; } = new(64L * Limits.EntryWorkBytesMax, long.MaxValue);
}
