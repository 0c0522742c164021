using System.Diagnostics.Metrics;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Hosting.Tests;

/// <summary>A store while its host starts and stops.</summary>
public sealed class HostLifetimeTests : IDisposable
{
    private const int ServerId = 77;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("akkakv-lifetime-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Store_serves_early_steps_ends_waits_when_its_host_stops_and_works_in_the_next_host()
    {
        var options = ApplicationFixture.OptionsFor(_folder.FullName);
        using var store = new KeyValueStore(options with
        {
            Servers = [options.Servers[0] with { Id = ServerId }],
            ServerId = ServerId,
            StartupTimeout = ApplicationFixture.Timeout,
            RequestTimeout = ApplicationFixture.Timeout,
        });

        for (var run = 1; run <= 2; run++)
        {
            using var host = Build(store);
            await host.StartAsync();
            Assert.Same(store, host.Services.GetRequiredService<IKeyValueStore>());
            Assert.Equal(($"{run}", true), (await store.GetStringAsync("starts"), HasMetrics()));

            await using var watch = store.WatchAsync("watched").GetAsyncEnumerator();
            await watch.MoveNextAsync();
            await store.IncrementAsync("watched");
            Assert.True(await watch.MoveNextAsync().AsTask().WaitAsync(ApplicationFixture.Timeout));
            await using var held = await store.LockAsync($"lock:{run}");
            Task[] waits = [watch.MoveNextAsync().AsTask(), store.LockAsync(held.Key)];
            var blocked = store.ExecuteAsync("BLPOP", ["jobs", 0]);

            // The application's services stop before the actor system does.
            host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
            foreach (var wait in waits)
                await Assert.ThrowsAnyAsync<OperationCanceledException>(() => wait.WaitAsync(ApplicationFixture.Timeout));
            await Assert.ThrowsAsync<KeyValueStoreException>(() => blocked.WaitAsync(ApplicationFixture.Timeout));
            Assert.True(await store.DeleteAsync(held.Key));
            await host.StopAsync();
            await store.WhenClosed;
        }

        Assert.False(HasMetrics());
    }

    private static IHost Build(KeyValueStore store)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddAkka("shop", akka => akka
            .WithActors(async (system, _) => await system.GetKeyValueStore().IncrementAsync("starts"))
            .WithKeyValueStore(store));
        builder.Services.AddKeyValueStore();
        return builder.Build();
    }

    private static bool HasMetrics()
    {
        var isFound = false;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) => isFound |= instrument.Meter.Tags?.Contains(new("server", ServerId)) == true;
        listener.Start();
        return isFound;
    }
}
