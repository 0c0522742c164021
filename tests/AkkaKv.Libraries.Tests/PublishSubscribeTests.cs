using System.Collections.Concurrent;
using StackExchange.Redis;
using Xunit.Abstractions;

namespace AkkaKv.Libraries.Tests;

/// <summary>Tests messages and keyspace notifications between applications that are connected to different servers.</summary>
public sealed class PublishSubscribeTests(LibraryFixture fixture, ITestOutputHelper output) : LibraryTestsBase(fixture, output)
{
    // A Redisson-style lock: it is reentrant, and releasing it publishes a message to the waiting clients.
    private const string Acquire = """
        if redis.call('exists', KEYS[1]) == 1 and redis.call('hexists', KEYS[1], ARGV[1]) == 0 then return redis.call('pttl', KEYS[1]) end
        redis.call('hincrby', KEYS[1], ARGV[1], 1)
        redis.call('pexpire', KEYS[1], ARGV[2])
        return nil
        """;

    private const string Renew = """
        if redis.call('hexists', KEYS[1], ARGV[1]) == 1 then return redis.call('pexpire', KEYS[1], ARGV[2]) end
        return 0
        """;

    private const string Release = """
        if redis.call('hexists', KEYS[1], ARGV[1]) == 0 then return nil end
        if redis.call('hincrby', KEYS[1], ARGV[1], -1) > 0 then return 0 end
        redis.call('del', KEYS[1])
        redis.call('publish', KEYS[2], ARGV[2])
        return 1
        """;

    [Theory]
    [InlineData("resp2")]
    [InlineData("resp3")]
    public Task Messages_reach_applications_at_all_servers_in_order(string protocol) => RunScenarioAsync(async () =>
    {
        var applications = await ConnectToEachAsync(protocol);
        var channel = NewName();
        var received = applications.Select(_ => new ConcurrentQueue<int>()).ToArray();
        for (var i = 0; i < applications.Length; i++)
        {
            var mine = received[i];
            var messages = await applications[i].GetSubscriber().SubscribeAsync(RedisChannel.Literal(channel));
            messages.OnMessage(message => mine.Enqueue((int)message.Message)); // The queue preserves order; handlers run concurrently.
        }

        // The first message establishes the link between two servers.
        var publisher = applications[^1].GetSubscriber();
        await UntilAsync(async () =>
        {
            await publisher.PublishAsync(RedisChannel.Literal(channel), 0);
            return received.All(messages => !messages.IsEmpty);
        });
        for (var message = 1; message <= 1000; message++)
            _ = publisher.PublishAsync(RedisChannel.Literal(channel), message);

        await UntilAsync(() => Task.FromResult(received.All(messages => messages.Contains(1000))));
        Assert.All(received, messages => Assert.Equal(Enumerable.Range(1, 1000), messages.Where(message => message > 0)));
        await CloseAsync(applications);
    });

    [Fact]
    public Task Lock_waiter_is_woken_by_a_release_script_at_another_server() => RunScenarioAsync(async () =>
    {
        const int rounds = 20;
        var applications = await ConnectToEachAsync("resp3");
        var channel = NewName("channel");
        RedisKey[] keys = [NewName("lock"), channel];
        var holders = 0;
        await Task.WhenAll(applications.Select((application, number) => Task.Run(async () =>
        {
            var database = application.GetDatabase();
            var releases = await application.GetSubscriber().SubscribeAsync(RedisChannel.Literal(channel));
            for (var round = 0; round < rounds; round++)
            {
                // The lock does not expire during the test, so only the message signals that it is free.
                while (!(await RunAsync(Acquire, 600_000)).IsNull)
                    Assert.Equal("free", (await releases.ReadAsync().AsTask().WaitAsync(Timeout)).Message);
                Assert.Equal(1, Interlocked.Increment(ref holders));
                Assert.True((await RunAsync(Acquire, 600_000)).IsNull);
                Assert.Equal(1, (int)await RunAsync(Renew, 600_000));
                Assert.Equal(0, (int)await RunAsync(Release, "free"));
                Interlocked.Decrement(ref holders);
                Assert.Equal(1, (int)await RunAsync(Release, "free"));
            }

            Task<RedisResult> RunAsync(string script, RedisValue argument) =>
                database.ScriptEvaluateAsync(script, keys, [number, argument]);
        })));
        await CloseAsync(applications);
    });

    [Fact]
    public Task Keyspace_notifications_arrive_at_all_servers() => RunScenarioAsync(async () =>
    {
        var applications = await ConnectToEachAsync("resp3,allowAdmin=true");
        await applications[0].GetDatabase().ExecuteAsync("CONFIG", "SET", "notify-keyspace-events", "K$g");
        await UntilAsync(async () => (await Task.WhenAll(applications.Select(IsSetAsync))).All(static isSet => isSet));
        var (key, received) = (NewName(), new ConcurrentQueue<string>());
        foreach (var application in applications)
        {
            await application.GetSubscriber().SubscribeAsync(
                RedisChannel.Literal($"__keyspace@0__:{key}"), (_, message) => received.Enqueue(message.ToString()));
        }

        await applications[1].GetDatabase().StringSetAsync(key, "1");
        await applications[2].GetDatabase().KeyDeleteAsync(key);

        await UntilAsync(() => Task.FromResult(received.Count == 2 * applications.Length));
        Assert.Equal(applications.Length, received.Count(static eventName => eventName == "set"));
        Assert.Equal(applications.Length, received.Count(static eventName => eventName == "del"));
        await applications[0].GetDatabase().ExecuteAsync("CONFIG", "SET", "notify-keyspace-events", "");
        await CloseAsync(applications);

        static async Task<bool> IsSetAsync(ConnectionMultiplexer application) =>
            (await application.GetDatabase().ExecuteAsync("CONFIG", "GET", "notify-keyspace-events")).ToDictionary()
            .Values.Single().ToString() == "g$K";
    });

    private static Task<ConnectionMultiplexer[]> ConnectToEachAsync(string protocol) =>
        Task.WhenAll(Servers.Select(server => ConnectPatientlyAsync($"{server},protocol={protocol}")));

    private static async Task CloseAsync(ConnectionMultiplexer[] applications)
    {
        foreach (var application in applications)
            await application.DisposeAsync();
    }
}
