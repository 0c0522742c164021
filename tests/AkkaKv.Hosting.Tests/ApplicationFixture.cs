using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaKv.Hosting.Tests;

/// <summary>An application with an embedded server that is ready.</summary>
[SuppressMessage("Design", "CA1001", Justification = "xUnit disposes a fixture through IAsyncLifetime.")]
public sealed class ApplicationFixture : IAsyncLifetime
{
    private readonly EmbeddedServers _servers = new();

    public IKeyValueStore Store => _servers.Get<IKeyValueStore>(0);

    public ActorSystem ActorSystem => _servers.Get<ActorSystem>(0);

    public HealthCheckService Health => _servers.Get<HealthCheckService>(0);

    public async Task InitializeAsync()
    {
        await _servers.StartStoresAsync(1);
        await Wait.UntilAsync(async () => (await Health.CheckHealthAsync()).Status == HealthStatus.Healthy);
    }

    public Task DisposeAsync() => _servers.DisposeAsync().AsTask();
}
