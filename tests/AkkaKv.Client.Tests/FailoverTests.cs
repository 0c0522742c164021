using AkkaKv.Hosting;

namespace AkkaKv.Client.Tests;

/// <summary>Servers that die, freeze or lose a reply.</summary>
[Collection(nameof(WithSharedStores))]
public sealed class FailoverTests(SharedStores stores) : IDisposable
{
    private readonly KeyValueStore _server = stores.Single;
    private readonly FaultyProxy _first = new(stores.Single.Options.Self.ClientPort);
    private readonly FaultyProxy _second = new(stores.Single.Options.Self.ClientPort);

    public void Dispose()
    {
        _first.Dispose();
        _second.Dispose();
    }

    [Fact]
    public async Task Write_whose_reply_is_lost_is_uncertain_and_is_not_sent_again()
    {
        await using var client = await ConnectAsync(Wait.Timeout);

        _first.DropNextReply();
        var failure = await Assert.ThrowsAsync<KeyValueStoreException>(() => client.IncrementAsync("lost"));

        Assert.Equal((true, false), (failure.IsUncertain, failure.IsTransient));
        Assert.Equal(2, await client.IncrementAsync("lost"));
    }

    [Fact]
    public async Task Read_whose_reply_is_lost_is_sent_to_another_server()
    {
        await using var client = await ConnectAsync(Wait.Timeout);
        await client.PutStringAsync("reread", "yes");

        _first.DropNextReply();

        Assert.Equal("yes", await client.GetStringAsync("reread"));
    }

    [Fact]
    public async Task Frozen_server_is_left_by_reads_locks_watches_and_blocked_reads()
    {
        await using var client = await ConnectAsync(Wait.Timeout);
        await using var watcher = new Watcher(client, "frozen");
        await watcher.WaitForAsync(null);
        var entries = client.ExecuteAsync("XREAD", ["BLOCK", 0, "STREAMS", "frozen:stream", 0]);
        await Wait.UntilAsync(async () => $"{await _server.ExecuteAsync("CLIENT", ["LIST"])}".Split(' ').Contains("flags=b"));

        _first.Freeze();
        await _server.PutStringAsync("frozen", "yes");
        await _server.ExecuteAsync("XADD", ["frozen:stream", "1-1", "field", "value"]);
        var (read, acquisition) = (client.GetStringAsync("frozen"), client.TryLockAsync("frozen:lock", new() { Duration = Wait.Timeout }));

        Assert.Equal("yes", await read);
        Assert.Equal(1, await client.IncrementAsync("frozen:count"));
        await using var held = await acquisition;
        Assert.True(held!.IsHeld);
        await watcher.WaitForAsync("yes");
        Assert.Equal("[[frozen:stream, [[1-1, [field, value]]]]]", $"{await entries.WaitAsync(Wait.Timeout)}");
    }

    [Fact]
    public async Task Only_the_first_write_to_a_frozen_server_is_uncertain()
    {
        await using var client = await ConnectAsync(TimeSpan.FromSeconds(2.5));
        _second.Dispose();

        _first.Freeze();
        var sent = await Assert.ThrowsAsync<KeyValueStoreException>(() => client.IncrementAsync("stuck"));
        var unsent = await Assert.ThrowsAsync<KeyValueStoreException>(() => client.IncrementAsync("stuck", 10));
        _first.Thaw();

        Assert.Equal((true, false, false, true), (sent.IsUncertain, sent.IsTransient, unsent.IsUncertain, unsent.IsTransient));
        Assert.All([_first, _second], proxy => Assert.Contains(proxy.Address, unsent.Message, StringComparison.Ordinal));
        await WaitUntilConnectedAsync(client);
        await Wait.UntilAsync(async () => await _server.GetStringAsync("stuck") == "1");
    }

    [Fact]
    public async Task Cancelled_call_ends_at_once_and_the_next_avoids_its_server()
    {
        await using var client = await ConnectAsync(Wait.Timeout);
        using var cancellation = new CancellationTokenSource();

        _first.Freeze();
        var call = client.IncrementAsync("cancelled", 10, cancellation.Token);
        await cancellation.CancelAsync();

        var cancelled = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        Assert.Equal(cancellation.Token, cancelled.CancellationToken);
        Assert.Equal(1, await client.IncrementAsync("cancelled"));
    }

    [Fact]
    public async Task Blocked_command_outlasts_the_operation_timeout()
    {
        await using var client = await ConnectAsync(TimeSpan.FromSeconds(2));

        Assert.True((await client.ExecuteAsync("BLPOP", ["patient", 2.5])).IsNull);
    }

    [Fact]
    public async Task Disposal_ends_running_calls_and_closes_all_connections()
    {
        var client = await ConnectAsync(Wait.Timeout);
        await using var held = await _server.LockAsync("disposed:lock");
        await using var watcher = new Watcher(client, "disposed");
        await watcher.WaitForAsync(null);
        var (waiting, blocked) = (client.LockAsync("disposed:lock"), client.ExecuteAsync("XREAD", ["BLOCK", 0, "STREAMS", "disposed", 0]));

        _first.Freeze();
        var (write, read) = (client.IncrementAsync("disposed:count"), client.GetAsync("disposed"));
        await client.DisposeAsync();
        _first.Thaw();

        Assert.True((await Assert.ThrowsAsync<KeyValueStoreException>(() => write)).IsUncertain);
        Assert.True((await Assert.ThrowsAsync<KeyValueStoreException>(() => read)).IsTransient);
        Assert.True((await Assert.ThrowsAsync<KeyValueStoreException>(() => blocked)).IsTransient);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watcher.Ended);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.GetAsync("disposed"));
        await Wait.UntilAsync(() => _first.Connections + _second.Connections == 0);
    }

    /// <summary>In cluster mode, all servers but one call themselves replicas.</summary>
    [Fact]
    public async Task Every_server_takes_writes_and_a_crash_loses_no_increment_lock_or_watch()
    {
        await using var cluster = new EmbeddedServers();
        var servers = await cluster.StartClusterAsync(static options => options with { RedisCluster = true });
        foreach (var server in servers)
        {
            await using var direct = SharedStores.ClientOf(server);
            await direct.PutStringAsync("written", "yes");
        }

        await using var client = new KeyValueClient(new KeyValueClientOptions
        {
            ConnectionString = string.Join(',', servers.Select(SharedStores.AddressOf)),
            OperationTimeout = Wait.Timeout,
            WatchPollInterval = Timeout.InfiniteTimeSpan,
        });
        await using var watcher = new Watcher(client, "count");
        var held = await client.LockAsync("kept", new() { Duration = TimeSpan.FromHours(1), RenewalInterval = TimeSpan.FromSeconds(0.05) });
        var (confirmed, uncertain, crash) = (0, 0, (Task?)null);
        for (var afterCrash = 0; afterCrash < 20; afterCrash += crash?.IsCompleted == true ? 1 : 0)
        {
            crash ??= confirmed == 20 ? cluster.CrashAsync(1) : null;
            try
            {
                await client.IncrementAsync("count");
                confirmed++;
            }
            catch (KeyValueStoreException failure) when (failure.IsUncertain)
            {
                Assert.InRange(++uncertain, 1, 100);
            }
        }

        var count = await client.IncrementAsync("count", 0);
        Assert.InRange(count, confirmed, confirmed + uncertain);
        await watcher.WaitForAsync($"{count}");
        Assert.True(held.IsHeld);
        Assert.Equal(["count"], await client.ListKeysAsync("cou").ToListAsync());
        await held.ReleaseAsync();
        await cluster.CrashAllAsync();
    }

    private static Task WaitUntilConnectedAsync(KeyValueClient client) =>
        Wait.UntilAsync(async () => await Record.ExceptionAsync(() => client.ExecuteAsync("PING", [])) is null);

    /// <summary>Returns a client that uses the first proxy, even if connecting to it took so long that the second had its turn.</summary>
    private async Task<KeyValueClient> ConnectAsync(TimeSpan timeout)
    {
        var client = TestClient.Of($"{_first.Address},{_second.Address}", timeout);
        _second.Freeze();
        await WaitUntilConnectedAsync(client);
        _second.Thaw();
        return client;
    }
}
