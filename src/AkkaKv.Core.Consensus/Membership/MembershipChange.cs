using System.Collections.Immutable;
using System.Text;

namespace AkkaKv.Core.Replication;

/// <summary>A server that the cluster is to have.</summary>
/// <param name="Id">The server's id. A member with this id keeps its ordinal and its storage.</param>
/// <param name="Address">See <see cref="RosterMember.Address"/>.</param>
/// <param name="IsVoter">False for a read replica.</param>
internal sealed record DesiredMember(int Id, string Address, bool IsVoter);

/// <summary>
/// A request to change the cluster's servers (M4). It names the desired result and not the steps, so it can be repeated, and it can cancel
/// or amend a change whose learners are still being filled.
/// </summary>
/// <param name="Version">The version of the roster that the requester has seen. The request has no effect on any other.</param>
/// <param name="Members">All servers that the cluster is to have.</param>
internal sealed record MembershipChange(long Version, ImmutableArray<DesiredMember> Members)
{
    /// <summary>The most voters. Every write waits for a majority of them, and for all that hold a lease.</summary>
    public const int VotersMax = 7;

    /// <summary>The most members. The other ordinals leave room for the servers that a change removes.</summary>
    public const int MembersMax = Limits.ReplicasMax / 2;

    /// <summary>The longest address. With it, a barrier still fits into the space that a full log reserves.</summary>
    public const int AddressBytesMax = 700;

    /// <summary>Returns why no cluster can have these members; null if one can.</summary>
    public string? FindInvalidList()
    {
        var voters = Members.Count(static desired => desired.IsVoter);
        if (voters is 0 or > VotersMax) return $"a cluster needs 1 to {VotersMax} voters, but the change leaves {voters}";
        if (Members.Length > MembersMax) return $"a cluster has at most {MembersMax} servers, but the change leaves {Members.Length}";
        foreach (var desired in Members)
        {
            if (desired.Id is < 1 or > byte.MaxValue) return $"server id {desired.Id} is not between 1 and {byte.MaxValue}";
            if (Members.Count(other => other.Id == desired.Id) > 1) return $"server {desired.Id} is listed twice";
            if (Encoding.UTF8.GetByteCount(desired.Address) > AddressBytesMax)
                return $"the address of server {desired.Id} is longer than {AddressBytesMax} bytes";
        }

        return null;
    }

    /// <summary>Returns why the change cannot be made now; null if it can.</summary>
    /// <param name="roster">The committed roster.</param>
    /// <param name="working">The members that respond and whose disks work.</param>
    /// <param name="ordinals">See <see cref="ConsensusSettings.Ordinals"/>.</param>
    public string? FindProblem(Roster roster, ReplicaSet working, int ordinals = Limits.ReplicasMax)
    {
        var voters = Members.Where(static desired => desired.IsVoter).ToList();
        if (FindInvalidList() is { } invalid) return invalid;
        if (Version != roster.Version) return $"the roster has changed: its version is {roster.Version}, not {Version}";
        if (roster.IsJoint || !roster.Dismissed.IsEmpty) return "the previous change is not complete yet";

        // A server that does not vote yet counts as working, because the voters change only once it does.
        var sick = roster.Members.Where(member => (roster.Voters - working).Contains(member.Ordinal))
            .Select(static member => member.Id).Intersect(voters.Select(static desired => desired.Id)).ToList();
        if (voters.Count - sick.Count < Quorum.Size(voters.Count))
            return $"the change would leave no working majority: of {voters.Count} voters, these do not work: {string.Join(", ", sick)}";

        var added = Members.Count(desired => !roster.Members.Any(member => member.Id == desired.Id));
        var total = roster.Members.Length + added;
        return total > ordinals ? $"a change involves at most {ordinals} old and new servers, not {total}; remove servers first" : null;
    }

    /// <summary>Returns the first roster of a change that has no problem. Its voters are unchanged.</summary>
    public Roster Begin(Roster roster, int ordinals = Limits.ReplicasMax)
    {
        var (members, last) = (roster.Members.ToList(), roster.LastOrdinal);
        var (staying, voters) = (ReplicaSet.Empty, ReplicaSet.Empty);
        foreach (var desired in Members)
        {
            var ordinal = members.Find(member => member.Id == desired.Id)?.Ordinal ?? (last = NextFreeOrdinal(members, last, ordinals));
            members.RemoveAll(member => member.Ordinal == ordinal);
            members.Add(new RosterMember(ordinal, desired.Id, desired.Address));
            staying = staying.With(ordinal);
            if (desired.IsVoter) voters = voters.With(ordinal);
        }

        return roster with
        {
            Version = roster.Version + 1,
            Members = [.. members.OrderBy(static member => member.Ordinal)],
            TargetVoters = voters,
            Leaving = roster.Ordinals - staying,
            Former = roster.Former.RemoveAll(former => staying.Contains(former.Ordinal)),
            LastOrdinal = last,
        };
    }

    private static ReplicaId NextFreeOrdinal(List<RosterMember> members, ReplicaId ordinal, int ordinals)
    {
        do ordinal = new ReplicaId((byte)((ordinal.Ordinal + 1) % ordinals));
        while (members.Exists(member => member.Ordinal == ordinal));
        return ordinal;
    }
}
