using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Akka.Remote;
using AkkaKv.Core;

namespace AkkaKv.Actors;

/// <summary>
/// Joins a server to the Akka.NET cluster, resolves split clusters and speeds up shutdown. It replaces seed nodes, which take seconds to
/// bootstrap a cluster and never do so if the first seed is down.
/// <para>
/// Each member sends a <see cref="Presence"/> to the configured servers that are missing from its cluster. A server that receives these
/// from a larger cluster was removed while it was partitioned or frozen. It leaves its own cluster and joins the larger one.
/// </para>
/// </summary>
internal sealed class MembershipActor : ReceiveActor, IWithTimers
{
    /// <summary>The name of this actor on every server.</summary>
    public const string Name = "membership";

    private static readonly TimeSpan SearchInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MissingPeerInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The retry interval for joining. A join succeeds only after the server's previous incarnation is removed, and there is no
    /// notification of that.
    /// </summary>
    private static readonly TimeSpan JoinRetryInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// The delay before a stopping server downs itself. The singleton manager must process the membership change first, or it would not
    /// reply to the stop request.
    /// </summary>
    private static readonly TimeSpan SelfDownDelay = TimeSpan.FromMilliseconds(50);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly CoordinatedShutdown _shutdown = CoordinatedShutdown.Get(Context.System);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ImmutableArray<Address> _servers;
    private readonly ImmutableArray<IActorRef> _peers;
    private readonly ReplicaId _self;
    private readonly IClock _clock;
    private readonly JoinPolicy _joinPolicy;
    private Instant _lastJoinAttempt;
    private bool _hasJoined;

    /// <summary>Use <see cref="Props"/>. The constructor is public only because Akka.NET requires it.</summary>
    public MembershipActor(ImmutableArray<Address> servers, ReplicaId self, IClock clock)
    {
        (_servers, _self, _clock) = (servers, self, clock);
        _joinPolicy = new JoinPolicy(self, servers.Length);
        var provider = ((ExtendedActorSystem)Context.System).Provider;
        _peers = [.. servers.Select(server => provider.ResolveActorRef(new RootActorPath(server) / "user" / Name))];

        Receive<byte[]>(bytes =>
        {
            if (!IsStopping && Presence.FromBytes(bytes, servers.Length) is { } presence && presence.From != self)
                OnPresence(presence);
        });
        Receive<Tick>(_ => OnTick());
        Receive<CheckRemainingMembers>(_ => DownSelfIfNoMemberRemains());
        Receive<ClusterEvent.IMemberEvent>(changed => OnChanged(changed.Member));
        Receive<ClusterEvent.ReachabilityEvent>(changed => OnChanged(changed.Member));
        Receive<ThisActorSystemQuarantinedEvent>(_ => DownSelfAndRejoin());
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>A stopping server sends no <see cref="Presence"/>, so that no other server joins it.</summary>
    private bool IsStopping => _shutdown.ShutdownReason is not null;

    /// <summary>The number of reachable members, including this server; 0 before it has joined.</summary>
    private byte Members => _hasJoined ? (byte)Math.Max(1, _cluster.State.Members.Count - _cluster.State.Unreachable.Count) : (byte)0;

    /// <param name="servers">The Akka.NET addresses of all servers, in slot order.</param>
    /// <param name="self">This server's slot.</param>
    /// <param name="clock">This machine's clock.</param>
    public static Props Props(ImmutableArray<Address> servers, ReplicaId self, IClock clock) =>
        Akka.Actor.Props.Create(() => new MembershipActor(servers, self, clock));

    /// <inheritdoc/>
    protected override void PreStart()
    {
        _cluster.Subscribe(
            Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents,
            typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.IReachabilityEvent));
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
        OnTick();
    }

    /// <inheritdoc/>
    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _cluster.Unsubscribe(Self);
    }

    private void OnTick()
    {
        if (IsStopping)
            return;
        if (!_hasJoined)
            Join();

        var missing = FindMissingSlots().ToList();
        foreach (var slot in missing)
            SendPresence(slot);
        if (missing.Count > 0)
            ScheduleOnce(_hasJoined ? MissingPeerInterval : SearchInterval, Tick.Instance);
    }

    private IEnumerable<int> FindMissingSlots()
    {
        var members = _hasJoined ? _cluster.State.Members.Select(member => member.Address).ToHashSet() : [];
        return Enumerable.Range(0, _servers.Length).Where(slot => slot != _self.Slot && !members.Contains(_servers[slot]));
    }

    private void OnPresence(Presence presence)
    {
        var wasSilent = _joinPolicy.Record(presence, _clock.Now);
        if (!_hasJoined)
        {
            if (wasSilent)
                SendPresence(presence.From.Slot);
            Join();
        }
        else if (presence.Members == 0)
        {
            SendPresence(presence.From.Slot);
        }
        else if (presence.Members > Members || (presence.Members == Members && presence.From < _self))
        {
            OnLargerClusterSeen(presence.From);
        }
        else
        {
            // The sender's smaller cluster lacks this server. This server may nevertheless list the sender as a member, if the member that
            // admitted it died before gossiping that. It would then never send a Presence itself, so reply.
            SendPresence(presence.From.Slot);
        }
    }

    private void Join()
    {
        var now = _clock.Now;
        if (_joinPolicy.Decide(now) is not { } server || now - _lastJoinAttempt < JoinRetryInterval)
            return;

        _lastJoinAttempt = now;
        _cluster.Join(_servers[server.Slot]);
        if (server != _self)
            return;

        _hasJoined = true;
        OnTick();
    }

    private void OnChanged(Member member)
    {
        (Context.System.Scheduler as SleepingScheduler)?.ResumeNormalRate();
        _hasJoined |= member.UniqueAddress.Equals(_cluster.SelfUniqueAddress);
        if (IsStopping)
            ScheduleOnce(SelfDownDelay, CheckRemainingMembers.Instance);
        else if (_hasJoined)
            ScheduleOnce(MissingPeerInterval, Tick.Instance);
    }

    private void ScheduleOnce(TimeSpan wait, object message)
    {
        if (!Timers.IsTimerActive(message))
            Timers.StartSingleTimer(message, message, wait);
    }

    private void OnLargerClusterSeen(ReplicaId by)
    {
        if (!_joinPolicy.ConfirmsWrongCluster(by, _clock.Now))
            return;

        _log.Warning("The other servers have formed a cluster without this server; rejoining it");
        DownSelfAndRejoin();
    }

    /// <summary>
    /// Downs this stopping server if all other members are also stopping or unreachable. No member is left to confirm the leave or take
    /// over the singleton, so both steps would otherwise wait for their timeouts.
    /// </summary>
    private void DownSelfIfNoMemberRemains()
    {
        var state = _cluster.State;
        var others = state.Members.Where(member => !member.Address.Equals(_cluster.SelfAddress)).ToList();
        if (others.Count > 0 && !others.Exists(other =>
            other.Status is MemberStatus.Joining or MemberStatus.Up && !state.Unreachable.Contains(other)))
        {
            _cluster.Down(_cluster.SelfAddress);
        }
    }

    /// <summary>
    /// Shuts the actor system down so that the host can restart it and rejoin. A graceful leave is impossible, because the other servers
    /// ignore this incarnation.
    /// </summary>
    private void DownSelfAndRejoin()
    {
        _cluster.Down(_cluster.SelfAddress);
        _ = _shutdown.Run(CoordinatedShutdown.ClusterDowningReason.Instance);
    }

    private void SendPresence(int slot) =>
        _peers[slot].Tell(new Presence(_self, Members, _joinPolicy.VoteForFounder(_clock.Now)).ToBytes(), Self);

    private sealed record Tick
    {
        public static readonly Tick Instance = new();
    }

    private sealed record CheckRemainingMembers
    {
        public static readonly CheckRemainingMembers Instance = new();
    }
}
