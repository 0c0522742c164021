using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Akka.Remote;
using AkkaKv.Core;

namespace AkkaKv.Actors;

/// <summary>
/// Keeps all servers in one Akka.NET cluster, because Akka.NET never merges two. Each member sends a <see cref="Presence"/> to the servers
/// that its cluster lacks, and a member of a smaller cluster then leaves that. Servers of earlier releases use no seed nodes, and join the
/// member that replies to their own <see cref="Presence"/>.
/// </summary>
internal sealed class PresenceActor : ReceiveActor, IWithTimers
{
    /// <summary>The name of this actor on every server, in every release.</summary>
    public const string Name = "membership";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly CoordinatedShutdown _shutdown = CoordinatedShutdown.Get(Context.System);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly BootClock _clock = new();
    private readonly MembershipSetup _setup;
    private readonly ReplicaId _self;
    private readonly SplitDetector _split = new(Limits.ReplicasMax);

    /// <summary>Use <see cref="Props"/>. The constructor is public only because Akka.NET requires it.</summary>
    public PresenceActor(MembershipSetup setup)
    {
        (_setup, _self) = (setup, setup.Self);

        Receive<byte[]>(bytes =>
        {
            if (Presence.FromBytes(bytes, Limits.ReplicasMax) is { } presence && presence.From != _self)
                OnPresence(presence);
        });
        Receive<Tick>(_ => OnTick());
        Receive<ClusterEvent.IMemberEvent>(_ => ScheduleTick());
        Receive<ThisActorSystemQuarantinedEvent>(_ => DownSelf());
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>This server's presence. Null unless it is a member that stays, because no server should join any other.</summary>
    private Presence? Own => _shutdown.ShutdownReason is null && _cluster.State is { Members.Count: > 0 } state
        ? new Presence(_self, (byte)Math.Clamp(state.Members.Count - state.Unreachable.Count, 1, byte.MaxValue))
        : null;

    public static Props Props(MembershipSetup setup) => Akka.Actor.Props.Create(() => new PresenceActor(setup));

    /// <inheritdoc/>
    protected override void PreStart()
    {
        _cluster.Subscribe(Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent));
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
    }

    /// <inheritdoc/>
    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _cluster.Unsubscribe(Self);
    }

    private void ScheduleTick()
    {
        if (!Timers.IsTimerActive(Tick.Instance))
            Timers.StartSingleTimer(Tick.Instance, Tick.Instance, Interval);
    }

    private void OnTick()
    {
        if (Own is not { } own)
            return;

        var members = _cluster.State.Members.Select(member => member.Address).ToHashSet();
        foreach (var peer in _setup.OthersIn(Context.System).Where(peer => !members.Contains(peer)))
        {
            Send(own, peer);
            ScheduleTick();
        }
    }

    private void OnPresence(Presence presence)
    {
        if (Own is not { } own || _setup.Peers.Members.FirstOrDefault(server => server.Ordinal == presence.From) is not { } sender)
            return;

        if (own.Outranks(presence))
        {
            // This server may list the sender as a member, if the member that admitted it died before gossiping that. No tick would then
            // send it a Presence.
            Send(own, sender.In(Context.System.Name));
        }
        else if (_split.Confirms(presence.From, _clock.Now))
        {
            _log.Warning("The other servers have formed an Akka.NET cluster without this server");
            DownSelf();
        }
    }

    private void Send(Presence own, Address peer) =>
        ((ExtendedActorSystem)Context.System).Provider.ResolveActorRef(new RootActorPath(peer) / "user" / Name).Tell(own.ToBytes(), Self);

    /// <summary>
    /// Shuts the actor system down, so that the host can join with a new one. A graceful leave is impossible, because the other servers
    /// ignore this one.
    /// </summary>
    private void DownSelf()
    {
        _cluster.Down(_cluster.SelfAddress);
        _ = _shutdown.Run(CoordinatedShutdown.ClusterDowningReason.Instance);
    }

    private sealed record Tick
    {
        public static readonly Tick Instance = new();
    }
}
