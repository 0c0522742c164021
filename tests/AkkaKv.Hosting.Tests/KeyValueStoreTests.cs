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
    public async Task What_was_put_is_got_until_it_is_deleted()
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
    public async Task A_lock_is_taken_extended_and_released_by_its_holder_alone()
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
    public async Task A_key_expires_and_who_watches_it_hears_so()
    {
        using var patience = new CancellationTokenSource(ApplicationFixture.Patience);
        await _store.PutAsync("session", Bytes("1"), TimeSpan.FromMilliseconds(50));
        await foreach (var value in _store.WatchAsync("session", patience.Token))
        {
            if (value is null)
                break;
        }

        Assert.False(await _store.ExpireAsync("session", TimeSpan.FromSeconds(1)));
        await _store.PutAsync("session", Bytes("2"));
        Assert.True(await _store.ExpireAsync("session", TimeSpan.FromMilliseconds(1)));
        while (await _store.GetAsync("session", patience.Token) is not null)
            await Task.Delay(5, patience.Token);
    }

    [Fact]
    public async Task Who_watches_a_key_sees_its_value_now_and_the_last_one_always()
    {
        using var patience = new CancellationTokenSource(ApplicationFixture.Patience);
        await using var seen = _store.WatchAsync("count", patience.Token).GetAsyncEnumerator(patience.Token);
        Assert.True(await seen.MoveNextAsync());
        Assert.Null(seen.Current);

        for (var i = 1; i <= 100; i++)
            await _store.PutAsync("count", Bytes($"{i}"));
        do Assert.True(await seen.MoveNextAsync());
        while (Encoding.UTF8.GetString(seen.Current!) != "100");

        await patience.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await seen.MoveNextAsync());
    }

    [Fact]
    public async Task What_the_store_does_not_take_is_refused_in_words()
    {
        var refused = await Assert.ThrowsAsync<KeyValueStoreException>(() => _store.PutAsync("large", new byte[65 * 1024]));

        Assert.Contains("65536", refused.Message, StringComparison.Ordinal);
        Assert.False(refused.IsTransient || refused.IsUncertain);
    }

    [Fact]
    public async Task The_host_s_health_checks_know_the_store()
    {
        var health = await application.Health.CheckHealthAsync();

        Assert.Equal(HealthStatus.Healthy, health.Entries[HostingExtensions.HealthCheck].Status);
    }

    [Fact]
    public async Task An_application_that_cannot_go_on_hears_why_and_stops()
    {
        var folder = Directory.CreateTempSubdirectory("akkakv-hosting-");
        var options = ApplicationFixture.OptionsFor(Path.Combine(folder.FullName, "data"));
        Directory.CreateDirectory(options.DataDirectory);
        await File.WriteAllTextAsync(Path.Combine(options.DataDirectory, "identity"), "of something else");
        var told = new TaskCompletionSource<Exception>();
        using var host = ApplicationFixture.Build(options, reason => told.TrySetResult(reason));
        var stopping = new TaskCompletionSource();
        host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(stopping.SetResult);

        await host.StartAsync();

        Assert.Contains("identity", (await told.Task.WaitAsync(ApplicationFixture.Patience)).Message, StringComparison.Ordinal);
        await stopping.Task.WaitAsync(ApplicationFixture.Patience);
        await host.StopAsync();
        folder.Delete(recursive: true);
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
