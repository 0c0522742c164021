using StackExchange.Redis;
using Xunit.Abstractions;

namespace AkkaKv.Libraries.Tests;

/// <summary>Tests StackExchange.Redis in Sentinel mode: it knows only the Sentinel ports.</summary>
public abstract class SentinelTests(LibraryFixture fixture, ITestOutputHelper output, string protocol) : LibraryTestsBase(fixture, output)
{
    [Fact]
    public Task Client_follows_the_primary_and_no_increment_is_lost_or_duplicated_when_that_is_killed() => RunScenarioAsync(async () =>
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync($"{LibraryFixture.SentinelConfiguration},protocol={protocol}");
        var database = redis.GetDatabase();
        var key = NewName("count");
        Assert.Equal(Servers.Order(), redis.GetEndPoints().Select(endpoint => $"{endpoint}").Order());
        await using var list = await ConnectAsync($",protocol={protocol}");
        var (subscriber, channel) = (redis.GetSubscriber(), RedisChannel.Literal(NewName("news")));
        await subscriber.SubscribeAsync(channel, static (_, _) => { });
        await UntilAsync(UsesOnlyThePrimaryAsync);

        // The restarted server is the first that the client has listed, and no longer the primary.
        await CountThroughKillAsync(
            () => database.StringIncrementAsync(key), async () => (long)await database.StringGetAsync(key), restartsServer: true);
        await LibraryFixture.WaitForAllAsync();

        await UntilAsync(UsesOnlyThePrimaryAsync);
        await UntilAsync(() => list.ConfigureAsync());
        Assert.DoesNotContain(list.GetServers(), static server => server.IsReplica);

        async Task<bool> UsesOnlyThePrimaryAsync() =>
            redis.GetServers().All(static server => server.IsConnected)
            && redis.GetServers().Where(static server => !server.IsReplica).ToList() is [var primary]
            && (await primary.RoleAsync()).Value == "master"
            && primary.EndPoint.Equals(await database.IdentifyEndpointAsync(key))
            && await primary.SubscriptionSubscriberCountAsync(channel) == 1;
    });
}

public sealed class SentinelOverResp2Tests(LibraryFixture fixture, ITestOutputHelper output) : SentinelTests(fixture, output, "resp2");

public sealed class SentinelOverResp3Tests(LibraryFixture fixture, ITestOutputHelper output) : SentinelTests(fixture, output, "resp3");
