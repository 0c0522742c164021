using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using AkkaKv.Core;

namespace AkkaKv.Actors;

/// <summary>
/// Downs a member that has been silent for <c>down-after</c>: unreachable in Akka.NET, and heard by no server over the replication streams.
/// Only a server whose replica is ready decides, so a minority downs nobody.
/// </summary>
internal sealed class DowningActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly MembershipSetup _setup;

    /// <summary>Use <see cref="Props"/>. The constructor is public only because Akka.NET requires it.</summary>
    public DowningActor(MembershipSetup setup)
    {
        _setup = setup;

        Receive<ClusterEvent.UnreachableMember>(unreachable => Schedule(new Poll(unreachable.Member.UniqueAddress, TimeSpan.Zero)));
        Receive<ClusterEvent.ReachableMember>(reachable => Timers.Cancel(reachable.Member.UniqueAddress));
        Receive<Poll>(OnPoll);
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(MembershipSetup setup) => Akka.Actor.Props.Create(() => new DowningActor(setup));

    /// <summary>Returns whether a majority is working and none of its servers hears a member.</summary>
    /// <param name="status">The status of this server's replica.</param>
    /// <param name="ordinal">The member's ordinal; negative if it is a former server, or a node of an application without a store.</param>
    public static bool IsSilent(ReplicaStatus? status, int ordinal) =>
        status is { Ready: true }
        && (ordinal < 0 || status.Peers.Any(peer => peer.Id.Ordinal == ordinal && peer.Condition == PeerCondition.Unreachable));

    /// <inheritdoc/>
    protected override void PreStart() =>
        _cluster.Subscribe(Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents, typeof(ClusterEvent.IReachabilityEvent));

    /// <inheritdoc/>
    protected override void PostStop() => _cluster.Unsubscribe(Self);

    private void Schedule(Poll poll) => Timers.StartSingleTimer(poll.Member, poll, PollInterval);

    private void OnPoll(Poll poll)
    {
        if (!_cluster.State.Members.Any(member => member.UniqueAddress.Equals(poll.Member) && member.Status != MemberStatus.Down))
            return;

        // Polls are counted instead of reading a clock, so that a pause of this server does not count against the member.
        var address = poll.Member.Address;
        var server = FindServer(address);
        var silentFor = IsSilent(_setup.ReadStatus(), server?.Ordinal.Ordinal ?? -1) ? poll.SilentFor + PollInterval : TimeSpan.Zero;
        if (silentFor < _setup.DownAfter)
        {
            Schedule(poll with { SilentFor = silentFor });
            return;
        }

        var name = server is null ? "A member" : $"Server {server.Id}";
        _log.Warning("{0} ({1}:{2}) is removed from the cluster: it has been unreachable for too long", name, address.Host, address.Port);
        _cluster.Down(address);
    }

    /// <summary>A replacement may have the address of the server that is leaving.</summary>
    private PeerAddress? FindServer(Address address) => _setup.Peers.Members
        .Where(server => server.In(Context.System.Name).Equals(address))
        .MinBy(server => _setup.Peers.Roster.Leaving.Contains(server.Ordinal));

    private sealed record Poll(UniqueAddress Member, TimeSpan SilentFor);
}
