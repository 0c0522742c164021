using Microsoft.Extensions.Caching.StackExchangeRedis;
using Microsoft.Extensions.DependencyInjection;
using Xunit.Abstractions;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane.StackExchangeRedis;
using ZiggyCreatures.Caching.Fusion.Serialization.SystemTextJson;

namespace AkkaKv.Libraries.Tests;

public sealed class FusionCacheTests(LibraryFixture fixture, ITestOutputHelper output) : LibraryTestsBase(fixture, output)
{
    [Fact]
    public Task Backplane_invalidates_the_local_cache_of_another_application() => RunScenarioAsync(async () =>
    {
        await using var application = Application();
        await using var another = Application();
        var (cache, otherCache) = (application.GetRequiredService<IFusionCache>(), another.GetRequiredService<IFusionCache>());
        var key = NewName();

        await UntilSharedAsync("old");
        await UntilSharedAsync("new");
        await KillServerAsync();
        await UntilSharedAsync("newer");

        Task UntilSharedAsync(string value) => UntilAsync(async () =>
        {
            await cache.SetAsync(key, value);
            return await otherCache.GetOrDefaultAsync<string>(key) == value;
        });
    });

    private static ServiceProvider Application()
    {
        var services = new ServiceCollection();
        services.AddFusionCache()
            // With this duration, the local cache reloads an entry only after a backplane notification.
            .WithDefaultEntryOptions(static options => options.SetDuration(TimeSpan.FromHours(1)))
            .WithSerializer(new FusionCacheSystemTextJsonSerializer())
            .WithDistributedCache(new RedisCache(new RedisCacheOptions { Configuration = Configuration }))
            .WithBackplane(new RedisBackplane(new RedisBackplaneOptions { Configuration = Configuration }));
        return services.BuildServiceProvider();
    }
}
