using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Access;
using AkkaKv.Gateway.Backups;
using AkkaKv.Gateway.Blocking;
using AkkaKv.Gateway.Cluster;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Scripting;
using AkkaKv.Gateway.Sentinel;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Gateway.Shards;
using AkkaKv.Gateway.Statistics;
using AkkaKv.Gateway.Tracking;
using AkkaKv.Gateway.Transactions;
using AkkaKv.Polling;

namespace AkkaKv.Gateway;

/// <summary>The state that all clients of a gateway share: the replica, runtime settings, statistics and the client registry.</summary>
internal sealed class GatewayContext
{
    private readonly long _started = Stopwatch.GetTimestamp();
    private readonly Lock _backupLock = new();
    private readonly ListingObserver _listingObserver = new();
    private readonly GatewaySettings[] _settingsByLevel;

    /// <summary>The settings of the highest feature level, once the cluster has reached it. The level never falls.</summary>
    private GatewaySettings? _finalSettings;
    private bool _hasCaughtUp;
    private long _backups;
    private long _nextClientId;
    private int _maxClients;
    private long _idleTimeoutMilliseconds;
    private volatile NotifiedEvents _notifiedEvents;
    private volatile OutputBufferLimits _outputLimits;
    private volatile ClientPause? _pause;

    public GatewayContext(GatewaySettings settings, IReplicaView view, IActorRef keyValue)
    {
        (View, KeyValue) = (view, keyValue);
        _settingsByLevel = [.. Enumerable.Range(0, FeatureLevel.Current + 1).Select(level => settings.Under(Rules.At(level)))];
        RequestBudget = new RequestBudget(settings.RequestBufferBytesMax);
        ClientMemory = new ClientMemory(this);
        _outputLimits = settings.OutputLimits;
        _maxClients = settings.MaxClients;
        _idleTimeoutMilliseconds = (long)settings.IdleTimeout.TotalMilliseconds;
        _notifiedEvents = settings.NotifiedEvents;
        Channels = new Channels(this);
        settings.Statistics.Attach(this);
        Monitors = new Monitors(this);
        Publications = new Publications(keyValue);
        Receipts = new Receipts(this);
        CrossShardMessages = new CrossShardMessages(this);
        ShardChannels = new ShardChannelMonitor(this);
        Log = new RecentLog(view);
        Scripts = new ScriptEncoder(this);
        Definitions = new DefinitionForwarder(this);
        AbsentKeys = new AbsentKeyMonitor(view);
    }

    /// <summary>The settings, with the size limits of the cluster's current feature level.</summary>
    public GatewaySettings Settings => _finalSettings
        ?? (View.State.Level is < FeatureLevel.Current and var level ? _settingsByLevel[level] : _finalSettings = NewestSettings);

    /// <summary>The settings, with the size limits of the highest feature level.</summary>
    public GatewaySettings NewestSettings => _settingsByLevel[^1];

    /// <summary>True if the server speaks the Redis Cluster protocol. A shard does so whatever its setting.</summary>
    public bool IsClusterMode => Settings.RedisCluster || View.State.Shard is not null;

    /// <summary>
    /// The listing of this server's own cluster, without a version; null while it is unknown. Any thread may read it. Each read takes a
    /// lock and allocates, so it does not belong on the path of a data command.
    /// </summary>
    public ShardListing? OwnListing => _listingObserver.Observe(View.Status with { Primary = null }, Settings.Servers(), EventLoop.Clock);

    /// <summary>The id of this server; 0 if it is not among the current servers.</summary>
    public int OwnServerId => Settings.Servers().FirstOrDefault(server => server.Slot == View.Status.Id)?.Id ?? 0;

    /// <summary>The status from which the primary is derived. In cluster mode it is the leader, as in <see cref="OwnListing"/>.</summary>
    public ReplicaStatus RoutingStatus => IsClusterMode ? View.Status with { Primary = null } : View.Status;

    /// <summary>True if this server is ready, and is the one to which Sentinel and proxies send all clients.</summary>
    public bool IsPrimary => RoutingStatus is var status && SentinelPolicy.PrimaryOf(status, Settings.Servers()) == status.Id;

    /// <summary>True once the replica has been up to date; see <see cref="CatchUpGate"/>.</summary>
    public bool HasCaughtUp
    {
        get => Volatile.Read(ref _hasCaughtUp);
        set => Volatile.Write(ref _hasCaughtUp, value);
    }

    public RequestBudget RequestBudget { get; }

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
    public DenialLog Denials { get; } = new();

    /// <summary>The subscriptions of this server's clients.</summary>
    public Channels Channels { get; }

    /// <summary>The published messages that are forwarded to the other servers.</summary>
    public Publications Publications { get; }

    public Receipts Receipts { get; }

    /// <summary>The delivery of the messages that scripts publish. Null until the gateway has started.</summary>
    public ScriptMessages? ScriptMessages { get; set; }

    public CrossShardMessages CrossShardMessages { get; }

    public ShardChannelMonitor ShardChannels { get; }

    /// <summary>
    /// The connected clients by ID. Any thread may read it; only the gateway actor adds and removes entries.
    /// </summary>
    public ConcurrentDictionary<long, ClientState> Clients { get; } = new();

    /// <summary>How many of the <see cref="Clients"/> belong to the embedding application. Only the gateway actor uses it.</summary>
    public int InProcessClientCount { get; set; }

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

    public SlowLog SlowLog { get; } = new();

    /// <summary>The last log index that SAVE or BGSAVE at this server has reported as saved.</summary>
    public long SavedIndex { get; set; }

    public LatencyLog Latency { get; } = new();

    /// <summary>The clients that run MONITOR.</summary>
    public Monitors Monitors { get; }

    /// <summary>Limits reads that may take 100 ms or more to half of the CPUs, which leaves the rest for other clients.</summary>
    public ConcurrencyLimiter ExpensiveReads { get; } = new(Math.Max(1, Environment.ProcessorCount / 2));

    /// <summary>
    /// Admits reads that exceed the ordinary budget. Each may use <c>max-command-memory</c> and hold a pool thread for seconds, so they run
    /// one at a time, as in Redis.
    /// </summary>
    public ConcurrencyLimiter LargeReads { get; } = new(1);

    /// <summary>Runs the CPU-intensive part of TLS handshakes.</summary>
    public HandshakeScheduler HandshakePool { get; } = HandshakeScheduler.ForThisMachine();

    /// <summary>The backup that a client is downloading; null if there is none.</summary>
    public BackupDownload? Backup { get; private set; }

    /// <summary>The listening port, once the gateway is bound.</summary>
    public int Port { get; set; }

    /// <summary>The sentinel; it is set before the first client is accepted.</summary>
    public SentinelService? Sentinel { get; set; }

    /// <summary>The <c>run_id</c> of INFO: 40 random hexadecimal digits that identify this run of the server.</summary>
    public string RunId { get; } = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(20));

    public TimeSpan Uptime => Stopwatch.GetElapsedTime(_started);

    /// <summary>The idle time before TCP keepalive probes on new connections; 0 disables keepalive.</summary>
    public int KeepAliveSeconds { get; set; } = 300;

    public int MaxClients
    {
        get => Volatile.Read(ref _maxClients);
        set => Volatile.Write(ref _maxClients, value);
    }

    /// <summary>The current value of notify-keyspace-events.</summary>
    public NotifiedEvents NotifiedEvents
    {
        get => _notifiedEvents;
        set => _notifiedEvents = value;
    }

    /// <summary>The current value of client-output-buffer-limit.</summary>
    public OutputBufferLimits OutputLimits
    {
        get => _outputLimits;
        set => _outputLimits = value;
    }

    /// <summary>True if <c>keymiss</c> notifications are enabled.</summary>
    public bool NotifiesMisses => (_notifiedEvents.Kinds & KeyEvents.Missed) != 0;

    /// <summary>The publisher of keyspace notifications. Null until the gateway has started.</summary>
    public KeyspaceNotifier? Notifier { get; set; }

    /// <summary>The tracking table for client-side caching. Null until the gateway has started.</summary>
    public TrackedKeys? TrackedKeys { get; set; }

    /// <summary>The most recent CLIENT PAUSE, which may have expired; null if there is none.</summary>
    public ClientPause? Pause => _pause;

    /// <summary>The time after which an idle client is disconnected; 0 disables the timeout.</summary>
    public long IdleTimeoutMilliseconds
    {
        get => Volatile.Read(ref _idleTimeoutMilliseconds);
        set => Volatile.Write(ref _idleTimeoutMilliseconds, value);
    }

    /// <summary>Starts a backup, and cancels the previous one.</summary>
    public BackupDownload BeginBackup()
    {
        var backup = new BackupDownload(Interlocked.Increment(ref _backups));
        lock (_backupLock)
        {
            Backup?.Dispose();
            Backup = backup;
        }

        KeyValue.Tell(new ClientRead(ReadScope.WholeStore, default, backup), ActorRefs.NoSender);
        return backup;
    }

    /// <summary>Cancels the backup if its client has stopped requesting chunks.</summary>
    public void ExpireBackup(long now)
    {
        lock (_backupLock)
        {
            if (Backup?.IsExpired(now) != true)
                return;
            Backup.Dispose();
            Backup = null;
        }
    }

    /// <summary>The client endpoint of the leader's server; null while no leader is known.</summary>
    public string? LeaderEndpoint =>
        View.Status.Leader is { } leader ? Settings.Servers().FirstOrDefault(server => server.Slot == leader)?.ClientEndpoint : null;

    /// <summary>Sends this server's notify-keyspace-events value to all other servers.</summary>
    public void BroadcastNotifiedEvents() =>
        Publications.TryAdd(PublicationKind.Events, default, Encoding.ASCII.GetBytes(NotifiedEvents.Text));

    /// <summary>
    /// Pauses the clients of this server. A new pause never shortens or weakens an active one; only CLIENT UNPAUSE ends it early.
    /// </summary>
    /// <param name="includesReads">True to pause reads as well as writes.</param>
    public void PauseClients(long milliseconds, bool includesReads)
    {
        var now = EventLoop.Clock;
        var before = _pause is { } pause && pause.Until > now ? pause : new ClientPause(0, false);
        var until = milliseconds > long.MaxValue - now ? long.MaxValue : now + milliseconds;
        _pause = new ClientPause(Math.Max(before.Until, until), before.IncludesReads || includesReads);
    }

    public void UnpauseClients()
    {
        if (_pause is null)
            return;
        _pause = null;
        foreach (var client in Clients)
            client.Value.Wake();
    }

    /// <summary>Returns the client with this ID; null if it is unknown or can no longer receive messages.</summary>
    public ClientState? Find(long id) =>
        Clients.TryGetValue(id, out var client) && !client.Connection.IsDisconnected && !client.IsClosing ? client : null;

    public bool IsSentinelPort(EndPoint? local) => local is IPEndPoint endpoint && endpoint.Port == Sentinel?.Endpoint?.Port;

    public long NextClientId() => Interlocked.Increment(ref _nextClientId);
}
