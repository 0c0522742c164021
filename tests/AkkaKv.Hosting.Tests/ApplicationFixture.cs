using Akka.Hosting;
using AkkaKv.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Hosting.Tests;

/// <summary>An application with an embedded server that is ready.</summary>
public sealed class ApplicationFixture : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("akkakv-hosting-").FullName;
    private IHost _host = null!;

    public static TimeSpan Timeout { get; } = TimeSpan.FromSeconds(60);

    public IKeyValueStore Store => _host.Services.GetRequiredService<IKeyValueStore>();

    public HealthCheckService Health => _host.Services.GetRequiredService<HealthCheckService>();

    public async Task InitializeAsync()
    {
        // A server whose thread is starved for longer than its lease reports that it is not ready.
        _host = Build(OptionsFor(_folder) with { Lease = TimeSpan.FromSeconds(10), RequestTimeout = Timeout }, null);
        await _host.StartAsync();
        using var timeout = new CancellationTokenSource(Timeout);

        // The entry that enables the newer commands follows the one that makes the server ready.
        var view = ((KeyValueStore)Store).View;
        while ((await Health.CheckHealthAsync(timeout.Token)).Status != HealthStatus.Healthy || view.State.Level < FeatureLevel.Current)
            await Task.Delay(20, timeout.Token);
    }

    public async Task DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Returns the options of a single-server cluster.</summary>
    internal static KeyValueStoreOptions OptionsFor(string folder)
    {
        var ports = FreePorts.Take(3);
        return new KeyValueStoreOptions
        {
            Servers = [new ServerEndpoint(1, "127.0.0.1", ports[0], ports[1]) { StreamPort = ports[2] }],
            ServerId = 1,
            DataDirectory = folder,
            BootstrapDelay = TimeSpan.Zero,
            MaxValueSize = 64 * 1024,
            LogSegmentSize = 8 * 1024 * 1024,
        };
    }

    internal static IHost Build(KeyValueStoreOptions options, Action<Exception>? onFatal)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddAkka("shop", akka => akka.WithKeyValueStore(options, onFatal));
        builder.Services.AddKeyValueStore();
        return builder.Build();
    }
}
