namespace AkkaKv.Simulation.Model;

/// <content>Promises and takeovers (R1 to R3), restarts (R11), lost disks and rejoining (R12).</content>
internal sealed partial class Protocol
{
    private bool Start(ModelState state, int epoch, int admits)
    {
        var owner = _bounds.Owners[epoch - 1];
        ref var leader = ref state.Leader(epoch);
        ref var own = ref state.Replica(owner);
        if (leader.Phase != ModelLeaderPhase.NotStarted || own.IsUninitialized || epoch <= own.Promised) return false;
        if (admits != 0 && !state.Replica(admits - 1).IsUninitialized) return false;

        // A server runs one leader instance at a time.
        for (var older = 1; older <= _bounds.Epochs; older++)
        {
            if (_bounds.Owners[older - 1] == owner) EndLeader(state, older);
        }

        leader.Phase = ModelLeaderPhase.Preparing;
        leader.Admits = (byte)admits;
        return Promise(state, epoch, owner);
    }

    /// <summary>R1. A duplicate request only repeats the reply, so the model needs one promise per epoch and replica.</summary>
    private bool Promise(ModelState state, int epoch, int ordinal)
    {
        ref var leader = ref state.Leader(epoch);
        ref var replica = ref state.Replica(ordinal);
        if (leader.Phase == ModelLeaderPhase.NotStarted || replica.IsUninitialized || epoch <= replica.Promised) return false;

        if (leader.Phase is ModelLeaderPhase.Preparing or ModelLeaderPhase.Leading)
        {
            ref var peer = ref state.Peer(epoch, ordinal);
            peer.HasPromised = true;
            if (leader.Phase == ModelLeaderPhase.Preparing)
            {
                peer.PromiseLog = replica.Log;
                peer.PromiseAge = replica.HeartbeatAge;
                peer.PromisedBefore = _mutant == ModelMutant.BestByPromise ? replica.Promised : (byte)0;
            }
        }

        replica.Promised = (byte)epoch;
        replica.DurableLog = replica.Log;
        replica.Verified = 0;
        replica.Anchors = 0;
        if (_mutant != ModelMutant.LeaseSurvivesPromise) replica.LeaseEpoch = replica.LeaseAge = 0;
        return true;
    }

    /// <summary>R3. Uses the logs reported in the promises, which cannot change before the promised epoch replicates an entry.</summary>
    private bool Adopt(ModelState state, int epoch, int quorum)
    {
        ref var leader = ref state.Leader(epoch);
        ref var own = ref state.Replica(_bounds.Owners[epoch - 1]);
        if (leader.Phase != ModelLeaderPhase.Preparing || own.Promised != epoch) return false;

        // R12: a leader that readmits an uninitialized replica needs the promises of all others.
        var isAll = (quorum | (1 << leader.Admits >> 1)) == (1 << _bounds.Replicas) - 1;
        if (leader.Admits != 0 && !isAll && _mutant != ModelMutant.RejoinByMajority) return false;

        var best = (Key: -1, Log: 0u);
        var wait = 0;
        for (var replica = 0; replica < _bounds.Replicas; replica++)
        {
            if ((quorum >> replica & 1) == 0) continue;
            ref var peer = ref state.Peer(epoch, replica);
            if (!peer.HasPromised) return false;
            var key = Rank(peer);
            if (best.Key < key) best = (key, peer.PromiseLog);
            wait = Math.Max(wait, _bounds.Lease - peer.PromiseAge);
        }

        leader.Phase = ModelLeaderPhase.Leading;
        leader.Log = PackedLog.Append(best.Log, epoch);
        leader.NotBefore = (byte)(_mutant == ModelMutant.NoWait || !_bounds.HasLeases || isAll ? 0 : wait);
        own.Log = own.DurableLog = leader.Log;
        own.Verified = (byte)PackedLog.Length(leader.Log);
        ref var self = ref state.Peer(epoch, _bounds.Owners[epoch - 1]);
        self.Match = self.Received = self.ReceivedReported = own.Verified;
        for (var replica = 0; replica < _bounds.Replicas; replica++)
        {
            ref var peer = ref state.Peer(epoch, replica);
            peer.PromiseLog = 0;
            peer.PromiseAge = peer.PromisedBefore = 0;
        }

        return true;
    }

    private int Rank(in PeerBlock peer) => _mutant switch
    {
        ModelMutant.BestByPromise => (peer.PromisedBefore * 16) + PackedLog.Length(peer.PromiseLog),
        ModelMutant.BestByLength => PackedLog.Length(peer.PromiseLog),
        _ => (PackedLog.LastEpoch(peer.PromiseLog) * 16) + PackedLog.Length(peer.PromiseLog),
    };

    private bool Restart(ModelState state, int ordinal)
    {
        if (state.Run.Restarts == _bounds.Restarts) return false;
        state.Run.Restarts++;
        ref var replica = ref state.Replica(ordinal);
        replica.Log = replica.DurableLog;
        if (_mutant == ModelMutant.VolatilePromise) replica.Promised = (byte)PackedLog.LastEpoch(replica.Log);
        if (_mutant != ModelMutant.LeaseSurvivesRestart) replica.LeaseEpoch = replica.LeaseAge = 0;
        DropVolatileState(state, ordinal);
        if (_mutant == ModelMutant.RestartForgetsAcks) replica.HeartbeatAge = (byte)_bounds.Lease;
        return true;
    }

    private bool LoseDisk(ModelState state, int ordinal)
    {
        ref var replica = ref state.Replica(ordinal);
        if (state.Run.Losses == _bounds.Losses || replica.IsUninitialized) return false;
        state.Run.Losses++;
        replica.Log = replica.DurableLog = 0;
        replica.Promised = replica.LeaseEpoch = replica.LeaseAge = 0;
        replica.IsUninitialized = _mutant != ModelMutant.UninitializedVotes;
        DropVolatileState(state, ordinal);
        return true;
    }

    /// <summary>Drops the state that a crash loses, and the messages that the next incarnation would ignore.</summary>
    private void DropVolatileState(ModelState state, int ordinal)
    {
        ref var replica = ref state.Replica(ordinal);
        replica.Verified = replica.HeartbeatAge = 0;
        replica.Anchors = 0;
        for (var epoch = 1; epoch <= _bounds.Epochs; epoch++)
        {
            if (_bounds.Owners[epoch - 1] == ordinal) EndLeader(state, epoch);
            ref var peer = ref state.Peer(epoch, ordinal);
            peer.ReceivedReported = 0;
            peer.IsStale = peer.Received != 0 && _mutant != ModelMutant.StaleReceived;
            if (_mutant == ModelMutant.GrantForAnyIncarnation) continue;

            // Grants and candidates name the incarnation that received the heartbeat, so they have no effect on the new one.
            peer.Grants = 0;
            peer.DropCandidates();
        }
    }

    private static void EndLeader(ModelState state, int epoch)
    {
        ref var leader = ref state.Leader(epoch);
        if (leader.Phase is ModelLeaderPhase.NotStarted) return;
        leader.Phase = ModelLeaderPhase.Dead;
        leader.NotBefore = leader.Admits = 0;
    }

    /// <summary>
    /// R12: a leader with the promises of all other replicas sends its log to the uninitialized replica, which becomes a voter.
    /// </summary>
    private bool Seed(ModelState state, int epoch, int ordinal)
    {
        ref var leader = ref state.Leader(epoch);
        ref var replica = ref state.Replica(ordinal);
        if (leader.Phase != ModelLeaderPhase.Leading || leader.Admits != ordinal + 1) return false;
        if (!replica.IsUninitialized || !IsBarrierCommitted(leader, epoch)) return false;
        replica.IsUninitialized = false;
        replica.Promised = (byte)epoch;
        replica.Log = replica.DurableLog = leader.Log;
        replica.Verified = (byte)PackedLog.Length(leader.Log);
        ref var peer = ref state.Peer(epoch, ordinal);
        peer.Match = peer.Received = peer.ReceivedReported = replica.Verified;
        return true;
    }

    private static bool IsBarrierCommitted(in LeaderBlock leader, int epoch) => PackedLog.Barrier(leader.Log, epoch) <= leader.Commit;

    /// <summary>The greatest value that a majority has reached.</summary>
    private int ByMajority(Span<byte> values)
    {
        values.Sort();
        return values[values.Length - _bounds.Majority];
    }
}
