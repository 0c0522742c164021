using StackExchange.Redis;
using Xunit.Abstractions;

namespace AkkaKv.Libraries.Tests;

/// <summary>Tests StackExchange.Redis in Sentinel mode: it knows only the Sentinel ports.</summary>
public abstract class SentinelTests(LibraryFixture fixture, ITestOutputHelper output, string protocol) : LibraryTestsBase(fixture, output)
{
    [Fact]
    public Task No_increment_is_lost_or_duplicated_when_the_announced_server_is_killed() => RunScenarioAsync(async () =>
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync($"{LibraryFixture.SentinelConfiguration},protocol={protocol}");
        var database = redis.GetDatabase();
        var key = NewName("count");
        Assert.Equal(Servers.Order(), redis.GetEndPoints().Select(endpoint => $"{endpoint}").Order());

        await CountThroughKillAsync(() => database.StringIncrementAsync(key), async () => (long)await database.StringGetAsync(key));
    });
}

public sealed class SentinelOverResp2Tests(LibraryFixture fixture, ITestOutputHelper output) : SentinelTests(fixture, output, "resp2");

public sealed class SentinelOverResp3Tests(LibraryFixture fixture, ITestOutputHelper output) : SentinelTests(fixture, output, "resp3");
