using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Configuration;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Hosting.Configuration;

namespace AkkaKv.Hosting;

/// <summary>
/// All that one server of a store is told, from a file (<see cref="SettingsReader"/>) or from code. <c>hocon/akkakv.conf</c> explains each
/// setting; a test keeps the two in step, defaults included.
/// </summary>
public sealed record KeyValueStoreOptions
{
    private readonly ImmutableArray<ServerEndpoint> _servers = [];

    /// <summary>All servers of the store, 1, 3, 5 or 7: the same list on each of them, in any order.</summary>
    public required ImmutableArray<ServerEndpoint> Servers
    {
        get => _servers;
        init => _servers =
            [.. value.OrderBy(server => server.Id).Select((server, slot) => server with { Slot = new ReplicaId((byte)slot) })];
    }

    /// <summary>Which of them this process is.</summary>
    public int ServerId { get; init; }

    /// <summary>
    /// Where this server keeps its log and snapshots. What a file says is where each server has a folder: see <see cref="For"/>.
    /// </summary>
    public string DataDirectory { get; init; } = "data";

    /// <summary>Set damaged data aside and be filled again by the other servers.</summary>
    public bool DiscardDamaged { get; init; }

    /// <summary>How long a server may serve reads locally after the leader last renewed its lease. Equal on all servers.</summary>
    public TimeSpan Lease { get; init; } = TimeSpan.FromMilliseconds(400);

    /// <summary>How often the leader sends heartbeats. At most a sixth of <see cref="Lease"/>.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>Whether reads are served locally under a lease, or confirmed by the leader.</summary>
    public ReadMode Reads { get; init; } = ReadMode.Lease;

    /// <summary>Whether lease holders beyond the majority acknowledge a write before their fsync. Equal on all servers.</summary>
    public bool CountReceived { get; init; }

    /// <summary>If this server's data has diverged, it is replaced even while the servers run different builds.</summary>
    public bool RepairAcrossBuilds { get; init; }

    /// <summary>How long a request may wait for a leader, for replicas or for its commit.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Servers speak to each other in the clear, also those with certificates, and believe who reaches their ports.</summary>
    public bool InsecureCluster { get; init; }

    /// <summary>How long a server may be unreachable before the majority removes it from the Akka.NET cluster.</summary>
    public TimeSpan DownAfter { get; init; } = TimeSpan.FromMilliseconds(1500);

    /// <summary>The maximum number of client connections.</summary>
    public int MaxClients { get; init; } = 10_000;

    /// <summary>0 without a limit.</summary>
    public int MaxClientsPerAddress { get; init; }

    /// <summary>0 for as many as suit the machine.</summary>
    public int ClientThreads { get; init; }

    /// <summary>The time after which an idle client is disconnected; zero for never.</summary>
    public TimeSpan ClientIdleTimeout { get; init; } = TimeSpan.Zero;

    /// <summary>Empty for none.</summary>
    public string Requirepass { get; init; } = "";

    /// <summary>Empty for none.</summary>
    public string UsersFile { get; init; } = "";

    /// <summary>How connections are protected.</summary>
    public TlsOptions Tls { get; init; } = new();

    /// <summary>Where traces of clients' commands go.</summary>
    public TracesOptions Traces { get; init; } = new();

    /// <summary>The keyspace notifications that are published.</summary>
    public NotifiedEvents NotifyKeyspaceEvents { get; init; } = NotifiedEvents.None;

    /// <summary>The maximum time between the first and the last byte of a request.</summary>
    public TimeSpan ClientRequestDeadline { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The maximum length of a key, in bytes.</summary>
    public int MaxKeySize { get; init; } = Limits.KeyBytesMax;

    /// <summary>The maximum length of a value, in bytes.</summary>
    public int MaxValueSize { get; init; } = Limits.ValueBytesDefault;

    /// <summary>0 without a limit.</summary>
    public long MaxMemory { get; init; }

    /// <summary>Which keys are evicted when the data reaches <see cref="MaxMemory"/>.</summary>
    public EvictionPolicy MaxMemoryPolicy { get; init; } = EvictionPolicy.NoEviction;

    /// <summary>Bytes of log after which a snapshot is written.</summary>
    public long SnapshotAfter { get; init; } = 64 * 1024 * 1024;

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

    /// <summary>What a file says about the engine; laid over <c>hocon/akka.conf</c>.</summary>
    public Config AkkaConfig { get; init; } = Config.Empty;

    /// <summary>The former name of <see cref="AkkaConfig"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Config Engine
    {
        get => AkkaConfig;
        init => AkkaConfig = value;
    }

    /// <summary>This server.</summary>
    /// <exception cref="ConfigurationProblemException">There is none with this id.</exception>
    public ServerEndpoint Self => Server(ServerId);

    /// <summary>The server with an id.</summary>
    /// <exception cref="ConfigurationProblemException">There is none.</exception>
    public ServerEndpoint Server(int id) =>
        Servers.FirstOrDefault(server => server.Id == id)
        ?? throw new ConfigurationProblemException(
            $"--server {id}: akkakv.servers has no such id, only {string.Join(", ", Servers.Select(server => server.Id))}");

    /// <summary>The options of one of the servers.</summary>
    /// <param name="id">Which.</param>
    /// <param name="directory">Its own folder; null for that of its id in <see cref="DataDirectory"/>.</param>
    /// <exception cref="ConfigurationProblemException">There is no such server.</exception>
    public KeyValueStoreOptions For(int id, string? directory = null) => this with
    {
        ServerId = Server(id).Id,
        DataDirectory = Path.GetFullPath(directory ?? Path.Combine(DataDirectory, $"{id}")),
    };

    /// <summary>Servers prove to each other who they are, and nobody can listen.</summary>
    internal bool AreServersSecure => Tls.CertificateFile.Length > 0 && !InsecureCluster;

    public override string ToString() => $"server {ServerId} of {Servers.Length} in {DataDirectory}";

    /// <summary>What the replication core of this server needs.</summary>
    internal ReplicationSettings Replication => new()
    {
        Self = Self.Slot,
        ReplicaCount = Servers.Length,
        Configuration = ReplicationSettings.HashConfiguration(
            [.. Servers.Select(server => server.ClusterAddress)], Lease, CountReceived, WireFormat.Version),
        Lease = Lease,
        HeartbeatInterval = HeartbeatInterval,
        Reads = Reads,
        CountReceived = CountReceived,
        Build = BuildIdentity.Current,
        RepairAcrossBuilds = RepairAcrossBuilds,
        RequestTimeout = RequestTimeout,
        MemoryBytesMax = MaxMemory,
        EvictionPolicy = MaxMemoryPolicy,
    };

    /// <summary>The number that changes whenever servers of two versions could not understand each other.</summary>
    private static class WireFormat
    {
        public const int Version = 4;
    }
}
