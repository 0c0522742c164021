using System.Collections.Concurrent;
using System.Diagnostics;
using Medallion.Threading.Redis;
using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;
using StackExchange.Redis;
using Xunit.Abstractions;

namespace AkkaKv.Libraries.Tests;

/// <summary>Tests lock libraries, which rely on scripts.</summary>
public sealed class LockTests(LibraryFixture fixture, ITestOutputHelper output) : LibraryTestsBase(fixture, output)
{
    /// <summary>How long a lock stays held if its release is lost with the server.</summary>
    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(4);

    private readonly ITestOutputHelper _output = output;

    [Fact]
    public Task DistributedLock_has_one_holder_at_a_time() => RunScenarioAsync(async () =>
    {
        var name = NewName("lock");
        await ContendThroughKillAsync(redis =>
        {
            var one = new RedisDistributedLock(name, redis.GetDatabase(), static options => options.Expiry(Expiry));
            return async () => await one.TryAcquireAsync();
        });
    });

    [Fact]
    public Task RedLock_has_one_holder_at_a_time() => RunScenarioAsync(async () =>
    {
        var name = NewName("lock");
        await ContendThroughKillAsync(redis =>
        {
            var factory = RedLockFactory.Create([new RedLockMultiplexer(redis)], new RedLockRetryConfiguration(retryCount: 1));
            return async () =>
            {
                var handle = await factory.CreateLockAsync(name, Expiry);
                return handle.IsAcquired ? handle : null;
            };
        });
    });

    /// <summary>
    /// One client per server repeatedly acquires a lock while the leader is killed. The intervals in which they hold it must not overlap,
    /// and all clients must make progress afterwards.
    /// </summary>
    private async Task ContendThroughKillAsync(Func<ConnectionMultiplexer, Func<Task<IAsyncDisposable?>>> create)
    {
        const int rounds = 5;
        var history = new ConcurrentQueue<(long From, long To, int Holder)>();
        var isKilled = false;

        var holders = Servers.Select((_, holder) => Task.Run(() => ContendAsync(holder))).ToList();
        await UntilAsync(() => Task.FromResult(history.Count >= rounds));
        await KillServerAsync();
        Volatile.Write(ref isKilled, true);
        await Task.WhenAll(holders);

        var inOrder = history.Order().ToList();
        _output.WriteLine(string.Join(' ', inOrder.Select(static hold => hold.Holder)));
        Assert.All(inOrder.Zip(inOrder.Skip(1)), static pair => Assert.True(pair.First.To <= pair.Second.From, $"{pair} held it at once."));

        async Task ContendAsync(int holder)
        {
            // A client uses the first server in its list.
            var servers = string.Join(',', Servers.Skip(holder).Concat(Servers.Take(holder)));
            await using var redis = await ConnectionMultiplexer.ConnectAsync($"{servers},connectTimeout=1000,abortConnect=false");
            var tryAcquire = create(redis);
            for (var afterwards = 0; afterwards < rounds;)
            {
                var isAfterwards = Volatile.Read(ref isKilled);
                var requested = 0L;
                IAsyncDisposable? handle = null;
                await UntilAsync(async () =>
                {
                    requested = Stopwatch.GetTimestamp();
                    return (handle = await tryAcquire()) is not null;
                });
                var from = Stopwatch.GetTimestamp();
                await Task.Delay(5);

                // The lock is guaranteed only until it expires, however slow this machine is.
                var to = Math.Min(Stopwatch.GetTimestamp(), requested + (long)(Expiry.TotalSeconds * Stopwatch.Frequency));
                if (from < to)
                    history.Enqueue((from, to, holder));
                await UntilDoneAsync(async () => await handle!.DisposeAsync());
                if (isAfterwards)
                    afterwards++;
            }
        }
    }
}
