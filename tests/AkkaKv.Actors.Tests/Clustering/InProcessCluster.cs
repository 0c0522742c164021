using System.Collections.Immutable;
using System.Net;
using System.Text;
using Akka.Actor;
using Akka.Configuration;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Storage;

namespace AkkaKv.Actors.Tests.Clustering;

/// <summary>
/// The servers of one cluster as actor systems in this process, with loopback remoting, real storage and, apart from its timings, the
/// shipped configuration.
/// </summary>
internal sealed class InProcessCluster : IAsyncDisposable
{
    private const string SystemName = "AkkaKv";

    private readonly TemporaryFolder _folder = new();
    private readonly ImmutableArray<Address> _addresses;
    private readonly ImmutableArray<DnsEndPoint> _streams;

    public InProcessCluster(int count)
    {
        _addresses = [.. FreePorts.Take(count).Select(port => new Address("akka.tcp", SystemName, "127.0.0.1", port))];
        _streams = [.. FreePorts.Take(count).Select(port => new DnsEndPoint("127.0.0.1", port))];
        All = [.. Enumerable.Range(0, count).Select(ordinal => new Server(this, new ReplicaId((byte)ordinal)))];
    }

    /// <summary>The Akka.NET configuration that ships with the server.</summary>
    public static Config ShippedConfig { get; } =
        ConfigurationFactory.ParseString(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "hocon", "akka.conf")));

    public ImmutableArray<Server> All { get; }

    /// <summary>Returns a cluster that has formed, and whose singleton leads.</summary>
    public static async Task<InProcessCluster> StartedAsync(int count, Action<Server>? configure = null)
    {
        var servers = new InProcessCluster(count);
        foreach (var server in servers.All)
        {
            configure?.Invoke(server);
            server.Start();
        }

        await BareCluster.AllUpAsync([.. servers.All.Select(static server => server.System)]);
        await servers.LeaderAsync();
        return servers;
    }

    /// <summary>Waits until all running servers agree on a leader under the singleton, and returns its server.</summary>
    public async Task<Server> LeaderAsync()
    {
        Server? leader = null;
        await Wait.UntilAsync(
            () =>
            {
                var statuses = All.Where(server => server.IsRunning).Select(server => server.View.Status).ToList();
                var named = statuses[0].Leader;
                leader = named is { } ordinal ? All[ordinal.Ordinal] : null;
                return leader is { IsRunning: true }
                    && statuses.All(status => status is { Ready: true, IsLeaderStandby: false } && status.Leader == named);
            },
            "all agree on a leader that runs");
        return leader!;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(All.Select(server => server.EndAsync()));
        _folder.Dispose();
    }

    /// <summary>One server: the replica, the leader and the singleton's manager, without a gateway or HTTP.</summary>
    internal sealed class Server(InProcessCluster servers, ReplicaId id)
    {
        private readonly List<StorageLoader> _loaders = [];
        private ActorSystem? _system;
        private IActorRef _leader = ActorRefs.Nobody;
        private ReplicaOptions? _options;

        public ReplicaView View { get; } = new(id);

        /// <summary>The fatal error that stopped this server, if any.</summary>
        public Exception? Fatal { get; private set; }

        /// <summary>Replaces the real directory from the next start.</summary>
        public SimulatedFileSystem? Disk { get; set; }

        /// <summary>The default outlasts the pauses of a loaded machine. A failover and a replaced disk wait this long.</summary>
        public TimeSpan Lease { get; set; } = TimeSpan.FromSeconds(10);

        public TimeSpan HeartbeatInterval { get; set; } = TimeSpan.FromMilliseconds(50);

        /// <summary>Akka.NET settings beside the shipped ones.</summary>
        public string Hocon { get; set; } = "";

        public TimeSpan TransferTimeout { get; set; } = TimeSpan.FromSeconds(30);

        public ReplicaId Id => id;

        public bool IsRunning => _system is { WhenTerminated.IsCompleted: false };

        public ActorSystem System => _system!;

        public IActorRef KeyValue { get; private set; } = ActorRefs.Nobody;

        public PeerDirectory Peers => ReplicationThread.Of(System).Peers(_options!);

        public Address Address => servers._addresses[id.Ordinal];

        public void Start(Action<Server>? beforeActors = null)
        {
            _system = ActorSystem.Create(SystemName, Configuration());
            beforeActors?.Invoke(this);
            var options = _options = Options();
            KeyValue = _system.ActorOf(KeyValueActor.Props(options), ActorPaths.ReplicaName);
            _leader = _system.ActorOf(LeaderActor.Props(options), ActorPaths.LeaderActorName);
            SingletonPlacement.InOwnCluster.Start(_system, _leader, servers.All.Length);
        }

        /// <summary>Leaves the cluster gracefully, as a server does on SIGTERM.</summary>
        public async Task LeaveAsync()
        {
            var shutdown = CoordinatedShutdown.Get(System);
            var replica = KeyValue;
            shutdown.AddTask(CoordinatedShutdown.PhaseServiceStop, "stop-replica", async () =>
            {
                await _leader.GracefulStop(Wait.Timeout, LeaderActor.StandDown.Instance);
                await replica.Ask<KeyValueActor.Stop.Done>(KeyValueActor.Stop.Instance, Wait.Timeout);
                return Akka.Done.Instance;
            });
            await shutdown.Run(CoordinatedShutdown.ClrExitReason.Instance).WaitAsync(Wait.Timeout);
            await CloseStorageAsync();
        }

        /// <summary>Stops the actors without leaving the cluster, which would time out when all servers stop together.</summary>
        public async Task EndAsync()
        {
            if (_system is not null)
                await _system.Terminate().WaitAsync(Wait.Timeout);
            await CloseStorageAsync();
        }

        /// <summary>Waits for recovery to end and unlocks the data directory.</summary>
        public async Task CloseStorageAsync()
        {
            foreach (var storage in _loaders)
                await storage.DisposeAsync();
            _loaders.Clear();
        }

        public async Task PutAsync(string key, string value) =>
            Assert.Equal("+OK\r\n", await CommitAsync(writer => writer.Set(Bytes(key), Bytes(value))));

        /// <summary>Commits commands, and repeats them only if they were not executed. Returns the replies.</summary>
        public async Task<string> CommitAsync(Action<OperationWriter> write)
        {
            ClientReply reply = default;
            await Wait.UntilAsync(
                async () => (reply = await SubmitAsync(write)).Status
                    is not (ReplyStatus.Loading or ReplyStatus.TryAgain or ReplyStatus.NoReplicas),
                "the server accepts a write");
            Assert.Equal(ReplyStatus.Committed, reply.Status);
            return Encoding.UTF8.GetString(reply.Results.Span);
        }

        public Task<ClientReply> SubmitAsync(Action<OperationWriter> write)
        {
            var writer = new OperationWriter();
            write(writer);
            var sink = new ReplySink();
            KeyValue.Tell(new ClientRequest(writer.Written.ToArray(), writer.Count, sink), ActorRefs.NoSender);
            return sink.Reply.WaitAsync(Wait.Timeout);
        }

        /// <summary>Reads a key through the replica actor, as a client session does without a lease.</summary>
        public Task<(ReplyStatus Refusal, string? Value)> ReadAsync(string key)
        {
            var sink = new ReadSink(Bytes(key));
            KeyValue.Tell(new ClientRead(ReadScope.Key, Bytes(key), sink), ActorRefs.NoSender);
            return sink.Result.WaitAsync(Wait.Timeout);
        }

        /// <summary>Returns options with newly opened storage, for use by one replica.</summary>
        public ReplicaOptions Options() => Options(id, files => Disk ?? files);

        public ReplicaOptions Options(ReplicaId owner, Func<IFileSystem, IFileSystem> wrap) => new()
        {
            Replication = new ReplicationSettings
            {
                Self = id,
                Roster = Roster.Configured(servers._addresses.Length),
                Configuration = 7,
                Lease = Lease,
                HeartbeatInterval = HeartbeatInterval,
                LeaderSilence = Wait.Timeout,
                RequestTimeout = Wait.Timeout,
                TransferTimeout = TransferTimeout,
            },
            Peers = LoopbackPeers.Of(
                servers._addresses.Length, ordinal => servers._addresses[ordinal].Port!.Value, ordinal => servers._streams[ordinal].Port),
            Storage = Open(owner, wrap),
            SnapshotAfter = 64 * 1024,
            Clock = new BootClock(),
            View = View,
            OnFatal = failure => Fatal = failure,
        };

        private StorageLoader Open(ReplicaId owner, Func<IFileSystem, IFileSystem> wrap)
        {
            var storage = StorageLoader.Begin(
                wrap(LocalFiles.In(servers._folder.At($"{id.Ordinal}"))),
                new StorageOptions { Server = owner, NewStoreId = new StoreId(Guid.NewGuid()), SegmentBytes = 4 * 1024 * 1024 });
            _loaders.Add(storage);
            return storage;
        }

        private Config Configuration()
        {
            // With a fixed first seed, a slow reply would make a restarted server form a second cluster.
            var running = servers.All.Where(static server => server.IsRunning).DefaultIfEmpty(this);
            var seeds = string.Join(", ", running.Select(static server => $"\"{server.Address}\""));
            return ConfigurationFactory.ParseString(
                $$"""
                {{TestLogger.HoconFor($"server-{id.Ordinal}")}}
                akka.coordinated-shutdown.run-by-actor-system-terminate = off
                akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{Address.Port}} }
                akka.cluster.roles = [{{SingletonPlacement.InOwnCluster.Role}}]
                akka.cluster.seed-nodes = [{{seeds}}]
                akka.cluster.failure-detector.acceptable-heartbeat-pause = 2m
                {{ClusterTimings.Hocon}}
                {{Hocon}}
                """)
                .WithFallback(ShippedConfig);
        }

        private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
    }

    private sealed class ReplySink : IClientReplySink
    {
        private readonly TaskCompletionSource<ClientReply> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<ClientReply> Reply => _reply.Task;

        public void OnReply(ClientReply reply) => _reply.SetResult(reply);
    }

    private sealed class ReadSink(byte[] key) : IClientReadSink
    {
        private readonly TaskCompletionSource<(ReplyStatus, string?)> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<(ReplyStatus, string?)> Result => _result.Task;

        public void OnReadable(KeyValueState state)
        {
            var item = state.Find(key);
            _result.SetResult((ReplyStatus.Committed, item is null ? null : Encoding.UTF8.GetString(item.Value)));
        }

        public void OnRefused(ReplyStatus status) => _result.SetResult((status, null));
    }
}
