using Akka.Actor;
using Akka.Event;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;

namespace AkkaKv.Hosting;

/// <summary>Connects a server's links and its agent to its replica. They cost nothing until the store becomes a shard.</summary>
internal sealed class ShardServices
{
    private readonly KeyValueStore _store;
    private readonly ActorSystem _system;
    private readonly LinkHandler _handler;
    private readonly ShardClaims _claims;
    private volatile IActorRef? _agent;

    /// <summary>The state of which the agent was last notified; null if this server did not lead a shard then.</summary>
    private ShardState? _notified;

    public ShardServices(KeyValueStore store, ActorSystem system)
    {
        (_store, _system) = (store, system);

        // In an earlier actor system, the agent may have released its memory after the stopping replica had cleared the share.
        store.Heap.Report(HeapShare.OldVersions, 0);
        var (log, stopping) = (Logging.GetLogger(system, typeof(KeyValueStore)), new CancellationTokenSource());
        system.RegisterOnTermination(stopping.Cancel);
        _handler = new LinkHandler(store.View, store.Gateway, store.Commands, store.Options.RequestTimeout);
        var connector = new LinkConnector(store.PeerCertificate, stopping.Token);
        _claims = new ShardClaims(store.View, connector, stopping.Token);
        Links = new ShardLinks(store.View, _handler, connector, store.Options.RequestTimeout, log);
        _ = new ReplacementWatch(store.View, connector, Links).RunAsync(stopping.Token);
        Incoming = new IncomingLinks(store.View, _handler, new DirectoryRefresher(store.View, Links).Request, log, stopping.Token);
    }

    public ShardLinks Links { get; }

    public IncomingLinks Incoming { get; }

    public void Start(IActorRef replica)
    {
        _handler.Replica = replica;
        var props = ShardAgentActor.Props(
            _store.View, replica, Links, () => _store.Gateway.Gateway?.Topology.OwnListing, _store.ConfiguredUsers,
            isClusterModeOff: _store.Options is { RedisCluster: false, AwaitsDeployment: false }, _store.Heap);
        _agent = _system.ActorOf(props, "akkakv-shard-agent");
    }

    /// <summary>Wakes the agent when the shard's state or its leader has changed. Called on the replication thread.</summary>
    public void Watch(KeyValueState state)
    {
        _claims.Follow(state.Shard);
        var led = state.Shard is { } shard && _store.View.Status is { Role: ReplicaRole.Leader, Ready: true } ? shard : null;
        if (ReferenceEquals(led, _notified) || _agent is not { } agent) return;
        _notified = led;
        agent.Tell(ShardAgentActor.Wake.Instance, ActorRefs.NoSender);
    }
}
