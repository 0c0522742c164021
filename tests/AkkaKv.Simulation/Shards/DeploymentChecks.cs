using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Shards;

/// <summary>Runs the checks that span shards whenever a log or a replica changes, and at the end.</summary>
internal sealed class DeploymentChecks(SimulatedDeployment deployment)
{
    /// <summary>Raised when a step of a move is committed, with its source and its target.</summary>
    public event Action<SimulatedShard, SimulatedShard>? MoveStepped;

    public MovedKeyChecks MovedKeys { get; } = new();

    public DefinitionChecks Definitions { get; } = new();

    /// <summary>The number of moves that were aborted.</summary>
    public int Aborts { get; private set; }

    /// <summary>The number of states that replicas loaded from a snapshot with a move in progress.</summary>
    public int SnapshotsOfMoves { get; private set; }

    public void Watch(SimulatedShard shard)
    {
        ShardState? known = null;
        shard.Cluster.Checks.Reference.RequestApplied += timestamp =>
        {
            if (!ReferenceEquals(known, shard.State)) OnChanged(shard, known, timestamp);
            known = shard.State;
        };

        var states = new (KeyValueState? State, bool IsCompared)[shard.Cluster.Servers.Length];
        shard.Cluster.ReplicaStepped += server =>
        {
            if (!shard.IsLost) OwnershipChecks.CheckReads(shard, server);
            CompareLoadedState(shard, server, ref states[server.Id.Ordinal]);
        };
    }

    /// <summary>Returns what keeps the deployment from having completed its plan; null if nothing does.</summary>
    public string? FindUnsettled()
    {
        if (deployment.First.State?.Directory is not { } directory || !deployment.Administrator.IsIdle) return "a store is joining";
        if (deployment.Links.InFlight > 0) return "a call is in flight";
        foreach (var id in directory.Members)
        {
            var store = deployment.StoreOf(directory.Shards[id]);
            if (store.State is not { Listing.HasJoined: true } shard) return $"shard {id} has not joined";
            if (shard.IsMoving || store.Data!.Staging.Area is not null) return $"shard {id} has data of a move ({shard.Problem})";
            if (directory.Plan.Draining.Contains(id)) return $"shard {id} has not left";
            if (shard.Listing.Primary.Id != store.Leader?.Id.Ordinal) return $"shard {id} does not list its leader first";
            if (!Agree(shard.Directory, directory)) return $"the directories of shards 0 and {id} differ";
            if (!DefinitionChecks.HasConverged(store.Data!, deployment.First.State!)) return $"shard {id} has other definitions";
        }

        return directory.Misplaced is { IsEmpty: false } slots ? $"slots {slots} are not where the plan wants them" : null;
    }

    /// <summary>Checks the data of a deployment that has settled.</summary>
    public void CheckEnd()
    {
        foreach (var store in deployment.Stores)
        {
            if (store is { State: { } shard, IsLost: false } && store.Data!.CountIn(shard.Owned) != store.Data.Count)
                throw new SafetyViolationException($"I17: shard {shard.Id} keeps keys of slots that it does not have");
        }

        var directory = deployment.First.State!.Directory;
        deployment.Keys.Check(slot => deployment.StoreOf(directory.Shards[directory.Slots[slot].Shard]).Data!);
    }

    /// <summary>A removed shard may be shut down before its last listing has reached all others.</summary>
    private static bool Agree(ShardDirectory one, ShardDirectory other) =>
        one.Plan.Version == other.Plan.Version && one.Slots.Ranges.SequenceEqual(other.Slots.Ranges)
        && one.Members.SequenceEqual(other.Members) && one.Members.All(id => one.Shards[id].Version == other.Shards[id].Version);

    private void OnChanged(SimulatedShard shard, ShardState? before, long timestamp)
    {
        if (shard.IsLost) return;
        var after = shard.State!;
        deployment.Trace.Add(9, shard.Number, after.Revision, timestamp);
        if (before is null || !before.Directory.Slots.Ranges.SequenceEqual(after.Directory.Slots.Ranges) || before.IsPausing
            || after.Listing.IsRemoved)
        {
            var states = deployment.Stores.Where(static store => !store.IsLost).Select(static store => store.State).OfType<ShardState>();
            OwnershipChecks.CheckLogs([.. states], deployment.LacksShard);
        }

        foreach (var server in shard.Cluster.Servers) OwnershipChecks.CheckReads(shard, server);
        Definitions.OnChanged(shard.Data!, before);
        if (before is null) return;
        MovedKeys.OnChanged(shard.Data!, before, timestamp);
        if (after.Outgoing is { } outgoing && outgoing != before.Outgoing)
        {
            if (outgoing.Phase == MovePhase.Aborted) Aborts++;
            MoveStepped?.Invoke(shard, deployment.StoreOf(after.Directory.Shards[outgoing.Target]));
        }

        if (after.Incoming != before.Incoming && (after.Incoming ?? before.Incoming) is { } incoming)
            MoveStepped?.Invoke(deployment.StoreOf(after.Directory.Shards[incoming.Source]), shard);
    }

    /// <summary>Compares a state from a snapshot with the reference once it has caught up. Later entries may hide a loss.</summary>
    private void CompareLoadedState(SimulatedShard shard, SimulatedServer server, ref (KeyValueState? State, bool IsCompared) known)
    {
        if (server.Replica is not { IsExecutingLargeWork: false, State: { IsMetadataOnly: false } state }) return;
        if (known.State != state)
        {
            known = (state, state.RestoredIndex == LogIndex.Zero);
            if (!known.IsCompared && state.Shard?.IsMoving == true) SnapshotsOfMoves++;
        }

        if (known.IsCompared || state.Applied != shard.Cluster.Checks.Visible) return;
        known.IsCompared = true;
        if (ReferenceState.Difference(state, shard.Data!) is { } difference)
            throw new SafetyViolationException($"I5: {server.Id} of {shard} and the visible log disagree: {difference}");
    }
}
