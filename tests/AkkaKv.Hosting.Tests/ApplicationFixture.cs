using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using AkkaKv.Core;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaKv.Hosting.Tests;

/// <summary>An application with an embedded server that is ready.</summary>
[SuppressMessage("Design", "CA1001", Justification = "xUnit disposes a fixture through IAsyncLifetime.")]
public sealed class ApplicationFixture : IAsyncLifetime
{
    private readonly EmbeddedServers _servers = new();

    public IKeyValueStore Store => _servers.Get<IKeyValueStore>(1);

    public ActorSystem ActorSystem => _servers.Get<ActorSystem>(1);

    public HealthCheckService Health => _servers.Get<HealthCheckService>(1);

    public async Task InitializeAsync()
    {
        // A server whose thread is starved for longer than its lease reports that it is not ready.
        await _servers.StartAsync(
            EmbeddedServers.OptionsFor(_servers.Folder.Root) with { Lease = TimeSpan.FromSeconds(10), RequestTimeout = Wait.Timeout });

        // The entry that enables the newer commands follows the one that makes the server ready.
        await Wait.UntilAsync(async () => (await Health.CheckHealthAsync()).Status == HealthStatus.Healthy);
        await Wait.UntilAsync(() => _servers[1].View.State.Level == FeatureLevel.Current);
    }

    public Task DisposeAsync() => _servers.DisposeAsync().AsTask();
}
