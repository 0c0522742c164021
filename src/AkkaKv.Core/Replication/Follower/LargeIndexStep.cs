using AkkaKv.Core.Search;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>A step of indexing between two entries that reads a document beyond the <see cref="ReadingLimit"/> (rule R34).</summary>
internal sealed class LargeIndexStep(IndexMaintainer indexes, bool mayBuild) : ILargeWork
{
    public void Execute() => indexes.Step(mayBuild, isOffThread: true);

    /// <summary>The step has no results, and has published the indexes that became current.</summary>
    public void Complete(IResultSink sink)
    {
    }
}
