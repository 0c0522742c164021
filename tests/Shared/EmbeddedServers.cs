using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Hosting;
using AkkaKv.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Testing;

/// <summary>Numbered applications in this process that each embed a server, and a directory for their data.</summary>
[SuppressMessage("Performance", "CA1852", Justification = "Only some of the projects that compile this file have subclasses.")]
internal class EmbeddedServers : IAsyncDisposable
{
    public const string SystemName = "shop";

    /// <summary>
    /// The lease of a store with several servers. A failover or a change of members waits for it, so it cannot outlast every pause, and
    /// the leader may change at any time. Requests then wait for the next one.
    /// </summary>
    public static readonly TimeSpan ClusterLease = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<int, IHost> _hosts = [];

    public TemporaryFolder Folder { get; } = new();

    protected IEnumerable<int> Running => _hosts.Keys;

    public KeyValueStore this[int number] => Get<KeyValueStore>(number);

    public static ServerEndpoint NewEndpoint(int id, string host = "127.0.0.1")
    {
        var ports = FreePorts.Take(3);
        return new ServerEndpoint(id, host, ports[0], ports[1]) { StreamPort = ports[2] };
    }

    /// <summary>Returns the options of a single server whose lease and requests survive the pauses of a loaded machine.</summary>
    public static KeyValueStoreOptions OptionsFor(string folder) => MakePatient(new()
    {
        Servers = [NewEndpoint(1)],
        ServerId = 1,
        DataDirectory = folder,
        BootstrapDelay = TimeSpan.Zero,
        MaxValueSize = 64 * 1024,
        LogSegmentSize = 8 * 1024 * 1024,
        Lease = TimeSpan.FromSeconds(10),
        ClientThreads = 1,
    });

    /// <summary>Starts the server for an application's tests, with requests that survive the pauses of a loaded machine.</summary>
    public static Task<KeyValueTestServer> StartTestServerAsync(Func<KeyValueStoreOptions, KeyValueStoreOptions>? configure = null) =>
        KeyValueTestServer.StartAsync(defaults =>
        {
            var options = MakePatient(defaults) with { AkkaConfig = TestLogger.HoconFor("test-server") };
            return configure?.Invoke(options) ?? options;
        });

    /// <summary>Returns the options of each server of a cluster of three.</summary>
    public static KeyValueStoreOptions[] ClusterOptionsFor(string folder)
    {
        var options = OptionsFor(folder) with { Lease = ClusterLease, InsecureCluster = true };
        options = options with { Servers = [options.Self, NewEndpoint(2), NewEndpoint(3)] };
        return [.. options.Servers.Select(one => options with { ServerId = one.Id, DataDirectory = Path.Combine(folder, $"{one.Id}") })];
    }

    /// <summary>Stops an application as a crash does: it does not leave its cluster, and hands nothing over.</summary>
    public static async Task CrashAsync(IHost host, ActorSystem system)
    {
        ((ExtendedActorSystem)system).Abort();
        await system.WhenTerminated.WaitAsync(Wait.Timeout);

        // Disposal waits until the shutdown steps have timed out, because their actors are gone.
        new Thread(host.Dispose) { IsBackground = true }.Start();
        Environment.ExitCode = 0; // Akka.Hosting reports the termination as a failure of the process.
    }

    public static IHost Build(KeyValueStoreOptions options, Action<Exception>? onFatal = null) =>
        Build(akka => akka.WithKeyValueStore(options, onFatal));

    /// <param name="name">The name of the application's log.</param>
    public static IHost Build(Action<AkkaConfigurationBuilder> configure, string name = "application")
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        var hocon = $"{ClusterTimings.Hocon}\n{TestLogger.HoconFor(name)}";
        builder.Services.AddAkka(SystemName, akka => configure(akka.AddHocon(hocon, HoconAddMode.Prepend))).AddKeyValueStore();
        return builder.Build();
    }

    public T Get<T>(int number)
        where T : notnull => _hosts[number].Services.GetRequiredService<T>();

    public ActorSystem SystemOf(int number) => Get<ActorSystem>(number);

    public string DirectoryOf(int number) => Folder.At($"{number}");

    /// <param name="number">The number of the application; null for the id of its server.</param>
    public Task StartAsync(KeyValueStoreOptions options, int? number = null)
    {
        var host = Build(akka => akka.WithKeyValueStore(options), $"server-{number ?? options.ServerId}");
        _hosts[number ?? options.ServerId] = host;
        return host.StartAsync();
    }

    /// <summary>Starts a cluster of the servers 1 to 3, and returns them once it has formed and the singleton leads.</summary>
    public async Task<KeyValueStore[]> StartClusterAsync(Func<KeyValueStoreOptions, KeyValueStoreOptions> configure)
    {
        var all = ClusterOptionsFor(Folder.Root);
        await Task.WhenAll(all.Select(options => StartAsync(configure(options))));
        var servers = Array.ConvertAll(all, options => this[options.ServerId]);
        await Wait.UntilAsync(() => Running.Select(SystemOf).All(system => ClusterTimings.HasFormed(system, all.Length)));
        await Wait.UntilAsync(() => servers.All(static server => server.View.Status is { Ready: true, IsLeaderStandby: false }));
        return servers;
    }

    /// <summary>Starts single-server stores with the numbers from 0, and waits until each is ready.</summary>
    public Task StartStoresAsync(int count, Func<int, KeyValueStoreOptions, KeyValueStoreOptions>? configure = null) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(async number =>
        {
            var options = OptionsFor(DirectoryOf(number));
            await StartAsync(configure?.Invoke(number, options) ?? options, number);
            await Wait.UntilAsync(() => this[number].View.Status.Ready);
        }));

    /// <summary>Joins the first stores into one deployment. Their numbers become the ids of their shards.</summary>
    public async Task JoinShardsAsync(int count)
    {
        await this[0].ExecuteAsync("SHARD", ["CREATE", (await ReadListingAsync(0))!]);
        for (var shard = 1; shard < count; shard++)
        {
            var added = (await this[0].ExecuteAsync("SHARD", ["ADD", (await ReadListingAsync(shard))!])).AsList();
            await this[shard].ExecuteAsync("SHARD", ["JOIN", shard, added[1].AsBytes()!]);
        }

        await Wait.UntilAsync(() =>
            Enumerable.Range(0, count).All(shard => this[shard].View.State.Shard!.Directory.Assignable.Count() == count));
    }

    public async Task CrashAsync(int number)
    {
        var (store, system) = (this[number], SystemOf(number));
        _hosts.Remove(number, out var host);
        await CrashAsync(host!, system);
        await store.WhenClosed.WaitAsync(Wait.Timeout);
    }

    /// <summary>Ends the servers without the seconds that leaving a cluster takes.</summary>
    public Task CrashAllAsync() => Task.WhenAll(Running.Select(CrashAsync));

    public async Task StopAsync(int number)
    {
        var store = this[number];
        using var host = _hosts[number];
        _hosts.Remove(number, out _);
        await host.StopAsync();
        await store.WhenClosed.WaitAsync(Wait.Timeout);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Running.Select(StopAsync));
        TestScope.DeleteUnlessFailed(Folder);
    }

    /// <summary>
    /// A server that is stopped while it joins Akka.NET's cluster cannot leave, and no member comes up until it has been downed. A test's
    /// wait must outlast that.
    /// </summary>
    private static KeyValueStoreOptions MakePatient(KeyValueStoreOptions options) =>
        options with { RequestTimeout = Wait.Timeout, StartupTimeout = Wait.Timeout, DownAfter = Wait.Timeout / 3 };

    private async Task<byte[]?> ReadListingAsync(int number) => (await this[number].ExecuteAsync("SHARD", ["STATE"])).AsList()[1].AsBytes();
}
