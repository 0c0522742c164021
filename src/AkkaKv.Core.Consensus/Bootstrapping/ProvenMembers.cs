using System.Collections.Immutable;

namespace AkkaKv.Core.Replication;

/// <summary>
/// The members that have really run at their addresses, and so may be the subject of a proven <see cref="Claim"/> (R15). They are the
/// configured servers, and the members that a leader has reported as healthy. The address of any other member may be a typing error.
/// The host stores them, because they cannot be derived from the roster.
/// </summary>
internal sealed class ProvenMembers
{
    /// <summary>How long a server that finds no leader waits for a newer roster, which may no longer list an address.</summary>
    public static readonly TimeSpan ProofDelay = TimeSpan.FromSeconds(10);

    /// <summary>
    /// A moved member promises at its old address, and then counts as healthy for a lease. That report may be a lease old, and one more
    /// covers the messages in flight.
    /// </summary>
    private const int StaleReportLeases = 3;

    private readonly TimeSpan _staleReportTime;
    private readonly ProtocolRules _rules;
    private readonly Ready _ready;
    private ImmutableArray<RosterMember> _proven;
    private bool _isStored;
    private Roster _roster;
    private ReplicaSet _ordinals;
    private Instant _trustedFrom;
    private Instant _reportsCountFrom = Instant.Never;

    /// <param name="stored">See <see cref="RecoveredFollower.Proven"/>.</param>
    public ProvenMembers(ConsensusSettings settings, ImmutableArray<RosterMember>? stored, ProtocolRules rules, Ready ready, Instant now)
    {
        var starting = settings.Roster;
        _staleReportTime = settings.Lease * StaleReportLeases;
        _rules = rules;
        _ready = ready;
        _roster = starting;
        _trustedFrom = now + ProofDelay;
        _isStored = stored is not null && rules.RemembersProof;
        _proven = _isStored ? stored!.Value : starting.Members.RemoveAll(member => starting.RoleOf(member.Ordinal) == RosterRole.Learner);
        _ordinals = OrdinalsIn(starting);
    }

    /// <summary>The proven members of the newest roster; none while that roster may be out of date.</summary>
    public ReplicaSet Claimable { get; private set; }

    /// <summary>Takes in the roster and the leader's last report.</summary>
    /// <param name="newest">The newest roster.</param>
    /// <param name="isCurrent">Whether the barrier of an active leader has been applied, so that it has this roster.</param>
    /// <param name="peers">The leader's report.</param>
    public void Observe(Roster newest, bool isCurrent, ImmutableArray<PeerStatus> peers, Instant now)
    {
        if (!ReferenceEquals(newest, _roster))
        {
            _roster = newest;
            _ordinals = OrdinalsIn(newest);
            _reportsCountFrom = Instant.Never;
            if (now < _trustedFrom) _trustedFrom = now + ProofDelay;
        }

        if (isCurrent)
        {
            _trustedFrom = Instant.LongAgo;
            _reportsCountFrom = Instant.Min(_reportsCountFrom, now + _staleReportTime);
            if (_rules.TrustsReport(now, _reportsCountFrom)) ProveHealthy(peers);
        }

        Claimable = _rules.TrustsRoster(now, _trustedFrom) ? _ordinals : ReplicaSet.Empty;

        // The configured servers need no record.
        if (_isStored || !newest.IsLogged) return;
        _isStored = true;
        _ready.Notices.Add(new Notice.ProofChanged(_proven));
    }

    private void ProveHealthy(ImmutableArray<PeerStatus> peers)
    {
        foreach (var peer in peers)
        {
            if (peer.Condition == PeerCondition.Healthy && !_ordinals.Contains(peer.Id) && _roster.Find(peer.Id) is { } member)
                Prove(member);
        }
    }

    private void Prove(RosterMember member)
    {
        _proven = _proven.RemoveAll(known => known.Ordinal == member.Ordinal).Add(member);
        (_ordinals, _isStored) = (_ordinals.With(member.Ordinal), false);
    }

    private ReplicaSet OrdinalsIn(Roster roster) =>
        ReplicaSet.Of(roster.Members.Where(member => _proven.Contains(member)).Select(static member => member.Ordinal));
}
