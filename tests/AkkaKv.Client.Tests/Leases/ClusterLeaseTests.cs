using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Hosting.SBR;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote;
using Akka.Remote.Hosting;
using Akka.Remote.Transport;
using AkkaKv.Coordination;
using AkkaKv.Hosting;
using static AkkaKv.Client.Tests.TestNode;

namespace AkkaKv.Client.Tests;

/// <summary>Akka.NET's singleton, sharding and lease-majority strategy, all on the lease.</summary>
[Collection(nameof(WithSeparateStore))]
public sealed class ClusterLeaseTests(SeparateStore separate) : IAsyncLifetime
{
    private const string Singleton = "-singleton-";
    private const string DocumentedRules = "~akkakv:* +@connection +info +eval +get +set +del +pexpire +time";

    /// <summary>Short intervals, a transport that can drop messages, and a failure detector that no pause misleads.</summary>
    private const string Settings = """
        akka.remote.dot-netty.tcp.applied-adapters = [trttl]
        akka.cluster {
          gossip-interval = 100ms
          leader-actions-interval = 100ms
          unreachable-nodes-reaper-interval = 200ms
          retry-unsuccessful-join-after = 500ms
          failure-detector.implementation-class = "AkkaKv.Client.Tests.ManualFailureDetector, AkkaKv.Client.Tests"
          split-brain-resolver { stable-after = 1s, down-all-when-unstable = off }
          split-brain-resolver.lease-majority { acquire-lease-delay-for-minority = 0s, release-after = 10m }
          sharding { retry-interval = 200ms, shard-failure-backoff = 200ms }
        }
        """;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);
    private static readonly string[] Entities = ["a", "b", "c"];

    private readonly string _folder = Directory.CreateTempSubdirectory("akkakv-lease-").FullName;
    private readonly HolderHistory _history = new();
    private readonly List<TestNode> _nodes = [];
    private readonly List<KeyValueStore> _embedded = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
        await Task.WhenAll(_embedded.Select(store => store.WhenClosed));
        Directory.Delete(_folder, recursive: true);
        await separate.Store.ExecuteAsync("FLUSHALL", []);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Singleton_and_shards_move_to_the_side_that_acquires_the_lease(bool isEmbedded)
    {
        // A downed node may terminate before it has released its leases, so they must expire within the test.
        var lease = isEmbedded
            ? new() { HeartbeatTimeout = TimeSpan.FromSeconds(8), OperationTimeout = Wait.Timeout }
            : separate.LeaseOptions(heartbeatSeconds: 30);
        var stores = EmbeddedServers.ClusterOptionsFor(_folder);
        if (isEmbedded)
            _embedded.AddRange(stores.Select(options => new KeyValueStore(options)));
        foreach (var node in stores.Select(options => options.Self))
            await StartNodeAsync(lease, node.ClusterPort, seedPort: stores[0].Self.ClusterPort);
        await Wait.UntilAsync(() => _nodes.All(node => ClusterTimings.HasFormed(node.System, _nodes.Count)));
        await Wait.UntilAsync(() => _history.NodesOf(Singleton) is [0]);
        Assert.Contains(0, await LocateEntitiesAsync());

        if (!isEmbedded)
            await separate.CrashFirstServerAsync();
        await IsolateAsync(_nodes[0]);
        await _nodes[0].System.WhenTerminated.WaitAsync(Wait.Timeout);
        await Wait.UntilAsync(() => _history.NodesOf(Singleton) is [0, .., 1]);

        Assert.DoesNotContain(0, await LocateEntitiesAsync());
        _history.AssertExclusive();
        var store = isEmbedded ? _embedded[1] : separate.Store;
        var winner = await store.GetStringAsync($"akkakv:lease:{SystemName}-akka-sbr");
        Assert.EndsWith(ClusterOf(_nodes[1]).State.Leader!.HostPort(), winner, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Split_brain_has_one_singleton_while_its_holders_are_cut_off_and_crash()
    {
        // Each node is a cluster of its own, so only the lease prevents two singletons.
        foreach (var port in FreePorts.Take(2))
        {
            var user = $"node{_nodes.Count}";
            await separate.Store.ExecuteAsync("ACL", ["SETUSER", user, "on", ">x", .. DocumentedRules.Split(' ')]);
            await StartNodeAsync(separate.LeaseOptions($"user={user},password=x", heartbeatSeconds: 3), port, seedPort: port);
            await Wait.UntilAsync(() => _history.NodesOf(Singleton) is [0, ..]);
        }

        await separate.Store.ExecuteAsync("ACL", ["SETUSER", "node0", "-eval"]);
        await Wait.UntilAsync(() => _history.NodesOf(Singleton) is [0, .., 1]);
        await separate.Store.ExecuteAsync("ACL", ["SETUSER", "node0", "+eval"]);
        await _nodes[1].DisposeAsync();
        await Wait.UntilAsync(() => _history.NodesOf(Singleton) is [0, .., 1, 0]);

        _history.AssertExclusive();
    }

    private static Cluster ClusterOf(TestNode node) => Cluster.Get(node.System);

    private async Task StartNodeAsync(AkkaKvLeaseOptions lease, int port, int seedPort)
    {
        var number = _nodes.Count;
        var singleton = _history.HolderProps(number, manager => $"{SystemName}{Singleton}{manager}");
        var entity = _history.HolderProps(number, shard => $"{SystemName}-shard-open orders-{shard.Name}");
        var node = await StartAsync(akka =>
        {
            akka.AddHocon(Settings, HoconAddMode.Prepend)
                .WithRemoting("127.0.0.1", port)
                .WithClustering(new ClusterOptions
                {
                    SeedNodes = [$"akka.trttl.tcp://{SystemName}@127.0.0.1:{seedPort}"],
                    SplitBrainResolver = new LeaseMajorityOption { LeaseImplementation = lease },
                })
                .WithAkkaKvLease(lease)
                .WithSingleton<ClusterLeaseTests>(
                    "billing", singleton, new() { LeaseImplementation = lease, LeaseRetryInterval = RetryInterval }, createProxyToo: false)
                .WithShardRegion<HolderHistory>(
                    "open orders", _ => entity, HashCodeMessageExtractor.Create(100, message => message as string),
                    new() { LeaseImplementation = lease, LeaseRetryInterval = RetryInterval });
            if (_embedded.Count > 0)
                akka.WithKeyValueStore(_embedded[number]);
        });
        _nodes.Add(node);
        await Wait.UntilAsync(() => ClusterOf(node).SelfMember.Status == MemberStatus.Up);
    }

    /// <summary>Returns the node of each entity. Sharding drops messages during a failover, so requests are repeated.</summary>
    private async Task<int[]> LocateEntitiesAsync()
    {
        var region = ActorRegistry.For(_nodes[^1].System).Get<HolderHistory>();
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        while (true)
        {
            try
            {
                return await Task.WhenAll(Entities.Select(id => region.Ask<int>(id, TimeSpan.FromSeconds(1), timeout.Token)));
            }
            catch (AskTimeoutException)
            {
                timeout.Token.ThrowIfCancellationRequested();
            }
        }
    }

    /// <summary>
    /// Cuts a node off from the others, and hides that from its failure detector until they have removed it. The node still reaches the
    /// store, so it would otherwise race them for the lease: while it misses only one of them, it considers itself part of the majority.
    /// </summary>
    private async Task IsolateAsync(TestNode isolated)
    {
        var (cluster, others) = (ClusterOf(isolated), _nodes.Where(node => node != isolated).Select(ClusterOf).ToList());
        var transport = ((IRemoteActorRefProvider)isolated.System.Provider).Transport;
        foreach (var other in others.Select(other => other.SelfAddress))
            await transport.ManagementCommand(new SetThrottle(other, ThrottleTransportAdapter.Direction.Both, Blackhole.Instance));
        others.ForEach(other => ManualFailureDetector.Suspect(other, cluster));
        await Wait.UntilAsync(() => others.All(other => other.State.Members.All(member => member.Address != cluster.SelfAddress)));
        others.ForEach(other => ManualFailureDetector.Suspect(cluster, other));
    }
}
