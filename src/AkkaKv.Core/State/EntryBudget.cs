namespace AkkaKv.Core.State;

/// <summary>
/// R18: how much the commands of one entry may make. When it is used up the rest is not executed, on any replica, and whoever submitted it
/// does so again: an entry takes bounded time and memory, whatever it asks for. Part of what the log means: the same on all replicas.
/// </summary>
/// <param name="WorkBytes">
/// In values, results, and what was only looked at (<see cref="Limits.ElementWorkBytes"/>) together. The first command of an entry is
/// always executed.
/// </param>
/// <param name="SessionResultBytes">
/// In results of a session that its server may ask for again. The first of a session that has none is always executed.
/// </param>
public sealed record EntryBudget(long WorkBytes, long SessionResultBytes)
{
    /// <summary>How much a transaction or a script may make, which cannot be cut in two.</summary>
    public long AtomicWorkBytes { get; init; } = Limits.TransactionWorkBytesMax;

    /// <summary>That of the product.</summary>
    public static EntryBudget Default { get; } = new(Limits.EntryWorkBytesMax, Limits.SessionResultBytesMax);

    /// <summary>
    /// That of <see cref="EntryKind.UnboundedRequests"/>: who asked for more brought servers down, and was never answered.
    /// </summary>
    internal static EntryBudget Legacy { get; } = new(64L * Limits.EntryWorkBytesMax, long.MaxValue);
}
