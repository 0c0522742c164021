using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>All durable state from which a replica starts (rule R11). It needs the <see cref="NotableEntries"/> of its log.</summary>
internal sealed record RecoveredReplica : RecoveredFollower
{
    /// <summary>The state in the snapshot; empty if there is no snapshot.</summary>
    public required KeyValueState State { get; init; }

    /// <summary>Null if no value may ever be cold.</summary>
    public ValueStore? Values { get; init; }
}
