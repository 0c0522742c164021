using AkkaKv.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Client.Tests;

/// <summary>The options, and the client in dependency injection.</summary>
[Collection(nameof(WithSharedStores))]
public sealed class ClientServiceTests(SharedStores stores)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Client_is_healthy_and_its_waits_end_when_the_host_stops(bool isSharded)
    {
        using var host = Build(SharedStores.AddressOf(isSharded ? stores.Shards[1] : stores.Single), Wait.Timeout);
        await host.StartAsync();
        var store = host.Services.GetRequiredService<IKeyValueStore>();
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(host)).Status);
        var held = await store.LockAsync("hosted:lock");
        await using var watcher = new Watcher(store, "hosted");
        var (waiting, blocked) = (store.LockAsync("hosted:lock"), store.ExecuteAsync("BLPOP", ["hosted", 0]));

        await host.StopAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watcher.Ended);
        await Assert.ThrowsAsync<KeyValueStoreException>(() => blocked);
        await held.ReleaseAsync();
    }

    [Fact]
    public async Task Health_check_names_the_shard_or_the_servers_that_are_down()
    {
        using var server = new MockServer();
        var dead = $"127.0.0.1:{FreePorts.Take(1)[0]}";
        server.Nodes = $"a {server.Address}@1 myself,master - 0 0 1 connected 1-16383\nb {dead}@1 master - 0 0 1 connected 0\n";
        server.ReplyTo = key => SharedStores.SlotOf(key) == 0 ? $"-MOVED 0 {dead}" : "$-1";
        using IHost partly = Build(server.Address, TimeSpan.FromSeconds(0.3)), down = Build(dead, TimeSpan.FromSeconds(0.3));

        await Wait.UntilAsync(async () => await CheckAsync(partly) is { Status: HealthStatus.Degraded, Description: { } text }
            && text.Contains(dead, StringComparison.Ordinal));
        var health = await CheckAsync(down);

        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.Contains(dead, health.Description, StringComparison.Ordinal);
    }

    /// <summary>The leases of 0.2.0 use it, and must find each other's keys during an upgrade.</summary>
    [Fact]
    public async Task Database_of_the_connection_string_is_used()
    {
        await using var client = TestClient.Of($"{SharedStores.AddressOf(stores.Single)},defaultDatabase=3");

        await using var held = await client.LockAsync("third");

        Assert.Null(await stores.Single.GetAsync("third"));
        var found = await stores.Single.ExecuteAsync("EVAL", ["redis.call('SELECT', 3) return redis.call('EXISTS', 'third')", 0]);
        Assert.Equal(1, found.AsInt64());
    }

    [Fact]
    public async Task Named_connections_come_from_the_configuration_and_each_has_a_health_check()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration["ConnectionStrings:main"] = SharedStores.AddressOf(stores.Single);
        builder.Configuration["ConnectionStrings:carts"] = SharedStores.AddressOf(stores.Shards[0]);
        builder.AddKeyValueClient("main").AddKeyedKeyValueClient("carts");
        Assert.Contains("ConnectionStrings:x", Assert.Throws<InvalidOperationException>(() => builder.AddKeyedKeyValueClient("x")).Message);
        Assert.Throws<InvalidOperationException>(() => builder.AddKeyedKeyValueClient("carts"));
        using var host = builder.Build();

        await host.Services.GetRequiredService<IKeyValueStore>().PutStringAsync("named", "main");
        await host.Services.GetRequiredKeyedService<IKeyValueStore>("carts").PutStringAsync("named", "carts");

        Assert.Equal("main", await stores.Single.GetStringAsync("named"));
        Assert.Equal("carts", await host.Services.GetRequiredKeyedService<KeyValueClient>("carts").GetStringAsync("named"));
        var health = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal(["akkakv-client", "akkakv-client-carts"], health.Entries.Keys.Order());
        Assert.Equal(HealthStatus.Healthy, health.Status);
    }

    [Fact]
    public void Invalid_options_and_a_second_client_are_rejected()
    {
        KeyValueClientOptions[] invalid =
        [
            new() { ConnectionString = "" }, new() { ConnectionString = "password=x" }, new() { ConnectionString = "kv,serviceName=x" },
            new() { ConnectionString = "kv,unknown=1" }, new() { ConnectionString = "kv", OperationTimeout = Timeout.InfiniteTimeSpan },
            new() { ConnectionString = "kv", OperationTimeout = TimeSpan.MaxValue }, new() { ConnectionString = "kv,caFile=" },
            new() { ConnectionString = "kv,caFile=missing.pem" }, new() { ConnectionString = $"kv,caFile={Checkout.Root}/README.md" },
        ];

        Assert.All(invalid, options => Assert.ThrowsAny<ArgumentException>(() => new KeyValueClient(options)));
        Assert.All(invalid, options => Assert.ThrowsAny<ArgumentException>(() => new ServiceCollection().AddKeyValueClient(options)));
        Assert.Throws<InvalidOperationException>(() => new ServiceCollection().AddKeyValueClient("kv").AddKeyValueClient("kv"));
    }

    private static IHost Build(string address, TimeSpan timeout)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddKeyValueClient(new KeyValueClientOptions { ConnectionString = address, OperationTimeout = timeout });
        return builder.Build();
    }

    private static async Task<HealthReportEntry> CheckAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries[ClientServiceExtensions.HealthCheck];
}
