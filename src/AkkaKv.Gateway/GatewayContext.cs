using System.Net;
using Akka.Actor;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Access;
using AkkaKv.Gateway.Backups;
using AkkaKv.Gateway.Blocking;
using AkkaKv.Gateway.Cluster;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Scripting;
using AkkaKv.Gateway.Search;
using AkkaKv.Gateway.Sentinel;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Gateway.Shards;
using AkkaKv.Gateway.Statistics;
using AkkaKv.Gateway.Tracking;
using AkkaKv.Gateway.Transactions;

namespace AkkaKv.Gateway;

/// <summary>
/// The composition root of a gateway: creates the services that all clients share, and has no logic or state of its own. A service, or a
/// part of a client's session, takes the services that it uses as constructor parameters. They are looked up here only to assemble a
/// session, and by the gateway's actors, the host and the static handlers of commands.
/// </summary>
internal sealed class GatewayContext
{
    /// <param name="publisher">The address of the <see cref="PublicationActor"/>.</param>
    public GatewayContext(GatewaySettings settings, IReplicaView view, IActorRef keyValue, ICanTell publisher, ILoggingAdapter log)
    {
        Settings = settings;
        View = view;
        KeyValue = keyValue;
        Limits = new RequestLimits(settings, view);
        Runtime = new RuntimeSettings(settings);
        Topology = new ServerTopology(settings, view);
        Run = new ServerRun();
        Statistics = new ServerStatistics();

        Clients = new ClientRegistry(settings.Time);
        ClientMemory = new ClientMemory(settings, Clients);
        UsersMonitor = new UsersMonitor(view, keyValue, settings);
        Denials = new DenialLog(new TableCharge(ClientMemory), Statistics);
        SlowLog = new SlowLog(new TableCharge(ClientMemory));
        Latency = new LatencyLog();

        Channels = new Channels(ClientMemory);
        Monitors = new Monitors(view, Channels);
        Publications = new Publications(keyValue, ClientMemory);
        Receipts = new Receipts(view, Publications, settings.PeerMessageWait, settings.Heap);
        CrossShardMessages = new CrossShardMessages(settings, view, Channels, Receipts);
        ScriptMessages = new ScriptMessages(Channels, CrossShardMessages, publisher);
        ShardChannels = new ShardChannelMonitor(view, Channels);
        Notifier = new KeyspaceNotifier(Runtime, Channels, publisher);
        TrackedKeys = new TrackedKeys(Clients, Channels, publisher);

        BlockedClients = new BlockedClientRegistry();
        AbsentKeys = new AbsentKeyMonitor(view);
        Scripts = new ScriptEncoder(settings, view, Channels);
        RecentLog = new RecentLog(view);
        ExpensiveReads = new ConcurrencyLimiter(Math.Max(1, Environment.ProcessorCount / 2));
        LargeReads = new ConcurrencyLimiter(1);

        Definitions = new DefinitionForwarder(settings, view);
        Backups = new BackupService(keyValue, settings.Time, ClientMemory, log);
        Search = new SearchService(settings, view, ClientMemory, Erasures, log);
        Sentinel = new SentinelService(settings, view, Topology, Clients, ClientMemory, Channels, Publications);
        settings.Statistics.Attach(this);
    }

    /// <summary>The startup settings. For the size limits that apply now, see <see cref="Limits"/>.</summary>
    public GatewaySettings Settings { get; }

    public IReplicaView View { get; }

    /// <summary>The replica's actor.</summary>
    public IActorRef KeyValue { get; }

    public RequestLimits Limits { get; }

    public RuntimeSettings Runtime { get; }

    public ServerTopology Topology { get; }

    public ServerRun Run { get; }

    public ServerStatistics Statistics { get; }

    public ClientRegistry Clients { get; }

    public ClientMemory ClientMemory { get; }

    public UsersMonitor UsersMonitor { get; }

    public DenialLog Denials { get; }

    public SlowLog SlowLog { get; }

    public LatencyLog Latency { get; }

    public Channels Channels { get; }

    public Monitors Monitors { get; }

    public Publications Publications { get; }

    public Receipts Receipts { get; }

    public CrossShardMessages CrossShardMessages { get; }

    public ScriptMessages ScriptMessages { get; }

    public ShardChannelMonitor ShardChannels { get; }

    public KeyspaceNotifier Notifier { get; }

    public TrackedKeys TrackedKeys { get; }

    public BlockedClientRegistry BlockedClients { get; }

    public AbsentKeyMonitor AbsentKeys { get; }

    public ScriptEncoder Scripts { get; }

    public RecentLog RecentLog { get; }

    /// <summary>Limits reads that may take 100 ms or more to half of the CPUs, which leaves the rest for other clients.</summary>
    public ConcurrencyLimiter ExpensiveReads { get; }

    /// <summary>Admits reads that exceed the ordinary budget. Each may take seconds, so they run one at a time, as in Redis.</summary>
    public ConcurrencyLimiter LargeReads { get; }

    public DefinitionForwarder Definitions { get; }

    public BackupService Backups { get; }

    /// <summary>The requests of BGREWRITEAOF.</summary>
    public RequestCounter Compactions { get; } = new();

    /// <summary>The requests of BGERASE. The saved search indexes are deleted after these are complete.</summary>
    public RequestCounter Erasures { get; } = new();

    public SearchService Search { get; }

    public SentinelService Sentinel { get; }

    public ClientState CreateClient(IClientConnection connection, EndPoint? remote, EndPoint? local)
    {
        var now = Settings.Now;
        var isSentinel = Sentinel.ListensAt(local);
        var channels = isSentinel ? Sentinel.Channels : Channels;
        return new(connection, Clients.NextId(), remote, local, Settings, Runtime, Statistics, channels, Monitors)
        {
            ConnectedAt = now,
            IsSentinel = isSentinel,
            Authentication = new Authentication(Settings, View, UsersMonitor, now, isOptional: isSentinel),
            Blocking = new BlockingState(Settings, View, BlockedClients, connection),
            Memory = new MemoryCharge(ClientMemory),
        };
    }

    public TransactionQueue CreateTransaction() => new(View, Limits, ClientMemory, AbsentKeys, Scripts);
}
