using System.Collections.Immutable;

namespace AkkaKv.Core.Replication;

/// <summary>
/// The members that have really run at their addresses, and so may be the subject of a proven <see cref="Claim"/> (R15). They are the
/// voters at this server's start, and the members that a leader has since reported as healthy. The address of any other member is only an
/// operator's word.
/// </summary>
internal sealed class ProvenMembers
{
    private readonly RosterMember?[] _bySlot = new RosterMember?[Limits.ReplicasMax];

    public ProvenMembers(Roster starting)
    {
        foreach (var voter in starting.Voters) _bySlot[voter.Slot] = starting.Find(voter);
    }

    /// <summary>Takes in the leader's last report, and returns the proven members of the newest roster.</summary>
    public ReplicaSet Observe(RosterView rosters, ImmutableArray<PeerStatus> peers)
    {
        // A report that precedes the commit of a roster may describe a member at its previous address.
        var isReportCurrent = ReferenceEquals(rosters.Committed, rosters.Newest);
        var proven = ReplicaSet.Empty;
        foreach (var member in rosters.Newest.Members)
        {
            ref var known = ref _bySlot[member.Slot.Slot];
            if (known != member && isReportCurrent && IsHealthy(member.Slot, peers)) known = member;
            if (known == member) proven = proven.With(member.Slot);
        }

        return proven;
    }

    private static bool IsHealthy(ReplicaId slot, ImmutableArray<PeerStatus> peers) =>
        peers.Any(peer => peer.Id == slot && peer.Condition == PeerCondition.Healthy);
}
