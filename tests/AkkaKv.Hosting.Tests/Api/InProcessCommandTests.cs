using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Hosting.Tests.Api;

/// <summary>Calls of the application while its server starts and stops.</summary>
public sealed class InProcessCommandTests
{
    [Fact]
    public async Task Calls_wait_for_startup_need_no_password_and_fail_after_shutdown()
    {
        using var folder = new TemporaryFolder();
        var options = EmbeddedServers.OptionsFor(folder.Root) with
        {
            Requirepass = "secret",
            MaxClients = 1,
            MaxValueSize = 8 << 20,
            LogSegmentSize = 16 << 20,
        };
        using var host = EmbeddedServers.Build(options);
        var store = host.Services.GetRequiredService<KeyValueStore>();
        var large = new byte[4 << 20];
        new Random(1).NextBytes(large);
        Task[] early = [store.PutStringAsync("early", "yes"), store.IncrementAsync("starts"), store.ExecuteAsync("SET", ["large", large])];

        await host.StartAsync();
        await Task.WhenAll(early);

        Assert.True(await store.CommitAsync(new KeyValueBatch().IfEquals("large", large).Put("copy", large)));
        var copy = await store.ExecuteAsync("GET", ["copy"]);
        Assert.True(large.AsSpan().SequenceEqual(copy.AsBytes()));
        await store.ExecuteAsync("ACL", ["SETUSER", "default", "-@all"]);
        Assert.Equal("[yes, 1]", (await store.ExecuteAsync("MGET", ["early", "starts"])).ToString());

        var blocked = store.ExecuteAsync("BLPOP", ["never", 0]);
        await host.StopAsync();
        await store.WhenClosed;
        await Assert.ThrowsAsync<KeyValueStoreException>(() => blocked);
        Assert.True((await Assert.ThrowsAsync<KeyValueStoreException>(() => store.IncrementAsync("starts"))).IsTransient);
    }

    /// <summary>A lock that is disposed just after the host has stopped makes such a call.</summary>
    [Fact]
    public async Task Call_that_finds_a_terminated_gateway_does_not_wait_for_it()
    {
        await using var servers = new EmbeddedServers();
        await servers.StartAsync(EmbeddedServers.OptionsFor(servers.Folder.Root), number: 1);
        var startup = servers[1].Startup;
        var actors = await startup.EnterAsync(CancellationToken.None);
        await servers.StopAsync(1);

        var call = new GatewayClient(startup, connectTimeout: TimeSpan.FromDays(1)).SendAsync(actors, "PING", [], CancellationToken.None);

        Assert.True((await Assert.ThrowsAsync<KeyValueStoreException>(() => call.WaitAsync(Wait.Timeout))).IsTransient);
    }

    [Fact]
    public async Task Wait_for_startup_is_cancellable()
    {
        using var store = new KeyValueStore(EmbeddedServers.OptionsFor("unused"));
        using var cancellation = new CancellationTokenSource();
        var waiting = store.GetAsync("early", cancellation.Token);

        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    [Fact]
    public async Task Wait_for_a_server_that_never_starts_is_bounded()
    {
        using var store = new KeyValueStore(EmbeddedServers.OptionsFor("unused") with { StartupTimeout = TimeSpan.FromSeconds(0.05) });

        var refused = await Assert.ThrowsAsync<KeyValueStoreException>(() => store.GetAsync("key"));

        Assert.StartsWith("LOADING", refused.Message, StringComparison.Ordinal);
        Assert.True(refused.IsTransient);
    }
}
