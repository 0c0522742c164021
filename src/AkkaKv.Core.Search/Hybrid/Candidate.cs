using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search.Hybrid;

/// <summary>A document that is among the best of its store in at least one of the two subqueries.</summary>
/// <typeparam name="TSource">What the document's row is read from.</typeparam>
/// <param name="Version">The index of its last write, in the log of its shard.</param>
internal sealed record Candidate<TSource>(ReadOnlyMemory<byte> Key, long Version, TSource Source)
{
    /// <summary>Null if the document is not among the best of SEARCH.</summary>
    public double? TextScore { get; init; }

    /// <summary>Null if the document is not among the nearest of VSIM.</summary>
    public double? Distance { get; init; }
}

/// <summary>The scores of a document in the result. That of a subquery is null if the document is outside its window.</summary>
internal readonly record struct HybridScores(double? Text, double? Vector, double Combined);

internal static class Candidate
{
    /// <summary>The memory of a candidate, with its entries in the lists and sorts of the <see cref="Fusion"/>.</summary>
    private const int Bytes = 512;

    /// <summary>The cost of those sorts, in elements.</summary>
    private const int SortCost = 256;

    /// <summary>The sort that breaks ties compares a key at most about this often.</summary>
    private const long KeyComparisons = 32;

    /// <summary>Charges for keeping and ranking a candidate. Returns false if the budget is exhausted.</summary>
    public static bool TryCharge(ReadOnlySpan<byte> key, WorkBudget budget) =>
        budget.Visit(SortCost) && budget.Compare(KeyComparisons * key.Length) && budget.Allocate(Bytes + (long)key.Length);
}
