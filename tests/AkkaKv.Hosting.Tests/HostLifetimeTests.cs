using System.Diagnostics.Metrics;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Hosting.Tests;

/// <summary>A store while its host starts and stops.</summary>
public sealed class HostLifetimeTests : IDisposable
{
    private const int ServerId = 77;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Store_serves_early_steps_ends_waits_when_its_host_stops_and_works_in_the_next_host()
    {
        var options = EmbeddedServers.OptionsFor(_folder.Root);
        using var store = new KeyValueStore(options with { Servers = [options.Servers[0] with { Id = ServerId }], ServerId = ServerId });

        for (var run = 1; run <= 2; run++)
        {
            using var host = Build(store);
            await host.StartAsync();
            Assert.Same(store, host.Services.GetRequiredService<IKeyValueStore>());
            Assert.Equal(($"{run}", true), (await store.GetStringAsync("starts"), HasMetrics()));

            await using var watch = store.WatchAsync("watched").GetAsyncEnumerator();
            await watch.MoveNextAsync();
            await store.IncrementAsync("watched");
            Assert.True(await watch.MoveNextAsync().AsTask().WaitAsync(Wait.Timeout));
            await using var held = await store.LockAsync($"lock:{run}");
            Task[] waits = [watch.MoveNextAsync().AsTask(), store.LockAsync(held.Key)];
            var blocked = store.ExecuteAsync("BLPOP", ["jobs", 0]);

            // The application's services stop before the actor system does.
            host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
            foreach (var wait in waits)
                await Assert.ThrowsAnyAsync<OperationCanceledException>(() => wait.WaitAsync(Wait.Timeout));
            await Assert.ThrowsAsync<KeyValueStoreException>(() => blocked.WaitAsync(Wait.Timeout));
            Assert.True(await store.DeleteAsync(held.Key));
            await host.StopAsync();
            await store.WhenClosed;
        }

        Assert.False(HasMetrics());
    }

    private static IHost Build(KeyValueStore store) => EmbeddedServers.Build(akka => akka
        .WithActors(async (system, _) => await system.GetKeyValueStore().IncrementAsync("starts"))
        .WithKeyValueStore(store));

    private static bool HasMetrics()
    {
        var isFound = false;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) => isFound |= instrument.Meter.Tags?.Contains(new("server", ServerId)) == true;
        listener.Start();
        return isFound;
    }
}
