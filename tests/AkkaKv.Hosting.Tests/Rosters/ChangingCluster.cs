using System.Net;
using Akka.Actor;
using Akka.Cluster;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Hosting.Tests.Rosters;

/// <summary>Embedded servers that join and leave a cluster, which begins with server 1 alone.</summary>
internal sealed class ChangingCluster : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("akkakv-rosters-").FullName;
    private readonly Dictionary<int, IHost> _hosts = [];

    /// <summary>The shared settings. They list no servers.</summary>
    public KeyValueStoreOptions Settings => new()
    {
        Servers = [],
        DataDirectory = _folder,
        BootstrapDelay = TimeSpan.Zero,
        MaxValueSize = 64 * 1024,
        LogSegmentSize = 8 * 1024 * 1024,
        ClientThreads = 1,

        // Long enough to survive the pauses of a loaded machine.
        Lease = TimeSpan.FromSeconds(1),
        RequestTimeout = TimeSpan.FromSeconds(30),
        DownAfter = TimeSpan.FromSeconds(30),
    };

    public ServerEndpoint First { get; } = NewEndpoint(1);

    public KeyValueStore this[int id] => _hosts[id].Services.GetRequiredService<KeyValueStore>();

    public static ServerEndpoint NewEndpoint(int id, string host = "127.0.0.1")
    {
        var ports = FreePorts.Take(3);
        return new ServerEndpoint(id, host, ports[0], ports[1]) { StreamPort = ports[2] };
    }

    public static JoinOptions Through(ServerEndpoint server) => new() { Servers = [new DnsEndPoint(server.Host, server.ClientPort)] };

    public static DesiredMember Voter(ServerEndpoint server) => new(server.Id, RosterAddress.Format(server), IsVoter: true);

    public static DesiredMember ReadReplica(ServerEndpoint server) => Voter(server) with { IsVoter = false };

    public static async Task Eventually(Func<bool> condition)
    {
        using var timeout = new CancellationTokenSource(ApplicationFixture.Timeout);
        while (!condition())
            await Task.Delay(20, timeout.Token);
    }

    public string DirectoryOf(int id) => Path.Combine(_folder, $"{id}");

    public Cluster AkkaOf(int id) => Cluster.Get(SystemOf(id));

    public async Task StartAsync(KeyValueStoreOptions options)
    {
        var host = _hosts[options.ServerId] = ApplicationFixture.Build(options, null);
        await host.StartAsync();
    }

    public async Task StopAsync(int id)
    {
        var store = this[id];
        _hosts.Remove(id, out var host);
        await host!.StopAsync();
        await store.WhenClosed;
        host.Dispose();
    }

    /// <summary>Requests a change through a server, and returns when its first roster is committed.</summary>
    public async Task RequestAsync(int through, params DesiredMember[] members)
    {
        var (store, replica) = (this[through], SystemOf(through).ActorSelection($"/user/{ActorPaths.ReplicaName}"));
        var before = store.Servers;
        using var timeout = new CancellationTokenSource(ApplicationFixture.Timeout);
        while (!before.Next.IsCompleted)
        {
            replica.Tell(new ChangeMembers(new MembershipChange(before.Roster.Version, [.. members]), static _ => { }));
            await Task.Delay(100, timeout.Token);
        }
    }

    /// <summary>Waits until servers are ready and know that the change is complete.</summary>
    public Task SettledAsync(params int[] ids) =>
        Eventually(() => ids.All(id => this[id].View.Status is { Ready: true, Roster.IsStable: true }));

    /// <summary>Waits until the leader singleton runs on a server.</summary>
    public Task SingletonOnAsync(int id) =>
        Eventually(() => this[id].View.Status is { Role: ReplicaRole.Leader, IsLeaderStandby: false });

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_hosts.Keys.ToList().Select(StopAsync));
        Directory.Delete(_folder, recursive: true);
    }

    private ActorSystem SystemOf(int id) => _hosts[id].Services.GetRequiredService<ActorSystem>();
}
