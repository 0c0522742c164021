using System.Text;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.SBR;
using Akka.Hosting;
using Akka.Persistence;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static AkkaKv.Hosting.Tests.Guest.ShopApplication;

namespace AkkaKv.Hosting.Tests.Guest;

/// <summary>The store on three backend nodes of <see cref="ShopApplication"/>. The oldest member is a web node without a store.</summary>
public sealed class GuestClusterTests : IAsyncLifetime
{
    private const int Web = 0;

    private static readonly TimeSpan Timeout = Wait.Timeout;
    private static readonly int[] Backends = [1, 2, 3];

    private readonly string _folder = Directory.CreateTempSubdirectory("akkakv-guest-").FullName;
    private readonly int[] _akkaPorts = FreePorts.Take(4);
    private readonly ServerEndpoint[] _servers = [.. Backends.Select(static id => EmbeddedServers.NewEndpoint(id))];
    private readonly IHost?[] _nodes = new IHost[4];

    public async Task InitializeAsync()
    {
        await StartAsync(Web);
        await Task.WhenAll(Backends.Select(StartAsync));
    }

    public async Task DisposeAsync()
    {
        // Downing skips the hand-overs, for which no member would remain.
        foreach (var cluster in _nodes.OfType<IHost>().Select(node => Cluster.Get(node.Services.GetRequiredService<ActorSystem>())))
            cluster.Down(cluster.SelfAddress);
        await Task.WhenAll(Enumerable.Range(0, _nodes.Length).Where(node => _nodes[node] is not null).Select(async node =>
        {
            await SystemOf(node).WhenTerminated.WaitAsync(Timeout);
            await StopAsync(node);
        }));
        Environment.ExitCode = 0;
        Directory.Delete(_folder, recursive: true);
    }

    [HeavyFact]
    public async Task Application_and_store_both_work_through_a_rolling_restart()
    {
        await AssertSingletonLeadsAsync();
        await AssertApplicationWorksAsync();
        await AssertPersistenceWorksAsync(SystemOf(1));

        foreach (var node in Backends)
        {
            await StoreOf(node).PutAsync($"before {node}", Encoding.UTF8.GetBytes($"{node}"));
            await StopAsync(node);
            await StoreOf((node % 3) + 1).PutAsync($"without {node}", Encoding.UTF8.GetBytes($"{node}"));
            await StartAsync(node);
            await Wait.UntilAsync(() => StoreOf(node).View.Status.Ready);
        }

        await AssertSingletonLeadsAsync();
        await AssertApplicationWorksAsync();
        foreach (var node in Backends)
        {
            Assert.Equal(Encoding.UTF8.GetBytes($"{node}"), await StoreOf(node).GetAsync($"before {node}"));
            Assert.Equal(Encoding.UTF8.GetBytes($"{node}"), await StoreOf(node).GetAsync($"without {node}"));
        }
    }

    private static async Task AssertPersistenceWorksAsync(ActorSystem system)
    {
        var first = system.ActorOf(Props.Create<LedgerActor>());
        Assert.IsType<SaveSnapshotSuccess>(await first.Ask(new ShopOrder("tea"), Timeout));
        await first.GracefulStop(Timeout);
        Assert.Equal(["tea"], await system.ActorOf(Props.Create<LedgerActor>()).Ask<List<string>>("snapshot", Timeout));
    }

    private async Task AssertSingletonLeadsAsync()
    {
        await Wait.UntilAsync(() => ClusterTimings.HasFormed(SystemOf(Web), _nodes.Length));
        var oldest = Cluster.Get(SystemOf(Web)).State.Members.Where(member => member.HasRole("akkakv")).Min(Member.AgeOrdering)!;
        var ordinal = Array.IndexOf(_akkaPorts, oldest.Address.Port) - 1;
        await Wait.UntilAsync(
            () => Backends.All(node => StoreOf(node).View.Status is { Ready: true } status && status.Leader?.Ordinal == ordinal));
    }

    private async Task AssertApplicationWorksAsync()
    {
        var order = new ShopOrder("tea");
        Assert.Equal(order, await ActorRegistry.For(SystemOf(Web)).Get<ShopOrder>().Ask(order, Timeout));
        foreach (var node in Backends)
        {
            var echo = SystemOf(Web).ActorSelection(new RootActorPath(AddressOf(_akkaPorts[node])) / "user" / EchoName);
            Assert.Equal(order, await echo.Ask(order, Timeout));
            Assert.Equal("text", await echo.Ask("text", Timeout));
            Assert.Equal(new JsonGreeting("hello"), await echo.Ask(new JsonGreeting("hello"), Timeout));

            var cluster = Cluster.Get(SystemOf(node));
            Assert.Equal(["akkakv", Backend], cluster.SelfRoles.Order(StringComparer.Ordinal));
            Assert.IsType<SplitBrainResolverProvider>(cluster.DowningProvider);
            Assert.IsType<HashedWheelTimerScheduler>(SystemOf(node).Scheduler);
        }
    }

    private ActorSystem SystemOf(int node) => _nodes[node]!.Services.GetRequiredService<ActorSystem>();

    private KeyValueStore StoreOf(int node) => _nodes[node]!.Services.GetRequiredService<KeyValueStore>();

    /// <summary>Starts a node and waits until it is a member. Node 1 adds the store first, the other backends last.</summary>
    private async Task StartAsync(int node)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddAkka(SystemName, akka =>
        {
            if (node == 1)
                akka.WithKeyValueStore(OptionsOf(node));
            Configure(akka, node == Web ? "web" : Backend, _akkaPorts[node], _akkaPorts[Web], _folder);
            if (node > 1)
                akka.WithKeyValueStore(OptionsOf(node));
        });
        if (node != Web)
            builder.Services.AddKeyValueStore();
        await (_nodes[node] = builder.Build()).StartAsync();
        await Wait.UntilAsync(() => Cluster.Get(SystemOf(node)).SelfMember.Status == MemberStatus.Up);
    }

    private async Task StopAsync(int node)
    {
        var closed = node == Web ? Task.CompletedTask : StoreOf(node).WhenClosed;
        using var host = _nodes[node]!;
        _nodes[node] = null;
        await host.StopAsync();
        await closed.WaitAsync(Timeout);
    }

    private KeyValueStoreOptions OptionsOf(int node) => new()
    {
        Servers = [.. _servers],
        ServerId = node,
        DataDirectory = Path.Combine(_folder, $"{node}"),
        MaxValueSize = 64 * 1024,
        LogSegmentSize = 8 * 1024 * 1024,
        RequestTimeout = Timeout,
        StartupTimeout = Timeout,
    };
}
