using System.Collections.Immutable;

namespace AkkaKv.Core.Replication;

/// <summary>
/// R33: chooses the primary in one term. Every server accepts writes, and a client that moves loses its connection. So the primary of the
/// earlier terms stays for as long as it serves, wherever the leader is.
/// </summary>
/// <param name="settings">Those of the leader. A healthy server applies nothing else during a large command.</param>
/// <param name="termStart">When the term began.</param>
internal sealed class PrimarySelector(ConsensusSettings settings, ProtocolRules rules, Ready ready, Instant termStart)
{
    /// <summary>
    /// How long the leader waits for the primary after the term began, and after a gap in its heartbeats. Healthy servers look unreachable
    /// until their first replies have arrived.
    /// </summary>
    private static readonly TimeSpan ReplyGrace = TimeSpan.FromMilliseconds(150);

    /// <summary>How long the primary may be catching up, beyond one large command. A burst of writes has that effect too.</summary>
    private static readonly TimeSpan BacklogGrace = TimeSpan.FromSeconds(2);

    private Instant _repliesDue = termStart + ReplyGrace;
    private Instant _heartbeatAt = termStart;
    private PrimaryChoice _choice = PrimaryChoice.Pending;
    private bool _isAnnounced;
    private Instant _servedAt = termStart;

    /// <summary>Records the last choice that a replica has heard. A report after the first announcement would only move clients.</summary>
    public void OnReport(PrimaryChoice reported)
    {
        if (!_isAnnounced && reported.Generation > _choice.Generation) _choice = reported;
    }

    /// <summary>
    /// Notes a round of heartbeats. After a pause of this process, or a time without a majority, the primary's silence is not its fault.
    /// </summary>
    public void OnHeartbeat(bool hasQuorum, Instant now)
    {
        if (rules.WaitsForPrimary(!hasQuorum || _heartbeatAt + settings.StallTimeout < now)) _repliesDue = now + ReplyGrace;
        _heartbeatAt = now;
    }

    /// <summary>Returns the choice to announce. A majority must have reported.</summary>
    /// <param name="peers">The diagnosis of all members.</param>
    /// <param name="roster">The roster of the term.</param>
    /// <param name="unfit">The members that are diverged, or are about to stop.</param>
    /// <param name="isCommitting">False during the takeover. No server serves writes yet, so clients gain nothing from moving.</param>
    /// <param name="now">The current time.</param>
    public PrimaryChoice Select(ImmutableArray<PeerStatus> peers, Roster roster, ReplicaSet unfit, bool isCommitting, Instant now)
    {
        _isAnnounced = true;
        var eligible = roster.Voters - unfit;
        var serving = eligible & ReplicaSet.Of(peers.Where(static peer => peer.IsServing).Select(static peer => peer.Id));
        if (_choice != PrimaryChoice.Pending && eligible.Contains(_choice.Server))
        {
            var primary = peers.First(peer => peer.Id == _choice.Server);

            // Time in which all servers are behind, as after several large commands, does not count against the primary.
            if (primary.IsServing || serving.IsEmpty) _servedAt = now;
            if (primary.IsServing || !isCommitting || now < _repliesDue) return _choice;
            if (primary.Condition == PeerCondition.CatchingUp && now < _servedAt + settings.CommandTimeMax + BacklogGrace) return _choice;
        }

        // A voter that is about to be removed is the last resort, because its clients would have to move again.
        var candidates = (serving & roster.TargetVoters).IsEmpty ? serving : serving & roster.TargetVoters;
        if (candidates.IsEmpty) return _choice;
        var next = candidates.Contains(settings.Self) ? settings.Self : peers.First(peer => candidates.Contains(peer.Id)).Id;
        _servedAt = now;
        ready.Notices.Add(new Notice.PrimaryChosen(next));
        return _choice = new PrimaryChoice(_choice.Generation + 1, next);
    }
}
