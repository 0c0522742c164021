using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;

namespace AkkaKv.Actors;

/// <summary>
/// Counts the configured servers that the Akka.NET cluster considers reachable. The count only selects the error for a request that cannot
/// be served; safety does not depend on it. Also updates the view's membership flag.
/// </summary>
internal sealed class Reachability(ImmutableArray<Address> servers, Address self, ReplicaView view)
{
    private readonly HashSet<Address> _members = [];
    private readonly HashSet<Address> _unreachable = [];

    /// <summary>The number of reachable servers, including this one.</summary>
    public int Count => servers.Count(server => server.Equals(self) || (_members.Contains(server) && !_unreachable.Contains(server)));

    /// <returns>False if the message is not a cluster event.</returns>
    public bool Observe(object message)
    {
        switch (message)
        {
            case ClusterEvent.CurrentClusterState state:
                _members.UnionWith(state.Members.Select(member => member.Address));
                _unreachable.UnionWith(state.Unreachable.Select(member => member.Address));
                view.IsMember = state.Members.Any(member => member.Address.Equals(self) && member.Status == MemberStatus.Up);
                return true;
            case ClusterEvent.MemberRemoved removed:
                _members.Remove(removed.Member.Address);
                _unreachable.Remove(removed.Member.Address);
                return true;
            case ClusterEvent.IMemberEvent changed:
                _members.Add(changed.Member.Address);
                if (changed.Member.Address.Equals(self))
                    view.IsMember = changed.Member.Status == MemberStatus.Up;
                return true;
            case ClusterEvent.UnreachableMember unreachable:
                _unreachable.Add(unreachable.Member.Address);
                return true;
            case ClusterEvent.ReachableMember reachable:
                _unreachable.Remove(reachable.Member.Address);
                return true;
            default:
                return false;
        }
    }
}
