using RedisRateLimiting;
using Xunit.Abstractions;

namespace AkkaKv.Libraries.Tests;

public sealed class RateLimitingTests(LibraryFixture fixture, ITestOutputHelper output) : LibraryTestsBase(fixture, output)
{
    [Fact]
    public Task RedisRateLimiting_enforces_its_permit_limit() => RunScenarioAsync(async () =>
    {
        const int permits = 20;
        await using var redis = await ConnectAsync();
        await using var limiter = new RedisFixedWindowRateLimiter<string>(NewName("limit"), new RedisFixedWindowRateLimiterOptions
        {
            ConnectionMultiplexerFactory = () => redis,
            PermitLimit = permits,
            Window = TimeSpan.FromHours(1),
        });
        var (passed, failed) = (0, 0);

        for (var i = 0; i < 3 * permits; i++)
        {
            if (i == permits / 2)
                await KillServerAsync();
            await UntilDoneAsync(async () =>
            {
                failed++;
                using var lease = await limiter.AcquireAsync();
                failed--;
                passed += lease.IsAcquired ? 1 : 0;
            });
        }

        // A request that got no reply may have used a permit.
        Assert.InRange(passed, permits - failed, permits);
    });
}
