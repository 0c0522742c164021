using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Search;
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
using AkkaKv.Polling;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>The state that all clients of a gateway share: the replica, the settings, and the gateway's services.</summary>
internal sealed class GatewayContext
{
    private readonly long _started = Stopwatch.GetTimestamp();
    private readonly GatewaySettings[] _settingsByLevel;

    /// <summary>The settings of the highest feature level, once the cluster has reached it. The level never falls.</summary>
    private GatewaySettings? _finalSettings;

    private long _partBytes;

    public GatewayContext(GatewaySettings settings, IReplicaView view, IActorRef keyValue, IGraphFiles? graphFiles = null)
    {
        (View, KeyValue, Time) = (view, keyValue, settings.Time);
        Clients = new ClientRegistry(Time);
        _settingsByLevel = [.. Enumerable.Range(0, FeatureLevel.Current + 1).Select(level => settings.Under(Features.At(level)))];
        UsersMonitor = new UsersMonitor(view, keyValue, 2 * settings.RequestTimeout);
        ClientMemory = new ClientMemory(settings, Clients);
        Runtime = new RuntimeSettings(settings);
        Topology = new ServerTopology(settings, view);
        Backups = new BackupService(keyValue, Time);
        Cursors = new CursorTable(new TableCharge(ClientMemory, settings.LargeReadLimits.MemoryBytes / 4));
        Denials = new DenialLog(new TableCharge(ClientMemory));
        SlowLog = new SlowLog(new TableCharge(ClientMemory));
        Graphs = new GraphCache(GraphRules.Default, graphFiles, settings.Heap);
        Channels = new Channels(ClientMemory);
        Monitors = new Monitors(view, Channels);
        Publications = new Publications(keyValue, ClientMemory);
        Receipts = new Receipts(view, Publications, settings.PeerMessageWait, settings.Heap);
        CrossShardMessages = new CrossShardMessages(settings, view, Channels, Receipts);
        ShardChannels = new ShardChannelMonitor(view, Channels);
        Log = new RecentLog(view);
        Scripts = new ScriptEncoder(this);
        Definitions = new DefinitionForwarder(settings, view);
        AbsentKeys = new AbsentKeyMonitor(view);
        settings.Statistics.Attach(this);
    }

    /// <summary>The settings, with the size limits of the cluster's current feature level.</summary>
    public GatewaySettings Settings => _finalSettings ?? FindSettings();

    /// <summary>The settings, with the size limits of the highest feature level.</summary>
    public GatewaySettings NewestSettings => _settingsByLevel[^1];

    /// <inheritdoc cref="GatewaySettings.Time"/>
    public TimeProvider Time { get; }

    /// <summary>The current <see cref="Time"/> in milliseconds. A connection uses the time of its loop, which is cheaper to read.</summary>
    public long Now => Time.GetMilliseconds();

    public RuntimeSettings Runtime { get; }

    public ServerTopology Topology { get; }

    public BackupService Backups { get; }

    public CursorTable Cursors { get; }

    public GraphCache Graphs { get; }

    /// <summary>The limit of the parts that queries have received from shards. Merging them needs as much again.</summary>
    public long PartBytesMax => Math.Min(Settings.LargeReadLimits.MemoryBytes, ClientMemory.ReservableBytes / 2);

    /// <summary>The most memory that the replica gives one command, beside the current data.</summary>
    public long CommandBytesMax =>
        Math.Min(Settings.LargeReadLimits.MemoryBytes, Settings.Heap.Limit.CommandBytesBeside(Settings.Heap.UsedOf(HeapShare.Data)));

    public ClientRegistry Clients { get; }

    public UsersMonitor UsersMonitor { get; }

    public ClientMemory ClientMemory { get; }

    public IReplicaView View { get; }

    /// <summary>The log, for clients that read the change stream.</summary>
    public ILogView Log { get; }

    public IActorRef KeyValue { get; }

    /// <summary>The ACL users: the replicated list, or the configured one until an ACL command changes it.</summary>
    public UserList Users => View.State.Users ?? Settings.Users;

    /// <summary>The user of a client that has not authenticated; null if authentication is required.</summary>
    public User? ImplicitUser => Users.Find(User.DefaultName) is { IsOpen: true } user ? user : null;

    /// <summary>The entries of ACL LOG.</summary>
    public DenialLog Denials { get; }

    /// <summary>The subscriptions of this server's clients.</summary>
    public Channels Channels { get; }

    /// <summary>The published messages that are forwarded to the other servers.</summary>
    public Publications Publications { get; }

    public Receipts Receipts { get; }

    /// <summary>The delivery of the messages that scripts publish. Null until the gateway has started.</summary>
    public ScriptMessages? ScriptMessages { get; set; }

    public CrossShardMessages CrossShardMessages { get; }

    public ShardChannelMonitor ShardChannels { get; }

    /// <summary>The scripts known to write keys that they do not declare.</summary>
    public UndeclaredKeyScripts WideScripts { get; } = new();

    public ScriptEncoder Scripts { get; }

    public DefinitionForwarder Definitions { get; }

    /// <summary>The watched keys that were absent at WATCH.</summary>
    public AbsentKeyMonitor AbsentKeys { get; }

    /// <summary>The clients that are blocked on keys.</summary>
    public BlockedClientRegistry BlockedClients { get; } = new();

    /// <summary>The counters that INFO reports.</summary>
    public ServerStatistics Statistics { get; } = new();

    public SlowLog SlowLog { get; }

    public LatencyLog Latency { get; } = new();

    /// <summary>The clients that run MONITOR.</summary>
    public Monitors Monitors { get; }

    /// <summary>Limits reads that may take 100 ms or more to half of the CPUs, which leaves the rest for other clients.</summary>
    public ConcurrencyLimiter ExpensiveReads { get; } = new(Math.Max(1, Environment.ProcessorCount / 2));

    /// <summary>Admits reads that exceed the ordinary budget. Each may take seconds, so they run one at a time, as in Redis.</summary>
    public ConcurrencyLimiter LargeReads { get; } = new(1);

    /// <summary>Admits the queries whose parts have found no room. A permit lasts for one round and the merge.</summary>
    public ConcurrencyLimiter LargeQueries { get; } = new(1);

    /// <summary>The listening port, once the gateway is bound.</summary>
    public int Port { get; set; }

    /// <summary>The sentinel; it is set before the first client is accepted.</summary>
    public SentinelService? Sentinel { get; set; }

    /// <summary>The <c>run_id</c> of INFO: 40 random hexadecimal digits that identify this run of the server.</summary>
    public string RunId { get; } = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(20));

    public TimeSpan Uptime => Stopwatch.GetElapsedTime(_started);

    /// <summary>The publisher of keyspace notifications. Null until the gateway has started.</summary>
    public KeyspaceNotifier? Notifier { get; set; }

    /// <summary>The tracking table for client-side caching. Null until the gateway has started.</summary>
    public TrackedKeys? TrackedKeys { get; set; }

    /// <summary>Returns the error for a request that is invalid under the current limits and feature level; otherwise null.</summary>
    public string? Validate(Operation operation, RequestArguments arguments) =>
        operation.Validate(arguments, Settings.KeyBytesMax, Settings.ValueBytesMax, View.State.Features);

    /// <summary>Counts the memory of the parts that queries have received from shards, and returns the sum.</summary>
    public long AddPartBytes(long change)
    {
        ClientMemory.Keep(change);
        return Interlocked.Add(ref _partBytes, change);
    }

    /// <summary>Sends this server's notify-keyspace-events value to all other servers.</summary>
    public void BroadcastNotifiedEvents() =>
        Publications.TryAdd(PublicationKind.Events, default, Encoding.ASCII.GetBytes(Runtime.NotifiedEvents.Text));

    public bool IsSentinelPort(EndPoint? local) => local is IPEndPoint endpoint && endpoint.Port == Sentinel?.Endpoint?.Port;

    private GatewaySettings FindSettings()
    {
        var level = View.State.Level;
        return level < FeatureLevel.Current ? _settingsByLevel[level] : _finalSettings = NewestSettings;
    }
}
