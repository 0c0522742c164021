using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Hosting.Tests;

/// <summary>The public API, as used by an application that embeds a server.</summary>
public sealed class KeyValueStoreTests(ApplicationFixture application) : IClassFixture<ApplicationFixture>
{
    private readonly IKeyValueStore _store = application.Store;

    [Fact]
    public async Task Value_is_readable_until_it_is_deleted()
    {
        byte[] value = [0, 13, 10, 255];
        Assert.Null(await _store.GetAsync("color"));

        await _store.PutAsync("color", value);
        Assert.Equal(value, await _store.GetAsync("color"));

        Assert.True(await _store.DeleteAsync("color"));
        Assert.False(await _store.DeleteAsync("color"));
        Assert.Null(await _store.GetAsync("color"));
    }

    [Fact]
    public async Task Lock_is_acquired_extended_and_released_only_by_its_holder()
    {
        var (mine, yours) = (Bytes("mine"), Bytes("yours"));
        var minute = TimeSpan.FromMinutes(1);

        Assert.True(await _store.CompareAndSetAsync("lock", null, mine, minute));
        Assert.False(await _store.CompareAndSetAsync("lock", null, yours, minute));
        Assert.False(await _store.CompareAndSetAsync("lock", yours, null));
        Assert.True(await _store.CompareAndSetAsync("lock", mine, mine, minute));
        Assert.True(await _store.CompareAndSetAsync("lock", mine, null));
        Assert.True(await _store.CompareAndSetAsync("lock", null, null));
        Assert.True(await _store.CompareAndSetAsync("lock", null, yours, minute));
    }

    [Fact]
    public async Task Key_expires_and_its_watcher_is_notified()
    {
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        await _store.PutAsync("session", Bytes("1"), TimeSpan.FromMilliseconds(50));
        await foreach (var value in _store.WatchAsync("session", timeout.Token))
        {
            if (value is null)
                break;
        }

        Assert.False(await _store.ExpireAsync("session", TimeSpan.FromSeconds(1)));
        await _store.PutAsync("session", Bytes("2"));
        Assert.True(await _store.ExpireAsync("session", TimeSpan.FromMilliseconds(1)));
        await Wait.UntilAsync(async () => await _store.GetAsync("session") is null);
    }

    [Fact]
    public async Task Watcher_receives_the_current_value_and_always_the_latest()
    {
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        await using var seen = _store.WatchAsync("count", timeout.Token).GetAsyncEnumerator(timeout.Token);
        Assert.True(await seen.MoveNextAsync());
        Assert.Null(seen.Current);

        for (var i = 1; i <= 100; i++)
            await _store.PutAsync("count", Bytes($"{i}"));
        do Assert.True(await seen.MoveNextAsync());
        while (Encoding.UTF8.GetString(seen.Current!) != "100");

        await timeout.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await seen.MoveNextAsync());
    }

    [Fact]
    public async Task Call_with_a_cancelled_token_is_not_executed()
    {
        var (cancelled, members) = (new CancellationToken(canceled: true), ((KeyValueStore)_store).Members);
        await _store.PutStringAsync("kept", "1");
        Task[] calls =
        [
            _store.GetAsync("kept", cancelled), _store.PutStringAsync("kept", "2", null, cancelled), _store.DeleteAsync("kept", cancelled),
            _store.CompareAndSetAsync("kept", Bytes("1"), null, null, cancelled), _store.ExpireAsync("kept", TimeSpan.Zero, cancelled),
            _store.IncrementAsync("kept", 1, cancelled), _store.CommitAsync(new KeyValueBatch().Delete("kept"), cancelled),
            _store.LockAsync("unlocked", null, cancelled), _store.WatchAsync("kept", cancelled).FirstAsync().AsTask(),
            members.ListAsync(cancelled), members.RemoveAsync(1, null, cancelled), ((KeyValueStore)_store).InitAsync(null, cancelled),
        ];

        foreach (var call in calls)
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        Assert.Equal("1", await _store.GetStringAsync("kept"));
    }

    [Fact]
    public async Task Infinite_time_to_live_means_no_expiry()
    {
        var (never, longest) = (Timeout.InfiniteTimeSpan, TimeSpan.MaxValue);
        await _store.PutStringAsync("ttl:put", "", never);
        await _store.CompareAndSetAsync("ttl:swap", null, [], never);
        await _store.CommitAsync(new KeyValueBatch()
            .Put("ttl:batch", "", never).Put("ttl:step", "", longest).Expire("ttl:step", never).Put("ttl:set", "", longest));

        Assert.True(await _store.ExpireAsync("ttl:put", longest));
        Assert.Equal((true, true), (await _store.ExpireAsync("ttl:put", never), await _store.ExpireAsync("ttl:set", never)));
        Assert.Equal((true, false), (await _store.ExpireAsync("ttl:put", never), await _store.ExpireAsync("ttl:none", never)));
        foreach (var key in (string[])["ttl:put", "ttl:swap", "ttl:batch", "ttl:step", "ttl:set"])
            Assert.Equal(-1, (await _store.ExecuteAsync("PTTL", [key])).AsInt64());
    }

    [Fact]
    public void Numeric_arguments_keep_all_their_digits()
    {
        CommandArgument[] numbers =
        [
            ulong.MaxValue, nuint.MaxValue, long.MinValue, (nint)(-1), uint.MaxValue, 0, (short)-2, (ushort)3, (sbyte)-4, (byte)5,
            0.1234567890123456789012345678m, 0.1 + 0.2, 0.5f,
        ];

        Assert.Equal(
            "18446744073709551615 18446744073709551615 -9223372036854775808 -1 4294967295 0 -2 3 -4 5 0.1234567890123456789012345678 "
            + "0.30000000000000004 0.5",
            string.Join(' ', numbers.Select(static number => Encoding.ASCII.GetString(number.Bytes.Span))));
    }

    [Fact]
    public async Task Oversized_value_is_rejected_with_the_limit_in_the_message()
    {
        var refused = await Assert.ThrowsAsync<KeyValueStoreException>(() => _store.PutAsync("large", new byte[65 * 1024]));

        Assert.Contains("65536", refused.Message, StringComparison.Ordinal);
        Assert.False(refused.IsTransient || refused.IsUncertain);
    }

    [Fact]
    public async Task Health_check_is_registered_and_healthy()
    {
        var health = await application.Health.CheckHealthAsync();

        Assert.Equal(HealthStatus.Healthy, health.Entries[HostingExtensions.HealthCheck].Status);
    }

    [Fact]
    public async Task Fatal_error_is_reported_and_stops_the_application()
    {
        using var folder = new TemporaryFolder();
        var options = EmbeddedServers.OptionsFor(folder.At("data"));
        folder.Write("data/identity", "of something else");
        var fatal = new TaskCompletionSource<Exception>();
        using var host = EmbeddedServers.Build(options, reason =>
        {
            fatal.TrySetResult(reason);
            throw new InvalidOperationException("A callback that fails must not keep the application running.");
        });
        var stopping = new TaskCompletionSource();
        host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(stopping.SetResult);

        await host.StartAsync();

        Assert.Contains("identity", (await fatal.Task.WaitAsync(Wait.Timeout)).Message, StringComparison.Ordinal);
        await stopping.Task.WaitAsync(Wait.Timeout);
        await host.StopAsync();
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
