namespace AkkaKv.Simulation.Model;

/// <content>Heartbeats, leases (R6), their revocation (R10), and the clock.</content>
internal sealed partial class Protocol
{
    /// <summary>Whether the mutant can anchor a heartbeat twice, so that the grant for an old heartbeat can become valid again.</summary>
    private bool AnchorsRepeat =>
        _mutant is ModelMutant.LeaseFromGrant or ModelMutant.GrantForAnyIncarnation or ModelMutant.RepeatMovesAnchor
            or ModelMutant.RevokeForgetsSeen;

    /// <summary>Advances every clock by one tick. Any number of ticks may pass between two other steps.</summary>
    private bool Tick(ModelState state)
    {
        for (var ordinal = 0; ordinal < _bounds.Replicas; ordinal++) Age(state, ordinal);
        for (var epoch = 1; epoch <= _bounds.Epochs; epoch++)
        {
            ref var leader = ref state.Leader(epoch);
            if (leader.NotBefore > 0) leader.NotBefore--;
            for (var ordinal = 0; ordinal < _bounds.Replicas; ordinal++)
            {
                ref var peer = ref state.Peer(epoch, ordinal);
                if (leader.Phase == ModelLeaderPhase.Preparing && peer.HasPromised && peer.PromiseAge < _bounds.Lease) peer.PromiseAge++;
                if (peer.Until > 0) peer.Until--;
            }
        }

        return true;
    }

    private void Age(ModelState state, int ordinal)
    {
        ref var replica = ref state.Replica(ordinal);
        if (replica.HeartbeatAge < _bounds.Lease) replica.HeartbeatAge++;
        if (replica.LeaseEpoch != 0 && ++replica.LeaseAge >= _bounds.Lease) replica.LeaseEpoch = replica.LeaseAge = 0;
        if (replica.Anchors == 0) return;
        for (var sequence = 1; sequence < 8; sequence++)
        {
            var anchor = replica.Anchor(sequence);
            if (anchor is 0 or ReplicaBlock.OldAnchor) continue;
            replica.SetAnchor(sequence, anchor < _bounds.Lease ? anchor + 1 : ReplicaBlock.OldAnchor);
        }
    }

    private bool SendHeartbeat(ModelState state, int epoch)
    {
        ref var leader = ref state.Leader(epoch);
        if (leader.Phase != ModelLeaderPhase.Leading || leader.Sequence == _bounds.Heartbeats[epoch - 1]) return false;
        leader.Sequence++;
        return true;
    }

    /// <summary>A replica receives a heartbeat for the first time. A duplicate is only acknowledged again, which changes nothing.</summary>
    private bool Heartbeat(ModelState state, int epoch, int ordinal, int sequence)
    {
        ref var leader = ref state.Leader(epoch);
        ref var replica = ref state.Replica(ordinal);
        if (leader.Sequence < sequence || replica.IsUninitialized || replica.Promised != epoch) return false;
        if (replica.Anchor(sequence) != 0 && _mutant != ModelMutant.RepeatMovesAnchor) return false;
        replica.SetAnchor(sequence, 1);
        replica.HeartbeatAge = 0;
        if (leader.Phase != ModelLeaderPhase.Leading) return true;
        ref var peer = ref state.Peer(epoch, ordinal);
        peer.AckSequence = Math.Max(peer.AckSequence, (byte)sequence);
        peer.AddCandidate(sequence, leader.Sequence);
        return true;
    }

    /// <summary>
    /// The second half of R6. A candidate whose anchor is too old is discarded. A suspended replica retains its candidates in the model,
    /// because the acknowledgements could also arrive after it is readmitted. Candidates from before the revoke have lost their anchors.
    /// </summary>
    private bool Grant(ModelState state, int epoch, int ordinal, int sequence)
    {
        ref var leader = ref state.Leader(epoch);
        ref var replica = ref state.Replica(ordinal);
        ref var peer = ref state.Peer(epoch, ordinal);
        if (leader.Phase != ModelLeaderPhase.Leading || !peer.IsCandidate(sequence) || peer.IsSuspended) return false;
        if (!IsBarrierCommitted(leader, epoch) || !HasEvidence(state, epoch, sequence, peer.SentBeforeOf(sequence))) return false;

        // The acknowledgement that created the candidate reported the incarnation and its last entry.
        var held = peer.IsStale ? peer.ReceivedReported : peer.Received;
        if (Math.Max(held, peer.Match) < leader.Commit && _mutant != ModelMutant.GrantWithoutCatchUp) return false;
        var anchor = replica.Anchor(sequence);
        if (replica.Promised != epoch || anchor is 0 or ReplicaBlock.OldAnchor) return false;

        var until = _bounds.Lease - (anchor - 1) - (_mutant == ModelMutant.DropHolderEarly ? 1 : 0);
        peer.Until = (byte)Math.Max(peer.Until, until);
        peer.Received = held;
        peer.IsStale = false;
        peer.Grants |= (byte)(1 << sequence);
        peer.DropCandidate(sequence);
        return true;
    }

    private bool HasEvidence(ModelState state, int epoch, int sequence, int sentBefore) => _mutant switch
    {
        ModelMutant.GrantWithoutEvidence => true,
        ModelMutant.OldEvidence => AckedByMajority(state, epoch) >= sequence,
        _ => AckedByMajority(state, epoch) > sentBefore,
    };

    private bool Lease(ModelState state, int epoch, int ordinal, int sequence)
    {
        ref var replica = ref state.Replica(ordinal);
        if (replica.IsUninitialized || replica.Promised != epoch || !state.Peer(epoch, ordinal).IsGranted(sequence)) return false;
        var anchor = replica.Anchor(sequence);
        if (anchor == 0) return false;
        if (anchor == ReplicaBlock.OldAnchor && _mutant != ModelMutant.LeaseFromGrant) return false;
        var age = _mutant == ModelMutant.LeaseFromGrant ? 0 : anchor - 1;
        if (replica.LeaseEpoch != 0 && replica.LeaseAge <= age) return false;
        replica.LeaseEpoch = (byte)epoch;
        replica.LeaseAge = (byte)age;
        return true;
    }

    private bool Revoke(ModelState state, int epoch, int ordinal)
    {
        ref var peer = ref state.Peer(epoch, ordinal);
        if (state.Leader(epoch).Phase != ModelLeaderPhase.Leading || peer.Revoke != RevokePhase.None) return false;
        if (state.Run.Revokes == _bounds.Revokes) return false;
        state.Run.Revokes++;
        peer.Revoke = RevokePhase.Sent;
        return true;
    }

    private bool Revoked(ModelState state, int epoch, int ordinal)
    {
        ref var replica = ref state.Replica(ordinal);
        ref var peer = ref state.Peer(epoch, ordinal);
        if (replica.IsUninitialized || replica.Promised != epoch || peer.Revoke == RevokePhase.None) return false;
        if (peer.Revoke != RevokePhase.Sent && replica.Anchors == 0) return false;
        if (peer.Revoke == RevokePhase.Sent) peer.Revoke = RevokePhase.Answered;
        replica.LeaseEpoch = replica.LeaseAge = 0;
        if (_mutant == ModelMutant.RevokeKeepsAnchors) return true;
        for (var sequence = 1; sequence < 8; sequence++)
        {
            if (replica.Anchor(sequence) != 0)
                replica.SetAnchor(sequence, _mutant == ModelMutant.RevokeForgetsSeen ? 0 : ReplicaBlock.OldAnchor);
        }

        return true;
    }

    private bool RevokeAnswer(ModelState state, int epoch, int ordinal)
    {
        ref var peer = ref state.Peer(epoch, ordinal);
        var again = _mutant == ModelMutant.StaleRevoked && peer.Revoke == RevokePhase.Readmitted;
        if (state.Leader(epoch).Phase != ModelLeaderPhase.Leading || (peer.Revoke != RevokePhase.Answered && !again)) return false;
        if (!again) peer.Revoke = RevokePhase.Settled;
        peer.Until = 0;
        return true;
    }

    private bool Readmit(ModelState state, int epoch, int ordinal)
    {
        ref var peer = ref state.Peer(epoch, ordinal);
        if (state.Leader(epoch).Phase != ModelLeaderPhase.Leading || !peer.IsSuspended) return false;
        // Ensures that a reply exists to duplicate.
        if (_mutant == ModelMutant.StaleRevoked && peer.Revoke != RevokePhase.Settled) return false;
        peer.Revoke = RevokePhase.Readmitted;
        return true;
    }
}
