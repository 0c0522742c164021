using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace AkkaKv.Actors;

/// <summary>
/// Tells this server's <see cref="LeaderActor"/> how many servers are older members of the Akka.NET cluster. The singleton moves to the
/// oldest member, so a standby that takes over in this order usually keeps the leadership (rule R29).
/// </summary>
/// <param name="leader">This server's <see cref="LeaderActor"/>.</param>
/// <param name="role">The cluster role of the members that host a server.</param>
/// <param name="servers">The number of servers at the start.</param>
internal sealed class SeniorityActor(IActorRef leader, string role, int servers) : UntypedActor
{
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly Dictionary<UniqueAddress, Member> _members = [];

    public static Props Props(IActorRef leader, string role, int servers) =>
        Akka.Actor.Props.Create(() => new SeniorityActor(leader, role, servers));

    /// <inheritdoc/>
    protected override void PreStart() =>
        _cluster.Subscribe(Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent));

    /// <inheritdoc/>
    protected override void PostStop() => _cluster.Unsubscribe(Self);

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        if (message is not ClusterEvent.IMemberEvent { Member: var member } || !member.HasRole(role))
            return;

        var countBefore = _members.Count;
        if (member.Status == MemberStatus.Up)
            _members[member.UniqueAddress] = member;
        else
            _members.Remove(member.UniqueAddress);
        if (_members.Count != countBefore)
            Context.GetLogger().Info("Servers that are up in the Akka.NET cluster: {0}", _members.Count);
        var rank = _members.TryGetValue(_cluster.SelfUniqueAddress, out var self)
            ? _members.Values.Count(other => other.IsOlderThan(self))
            : servers;
        leader.Tell(new LeaderActor.RankChanged(rank));
    }
}
