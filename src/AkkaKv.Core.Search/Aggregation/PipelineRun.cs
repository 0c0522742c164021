using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Expressions;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search.Aggregation;

/// <summary>What the steps of one aggregation share.</summary>
/// <param name="comparer">Hashes what clients choose. No result or charge depends on a hash.</param>
internal sealed class PipelineRun(WorkBudget budget, KeyComparer comparer, long randomSeed) : Evaluation(budget)
{
    private DeterministicRandom _random = new(randomSeed);

    public KeyComparer Comparer => comparer;

    /// <summary>The number of documents, or of the latest groups, without those that a FILTER has removed.</summary>
    public long Total { get; set; }

    public long RandomBelow(long bound) => _random.NextBelow(bound);
}
