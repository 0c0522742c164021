namespace AkkaKv.Simulation.Model;

/// <content>
/// Normalization. It first ends the wait of a leader that has all promises. It then merges states that differ only in irrelevant details.
/// The representative enables the same steps, except for steps that could only delay a leader, so both states lead to the same violations.
/// </content>
internal sealed partial class Protocol
{
    public void Normalize(ModelState state)
    {
        EndWait(state);
        if (_bounds.Verbatim) return;
        for (var epoch = 1; epoch <= _bounds.Epochs; epoch++)
        {
            ref var leader = ref state.Leader(epoch);
            if (leader.Phase == ModelLeaderPhase.NotStarted) continue;
            if (leader.Phase == ModelLeaderPhase.Dead) NormalizeDeadLeader(state, epoch);
            for (var ordinal = 0; ordinal < _bounds.Replicas; ordinal++) DropObsoleteMessages(state, epoch, ordinal);
            if (leader.Phase == ModelLeaderPhase.Leading) DropOldEvidence(state, epoch);
        }

        for (var ordinal = 0; ordinal < _bounds.Replicas; ordinal++) DropHeartbeatAge(state, ordinal);

        ref var run = ref state.Run;
        if (run.ReadEpoch != 0 && state.Leader(run.ReadEpoch).Phase != ModelLeaderPhase.Leading) run.ReadEpoch = run.ReadSequence = 0;
    }

    /// <summary>Reduces a dead leader to the messages that it sent, and drops those too once no replica would accept them.</summary>
    private void NormalizeDeadLeader(ModelState state, int epoch)
    {
        var obeyed = _mutant == ModelMutant.VolatilePromise;
        for (var ordinal = 0; ordinal < _bounds.Replicas; ordinal++)
        {
            ref var replica = ref state.Replica(ordinal);
            ref var peer = ref state.Peer(epoch, ordinal);
            peer = new PeerBlock { Grants = peer.Grants };
            obeyed |= replica.Promised <= epoch;
            if (peer.Grants != 0 || replica.Promised != epoch) continue;

            // Its heartbeats can no longer lead to a lease. Receiving them late would only make a new leader wait.
            for (var sequence = 1; sequence <= _bounds.Heartbeats[epoch - 1]; sequence++)
                replica.SetAnchor(sequence, ReplicaBlock.OldAnchor);
        }

        if (!obeyed) state.Leader(epoch) = new LeaderBlock { Phase = ModelLeaderPhase.Dead };
    }

    /// <summary>R3: once all replicas have promised, every older lease is void.</summary>
    private void EndWait(ModelState state)
    {
        for (var epoch = 1; epoch <= _bounds.Epochs; epoch++)
        {
            var promises = 0;
            for (var ordinal = 0; ordinal < _bounds.Replicas; ordinal++) promises += state.Peer(epoch, ordinal).HasPromised ? 1 : 0;
            if (promises == _bounds.Replicas) state.Leader(epoch).NotBefore = 0;
        }
    }

    /// <summary>Drops grants that the replica would reject, candidates that cannot be granted, and anchors that have neither.</summary>
    private void DropObsoleteMessages(ModelState state, int epoch, int ordinal)
    {
        ref var replica = ref state.Replica(ordinal);
        ref var peer = ref state.Peer(epoch, ordinal);
        if (epoch < replica.Promised && _mutant != ModelMutant.VolatilePromise)
        {
            peer.Grants = 0;
            peer.DropCandidates();
        }

        if (replica.Promised != epoch || AnchorsRepeat) return;
        var needsEvidence = _mutant is not (ModelMutant.GrantWithoutEvidence or ModelMutant.OldEvidence);
        var sentLast = needsEvidence && state.Leader(epoch).Sequence == _bounds.Heartbeats[epoch - 1];
        for (var sequence = 1; sequence <= state.Leader(epoch).Sequence; sequence++)
        {
            var anchor = replica.Anchor(sequence);
            if (anchor == 0) continue;
            var isOld = anchor == ReplicaBlock.OldAnchor;

            // The candidate would need acknowledgements of a heartbeat that will never be sent.
            var canNeverBeGranted = sentLast && peer.SentBeforeOf(sequence) == _bounds.Heartbeats[epoch - 1];
            if (isOld || canNeverBeGranted) peer.DropCandidate(sequence);

            // The grant would not extend the current lease.
            var isCovered = replica.LeaseEpoch == epoch && replica.LeaseAge < anchor && _mutant != ModelMutant.RevokeKeepsAnchors;
            if (isOld || isCovered) peer.DropGrant(sequence);
            if (!peer.IsCandidate(sequence) && !peer.IsGranted(sequence)) replica.SetAnchor(sequence, ReplicaBlock.OldAnchor);
        }
    }

    /// <summary>
    /// Forgets acknowledgements that are not evidence for anything. An acknowledged heartbeat is evidence only for candidates and reads
    /// from before it was sent, and future ones need heartbeats that have not been sent yet.
    /// </summary>
    private void DropOldEvidence(ModelState state, int epoch)
    {
        if (_mutant is ModelMutant.GrantWithoutEvidence or ModelMutant.OldEvidence or ModelMutant.ReadByOldAcks || AnchorsRepeat) return;
        var awaited = 0;
        for (var ordinal = 0; ordinal < _bounds.Replicas; ordinal++)
        {
            ref var peer = ref state.Peer(epoch, ordinal);
            for (var sequence = 1; sequence <= _bounds.Heartbeats[epoch - 1]; sequence++)
            {
                if (peer.IsCandidate(sequence)) awaited |= 2 << peer.SentBeforeOf(sequence);
            }
        }

        ref var run = ref state.Run;
        if (run.ReadEpoch == epoch) awaited |= 2 << run.ReadSequence;
        for (var ordinal = 0; ordinal < _bounds.Replicas; ordinal++)
        {
            ref var peer = ref state.Peer(epoch, ordinal);
            while (peer.AckSequence > 0 && (awaited >> peer.AckSequence & 1) == 0) peer.AckSequence--;
            DropLateHeartbeats(state, epoch, ordinal, awaited);
        }
    }

    /// <summary>Marks an undelivered heartbeat as received if it is not evidence for anything and cannot lead to a lease.</summary>
    private void DropLateHeartbeats(ModelState state, int epoch, int ordinal, int awaited)
    {
        ref var leader = ref state.Leader(epoch);
        ref var replica = ref state.Replica(ordinal);
        if (replica.Promised != epoch || leader.Sequence < _bounds.Heartbeats[epoch - 1]) return;
        for (var sequence = 1; sequence <= leader.Sequence; sequence++)
        {
            var isEvidence = (awaited & ((2 << sequence) - 1)) > ((2 << state.Peer(epoch, ordinal).AckSequence) - 1);
            if (replica.Anchor(sequence) == 0 && !isEvidence) replica.SetAnchor(sequence, ReplicaBlock.OldAnchor);
        }
    }

    /// <summary>Resets the heartbeat age once it is irrelevant: only leaders that have not yet adopted a log use it.</summary>
    private void DropHeartbeatAge(ModelState state, int ordinal)
    {
        ref var replica = ref state.Replica(ordinal);
        for (var epoch = replica.Promised + 1; epoch <= _bounds.Epochs; epoch++)
        {
            if (state.Leader(epoch).Phase is ModelLeaderPhase.NotStarted or ModelLeaderPhase.Preparing) return;
        }

        if (_mutant != ModelMutant.VolatilePromise) replica.HeartbeatAge = (byte)_bounds.Lease;
    }
}
