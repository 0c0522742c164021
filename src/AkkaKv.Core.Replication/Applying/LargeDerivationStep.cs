using AkkaKv.Core.Modules;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>A step of the derived state between two entries that is too long for the replica's thread (rule R34).</summary>
internal sealed class LargeDerivationStep(DerivedState derived, bool mayBuild) : ILargeWork
{
    /// <summary>The result of <see cref="DerivedState.Step"/>.</summary>
    public bool HasWorked { get; private set; }

    public void Execute() => HasWorked = derived.Step(mayBuild, isOffThread: true);

    /// <summary>The step has no results, and has published what became current.</summary>
    public void Complete(IResultSink sink)
    {
    }
}
