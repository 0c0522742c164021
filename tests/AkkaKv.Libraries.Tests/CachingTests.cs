using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Xunit.Abstractions;

namespace AkkaKv.Libraries.Tests;

/// <summary>Tests Microsoft's caches: an entry that one application stores is visible to another.</summary>
public sealed class CachingTests(LibraryFixture fixture, ITestOutputHelper output) : LibraryTestsBase(fixture, output)
{
    [Fact]
    public Task Distributed_cache() => RunScenarioAsync(async () =>
    {
        await using var application = Application();
        await using var another = Application();
        var (cache, otherCache) = (application.GetRequiredService<IDistributedCache>(), another.GetRequiredService<IDistributedCache>());
        var (permanent, sliding) = (NewName(), NewName());

        await UntilDoneAsync(() => cache.SetStringAsync(permanent, "for ever"));
        var hour = new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromHours(1) };
        await UntilDoneAsync(() => cache.SetStringAsync(sliding, "for an hour", hour));
        await UntilDoneAsync(async () => Assert.Equal("for an hour", await otherCache.GetStringAsync(sliding)));
        await KillServerAsync();

        await UntilAsync(async () => await cache.GetStringAsync(permanent) == "for ever");
        await UntilDoneAsync(() => otherCache.RefreshAsync(sliding));
        await UntilDoneAsync(() => otherCache.RemoveAsync(permanent));
        await UntilDoneAsync(async () => Assert.Null(await cache.GetStringAsync(permanent)));
        await UntilDoneAsync(async () => Assert.Equal("for an hour", await cache.GetStringAsync(sliding)));
    });

    [Fact]
    public Task Hybrid_cache() => RunScenarioAsync(async () =>
    {
        await using var application = Application();
        await using var another = Application();
        var cache = application.GetRequiredService<HybridCache>();
        var (key, laterKey) = (NewName(), NewName());

        Assert.Equal("made", await cache.GetOrCreateAsync(key, _ => ValueTask.FromResult("made")));
        await UntilAsync(async () => await FindAsync(key) == "made");
        await KillServerAsync();

        await UntilAsync(async () => await FindAsync(key) == "made");
        await UntilAsync(async () =>
        {
            // The cache hides connection failures from the application.
            await cache.SetAsync(laterKey, "made later");
            return await FindAsync(laterKey) == "made later";
        });

        // Reads through another application, bypassing its local cache and the value factory.
        async Task<string?> FindAsync(string key) => await another.GetRequiredService<HybridCache>().GetOrCreateAsync(
            key,
            _ => ValueTask.FromResult<string?>(null),
            new() { Flags = HybridCacheEntryFlags.DisableLocalCache | HybridCacheEntryFlags.DisableUnderlyingData });
    });

    private ServiceProvider Application()
    {
        var services = new ServiceCollection();
        services.AddStackExchangeRedisCache(options => options.Configuration = Configuration);
        services.AddHybridCache();
        return services.BuildServiceProvider();
    }
}
