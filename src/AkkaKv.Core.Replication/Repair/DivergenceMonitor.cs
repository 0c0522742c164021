using System.Collections.Immutable;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>Connects a replica's <see cref="DivergenceDetector"/> and <see cref="StateRepair"/>, and raises the alarms (R25).</summary>
internal sealed class DivergenceMonitor(ReplicationSettings settings, Ready ready, StateRepair repair)
{
    private readonly DivergenceDetector _detector = new();

    /// <summary>The state comes from a snapshot that was sent to catch up. The source of a repair belongs to a known majority.</summary>
    private bool _isCopy;

    public StateRepair Repair => repair;

    /// <summary>The other replicas that are diverged, according to the last heartbeat.</summary>
    public ImmutableArray<ReplicaId> DivergedPeers { get; private set; } = [];

    /// <summary>See <see cref="ChecksumRound.IsDisputed"/>.</summary>
    public bool IsDisputed { get; private set; }

    /// <summary>True if the current state has been found to differ from the majority's.</summary>
    public bool HasMismatch => _detector.Mismatch is not null;

    /// <summary>Starts over with a state that was recovered, installed or loaded.</summary>
    public void OnState(KeyValueState state) => _detector.Reset(state.AppliedIndex, state.IsMetadataOnly ? null : state.Checksum);

    /// <summary>See <see cref="StateRepair.OnReplaced"/>.</summary>
    public void OnSnapshotInstalled(LogIndex index, long ticket)
    {
        _isCopy = !Repair.IsVerified;
        Repair.OnReplaced(index, ticket);
    }

    /// <summary>Records the checksum of the entry that was just applied.</summary>
    public void OnApplied(KeyValueState state) => _detector.OnApplied(state.AppliedIndex, state.Checksum);

    /// <summary>Processes the checksum round of a heartbeat.</summary>
    public void OnRound(ChecksumRound round)
    {
        if (round.Agreed is { } agreed) _detector.OnAgreed(agreed);
        var peers = round.Diverged.RemoveAll(peer => peer == settings.Self);
        foreach (var peer in peers)
        {
            if (!DivergedPeers.Contains(peer)) ready.Notices.Add(new StoreNotice.PeerDiverged(peer));
        }

        DivergedPeers = peers;

        // A new leader knows of no dispute until its first probe is over, so only an agreement ends one.
        var isDisputed = round.IsDisputed || (IsDisputed && round.Agreed is null);
        if (isDisputed != IsDisputed)
            ready.Notices.Add(isDisputed ? new StoreNotice.ChecksumsDisputed() : new StoreNotice.ChecksumsAgree());
        IsDisputed = isDisputed;
    }

    /// <summary>Returns true, once for each wrong state, when the replica must stop serving.</summary>
    /// <param name="failure">See <see cref="LogApplier.Failure"/>.</param>
    public bool TryRaiseAlarm(ColdValueException? failure)
    {
        if ((_detector.Mismatch is null && failure is null) || !Repair.OnMismatch(isDamage: !HasMismatch)) return false;
        ready.Notices.Add(
            _detector.Mismatch is { } found ? new StoreNotice.StateDiverged(found) : new StoreNotice.StateUnreadable(failure!.Message));
        return true;
    }

    /// <summary>Returns true when the replica may serve again. See <see cref="StateRepair.TryComplete"/>.</summary>
    public bool TryClearAlarm(LogIndex snapshot, long persisted)
    {
        if (!Repair.TryComplete(_detector.IsConfirmed, snapshot, persisted)) return false;
        ready.Notices.Add(new StoreNotice.StateRepaired());
        return true;
    }

    /// <summary>Returns the reply to a round; null if the leader's build sends none.</summary>
    public ChecksumReport? Report(ChecksumRound? round) => round is null
        ? null
        : new ChecksumReport(_detector.VoteOn(round.Probe), Repair.Divergence, settings.Build, _isCopy && !_detector.IsConfirmed);
}
