using Akka.Actor;
using Akka.Hosting;
using AkkaKv.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Testing;

/// <summary>Numbered applications in this process that each embed a server, and a directory for their data.</summary>
internal class EmbeddedServers : IAsyncDisposable
{
    private readonly Dictionary<int, IHost> _hosts = [];

    public TemporaryFolder Folder { get; } = new();

    protected IEnumerable<int> Running => _hosts.Keys;

    public KeyValueStore this[int number] => Get<KeyValueStore>(number);

    public static ServerEndpoint NewEndpoint(int id, string host = "127.0.0.1")
    {
        var ports = FreePorts.Take(3);
        return new ServerEndpoint(id, host, ports[0], ports[1]) { StreamPort = ports[2] };
    }

    /// <summary>Returns the options of a single-server cluster.</summary>
    public static KeyValueStoreOptions OptionsFor(string folder) => new()
    {
        Servers = [NewEndpoint(1)],
        ServerId = 1,
        DataDirectory = folder,
        BootstrapDelay = TimeSpan.Zero,
        MaxValueSize = 64 * 1024,
        LogSegmentSize = 8 * 1024 * 1024,
    };

    public static IHost Build(KeyValueStoreOptions options, Action<Exception>? onFatal = null) =>
        Build(akka => akka.WithKeyValueStore(options, onFatal));

    public static IHost Build(Action<AkkaConfigurationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddAkka("shop", configure).AddKeyValueStore();
        return builder.Build();
    }

    public T Get<T>(int number)
        where T : notnull => _hosts[number].Services.GetRequiredService<T>();

    public ActorSystem SystemOf(int number) => Get<ActorSystem>(number);

    public string DirectoryOf(int number) => Folder.At($"{number}");

    /// <param name="number">The number of the application; null for the id of its server.</param>
    public Task StartAsync(KeyValueStoreOptions options, int? number = null) =>
        (_hosts[number ?? options.ServerId] = Build(options)).StartAsync();

    public async Task StopAsync(int number)
    {
        var store = this[number];
        using var host = _hosts[number];
        _hosts.Remove(number);
        await host.StopAsync();
        await store.WhenClosed;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Running.ToList().Select(StopAsync));
        Folder.Dispose();
    }
}
