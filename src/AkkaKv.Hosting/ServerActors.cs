using Akka.Actor;
using Akka.Event;
using AkkaKv.Actors;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway;
using AkkaKv.Polling;

namespace AkkaKv.Hosting;

/// <summary>
/// The actors that hold a server's data and serve its clients, and their shutdown order. They do not use Akka.NET's cluster.
/// </summary>
internal sealed class ServerActors
{
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(4);

    private readonly KeyValueStore _store;
    private readonly ActorSystem _system;
    private readonly IActorRef _keyValue;
    private readonly IActorRef _gateway;

    // A removal and the actor system's shutdown both run these steps, in any order.
    private readonly Lazy<Task<Akka.Done>> _drained;
    private readonly Lazy<Task<Akka.Done>> _stopped;
    private readonly Lazy<Task> _stoodDown;

    private ServerActors(KeyValueStore store, ActorSystem system)
    {
        (_store, _system) = (store, system);
        (_drained, _stopped) = (new(DrainAsync), new(StopReplicaAsync));
        var removed = new TaskCompletionSource();
        var shards = new ShardServices(store, system);
        var replica = OptionsFor(store, system) with
        {
            OnRemoved = removed.SetResult,
            Links = shards.Incoming,
            BetweenEntries = shards.Watch,
        };
        _keyValue = system.ActorOf(KeyValueActor.Props(replica), ActorPaths.ReplicaName);
        Leader = system.ActorOf(LeaderActor.Props(replica), ActorPaths.LeaderActorName);
        _stoodDown = new(() => Leader.GracefulStop(StepTimeout, LeaderActor.StandDown.Instance));
        var gateway = GatewaySettingsFor(store) with { ShardLinks = shards.Links, OnOutOfMemory = replica.OnFatal };
        _gateway = system.ActorOf(TcpGatewayActor.Props(gateway, store.View, _keyValue), "akkakv-gateway");
        shards.Start(_keyValue);
        store.Startup.OnStarted(new StoreActors(_keyValue, _gateway, shards.Links, system.WhenTerminated));
        RegisterShutdownSteps(new PrimaryHandOver(store.View, shards.Links, store.Options.ServerId, LogOf(system)));
        _ = StopAfterRemovalAsync(removed.Task);
        _ = AddressPublisher.RunAsync(store, LogOf(system), system.WhenTerminated);
    }

    /// <summary>This server's <see cref="LeaderActor"/>.</summary>
    public IActorRef Leader { get; }

    public static ServerActors Start(KeyValueStore store, ActorSystem system)
    {
        var options = store.Options;
        string?[] warnings =
            [.. options.Source.Warnings, options.StaleServersWarning, options.OwnAddress?.Conflict, store.PortGuard.Warning];
        foreach (var warning in warnings.OfType<string>())
            LogOf(system).Warning("{0}", warning);
        if (options.MaxMemory > store.Heap.Limit.DataBytes)
        {
            LogOf(system).Warning(
                "max-memory is {0} MiB, but a heap of {1} MiB has room for only {2} MiB of data, so that is the limit",
                options.MaxMemory >> 20, store.Heap.HeapBytes >> 20, store.Heap.Limit.DataBytes >> 20);
        }

        if (!options.Indexing)
            LogOf(system).Warning("indexing is off, so this server builds no search index, and cannot answer queries");

        if (options.MaxClients > OpenFileLimit.ClientsMax)
        {
            LogOf(system).Warning(
                "The open file limit of {0} lowers max-clients from {1} to {2}. Raise it with LimitNOFILE or ulimit -n",
                OpenFileLimit.Current, options.MaxClients, OpenFileLimit.ClientsMax);
        }

        store.Certificate?.OnReloadFailed =
            problem => LogOf(system).Warning("The changed TLS files cannot be used, so the previous ones remain in use: {0}", problem);
        if (store.Certificate is { } certificate)
            system.ActorOf(CertificateWatchActor.Props(certificate, LogOf(system)), "akkakv-certificates");
        return new ServerActors(store, system);
    }

    /// <summary>Stops the server if its gateway could not bind the client port. A starved machine may take any time to reply.</summary>
    public async Task RequireGatewayAsync()
    {
        var reply = _gateway.Ask<GatewayMessage>(new GatewayMessage.GetBound(), Timeout.InfiniteTimeSpan);
        await Task.WhenAny(reply, _system.WhenTerminated).ConfigureAwait(false);
        if (reply.IsCompleted && await reply.ConfigureAwait(false) is GatewayMessage.NotBound notBound)
            _store.Fail(_system, new IOException(notBound.Reason));
    }

    private static ReplicaOptions OptionsFor(KeyValueStore store, ActorSystem system)
    {
        var options = store.Options;
        return new ReplicaOptions
        {
            Replication = options.Replication with { Roster = store.Servers.Roster, Times = store.WriteTimes, Heap = store.Heap },
            Peers = store.Peers,
            BindHost = options.Self.BindHost,
            OwnAddress = RosterAddress.Format(options.Self),
            OnRosterCommitted = store.OnRosterCommitted,
            Certificate = store.PeerCertificate,
            Storage = store.OpenFor(system),
            SnapshotAfter = options.SnapshotAfter,
            ScrubInterval = options.ScrubInterval,
            Clock = new BootClock(),
            View = store.View,
            OnFatal = reason => store.Fail(system, reason),
        };
    }

    /// <summary>Messages on the actor system's own logger are attributed to Akka.NET, whose warnings the server filters out.</summary>
    private static ILoggingAdapter LogOf(ActorSystem system) => Logging.GetLogger(system, typeof(KeyValueStore));

    private static GatewaySettings GatewaySettingsFor(KeyValueStore store)
    {
        var options = store.Options;
        var self = options.Self;
        return new GatewaySettings
        {
            Endpoint = self.ResolveEndpoint(self.ClientPort),
            IsDualStack = options.BindsBothFamilies,
            SentinelEndpoint = self.SentinelPort == 0 ? null : self.ResolveEndpoint(self.SentinelPort),
            SentinelName = options.SentinelName,
            RedisCluster = options.RedisCluster || options.AwaitsDeployment,
            AwaitsDeployment = options.AwaitsDeployment,
            Servers = () => store.Servers.Listings,
            SharedSettings = [.. SharedSettings.Of(options), (SharedSettings.ConfigurationHash, SharedSettings.HashOf(options))],
            FindAddressProblem = MemberAddressRules.FindProblem,
            BootstrapProblem = options.FindBootstrapProblem(),
            Join = [.. options.Join.Select(ServerClient.NameOf)],
            MaxClients = options.MaxClients,
            MaxClientsPerAddress = options.MaxClientsPerAddress,
            Threads = options.ClientThreads,
            KeyBytesMax = options.MaxKeySize,
            ValueBytesMax = options.MaxValueSize,
            LargeReadLimits = new LargeCommandLimits(LargeCommandLimits.WorkOf(options.MaxCommandTime), options.CommandMemoryBytesMax),
            Heap = store.Heap,
            RequestTimeout = options.RequestTimeout,
            IdleTimeout = options.ClientIdleTimeout,
            Users = store.Users,
            UsersFile = options.UsersFile.Length == 0 ? null : options.UsersFile,
            ConfigurationFile = options.Source.File ?? "",
            DataDirectory = Path.GetFullPath(options.DataDirectory),
            GraphDirectory = Path.Combine(options.DataDirectory, "graphs"),
            IndexDirectory = Path.Combine(options.DataDirectory, "indexes"),
            FindFreeBytes = store.FindFreeBytes,
            Build = options.Replication.Build,
            Certificate = options.Tls.Clients ? store.Certificate : null,
            RequiresClientCertificates = options.Tls.ClientCertificates,
            NotifiedEvents = options.NotifyKeyspaceEvents,
            RequestDeadline = options.ClientRequestDeadline,
            OutputLimits = Gateway.Sessions.OutputBufferLimits.Default.With(options.ClientOutputBufferLimit, out _)!,
            Statistics = store.Gateway,
        }.WithCommandMemory(options.CommandMemoryBytesMax);
    }

    /// <summary>
    /// Registers the shutdown steps (rule R16). The server reports itself as not ready, the gateway drains its clients, the leader stands
    /// down, and the replica gives up its lease. The last two wait for the last phase, because an application's singletons and entities
    /// may use the store while they are handed over. In a system without a cluster, the phases in between are empty. The primary of a shard
    /// stands down before all this.
    /// </summary>
    private void RegisterShutdownSteps(PrimaryHandOver handOver)
    {
        var shutdown = CoordinatedShutdown.Get(_system);
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "akkakv-hand-over", async () =>
        {
            await handOver.RunAsync(() => _ = _stoodDown.Value).ConfigureAwait(false);
            return Akka.Done.Instance;
        });
        shutdown.AddTask(CoordinatedShutdown.PhaseServiceUnbind, "akkakv-not-ready", () =>
        {
            _store.View.SendClientsAway();
            return Task.FromResult(Akka.Done.Instance);
        });
        shutdown.AddTask(CoordinatedShutdown.PhaseServiceRequestsDone, "akkakv-drain-gateway", () => _drained.Value);
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "akkakv-stop-replica", () => _stopped.Value);
    }

    /// <summary>Runs the shutdown steps once this server is removed (rule M10). An application's actor system keeps running.</summary>
    private async Task StopAfterRemovalAsync(Task removed)
    {
        await removed.ConfigureAwait(false);
        _store.View.SendClientsAway();
        await ((Task)_drained.Value).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ((Task)_stopped.Value).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _store.OnRemoved();
    }

    private Task<Akka.Done> DrainAsync() => AskUnlessStoppedAsync(_gateway, new GatewayMessage.Drain(DrainTimeout));

    private async Task<Akka.Done> StopReplicaAsync()
    {
        await _stoodDown.Value.ConfigureAwait(false);
        return await AskUnlessStoppedAsync(_keyValue, KeyValueActor.Stop.Instance).ConfigureAwait(false);
    }

    /// <summary>An actor that a fatal error or an abort has stopped never replies, so its step would last until the timeout.</summary>
    private static async Task<Akka.Done> AskUnlessStoppedAsync(IActorRef actor, object request)
    {
        await Task.WhenAny(actor.Ask(request, StepTimeout), actor.WatchAsync()).Unwrap().ConfigureAwait(false);
        return Akka.Done.Instance;
    }
}
