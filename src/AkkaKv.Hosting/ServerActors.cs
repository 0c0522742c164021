using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using Akka.Hosting;
using AkkaKv.Actors;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway;
using AkkaKv.Hosting.Configuration;

namespace AkkaKv.Hosting;

/// <summary>Creates and configures the actors of one server, and defines their shutdown order.</summary>
internal static class ServerActors
{
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(4);

    private static ReplicaOptions OptionsFor(KeyValueStore store, ActorSystem system)
    {
        var options = store.Options;
        return new ReplicaOptions
        {
            Replication = options.Replication with { Times = store.WriteTimes },
            Servers = AkkaConfigFactory.AddressesOf(options, system.Name),
            ServerIds = [.. options.Servers.Select(server => server.Id)],
            Streams = [.. options.Servers.Select(server => new DnsEndPoint(server.Host, server.StreamPort))],
            Certificate = store.PeerCertificate,
            Store = store.OpenFor(system),
            SnapshotAfter = options.SnapshotAfter,
            Clock = new BootClock(),
            BetweenEntries = store.BetweenEntries,
            View = store.View,
            OnFatal = reason => store.Fail(system, reason),
        };
    }

    public static void Start(KeyValueStore store, ActorSystem system, IActorRegistry registry, bool isGuest)
    {
        var (view, options, replica) = (store.View, store.Options, OptionsFor(store, system));
        foreach (var warning in options.Source.Warnings.Append(store.PortGuard.Warning).OfType<string>())
            LogOf(system).Warning("{0}", warning);
        store.Certificate?.OnReloadFailed =
            problem => LogOf(system).Warning("The changed TLS files cannot be used, so the previous ones remain in use: {0}", problem);
        var keyValue = system.ActorOf(KeyValueActor.Props(replica), ActorPaths.ReplicaName);
        var leader = system.ActorOf(LeaderActor.Props(replica), ActorPaths.LeaderActorName);
        var gateway = system.ActorOf(TcpGatewayActor.Props(GatewaySettingsFor(store), view, keyValue), "akkakv-gateway");
        registry.Register<KeyValueActor>(keyValue);
        registry.Register<TcpGatewayActor>(gateway);
        store.Attach(keyValue, gateway);
        RegisterShutdownSteps(system, view, keyValue, leader, gateway);
        if (!isGuest)
            system.ActorOf(MembershipActor.Props(replica.Servers, options.Self.Slot, replica.Clock), MembershipActor.Name);
        var placement = isGuest ? SingletonPlacement.InApplicationCluster : SingletonPlacement.InOwnCluster;
        placement.Start(system, leader, replica.Servers.Length);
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
            SentinelEndpoint = self.SentinelPort == 0 ? null : self.ResolveEndpoint(self.SentinelPort),
            SentinelName = options.SentinelName,
            Servers = [.. options.Servers.Select(server => server.Listing)],
            MaxClients = options.MaxClients,
            MaxClientsPerAddress = options.MaxClientsPerAddress,
            Threads = options.ClientThreads,
            KeyBytesMax = options.MaxKeySize,
            ValueBytesMax = options.MaxValueSize,
            LargeReadLimits = new LargeCommandLimits(LargeCommandLimits.WorkOf(options.MaxCommandTime), options.CommandMemoryBytesMax),
            RequestTimeout = options.RequestTimeout,
            IdleTimeout = options.ClientIdleTimeout,
            Users = store.Users,
            UsersFile = options.UsersFile.Length == 0 ? null : options.UsersFile,
            Certificate = options.Tls.Clients ? store.Certificate : null,
            RequiresClientCertificates = options.Tls.ClientCertificates,
            NotifiedEvents = options.NotifyKeyspaceEvents,
            RequestDeadline = options.ClientRequestDeadline,
            Statistics = store.Gateway,
        }.WithCommandMemory(options.CommandMemoryBytesMax);
    }

    /// <summary>
    /// Registers the shutdown steps. First the server reports itself as not ready. Then the gateway drains its clients. Then the leader
    /// stands down, and the replica gives up its lease. A downed server skips the drain, because its pending requests cannot complete before it rejoins.
    /// </summary>
    private static void RegisterShutdownSteps(ActorSystem system, ReplicaView view, IActorRef keyValue, IActorRef leader, IActorRef gateway)
    {
        var shutdown = CoordinatedShutdown.Get(system);
        shutdown.AddTask(CoordinatedShutdown.PhaseServiceUnbind, "not-ready", () =>
        {
            view.SendClientsAway();
            return Task.FromResult(Akka.Done.Instance);
        });
        shutdown.AddTask(CoordinatedShutdown.PhaseServiceRequestsDone, "drain-gateway", async () =>
        {
            if (shutdown.ShutdownReason is CoordinatedShutdown.ClusterDowningReason)
            {
                gateway.Tell(new GatewayMessage.Drain(TimeSpan.Zero));
                return Akka.Done.Instance;
            }

            await gateway.Ask<GatewayMessage.Drained>(new GatewayMessage.Drain(DrainTimeout), StepTimeout).ConfigureAwait(false);
            return Akka.Done.Instance;
        });
        shutdown.AddTask(CoordinatedShutdown.PhaseServiceStop, "stop-replica", async () =>
        {
            await leader.GracefulStop(StepTimeout, LeaderActor.StandDown.Instance).ConfigureAwait(false);
            await keyValue.Ask<KeyValueActor.Stop.Done>(KeyValueActor.Stop.Instance, StepTimeout).ConfigureAwait(false);
            return Akka.Done.Instance;
        });
    }

    /// <summary>
    /// Checks that the cluster port is free before Akka.NET binds it, because Akka.NET reports a failure with pages of stack trace.
    /// </summary>
    /// <exception cref="IOException">The port cannot be bound.</exception>
    public static void RequireClusterPort(KeyValueStoreOptions options)
    {
        var self = options.Self;
        var endpoint = self.ResolveEndpoint(self.ClusterPort);
        using var probe = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            probe.Bind(endpoint);
        }
        catch (SocketException e)
        {
            throw new IOException($"The cluster port {self.FormatAddress(self.ClusterPort)} cannot be used: {e.Message}", e);
        }
    }

    /// <summary>Stops the server if its gateway could not bind the client port.</summary>
    public static async Task RequireGatewayAsync(KeyValueStore store, ActorSystem system, IActorRegistry registry)
    {
        var gateway = registry.Get<TcpGatewayActor>();
        var reply = await gateway.Ask<GatewayMessage>(new GatewayMessage.GetBound(), StepTimeout).ConfigureAwait(false);
        if (reply is GatewayMessage.NotBound notBound)
            store.Fail(system, new IOException(notBound.Reason));
    }
}
