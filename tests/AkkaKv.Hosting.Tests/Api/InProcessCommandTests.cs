using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Hosting.Tests.Api;

/// <summary>Redis commands that the application executes in process.</summary>
[Collection(nameof(SharedApplication))]
public sealed class InProcessCommandTests(ApplicationFixture application)
{
    private readonly IKeyValueStore _store = application.Store;

    [Fact]
    public async Task Arguments_and_replies_of_every_kind_are_converted()
    {
        byte[] binary = [0, 13, 10, 255];
        Assert.Equal(3, (await _store.ExecuteAsync("hset", ["user", "name", "Zoë", "age", 36, "photo", binary])).AsInt64());
        await _store.ExecuteAsync("ZADD", ["scores", 0.1, "a", double.NegativeInfinity, "b"]);

        var fields = (await _store.ExecuteAsync("HMGET", ["user", "name", "age", "photo", "missing"])).AsList();
        var scores = (await _store.ExecuteAsync("ZMSCORE", ["scores", "a", "b"])).AsList();
        var nested = (await _store.ExecuteAsync("EVAL", ["return {1, {redis.error_reply('MINE failed')}}", 0])).AsList();

        Assert.Equal(("Zoë", 36, null), (fields[0].AsString(), fields[1].AsInt64(), fields[3].AsString()));
        Assert.Equal(binary, fields[2].AsBytes());
        Assert.Equal([0.1, double.NegativeInfinity], scores.Select(score => score.AsDouble()));
        Assert.Equal("MINE failed", Assert.Throws<KeyValueStoreException>(nested[1].AsList()[0].AsString).Message);
        Assert.Throws<InvalidCastException>(() => fields[0].AsInt64());
        Assert.Throws<InvalidCastException>(nested[0].AsList);
        Assert.Contains("akkakv_version", (await _store.ExecuteAsync("INFO", ["server"])).AsString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("NOSUCH a", "ERR unknown command")]
    [InlineData("GET", "ERR wrong number of arguments")]
    [InlineData("select 1", "ERR SELECT needs a connection of its own")]
    [InlineData("MULTI", "ERR MULTI needs a connection of its own")]
    [InlineData("SUBSCRIBE news", "ERR SUBSCRIBE needs a connection of its own")]
    [InlineData("CLIENT reply OFF", "ERR CLIENT REPLY needs a connection of its own")]
    public async Task Refused_command_throws_and_does_not_affect_the_next(string line, string error)
    {
        var tokens = line.Split(' ');

        var refused = await Assert.ThrowsAsync<KeyValueStoreException>(() => _store.ExecuteAsync(tokens[0], [.. tokens[1..]]));

        Assert.StartsWith(error, refused.Message, StringComparison.Ordinal);
        Assert.False(refused.IsTransient || refused.IsUncertain);
        Assert.Equal("PONG", (await _store.ExecuteAsync("PING", [])).AsString());
    }

    [Fact]
    public async Task Oversized_argument_is_rejected_and_does_not_affect_the_next_command()
    {
        for (var i = 1; i <= 20; i++)
        {
            var refused = await Assert.ThrowsAsync<KeyValueStoreException>(() => _store.ExecuteAsync("SET", ["big", new byte[i * 70_000]]));

            Assert.Contains("longer than", refused.Message, StringComparison.Ordinal);
            Assert.Equal(i, await _store.IncrementAsync("after-oversized"));
        }
    }

    [Fact]
    public async Task Blocked_command_delays_no_other_call_and_ends_when_cancelled()
    {
        using var cancellation = new CancellationTokenSource();
        var cancelled = _store.ExecuteAsync("BLPOP", ["jobs", 0], cancellation.Token);
        await WaitForBlockedClientsAsync(1);
        var served = _store.ExecuteAsync("BLPOP", ["jobs", 0]);
        await WaitForBlockedClientsAsync(2);

        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        await WaitForBlockedClientsAsync(1);
        await _store.ExecuteAsync("RPUSH", ["jobs", "first"]);

        Assert.Equal("[jobs, first]", (await served.WaitAsync(Wait.Timeout)).ToString());
        Assert.True((await _store.ExecuteAsync("BLPOP", ["jobs", 0.01])).IsNull);
    }

    [Fact]
    public async Task Killed_connections_are_replaced_and_only_a_running_command_fails()
    {
        await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => _store.IncrementAsync("killed")));
        var blocked = _store.ExecuteAsync("BLPOP", ["never", 0]);
        await WaitForBlockedClientsAsync(1);

        await _store.ExecuteAsync("CLIENT", ["KILL", "TYPE", "normal"]);

        Assert.True((await Assert.ThrowsAsync<KeyValueStoreException>(() => blocked)).IsUncertain);
        Assert.Equal(11, await _store.IncrementAsync("killed"));
    }

    [Fact]
    public async Task Concurrent_increments_each_get_their_own_reply()
    {
        var values = await Task.WhenAll(Enumerable.Range(0, 2000).Select(_ => _store.IncrementAsync("visits", 2)));

        Assert.Equal(Enumerable.Range(1, 2000).Select(i => 2L * i), values.Order());
    }

    [Fact]
    public async Task Call_is_traced_as_a_child_of_the_current_activity()
    {
        var names = new List<string>();
        using var order = new Activity("order").Start();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == KeyValueStore.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = activity => names.AddRange(activity.ParentId == order.Id ? [activity.OperationName] : []),
        };
        ActivitySource.AddActivityListener(listener);

        await _store.IncrementAsync("traced");

        Assert.Equal(["INCRBY"], names);
    }

    [Fact]
    public async Task Calls_wait_for_startup_need_no_password_and_fail_after_shutdown()
    {
        using var folder = new TemporaryFolder();
        var options = EmbeddedServers.OptionsFor(folder.Root) with
        {
            StartupTimeout = Wait.Timeout,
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

    private Task WaitForBlockedClientsAsync(int count) =>
        Wait.UntilAsync(async () => (await _store.ExecuteAsync("CLIENT", ["LIST"])).ToString().Split(" flags=b ").Length - 1 == count);
}
