namespace AkkaKv.Core.Replication;

/// <summary>
/// Decides, in one term, whether the roster is to change, and to what (M4). The progress of a change is in the roster itself, so any leader
/// continues it.
/// </summary>
internal sealed class RosterPlanner(
    ConsensusSettings settings, ProtocolRules rules, Ready ready, TermLog term, ProgressTracker replicas, HealthMonitor health)
{
    private readonly Roster _roster = replicas.Roster;
    private MembershipChange? _requested;
    private Instant? _committedAt;
    private Instant _handOverAt = Instant.LongAgo;

    public void OnRequest(MembershipChange change) => _requested = change;

    /// <summary>Returns the roster of the next epoch; null if this one is to continue.</summary>
    /// <param name="level">The feature level that the log has reached. An older build could not decode a barrier with a roster.</param>
    /// <param name="now">The current time.</param>
    public Roster? Plan(int level, Instant now)
    {
        if ((_roster.IsStable && _requested is null) || !rules.MayChangeRoster(term.IsBarrierCommitted)) return null;
        _committedAt ??= now;
        var (requested, working) = (_requested, health.Working(now));
        _requested = null;
        if (requested is not null && level >= FeatureLevel.Rosters && requested.FindProblem(_roster, working, settings.Ordinals) is null)
            return requested.Begin(_roster, settings.Ordinals);
        if (_roster.IsJoint) return LeaveJoint(working, now);
        if (!_roster.Dismissed.IsEmpty) return HaveDismissedLeft(now) ? _roster.DropDismissed() : null;
        if (_roster.IsStable) return null;

        var joint = _roster.EnterJoint();
        foreach (var learner in _roster.TargetVoters - _roster.Voters)
        {
            if (!health.KeepsUp(learner, now)) return null;
        }

        return joint.Quorum.IsMetBy(working) ? rules.AfterLearning(joint) : null;
    }

    /// <summary>
    /// M7: a leader that is not among the new voters cannot lead them, so it hands over to the working new voter with the longest log.
    /// </summary>
    private Roster? LeaveJoint(ReplicaSet working, Instant now)
    {
        if (_roster.Quorum.New.Contains(settings.Self)) return _roster.LeaveJoint();
        if (now < _handOverAt + settings.TakeoverTimeout) return null;
        var candidates = replicas.All.Where(progress => (_roster.Quorum.New & working).Contains(progress.Id));
        if (candidates.MaxBy(static progress => progress.Match) is not { } successor) return null;
        _handOverAt = now;
        ready.ToLeader(successor.Id, new Message.HandOver(term.Epoch));
        return null;
    }

    /// <summary>A dismissed server is replicated to until it has answered its clients and stopped, or has had time to.</summary>
    private bool HaveDismissedLeft(Instant now)
    {
        var dismissed = _roster.Dismissed;
        var hasWaited = _committedAt + settings.Lease <= now;
        return _committedAt + (settings.RequestTimeout * 2) <= now
            || (hasWaited && !Array.Exists(replicas.All, progress => dismissed.Contains(progress.Id) && replicas.IsAlive(progress, now)));
    }
}
