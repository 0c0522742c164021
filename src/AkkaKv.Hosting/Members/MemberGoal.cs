using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Members;

namespace AkkaKv.Hosting;

/// <summary>
/// The result that an administrator wants: a server in the cluster, a server out of it, or both. It is compared with each listing anew, so
/// it does not matter how much of it an earlier attempt has achieved. Pure.
/// </summary>
internal sealed class MemberGoal
{
    private readonly int? _old;
    private readonly ServerEndpoint? _new;

    /// <summary>Whether the new server is to vote; null if it takes the role of the old one.</summary>
    private readonly bool? _isVoter;

    private MemberGoal(int? old, ServerEndpoint? server, bool? isVoter) => (_old, _new, _isVoter) = (old, server, isVoter);

    private bool IsAddressChange => _old == _new?.Id;

    public static MemberGoal Add(ServerEndpoint server, bool isReadReplica) => new(null, server, !isReadReplica);

    public static MemberGoal Remove(int id) => new(id, null, null);

    public static MemberGoal Replace(int id, ServerEndpoint server) => new(id, server, null);

    /// <summary>Returns the members to request; null if the roster already leads to the goal, or if there is a problem.</summary>
    /// <param name="listing">The current roster.</param>
    /// <param name="problem">Why the goal contradicts the roster.</param>
    public ImmutableArray<DesiredMember>? Plan(MemberListing listing, out string? problem)
    {
        var target = listing.Target;
        var desired = target.RemoveAll(member => member.Id == _old || member.Id == _new?.Id);
        problem = _old is { } id && listing.Find(id) is null && listing.Former?.Contains(id) == false
            ? $"server {id} is not a member, and not one of those that were removed last. The members are "
                + string.Join(", ", listing.Members.Select(static member => member.Id))
            : null;
        if (_new is not null && problem is null)
        {
            var (old, existing) = (Staying(_old), Staying(_new.Id));

            // A server that has joined adds the ports of its own configuration.
            var isListed = !IsAddressChange && existing is not null && RosterAddress.Includes(existing.ToEndpoint(), _new);
            var address = isListed ? existing!.Address : RosterAddress.Format(_new);
            if (_old is not null && (old ?? existing) is null)
                problem = $"server {_old} is not a member";
            else if (IsAddressChange && old is { Role: RosterRole.Leaving })
                problem = $"server {_old} is being removed";
            else if (!IsAddressChange && existing is not null && existing.Address != address)
                problem = $"server {_new.Id} is a member at another address ({existing.Address}); to move it, replace it with itself";

            // An old server that is leaving but not yet dismissed is a voter.
            var isVoter = _isVoter ?? (old is { WillVote: true } || (existing?.WillVote ?? old is { Role: RosterRole.Leaving }));
            desired = desired.Add(new DesiredMember(_new.Id, address, isVoter));
        }

        return problem is not null || target.ToHashSet().SetEquals(desired) ? null : desired;

        ListedMember? Staying(int? id) => listing.Members.FirstOrDefault(member => member.Id == id && !member.IsDismissed);
    }

    /// <summary>Returns true if a roster that leads to the goal has reached it.</summary>
    /// <param name="listing">The current roster.</param>
    /// <param name="onlyServer">See <see cref="IMemberChannel.OnlyServer"/>. That server cannot observe the end of its own removal.</param>
    public bool IsReached(MemberListing listing, int? onlyServer)
    {
        if (IsAddressChange)
            return true;
        if (listing.Members.FirstOrDefault(member => member.Id == _old) is { } old)
            return old.IsDismissed && old.Id == onlyServer;
        return _new is null || listing.Find(_new.Id) switch
        {
            { WillVote: true } voter => voter.Votes && !listing.IsJoint,
            var replica => replica is { Votes: false, Condition: PeerCondition.Healthy },
        };
    }
}
