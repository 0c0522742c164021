using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Akka.Remote;
using AkkaKv.Core;

namespace AkkaKv.Actors;

/// <summary>
/// Brings a server into the cluster, keeps it from staying in a wrong one, and lets it go. Akka's own way in, seed nodes, waits for
/// seconds, and for ever when the first of them is gone.
/// <para>
/// A member speaks to whom it misses. Who is missed by a larger cluster than its own was cut off or frozen while the others went on
/// without it: it leaves at once and joins them.
/// </para>
/// </summary>
public sealed class MembershipActor : ReceiveActor, IWithTimers
{
    /// <summary>The name of this actor on every server.</summary>
    public const string Name = "membership";

    private static readonly TimeSpan SearchInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MissInterval = TimeSpan.FromSeconds(1);

    /// <summary>A member lets a server in when that one's last process is out, and does not say so.</summary>
    private static readonly TimeSpan AskAgain = TimeSpan.FromMilliseconds(200);

    /// <summary>The leader's singleton manager makes ready first; told to stop at the same time, it would not answer.</summary>
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(50);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly CoordinatedShutdown _shutdown = CoordinatedShutdown.Get(Context.System);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ImmutableArray<Address> _servers;
    private readonly ImmutableArray<IActorRef> _peers;
    private readonly ReplicaId _self;
    private readonly IClock _clock;
    private readonly Gathering _gathering;
    private Instant _asked;
    private bool _hasJoined;

    /// <summary>Made by <see cref="Props"/>; public because the engine makes actors by public constructors only.</summary>
    public MembershipActor(ImmutableArray<Address> servers, ReplicaId self, IClock clock)
    {
        (_servers, _self, _clock) = (servers, self, clock);
        _gathering = new Gathering(self, servers.Length);
        var provider = ((ExtendedActorSystem)Context.System).Provider;
        _peers = [.. servers.Select(server => provider.ResolveActorRef(new RootActorPath(server) / "user" / Name))];

        Receive<byte[]>(bytes =>
        {
            if (!IsStopping && Presence.FromBytes(bytes, servers.Length) is { } said && said.From != self)
                OnHeard(said);
        });
        Receive<Tick>(_ => OnTick());
        Receive<LookAround>(_ => GoIfNobodyStays());
        Receive<ClusterEvent.IMemberEvent>(changed => OnChanged(changed.Member));
        Receive<ClusterEvent.ReachabilityEvent>(changed => OnChanged(changed.Member));
        Receive<ThisActorSystemQuarantinedEvent>(_ => GoAndReturn());
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Then it is nobody to join any more.</summary>
    private bool IsStopping => _shutdown.ShutdownReason is not null;

    /// <summary>How many members this server can reach, itself included; 0 while it is none.</summary>
    private byte Members => _hasJoined ? (byte)Math.Max(1, _cluster.State.Members.Count - _cluster.State.Unreachable.Count) : (byte)0;

    /// <summary>The recipe of this actor.</summary>
    /// <param name="servers">The cluster addresses of all servers, in the order of slots.</param>
    /// <param name="self">Which of them this is.</param>
    /// <param name="clock">This machine's.</param>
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

        var missing = Missing().ToList();
        foreach (var slot in missing)
            SpeakTo(slot);
        if (missing.Count > 0)
            After(_hasJoined ? MissInterval : SearchInterval, Tick.Instance);
    }

    private IEnumerable<int> Missing()
    {
        var members = _hasJoined ? _cluster.State.Members.Select(member => member.Address).ToHashSet() : [];
        return Enumerable.Range(0, _servers.Length).Where(slot => slot != _self.Slot && !members.Contains(_servers[slot]));
    }

    private void OnHeard(Presence said)
    {
        var isNews = _gathering.Hear(said, _clock.Now);
        if (!_hasJoined)
        {
            if (isNews)
                SpeakTo(said.From.Slot);
            Join();
        }
        else if (said.Members == 0)
        {
            SpeakTo(said.From.Slot);
        }
        else if (said.Members > Members || (said.Members == Members && said.From < _self))
        {
            OnMissed(said.From);
        }
        else
        {
            // Only who misses this server speaks to it. This one may well know the other as a member, and then says nothing by itself: the
            // one who let it in can have died before he told anybody else.
            SpeakTo(said.From.Slot);
        }
    }

    private void Join()
    {
        var now = _clock.Now;
        if (_gathering.Decide(now) is not { } server || now - _asked < AskAgain)
            return;

        _asked = now;
        _cluster.Join(_servers[server.Slot]);
        if (server != _self)
            return;

        _hasJoined = true;
        OnTick();
    }

    private void OnChanged(Member member)
    {
        (Context.System.Scheduler as SleepingScheduler)?.Stir();
        _hasJoined |= member.UniqueAddress.Equals(_cluster.SelfUniqueAddress);
        if (IsStopping)
            After(Moment, LookAround.Instance);
        else if (_hasJoined)
            After(MissInterval, Tick.Instance);
    }

    private void After(TimeSpan wait, object message)
    {
        if (!Timers.IsTimerActive(message))
            Timers.StartSingleTimer(message, message, wait);
    }

    private void OnMissed(ReplicaId by)
    {
        if (!_gathering.IsMissedForLong(by, _clock.Now))
            return;

        _log.Warning("The other servers are a cluster without this one; it leaves its own and joins them");
        GoAndReturn();
    }

    /// <summary>
    /// This server stops, and so do the others, or they are not heard: nobody is left to agree that it leaves, or to hand over to. It would
    /// wait for both until their time limits.
    /// </summary>
    private void GoIfNobodyStays()
    {
        var state = _cluster.State;
        var others = state.Members.Where(member => !member.Address.Equals(_cluster.SelfAddress)).ToList();
        if (others.Count > 0 && !others.Exists(other =>
            other.Status is MemberStatus.Joining or MemberStatus.Up && !state.Unreachable.Contains(other)))
        {
            _cluster.Down(_cluster.SelfAddress);
        }
    }

    /// <summary>As the others do not listen any more, it does not leave their cluster in good order.</summary>
    private void GoAndReturn()
    {
        _cluster.Down(_cluster.SelfAddress);
        _ = _shutdown.Run(CoordinatedShutdown.ClusterDowningReason.Instance);
    }

    private void SpeakTo(int slot) => _peers[slot].Tell(new Presence(_self, Members, _gathering.Founder(_clock.Now)).ToBytes(), Self);

    private sealed record Tick
    {
        public static readonly Tick Instance = new();
    }

    private sealed record LookAround
    {
        public static readonly LookAround Instance = new();
    }
}
