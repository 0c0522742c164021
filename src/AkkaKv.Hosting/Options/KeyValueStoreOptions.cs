using System.Collections.Immutable;
using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using Akka.Configuration;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Hosting.Configuration;

namespace AkkaKv.Hosting;

/// <summary>
/// The settings of one server, read from a file (<see cref="SettingsReader"/>) or set in code. <c>hocon/akkakv.conf</c> documents each
/// setting and has the same defaults.
/// </summary>
public sealed record KeyValueStoreOptions
{
    private readonly ImmutableArray<ServerEndpoint> _servers = [];

    /// <summary>
    /// The servers with which the cluster begins: 1, 3, 5 or 7, in any order. Every server must have the same list. Once servers have been
    /// added or removed, the list in the data directory replaces it. This server's entry then only supplies the HTTP, Sentinel and announce
    /// settings which that list lacks.
    /// </summary>
    public required ImmutableArray<ServerEndpoint> Servers
    {
        get
        {
            var (own, bindHost) = (OwnAddress?.Combined, BindsBothFamilies ? "::" : BindHost.Length == 0 ? null : BindHost);
            var servers = StoredRoster is { } roster ? roster.Members.Select(RosterAddress.ToEndpoint) : _servers;
            return [.. servers.Select(server => (server.Id == own?.Id ? own : server) with { BindHost = bindHost })];
        }

        init => _servers =
            [.. value.OrderBy(server => server.Id).Select((server, ordinal) => server with { Ordinal = new ReplicaId((byte)ordinal) })];
    }

    /// <summary>The id of this server in <see cref="Servers"/>.</summary>
    public int ServerId { get; init; }

    /// <summary>
    /// The address that this server's ports bind, such as <c>0.0.0.0</c>; empty for its <see cref="ServerEndpoint.Host"/>. It is never told
    /// to other servers or to clients.
    /// </summary>
    public string BindHost { get; init; } = "";

    /// <summary>Whether a <see cref="BindHost"/> of <c>0.0.0.0</c> also accepts IPv6 connections, if the system has IPv6.</summary>
    public bool DualStack { get; init; }

    internal bool BindsBothFamilies => DualStack && BindHost == "0.0.0.0" && Socket.OSSupportsIPv6;

    /// <summary>
    /// The directory of this server's log and snapshots. In options read from a file it is the parent of all servers' directories, until
    /// <see cref="For"/> selects a server.
    /// </summary>
    public string DataDirectory { get; init; } = "data";

    /// <summary>
    /// Whether servers without data bootstrap a new cluster by themselves. If false, they wait for <see cref="KeyValueStore.InitAsync"/>
    /// or <c>akkakv init</c>, or for their cluster to refill them. Use false in production.
    /// </summary>
    public bool Bootstrap { get; init; } = true;

    /// <summary>How long a server without data listens for an existing cluster that lists it, before it bootstraps a new one.</summary>
    public TimeSpan BootstrapDelay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The client addresses at which a server without data looks for its cluster (see <see cref="ForAsync"/>). With any, the server
    /// bootstraps only as if <see cref="Bootstrap"/> were false.
    /// </summary>
    public ImmutableArray<DnsEndPoint> Join { get; init; } = [];

    /// <summary>Whether damaged data is moved aside at startup, so that the server is refilled from its peers.</summary>
    public bool DiscardDamaged { get; init; }

    /// <summary>How long a server may serve reads locally after the leader last renewed its lease. Equal on all servers.</summary>
    public TimeSpan Lease { get; init; } = TimeSpan.FromMilliseconds(400);

    /// <summary>How often the leader sends heartbeats. At most a sixth of <see cref="Lease"/>.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>Whether reads are served locally under a lease, or confirmed by the leader.</summary>
    public ReadMode Reads { get; init; } = ReadMode.Lease;

    /// <summary>Whether lease holders beyond the majority acknowledge a write before their fsync. Equal on all servers.</summary>
    public bool CountReceived { get; init; }

    /// <summary>Whether this server's diverged data is replaced even while the servers run different builds.</summary>
    public bool RepairAcrossBuilds { get; init; }

    /// <summary>Whether this server builds and updates search indexes. Without that, it can drop an index that ends or blocks it.</summary>
    public bool Indexing { get; init; } = true;

    /// <summary>How long a request may wait for a leader, for replicas or for its commit.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a call of the embedding application waits for the server to become ready for the first time.</summary>
    public TimeSpan StartupTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Whether servers use plain TCP with each other, even if they have certificates. Anyone who can reach their ports is then trusted.
    /// </summary>
    public bool InsecureCluster { get; init; }

    /// <summary>
    /// Whether the application joins its Akka.NET cluster in code, so that the store must not form one. Seed nodes and Akka.Management's
    /// cluster bootstrap are recognized without this option.
    /// </summary>
    public bool UseApplicationCluster { get; init; }

    /// <summary>How long a server may be unreachable before the majority removes it from the servers' own Akka.NET cluster.</summary>
    public TimeSpan DownAfter { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>The name under which clients look up the cluster at a <see cref="ServerEndpoint.SentinelPort"/>.</summary>
    public string SentinelName { get; init; } = GatewaySettings.DefaultSentinelName;

    /// <summary>
    /// True to speak the Redis Cluster protocol, in which the keys of one command must share a hash slot. Servers may differ during a
    /// rolling restart. A shard of a deployment speaks the protocol in any case.
    /// </summary>
    public bool RedisCluster { get; init; }

    /// <summary>
    /// True for <c>redis-cluster = shard</c>: the server speaks the Redis Cluster protocol, and refuses all keys until its store is added
    /// to a deployment. A shard that has lost its data then cannot pass for a store with all slots.
    /// </summary>
    public bool AwaitsDeployment { get; init; }

    /// <summary>The maximum number of client connections.</summary>
    public int MaxClients { get; init; } = 10_000;

    /// <summary>The maximum number of client connections from one address; 0 for no limit.</summary>
    public int MaxClientsPerAddress { get; init; }

    /// <summary>The number of threads that serve clients; 0 chooses it from the CPU count.</summary>
    public int ClientThreads { get; init; }

    /// <summary>The time after which an idle client is disconnected; zero for never.</summary>
    public TimeSpan ClientIdleTimeout { get; init; } = TimeSpan.Zero;

    /// <summary>The password of the default user; empty for none.</summary>
    public string Requirepass { get; init; } = "";

    /// <summary>The path of a Redis ACL file; empty for none.</summary>
    public string UsersFile { get; init; } = "";

    /// <summary>The TLS settings.</summary>
    public TlsOptions Tls { get; init; } = new();

    /// <summary>The settings for exporting traces of client commands.</summary>
    public TracesOptions Traces { get; init; } = new();

    /// <summary>The keyspace notifications that are published.</summary>
    public NotifiedEvents NotifyKeyspaceEvents { get; init; } = NotifiedEvents.None;

    /// <summary>The maximum time between the first and the last byte of a request; zero for no limit.</summary>
    public TimeSpan ClientRequestDeadline { get; init; } = TimeSpan.Zero;

    /// <summary>The limits for the output that waits for one client, in the notation of Redis's client-output-buffer-limit.</summary>
    public string ClientOutputBufferLimit { get; init; } = Gateway.Sessions.OutputBufferLimits.DefaultText;

    /// <summary>The maximum length of a key, in bytes.</summary>
    public int MaxKeySize { get; init; } = Limits.KeyBytesMax;

    /// <summary>The maximum length of a value, in bytes.</summary>
    public int MaxValueSize { get; init; } = Limits.UploadedValueBytesMax;

    /// <summary>The memory limit for the data, in bytes; 0 for no limit.</summary>
    public long MaxMemory { get; init; }

    /// <summary>Which keys are evicted when the data reaches <see cref="MaxMemory"/>.</summary>
    public EvictionPolicy MaxMemoryPolicy { get; init; } = EvictionPolicy.NoEviction;

    /// <summary>The approximate time for which one command, transaction or script may delay other writes.</summary>
    public TimeSpan MaxCommandTime { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The memory that one command may use, in bytes; 0 for a sixth of the memory available to the process, up to 1 GiB.</summary>
    public long MaxCommandMemory { get; init; }

    /// <summary>Bytes of log after which a snapshot is written.</summary>
    public long SnapshotAfter { get; init; } = 64 * 1024 * 1024;

    /// <summary>The pause between two scrubs, which read the snapshot from the disk and replace damaged files.</summary>
    public TimeSpan ScrubInterval { get; init; } = TimeSpan.FromHours(24);

    /// <summary>The size of one log file, in bytes.</summary>
    public int LogSegmentSize { get; init; } = 64 * 1024 * 1024;

    /// <summary>Bytes of log that are retained after a snapshot covers them, for change consumers and point-in-time recovery.</summary>
    public long LogRetention { get; init; } = 64 * 1024 * 1024;

    /// <summary>The former name of <see cref="LogRetention"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public long LogKept
    {
        get => LogRetention;
        init => LogRetention = value;
    }

    /// <summary>Akka.NET settings (the file's <c>akka</c> section) that override <c>hocon/akka.conf</c>.</summary>
    public Config AkkaConfig { get; init; } = Config.Empty;

    /// <summary>The former name of <see cref="AkkaConfig"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Config Engine
    {
        get => AkkaConfig;
        init => AkkaConfig = value;
    }

    /// <summary>This server's entry in <see cref="Servers"/>.</summary>
    /// <exception cref="ConfigurationProblemException">No server has the id <see cref="ServerId"/>.</exception>
    public ServerEndpoint Self => Server(ServerId);

    /// <summary>Returns the server with the given id.</summary>
    /// <exception cref="ConfigurationProblemException">No server has that id.</exception>
    public ServerEndpoint Server(int id) =>
        Servers.FirstOrDefault(server => server.Id == id)
        ?? throw new ConfigurationProblemException(
            $"--server {id}: unknown server id; akkakv.servers lists "
            + (Servers.IsEmpty ? "no servers" : string.Join(", ", Servers.Select(server => server.Id))));

    /// <summary>Returns a copy of these options for one server.</summary>
    /// <param name="id">The server's id.</param>
    /// <param name="directory">
    /// The server's data directory; null for the subdirectory of <see cref="DataDirectory"/> that is named after the id.
    /// </param>
    /// <exception cref="ConfigurationProblemException">No server has that id, or the server was removed from the cluster.</exception>
    public KeyValueStoreOptions For(int id, string? directory = null) => StartingRoster.Apply(Select(id, directory));

    /// <summary>
    /// Like <see cref="For"/>, but a server without data first asks the addresses in <see cref="Join"/>. If a cluster answers, it waits
    /// until that lists the server, as <see cref="JoinAsync"/> does. If none answers, a server in <see cref="Servers"/> can start, and
    /// waits for <see cref="KeyValueStore.InitAsync"/>.
    /// </summary>
    /// <param name="id">The server's id.</param>
    /// <param name="directory">As for <see cref="For"/>.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="ConfigurationProblemException">As for <see cref="For"/> and <see cref="JoinAsync"/>.</exception>
    public async Task<KeyValueStoreOptions> ForAsync(int id, string? directory = null, CancellationToken cancellation = default)
    {
        cancellation.ThrowIfCancellationRequested();
        if (Join.IsEmpty) return For(id, directory);
        var join = new ClusterJoin(Select(id, directory), new JoinOptions { Servers = Join }) { IsFromSetting = true };
        return await join.TryAsync(cancellation).ConfigureAwait(false) switch
        {
            JoinResult.NoCluster when join.CanStartUnjoined => For(id, directory) with { JoinProblem = join.Problem },
            JoinResult.Joined => For(id, directory),
            _ => await join.RunAsync(cancellation).ConfigureAwait(false),
        };
    }

    /// <summary>
    /// Like <see cref="For"/>, for a server that joins a running cluster and need not be in <see cref="Servers"/>. Waits until the server
    /// has been added to the cluster, and stores the cluster's list of servers in the data directory. If the server has joined before, that
    /// list is only refreshed, and the cluster need not be reachable.
    /// </summary>
    /// <param name="id">The server's id.</param>
    /// <param name="join">How to reach the cluster.</param>
    /// <param name="directory">As for <see cref="For"/>.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="ConfigurationProblemException">
    /// The login is refused, the settings differ from the cluster's, or the directory belongs to another cluster or a removed server.
    /// </exception>
    public async Task<KeyValueStoreOptions> JoinAsync(
        int id, JoinOptions join, string? directory = null, CancellationToken cancellation = default)
    {
        cancellation.ThrowIfCancellationRequested();
        if (join.Servers.IsDefaultOrEmpty)
            throw new ConfigurationProblemException("Cannot join: JoinOptions.Servers is empty");
        return await new ClusterJoin(Select(id, directory), join).RunAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns the options of one server, without reading its data directory.</summary>
    internal KeyValueStoreOptions Select(int id, string? directory) => this with
    {
        ServerId = id,
        DataDirectory = Path.GetFullPath(directory ?? Path.Combine(DataDirectory, $"{id}")),
        StoredRoster = null,
    };

    /// <summary>The roster in the data directory, which replaces the configured servers (see <see cref="StartingRoster"/>).</summary>
    internal Roster? StoredRoster { get; init; }

    /// <summary>This server's address in <see cref="StoredRoster"/> and its configured entry; null unless it has both.</summary>
    internal OwnAddress? OwnAddress => StoredRoster is { } roster
        ? OwnAddress.Of([.. roster.Members.Select(RosterAddress.ToEndpoint)], _servers).Where(own => own.Listed.Id == ServerId)
            .Select(own => own with { IsJoining = IsJoining, UnusablePorts = UnusablePorts }).FirstOrDefault()
        : null;

    /// <summary>
    /// True for a <see cref="KeyValueTestServer"/>, which takes no disk space before it needs it. Its clients arrive only when the store
    /// has the current feature level, so no value has to fit into one segment.
    /// </summary>
    internal bool IsTemporary { get; init; }

    /// <summary>See <see cref="ClusterJoin.Problem"/>.</summary>
    internal string? JoinProblem { get; init; }

    /// <summary>See <see cref="OwnAddress.IsJoining"/>.</summary>
    internal bool IsJoining { get; init; }

    /// <summary>See <see cref="OwnAddress.UnusablePorts"/>.</summary>
    internal ImmutableDictionary<int, string> UnusablePorts { get; init; } = ImmutableDictionary<int, string>.Empty;

    /// <summary>The warning to log if the configured servers differ from the actual ones; otherwise null.</summary>
    internal string? StaleServersWarning =>
        _servers.IsEmpty || ListsOnlyItself || _servers.Select(Describe).ToHashSet().SetEquals(Servers.Select(Describe))
            ? null
            : "akkakv.servers differs from the cluster's current servers, which take precedence. 'akkakv member list' shows them";

    /// <summary>Whether the configuration leaves the other servers to <see cref="Join"/>, so that it is not meant to list them.</summary>
    private bool ListsOnlyItself => !Join.IsEmpty && _servers is [var only] && only.Id == ServerId;

    /// <summary>What <see cref="SettingsReader"/> found out about these options.</summary>
    internal SettingsSource Source { get; init; } = SettingsSource.Code;

    internal BootstrapMode BootstrapMode =>
        !Join.IsEmpty ? BootstrapMode.Joining : Bootstrap ? BootstrapMode.Automatic : BootstrapMode.OnInit;

    /// <summary>Whether servers use mutual TLS with each other.</summary>
    internal bool UsesPeerTls => Tls.CertificateFile.Length > 0 && !InsecureCluster;

    public override string ToString() => $"server {ServerId} of {Servers.Length} in {DataDirectory}";

    /// <summary>The roster with which this server starts.</summary>
    internal Roster Roster => StoredRoster ?? Roster.Configured(Servers.Select(server => (server.Id, RosterAddress.Format(server))));

    /// <inheritdoc cref="ConsensusSettings.Configuration"/>
    internal ulong ConfigurationHash => ConsensusSettings.HashConfiguration(
        [.. _servers.Select(server => server.ClusterAddress)], Lease, CountReceived, WireFormat.Version);

    /// <summary>The settings of this server's replication core.</summary>
    internal ReplicationSettings Replication => new()
    {
        Self = Self.Ordinal,
        Roster = Roster,
        SharedSettings = ConsensusSettings.HashConfiguration([], Lease, CountReceived, WireFormat.Version),
        Configuration = ConfigurationHash,
        Bootstrap = BootstrapMode,
        BootstrapDelay = BootstrapDelay,
        JoinProblem = JoinProblem,
        ClaimInterval = TimeSpan.FromMilliseconds(500),
        ClientAddress = Self.FormatAddress(Self.ClientPort),
        Lease = Lease,
        HeartbeatInterval = HeartbeatInterval,
        Reads = BootClock.ReadModeFor(Reads, BootClock.Source),
        CountReceived = CountReceived,
        Build = BuildIdentity.Current,
        RepairAcrossBuilds = RepairAcrossBuilds,
        PausesIndexing = !Indexing,
        RequestTimeout = RequestTimeout,
        CommandTimeMax = MaxCommandTime,
        CommandMemoryBytesMax = CommandMemoryBytesMax,
        MemoryBytesMax = MaxMemory,
        LowestMemoryBytesMax = LowestMaxMemory,
        DataBytesMax = !Tiering ? 0 : MaxData > 0 ? MaxData : Core.State.ServerLimits.FigureMax,
        DropsAllValues = IsAlwaysCold,
        EvictionPolicy = MaxMemoryPolicy,
    };

    /// <summary>True to keep only the keys and the busy values in memory. <see cref="MaxMemory"/> then bounds what is resident.</summary>
    public bool Tiering { get; init; }

    /// <summary>With <see cref="Tiering"/>, the limit for all data, in bytes; 0 for no limit.</summary>
    public long MaxData { get; init; }

    /// <summary>With <see cref="Tiering"/>, true to make every value cold as soon as possible. That is slow, and only for tests.</summary>
    internal bool IsAlwaysCold { get; init; }

    /// <inheritdoc cref="ReplicationSettings.LowestMemoryBytesMax"/>
    internal long LowestMaxMemory { get; init; }

    /// <summary>The value of <see cref="MaxCommandMemory"/> if that is 0, before the maximum applies.</summary>
    internal long DefaultCommandMemory { get; init; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 6;

    /// <summary><see cref="MaxCommandMemory"/>, with its default resolved.</summary>
    internal long CommandMemoryBytesMax =>
        MaxCommandMemory > 0 ? MaxCommandMemory : Math.Min(DefaultCommandMemory, Limits.CommandMemoryBytesMax);

    private static (int, string) Describe(ServerEndpoint server) => (server.Id, RosterAddress.Format(server));

    /// <summary>The protocol version in the configuration hash. It changes only when two builds cannot interoperate.</summary>
    private static class WireFormat
    {
        public const int Version = 4;
    }
}
