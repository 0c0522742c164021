using System.Collections.Immutable;
using System.Net;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Members;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Polling;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>The startup settings of a gateway. The default limits suit a server on a trusted network.</summary>
internal sealed record GatewaySettings
{
    public const string DefaultSentinelName = "mymaster";

    /// <summary>The endpoint to listen on. Port 0 selects a free port, which <see cref="GatewayMessage.GetBound"/> returns.</summary>
    public required IPEndPoint Endpoint { get; init; }

    /// <summary>The endpoint for the Sentinel protocol; null if it is not served.</summary>
    public IPEndPoint? SentinelEndpoint { get; init; }

    /// <summary>Whether both endpoints, which must have the address <c>::</c>, also accept IPv4 connections.</summary>
    public bool IsDualStack { get; init; }

    /// <summary>The name under which Sentinel clients look up the cluster.</summary>
    public string SentinelName { get; init; } = DefaultSentinelName;

    /// <summary>True to speak the Redis Cluster protocol, see <see cref="Cluster.ServerTopology.IsClusterMode"/>.</summary>
    public bool RedisCluster { get; init; }

    /// <summary>True if the store has no slots until it is added to a deployment. Requires <see cref="RedisCluster"/>.</summary>
    public bool AwaitsDeployment { get; init; }

    /// <summary>The connections to other shards; null for a gateway that cannot be part of a deployment.</summary>
    public IShardLinks? ShardLinks { get; init; }

    /// <summary>Returns the current servers of the cluster, in ordinal order. Called from any thread.</summary>
    public Func<ImmutableArray<ServerListing>> Servers { get; init; } = static () => [];

    /// <summary>The settings that a joining server compares with its own.</summary>
    public ImmutableArray<(string Name, string Value)> SharedSettings { get; init; } = [];

    /// <summary>The maximum number of connections. Further connections get an error and are closed.</summary>
    public int MaxClients { get; init; } = 10_000;

    /// <summary>Returns what is wrong with the addresses in a membership change, or null. Only the host knows their format.</summary>
    public Func<MemberListing, MembershipChange, string?> FindAddressProblem { get; init; } = static (_, _) => null;

    /// <summary>See <see cref="MemberListing.Join"/>.</summary>
    public IReadOnlyList<string> Join { get; init; } = [];

    /// <summary>Why the configured servers cannot become a new cluster; null if they can.</summary>
    public string? BootstrapProblem { get; init; }

    /// <summary>The maximum number of connections from one IPv4 address or one IPv6 /64 network; 0 for no limit.</summary>
    public int MaxClientsPerAddress { get; init; }

    /// <summary>The number of event loop threads; 0 derives it from the CPU count. Each connection stays on one thread.</summary>
    public int Threads { get; init; }

    /// <summary>The maximum key length in bytes.</summary>
    public int KeyBytesMax { get; init; } = Limits.KeyBytesMax;

    /// <summary>The maximum value length in bytes.</summary>
    public int ValueBytesMax { get; init; } = Limits.ValueBytesDefault;

    /// <summary>The maximum number of arguments of a request.</summary>
    public int ArgumentsMax { get; init; } = Limits.OrdinaryArgumentsMax;

    /// <summary>The maximum size of a transaction in bytes, unless the limit for one request is lower.</summary>
    public int TransactionBytesMax { get; init; } = Limits.UploadedValueBytesMax;

    /// <summary>The shares of this server's heap. The replica has the same table, and reports the size of the data to it.</summary>
    public HeapTable Heap { get; init; } = new();

    /// <summary>
    /// The maximum size of one reply in bytes; a larger one (MGET, KEYS) is replaced by an error. The default fits the largest storable
    /// value and its framing.
    /// </summary>
    public int ReplyBytesMax { get; init; } = Limits.ValueBytesMax + 1024;

    /// <summary>The size of the reply of an ordinary read, with its framing.</summary>
    public int OrdinaryReplyBytesMax => Math.Min(ReplyBytesMax, Limits.OrdinaryMemoryBytesMax + 1024);

    /// <summary>The size of the reply of a connection or server command. Those need no permit, so several may be built at once.</summary>
    public int LocalReplyBytesMax => Math.Max(OrdinaryReplyBytesMax, ReplyBytesMax / 8);

    /// <summary>By how many times <c>max-command-time</c> exceeds the time of an ordinary command.</summary>
    public long TimeScale => LargeCommandLimits.ScaleOf(LargeReadLimits.WorkBytes);

    /// <summary>The limits of a read that exceeds the ordinary ones: <c>max-command-time</c> and <c>max-command-memory</c>.</summary>
    public LargeCommandLimits LargeReadLimits { get; init; } =
        new(LargeCommandLimits.WorkOf(TimeSpan.FromSeconds(5)), Limits.CommandMemoryBytesMax);

    /// <summary>The limit of the <see cref="ClientMemory"/> in a heap whose share for clients is larger.</summary>
    public long ClientBytesMax { get; init; } = 512 * 1024 * 1024;

    /// <summary>How long a command waits for a <see cref="MemoryReservation"/> before it fails.</summary>
    public TimeSpan MemoryWait { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The initial value of client-output-buffer-limit. CONFIG SET overrides it.</summary>
    public OutputBufferLimits OutputLimits { get; init; } = OutputBufferLimits.Default;

    /// <summary>
    /// The time without progress after which a client counts as stalled. That alone never disconnects it, but it is the first to lose its
    /// memory when others need that.
    /// </summary>
    public TimeSpan StallTime { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The initial value of notify-keyspace-events. CONFIG SET overrides it.</summary>
    public NotifiedEvents NotifiedEvents { get; init; } = NotifiedEvents.None;

    /// <summary>How long messages wait for a server that lags or is silent. Its subscribers may then get them out of order.</summary>
    public TimeSpan PeerMessageWait { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How long the replica holds a stalled request before it fails it.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long a client waits for the replica before it is disconnected. Null selects a default well above
    /// <see cref="RequestTimeout"/>, within which a working replica always replies.
    /// </summary>
    public TimeSpan? ReplicaReplyDeadline { get; init; }

    /// <summary>The time without a request after which a connection is closed; zero disables the timeout.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.Zero;

    /// <summary>The time allowed from the first byte of a request to its last; zero for no limit.</summary>
    public TimeSpan RequestDeadline { get; init; } = TimeSpan.Zero;

    /// <summary>
    /// The time in which an unauthenticated client must complete a request, or read its replies. It matters on the Sentinel port, where
    /// <see cref="LoginDeadline"/> does not apply.
    /// </summary>
    public TimeSpan UnauthenticatedDeadline { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long after the start of a drain a client may still send requests and get replies.</summary>
    public TimeSpan DrainGrace { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a graceful close waits for the client to disconnect. Should exceed one network round trip.</summary>
    public TimeSpan LingerTimeout { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>The initial ACL users, which apply until an ACL command changes them.</summary>
    public UserList Users { get; init; } = UserList.Open;

    /// <summary>The file that ACL LOAD reads and ACL SAVE writes; null if there is none.</summary>
    public string? UsersFile { get; init; }

    /// <summary>The full path of the configuration file, for INFO; empty if there is none.</summary>
    public string ConfigurationFile { get; init; } = "";

    /// <summary>The full path of the data directory, for CONFIG GET.</summary>
    public string DataDirectory { get; init; } = "";

    /// <summary>The directory in which vector graphs are saved; null to save none.</summary>
    public string? GraphDirectory { get; init; }

    /// <summary>The directory in which search indexes are saved; null to build them at every start.</summary>
    public string? IndexDirectory { get; init; }

    /// <summary>Returns the free space of the data directory's disk; null if it is unknown. No graph or index is saved then.</summary>
    public Func<long?> FindFreeBytes { get; init; } = static () => null;

    /// <summary>Identifies the program. Another build does not load its saved indexes.</summary>
    public ulong Build { get; init; }

    /// <summary>Stops the server when the heap has run out, because shared state may be half changed. Called on any thread.</summary>
    internal Action<Exception>? OnOutOfMemory { get; init; }

    /// <summary>Uses the portable socket polling on Linux too, so that tests can cover it there.</summary>
    internal bool IsPortable { get; init; }

    /// <summary>The TLS certificate for client connections; null for plain TCP.</summary>
    public ServerCertificate? Certificate { get; init; }

    /// <summary>True if clients must present a certificate.</summary>
    public bool RequiresClientCertificates { get; init; }

    /// <summary>The time allowed for the TLS handshake, and for authentication where it is required.</summary>
    public TimeSpan LoginDeadline { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The clock of the clients' deadlines and the commands' durations. It must tick at
    /// <see cref="System.Diagnostics.Stopwatch.Frequency"/>.
    /// </summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The current <see cref="Time"/> in milliseconds. A connection uses the time of its loop, which is cheaper to read.</summary>
    public long Now => Time.GetMilliseconds();

    /// <summary>The object through which the gateway exposes its statistics.</summary>
    public GatewayFigures Statistics { get; init; } = new();

    /// <summary>The product version, for INFO.</summary>
    public string ProductVersion { get; init; } = typeof(GatewaySettings).Assembly.GetName().Version!.ToString(3);

    /// <summary>The parser's limits, the same for all commands: one value, its key, and 1 MiB for other arguments.</summary>
    public RespLimits RespLimits => new(
        ArgumentsMax,
        BulkBytesMax: Math.Max(ValueBytesMax, KeyBytesMax),
        RequestBytesMax: ValueBytesMax + KeyBytesMax + (1024 * 1024))
    {
        ArgumentsSetting = "max-command-memory",
    };

    /// <summary>Returns these settings with the limits of a feature level. Below level 3 a command must fit into one entry.</summary>
    public GatewaySettings Under(Features features) => features.HasConfigurableLimits ? this : this with
    {
        ArgumentsMax = Limits.OrdinaryArgumentsMax,
        ValueBytesMax = features.HasLargeCommands ? ValueBytesMax : Limits.ValueBytesWithoutUploads(ValueBytesMax),
        TransactionBytesMax = features.HasLargeCommands ? TransactionBytesMax : Limits.TransactionWorkBytesMax,
    };

    /// <summary>Returns these settings with buffers for the longest request and reply that <c>max-command-memory</c> allows.</summary>
    public GatewaySettings WithCommandMemory(long bytes) => this with
    {
        ArgumentsMax = Math.Max(ArgumentsMax, (int)(bytes / Limits.MemoryPerToken)),
        ReplyBytesMax = Math.Max(ReplyBytesMax, (int)bytes + 1024),
        ClientBytesMax = ClientBytesMax + (2 * bytes),
    };
}
