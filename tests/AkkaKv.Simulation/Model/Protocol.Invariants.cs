namespace AkkaKv.Simulation.Model;

/// <content>
/// The invariants checked after every step. I1, I2 and I5 hold by construction: each epoch has one leader block, a promise only increases,
/// and the register's value is the last write of the committed log.
/// </content>
internal sealed partial class Protocol
{
    public const string StaleGet = "stale local GET";
    public const string StaleReadIndex = "stale ReadIndex";
    public const string HolderDisagrees = "lease holder's log disagrees";
    public const string Exposed = "uncommitted entry exposed";
    public const string Overwritten = "committed entry overwritten";
    public const string Missing = "committed entry missing in a later leader's log";
    public const string OldLease = "lease of an older epoch under a newer leader's commit";
    public const string LeaderBehind = "leader with a lease behind a visible entry";
    public const string LogsDiffer = "logs with a common entry differ before it";

    /// <summary>Returns the first violated invariant, preferring those that a client can observe, or null if all hold.</summary>
    public string? FindViolation(ModelState state)
    {
        if (IsStaleReadConfirmed(state)) return StaleReadIndex;
        string? found = null;
        for (var ordinal = 0; ordinal < _bounds.Replicas && found != StaleGet; ordinal++) found = LeaseViolation(state, ordinal) ?? found;
        if (found is not null) return found;
        for (var ordinal = 0; ordinal < _bounds.Replicas; ordinal++)
        {
            ref var replica = ref state.Replica(ordinal);
            if (AgreementViolation(state, replica.Log, ApplicableIndex(state, ordinal)) is { } exposed) return exposed;
        }

        for (var epoch = 1; epoch <= _bounds.Epochs; epoch++)
        {
            if (LeaderViolation(state, epoch) is { } violation) return violation;
        }

        return LogsMatch(state) ? null : LogsDiffer;
    }

    /// <summary>
    /// Checks R7 and I6. A read under a lease waits until the last write in the log is committed, so it is stale exactly if a visible write
    /// is missing from the log. The read therefore needs no step of its own. A read that does not wait returns the applied state, which may
    /// still be empty.
    /// </summary>
    private string? LeaseViolation(ModelState state, int ordinal)
    {
        ref var replica = ref state.Replica(ordinal);
        if (replica.LeaseEpoch == 0 || (replica.LeaseEpoch != replica.Promised && _mutant != ModelMutant.LeaseSurvivesPromise)) return null;
        var chosen = state.Run.Chosen;
        var answered = PackedLog.LastWrite(replica.Log, _mutant == ModelMutant.IgnorePending ? 0 : PackedLog.LengthMax);
        if (answered < PackedLog.LastWrite(chosen, PackedLog.LengthMax)) return StaleGet;
        return PackedLog.Common(replica.Log, chosen) == PackedLog.Length(chosen) ? null : HolderDisagrees;
    }

    /// <summary>Checks I7 and that committed entries are never replaced: whatever may be applied is a prefix of the chosen log.</summary>
    private static string? AgreementViolation(ModelState state, uint log, int commit)
    {
        var chosen = state.Run.Chosen;
        var agreed = Math.Min(PackedLog.Common(log, chosen), commit);
        if (agreed == commit) return null;
        return agreed == PackedLog.Length(chosen) ? Exposed : Overwritten;
    }

    private string? LeaderViolation(ModelState state, int epoch)
    {
        ref var leader = ref state.Leader(epoch);
        if (leader.Log == 0) return null;
        if (AgreementViolation(state, leader.Log, leader.Commit) is { } violation) return violation;
        ref var run = ref state.Run;

        // I4. A leader need not have the entries that a later epoch chose.
        if (run.ChosenBy < epoch && PackedLog.Common(leader.Log, run.Chosen) != PackedLog.Length(run.Chosen)) return Missing;
        if (leader.Phase != ModelLeaderPhase.Leading || !IsBarrierCommitted(leader, epoch)) return null;

        for (var ordinal = 0; ordinal < _bounds.Replicas; ordinal++)
        {
            ref var replica = ref state.Replica(ordinal);
            if (replica.LeaseEpoch != 0 && replica.LeaseEpoch < epoch) return OldLease; // I8.
        }

        ref var own = ref state.Replica(_bounds.Owners[epoch - 1]);
        var ownHolds = own.LeaseEpoch == epoch && own.Promised == epoch;
        return ownHolds && leader.Commit < PackedLog.Length(run.Chosen) ? LeaderBehind : null; // I9.
    }

    /// <summary>Checks I3 for the logs of all replicas and all leaders, whose entries may still be in flight.</summary>
    private bool LogsMatch(ModelState state)
    {
        var count = _bounds.Replicas + _bounds.Epochs;
        Span<uint> logs = stackalloc uint[count];
        for (var ordinal = 0; ordinal < _bounds.Replicas; ordinal++) logs[ordinal] = state.Replica(ordinal).Log;
        for (var epoch = 1; epoch <= _bounds.Epochs; epoch++) logs[_bounds.Replicas + epoch - 1] = state.Leader(epoch).Log;
        for (var one = 0; one < count; one++)
        {
            for (var other = one + 1; other < count; other++)
            {
                if (logs[one] != logs[other] && !PackedLog.Match(logs[one], logs[other])) return false;
            }
        }

        return true;
    }

    /// <summary>Formats a state for display, omitting leaders that have not started.</summary>
    public string Describe(ModelState state)
    {
        var text = new System.Text.StringBuilder();
        for (var ordinal = 0; ordinal < _bounds.Replicas; ordinal++)
        {
            ref var replica = ref state.Replica(ordinal);
            text.Append($"    replica {ordinal}: promised e{replica.Promised}, log {PackedLog.Describe(replica.Log)}");
            if (replica.IsUninitialized) text.Append(", uninitialized");
            if (replica.LeaseEpoch != 0) text.Append($", lease of e{replica.LeaseEpoch} aged {replica.LeaseAge} ticks");
            text.Append('\n');
        }

        for (var epoch = 1; epoch <= _bounds.Epochs; epoch++)
        {
            ref var leader = ref state.Leader(epoch);
            if (leader.Phase == ModelLeaderPhase.NotStarted) continue;
            text.Append($"    leader e{epoch} on server {_bounds.Owners[epoch - 1]}: {leader.Phase}, ");
            text.Append($"log {PackedLog.Describe(leader.Log)}, ");
            text.Append($"commit {leader.Commit}, heartbeats {leader.Sequence}, may commit in {leader.NotBefore} ticks\n");
        }

        return text.Append($"    visible entries: {PackedLog.Describe(state.Run.Chosen)}").ToString();
    }
}
