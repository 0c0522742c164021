using Akka.Actor;
using Akka.Event;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Hosting;

/// <summary>Runs the <see cref="ShardAgent"/> while this server leads a shard, and executes its effects. Otherwise it sleeps.</summary>
internal sealed class ShardAgentActor : ReceiveActor, IWithTimers
{
    /// <summary>The longest time between two steps. Changes of the listing and of the feature level send no <see cref="Wake"/>.</summary>
    private static readonly TimeSpan ListingInterval = TimeSpan.FromMilliseconds(500);

    private readonly BootClock _clock = new();
    private readonly List<ShardEffect> _effects = [];
    private readonly IReplicaView _view;
    private readonly IActorRef _replica;
    private readonly IShardLinks _links;
    private readonly Func<ShardListing?> _listing;
    private readonly UserList _users;
    private readonly bool _isClusterModeOff;
    private readonly HeapTable _heap;
    private readonly MoveLog _moves = new(Logging.GetLogger(Context.System, typeof(KeyValueStore)));
    private ShardAgent? _agent;

    /// <summary>Use <see cref="Props"/>. The constructor is public only because Akka.NET requires it.</summary>
    public ShardAgentActor(
        IReplicaView view, IActorRef replica, IShardLinks links, Func<ShardListing?> listing, UserList users, bool isClusterModeOff,
        HeapTable heap)
    {
        (_view, _replica, _links, _listing, _users, _isClusterModeOff) = (view, replica, links, listing, users, isClusterModeOff);
        _heap = heap;
        Receive<Wake>(_ => Step());
        Receive<CallEnded>(ended =>
        {
            ended.Call.Complete(ended.Reply);
            Step();
        });
        Receive<ValuesLoaded>(loaded =>
        {
            loaded.Read.Complete();
            Step();
        });
        Receive<ReadEnded>(ended =>
        {
            ended.Read.Complete(ended.HasRun);
            Step();
        });
    }

    /// <summary>An input of the agent may have changed, or its timer has expired.</summary>
    public sealed record Wake
    {
        public static readonly Wake Instance = new();
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <param name="listing">Returns <see cref="AgentInputs.Listing"/>.</param>
    /// <param name="users">See <see cref="AgentInputs.ConfiguredUsers"/>.</param>
    /// <param name="isClusterModeOff">See <see cref="AgentInputs.IsClusterModeOff"/>.</param>
    public static Props Props(
        IReplicaView view, IActorRef replica, IShardLinks links, Func<ShardListing?> listing, UserList users, bool isClusterModeOff,
        HeapTable heap) =>
        Akka.Actor.Props.Create(() => new ShardAgentActor(view, replica, links, listing, users, isClusterModeOff, heap));

    /// <inheritdoc/>
    protected override void PostStop() => _agent?.Dispose();

    /// <summary>A new agent continues from the replicated state. The delay keeps a repeated failure from spinning.</summary>
    protected override void PostRestart(Exception reason) => Timers.StartSingleTimer(nameof(Wake), Wake.Instance, ListingInterval);

    private void Step()
    {
        var (state, status) = (_view.State, _view.Status);

        // A leader that is briefly not ready keeps its agent, because a new one would abort the current move.
        if (state.Shard is not { } shard || status.Role != ReplicaRole.Leader || (_agent is null && !status.Ready))
        {
            _agent?.Dispose();
            _agent = null;
            return;
        }

        _agent ??= new ShardAgent(MoveLimits.Default, _heap);
        _moves.Observe(shard, _clock.Now);
        var inputs = new AgentInputs(state, _listing(), _clock.Now, _view.UnixMicroseconds / 1000)
        {
            ConfiguredUsers = _users,
            IsClusterModeOff = _isClusterModeOff,
        };
        var wake = _agent.Step(inputs, _effects);
        _effects.ForEach(Start);
        _effects.Clear();

        var now = _clock.Now;
        if (wake <= now) Self.Tell(Wake.Instance);
        else Timers.StartSingleTimer(nameof(Wake), Wake.Instance, Instant.Min(wake, now + ListingInterval) - now);
    }

    private void Start(ShardEffect effect)
    {
        var self = Self;
        if (effect is ShardCall call)
            _links.Call(call.Shard, call.Request, reply => self.Tell(new CallEnded(call, reply), ActorRefs.NoSender));
        else if (effect is ValueRead read)
            read.Values.Load(isForLog: false, () => self.Tell(new ValuesLoaded(read), ActorRefs.NoSender));
        else
            _replica.Tell(new ClientRead(ReadScope.WholeStore, default, new ReadSink((StateRead)effect, self)));
    }

    private sealed record CallEnded(ShardCall Call, RespValue? Reply);

    private sealed record ValuesLoaded(ValueRead Read);

    private sealed record ReadEnded(StateRead Read, bool HasRun);

    private sealed class ReadSink(StateRead read, IActorRef agent) : IClientReadSink
    {
        public void OnReadable(KeyValueState state)
        {
            read.Read(state);
            agent.Tell(new ReadEnded(read, HasRun: true), ActorRefs.NoSender);
        }

        public void OnRefused(ReplyStatus status) => agent.Tell(new ReadEnded(read, HasRun: false), ActorRefs.NoSender);
    }
}
