namespace AkkaKv.Simulation.Model;

/// <content>Writes, replication, commit (R4, R5), and reads through the leader (R8).</content>
internal sealed partial class Protocol
{
    private bool Write(ModelState state, int epoch)
    {
        var ordinal = _bounds.Owners[epoch - 1];
        ref var leader = ref state.Leader(epoch);
        ref var own = ref state.Replica(ordinal);
        if (leader.Phase != ModelLeaderPhase.Leading || own.Promised != epoch || state.Run.Writes == _bounds.Writes) return false;
        state.Run.Writes++;
        leader.Log = PackedLog.Append(leader.Log, epoch);
        AcceptEntries(state, epoch, ordinal, PackedLog.Length(leader.Log));
        return true;
    }

    /// <summary>
    /// R4. The real leader may need several rounds to find the common prefix. The model sends the log from its start in one.
    /// </summary>
    private bool Replicate(ModelState state, int epoch, int ordinal, int upTo)
    {
        ref var leader = ref state.Leader(epoch);
        ref var replica = ref state.Replica(ordinal);
        if (replica.IsUninitialized || replica.Promised != epoch || PackedLog.Length(leader.Log) < upTo) return false;
        if (leader.Phase is not (ModelLeaderPhase.Leading or ModelLeaderPhase.Dead) || upTo <= replica.Verified) return false;
        AcceptEntries(state, epoch, ordinal, upTo);
        return true;
    }

    private void AcceptEntries(ModelState state, int epoch, int ordinal, int upTo)
    {
        ref var replica = ref state.Replica(ordinal);
        ref var peer = ref state.Peer(epoch, ordinal);
        var sent = PackedLog.Prefix(state.Leader(epoch).Log, upTo);

        // Only a conflict truncates: a late, shorter message leaves later entries in place.
        if (PackedLog.Common(replica.Log, sent) < upTo) replica.Log = sent;
        replica.Verified = (byte)Math.Max(replica.Verified, upTo);
        if (_bounds.CountReceived)
        {
            peer.ReceivedReported = Math.Max(peer.ReceivedReported, (byte)upTo);
            if (!peer.IsStale) peer.Received = Math.Max(peer.Received, (byte)upTo);
        }

        if (!_bounds.SyncsLate) replica.DurableLog = replica.Log;
        if (!_bounds.CountReceived || replica.DurableLog == replica.Log) peer.Match = Math.Max(peer.Match, (byte)upTo);
    }

    private bool Sync(ModelState state, int ordinal)
    {
        ref var replica = ref state.Replica(ordinal);
        if (replica.DurableLog == replica.Log) return false;
        replica.DurableLog = replica.Log;
        if (replica.Promised == 0) return true;
        ref var peer = ref state.Peer(replica.Promised, ordinal);
        peer.Match = Math.Max(peer.Match, replica.Verified);
        return true;
    }

    /// <summary>Option R: the first report of a new incarnation replaces what the leader believed about the previous one.</summary>
    private bool Received(ModelState state, int epoch, int ordinal)
    {
        ref var peer = ref state.Peer(epoch, ordinal);
        if (!peer.IsStale || peer.ReceivedReported == 0 || state.Leader(epoch).Phase != ModelLeaderPhase.Leading) return false;
        peer.IsStale = false;
        peer.Received = peer.ReceivedReported;
        return true;
    }

    /// <summary>R5.</summary>
    private bool Commit(ModelState state, int epoch, int index)
    {
        ref var leader = ref state.Leader(epoch);
        if (leader.Phase != ModelLeaderPhase.Leading || index <= leader.Commit || 0 < leader.NotBefore) return false;
        if (ByMajority(state, epoch) < index) return false;
        if (PackedLog.EpochAt(leader.Log, index) != epoch && _mutant != ModelMutant.CommitOldEpoch) return false;
        for (var replica = 0; replica < _bounds.Replicas && _mutant != ModelMutant.IgnoreHolders; replica++)
        {
            ref var peer = ref state.Peer(epoch, replica);
            if (0 < peer.Until && HeldIndex(peer) < index) return false;
        }

        leader.Commit = (byte)index;
        ref var run = ref state.Run;
        run.ChosenBy = Math.Max(run.ChosenBy, (byte)epoch);
        if (PackedLog.Length(run.Chosen) < index && PackedLog.Common(run.Chosen, leader.Log) == PackedLog.Length(run.Chosen))
            run.Chosen = PackedLog.Prefix(leader.Log, index);
        return true;
    }

    /// <summary>
    /// Returns how far a replica may apply its log once the leader's latest commit index arrives. Earlier ones are not higher.
    /// </summary>
    private int ApplicableIndex(ModelState state, int ordinal)
    {
        ref var replica = ref state.Replica(ordinal);
        if (replica.IsUninitialized || replica.Promised == 0) return 0;
        ref var leader = ref state.Leader(replica.Promised);
        int commit = leader.Commit;
        if (_mutant == ModelMutant.ExposeEarly && leader.Phase == ModelLeaderPhase.Leading)
            commit = Math.Max(commit, ByMajority(state, replica.Promised));
        return Math.Min(commit, _mutant == ModelMutant.CommitUnverified ? PackedLog.Length(replica.Log) : replica.Verified);
    }

    private int HeldIndex(in PeerBlock peer) => _bounds.CountReceived ? Math.Max(peer.Received, peer.Match) : peer.Match;

    /// <summary>The last entry that a majority has on disk.</summary>
    private int ByMajority(ModelState state, int epoch)
    {
        Span<byte> matches = stackalloc byte[_bounds.Replicas];
        for (var replica = 0; replica < matches.Length; replica++) matches[replica] = state.Peer(epoch, replica).Match;
        return ByMajority(matches);
    }

    /// <summary>
    /// R8: a read arrives at the leader. Only a read that would miss a visible write is tracked, because no other can be stale.
    /// </summary>
    private bool Read(ModelState state, int epoch)
    {
        ref var run = ref state.Run;
        ref var leader = ref state.Leader(epoch);
        if (leader.Phase != ModelLeaderPhase.Leading || run.Reads == _bounds.Reads || run.ReadEpoch != 0) return false;
        if (!IsBarrierCommitted(leader, epoch) && _mutant != ModelMutant.ReadBeforeBarrier) return false;
        if (PackedLog.LastWrite(run.Chosen, PackedLog.LengthMax) <= leader.Commit) return false;
        run.Reads++;
        run.ReadEpoch = (byte)epoch;
        run.ReadSequence = leader.Sequence;
        return true;
    }

    /// <summary>Returns whether a majority has confirmed the read in flight, whose value was overwritten before the read began.</summary>
    private bool IsStaleReadConfirmed(ModelState state)
    {
        ref var run = ref state.Run;
        if (run.ReadEpoch == 0) return false;
        var needed = _mutant == ModelMutant.ReadByOldAcks ? Math.Max((byte)1, run.ReadSequence) : run.ReadSequence + 1;
        return needed <= AckedByMajority(state, run.ReadEpoch);
    }

    private int AckedByMajority(ModelState state, int epoch)
    {
        Span<byte> sequences = stackalloc byte[_bounds.Replicas];
        for (var replica = 0; replica < sequences.Length; replica++) sequences[replica] = state.Peer(epoch, replica).AckSequence;
        return ByMajority(sequences);
    }
}
