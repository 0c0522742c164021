using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>Work on the state that the host executes off the replication thread (rule R27). No entry is applied meanwhile.</summary>
internal interface ILargeWork
{
    /// <summary>Does the work. Call it once, on any thread, and then call <see cref="Replica.OnLargeWorkExecuted"/>.</summary>
    void Execute();

    /// <summary>Makes the work visible and reports its results, on the replica's thread.</summary>
    void Complete(IResultSink sink);
}
