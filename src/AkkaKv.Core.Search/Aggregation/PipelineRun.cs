using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Expressions;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search.Aggregation;

/// <summary>What the steps of one aggregation share.</summary>
/// <param name="comparer">Hashes what clients choose. No result or charge depends on a hash.</param>
internal sealed class PipelineRun(WorkBudget budget, KeyComparer comparer, long randomSeed) : Evaluation(budget)
{
    private DeterministicRandom _random = new(randomSeed);

    /// <summary>The memory of the values that have been loaded or computed for the current document, and that no step has kept.</summary>
    private long _rowBytes;

    public KeyComparer Comparer => comparer;

    /// <summary>True if the values of a document count only until the next one, unless a step calls <see cref="KeepRow"/>.</summary>
    public bool ReleasesRows { get; init; }

    /// <summary>The number of documents, or of the latest groups, without those that a FILTER has removed.</summary>
    public long Total { get; set; }

    public long RandomBelow(long bound) => _random.NextBelow(bound);

    /// <summary>Evaluates an expression, whose memory belongs to the current row.</summary>
    public Value Evaluate(Expression expression, Value[] row)
    {
        var before = Budget.MemoryBytes;
        var value = expression.Evaluate(row, this);
        AddToRow(Budget.MemoryBytes - before);
        return value;
    }

    public void AddToRow(long bytes) => _rowBytes += bytes;

    /// <summary>Must be called by whatever refers to a value of the current row after the next one has been taken.</summary>
    public void KeepRow() => _rowBytes = 0;

    /// <summary>Ends the row of a document, which has passed all steps that it can reach.</summary>
    public void EndRow()
    {
        if (ReleasesRows) Budget.Release(_rowBytes);
        _rowBytes = 0;
    }
}
