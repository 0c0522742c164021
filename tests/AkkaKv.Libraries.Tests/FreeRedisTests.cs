using System.Net;
using FreeRedis;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace AkkaKv.Libraries.Tests;

/// <summary>
/// Tests FreeRedis, which is not built on StackExchange.Redis. It connects to one server, and waits for that server to return.
/// </summary>
public sealed class FreeRedisTests(LibraryFixture fixture, ITestOutputHelper output) : LibraryTestsBase(fixture, output)
{
    [Fact]
    public Task Basic_commands_work_on_each_data_type() => RunScenarioAsync(() => UntilDoneAsync(() =>
    {
        var text = NewName();
        OnOneConnection($"{Servers[0]},protocol=RESP3", redis => UseEachDataType(redis, text));
        OnOneConnection(Servers[^1], another => Assert.Equal("12", another.Get(text)));
        return Task.CompletedTask;
    }));

    [Fact]
    public Task No_increment_is_lost_or_duplicated_when_the_server_is_killed_and_restarted() => RunScenarioAsync(async () =>
    {
        using var redis = new RedisClient(Servers[0]);
        var key = NewName("count");

        await CountThroughKillAsync(() => Task.Run(Increment), () => Task.Run(() => redis.Get<long>(key)), restartsServer: true);

        // FreeRedis returns 0 when the connection closes before the reply.
        long Increment() => redis.Incr(key) is > 0 and var count ? count : throw new IOException("The connection ended.");
    });

    /// <summary>
    /// A server closes its connections when it ceases to be the primary, which a stall of the machine can cause. FreeRedis then returns an
    /// empty result instead of throwing. A wrong result or an error on a connection that is still open fails the test.
    /// </summary>
    private static void OnOneConnection(string configuration, Action<RedisClient> use)
    {
        using var redis = new RedisClient($"{configuration},max pool size=1");
        var id = redis.ClientId();
        try
        {
            use(redis);
        }
        catch (Exception failure)
        {
            // The caller retries every exception except a failed assertion.
            if (id != 0 && IsStillConnected())
                throw new XunitException("A command failed on an open connection.", failure);
            throw new IOException("The connection ended.", failure);
        }

        bool IsStillConnected()
        {
            try
            {
                return redis.ClientId() == id;
            }
            catch (ProtocolViolationException)
            {
                return false;
            }
        }
    }

    private static void UseEachDataType(RedisClient redis, string text)
    {
        var (hash, list, set, sorted) = (NewName(), NewName(), NewName(), NewName());

        redis.Set(text, 1, 3600);
        Assert.Equal(11, redis.IncrBy(text, 10));
        redis.HMSet(hash, "name", "Ada", "born", 1815);
        Assert.Equal("Ada", redis.HGet(hash, "name"));
        Assert.Equal(3, redis.RPush(list, "a", "b", "c"));
        Assert.Equal(["b", "c"], redis.LRange(list, 1, -1));
        Assert.Equal(2, redis.SAdd(set, "a", "b"));
        Assert.True(redis.SIsMember(set, "a"));
        Assert.Equal(2, redis.ZAdd(sorted, [new ZMember("one", 1), new ZMember("two", 2)]));
        Assert.Equal("two", redis.ZRevRange(sorted, 0, 0).Single());

        using var transaction = redis.Multi();
        transaction.Incr(text);
        transaction.LPop(list);
        Assert.Equal([12L, "a"], transaction.Exec());
    }
}
