using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checks;

/// <summary>Checks I14 and I15, from which it follows that any leader meets every earlier majority, however the servers change.</summary>
internal sealed class RosterChecks(SimulatedCluster cluster, Roster configured)
{
    private readonly Dictionary<Epoch, Roster> _byEpoch = new() { [Epoch.None] = configured };

    /// <summary>The roster of the last visible barrier.</summary>
    public Roster Committed { get; private set; } = configured;

    public Roster Of(Epoch epoch) => _byEpoch[epoch];

    /// <summary>I14: a barrier repeats the roster of the log before it, or takes one step from a committed one.</summary>
    public void OnBarrierAppended(Entry barrier, LogPosition previous)
    {
        if (_byEpoch.ContainsKey(barrier.Epoch)) return;
        var roster = _byEpoch[barrier.Epoch] =
            (StoreRegistry.TryDecode(barrier.Payload.Span, out var registry) ? registry.Roster : null) ?? Of(Epoch.None);
        var before = Of(previous.Epoch);
        if (roster.ToString() == before.ToString()) return;
        var sharesVoters = roster.Quorum.Old == before.Quorum.Old || (before.IsJoint && roster.Quorum.Old == before.Quorum.New);
        if (roster.Version != before.Version + 1 || Committed.Version < before.Version || !sharesVoters)
            throw new SafetyViolationException($"I14: {barrier.Epoch} changes {before} to {roster}; {Committed} is committed");
    }

    public void OnBarrierCommitted(Entry barrier) => Committed = Of(barrier.Epoch);

    /// <summary>I15: a leader has the promises of a majority of the roster of the log that it adopts.</summary>
    public void OnLeading(Notice.Leading leading)
    {
        var roster = Of(leading.Adopted.Epoch);
        var promised = cluster.Servers.Where(server => leading.Epoch <= server.HighestPromise).Select(static server => server.Id);
        if (!roster.Quorum.IsMetBy(ReplicaSet.Of(promised)))
            throw new SafetyViolationException($"I15: {leading.Epoch} leads without a majority of {roster}");
    }
}
