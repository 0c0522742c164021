using System.Globalization;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Notifications;

/// <summary>
/// Tests that messages reach subscribers in order and between replies, and that slow subscribers do not affect other clients.
/// </summary>
public sealed class PubSubTests : GatewayTestBase
{
    [Fact]
    public void Message_reaches_channel_and_pattern_subscribers()
    {
        var (subscriber, other, publisher) = (Fixture.Connect(), Fixture.Connect(), Fixture.Connect());
        subscriber.Send("SUBSCRIBE news weather\r\nPSUBSCRIBE n*\r\nSSUBSCRIBE news\r\n");
        subscriber.Expect("*3\r\n$9\r\nsubscribe\r\n$4\r\nnews\r\n:1\r\n*3\r\n$9\r\nsubscribe\r\n$7\r\nweather\r\n:2\r\n"
            + "*3\r\n$10\r\npsubscribe\r\n$2\r\nn*\r\n:3\r\n*3\r\n$10\r\nssubscribe\r\n$4\r\nnews\r\n:1\r\n");
        other.Send("PSUBSCRIBE *\r\n");
        Assert.Equal("[psubscribe, *, 1]", other.Read().ToString());

        Assert.Equal("3", publisher.Do("PUBLISH", "news", "first"));
        Assert.Equal("2", publisher.Do("PUBLISH", "weather", "rain"));
        Assert.Equal("1", publisher.Do("SPUBLISH", "news", "shard"));
        Assert.Equal("0", publisher.Do("SPUBLISH", "weather", "shard"));
        subscriber.Expect("*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$5\r\nfirst\r\n");
        Assert.Equal(
            ["[pmessage, n*, news, first]", "[message, weather, rain]", "[smessage, news, shard]"],
            Enumerable.Range(0, 3).Select(_ => subscriber.Read().ToString()));
        Assert.Equal("[pmessage, *, news, first]", other.Read().ToString());

        Assert.Equal("[news, weather]", Sorted(publisher.Request("PUBSUB", "CHANNELS")));
        Assert.Equal("[weather]", publisher.Do("PUBSUB", "CHANNELS", "w*"));
        Assert.Equal("[weather]", publisher.Do("PUBSUB", "CHANNELS", "*e*[a-h]*r"));
        Assert.Equal("[news]", publisher.Do("PUBSUB", "SHARDCHANNELS"));
        Assert.Equal("[news, 1, none, 0]", publisher.Do("PUBSUB", "NUMSUB", "news", "none"));
        Assert.Equal("[news, 1]", publisher.Do("PUBSUB", "SHARDNUMSUB", "news"));
        Assert.Equal("2", publisher.Do("PUBSUB", "NUMPAT"));

        subscriber.Send("UNSUBSCRIBE\r\n");
        Assert.Equal(["1", "2"], new[] { subscriber.Read(), subscriber.Read() }.Select(left => left.Items[2].ToString()).Order());
        Assert.Equal("[punsubscribe, n*, 0]", subscriber.Do("PUNSUBSCRIBE"));
        Assert.StartsWith("-ERR Can't execute 'get'", subscriber.Do("GET", "a"), StringComparison.Ordinal);
        Assert.Equal("[sunsubscribe, news, 0]", subscriber.Do("SUNSUBSCRIBE", "news"));
        Assert.Equal("nil", subscriber.Do("GET", "a"));
        Assert.Equal("[]", publisher.Do("PUBSUB", "CHANNELS"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Messages_arrive_in_order_and_never_inside_a_reply(bool usesTls)
    {
        using var fixture = new GatewayFixture(usesTls: usesTls);
        const int Messages = 20_000;
        var (subscriber, publisher) = (fixture.Connect(), fixture.Connect());
        subscriber.Do("HELLO", "3");
        Assert.Equal("[subscribe, n, 1]", subscriber.Do("SUBSCRIBE", "n"));
        subscriber.Do("MSET", "a", "1", "b", "2");
        var publishing = Task.Run(() =>
        {
            for (var i = 0; i < Messages; i += 100)
            {
                publisher.Send(string.Concat(Enumerable.Range(i, 100).Select(number => $"PUBLISH n {number}\r\n")));
                for (var reply = 0; reply < 100; reply++)
                    Assert.Equal("1", publisher.Read().ToString());
            }
        });

        var next = 0;
        while (next < Messages)
        {
            subscriber.Send("MGET a b\r\n");
            for (var isReply = false; !isReply;)
            {
                var value = subscriber.Read();
                isReply = value.Kind != RespKind.Push;
                Assert.Equal(isReply ? "[1, 2]" : $"[message, n, {next++}]", value.ToString());
            }
        }

        await publishing.WaitAsync(RawClient.Timeout);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Subscriber_that_never_reads_is_disconnected_and_others_receive_everything(bool usesTls)
    {
        using var fixture = new GatewayFixture(usesTls: usesTls);
        var (stalled, subscriber, publisher) = (fixture.Connect(), fixture.Connect(), fixture.Connect());
        Assert.Equal("OK", publisher.Do("CONFIG", "SET", "client-output-buffer-limit", "pubsub 1mb 0 0"));
        Assert.Equal("[subscribe, n, 1]", stalled.Do("SUBSCRIBE", "n"));
        Assert.Equal("[subscribe, n, 1]", subscriber.Do("SUBSCRIBE", "n"));
        var content = new string('x', 100_000);
        var isGone = false;
        for (var i = 0; !isGone; i++)
        {
            Assert.InRange(i, 0, 5000);
            isGone = publisher.Do("PUBLISH", "n", content) == "1";
            Assert.Equal(100_000, subscriber.Read().Items[2].Bytes.Length);
        }

        Assert.Equal("[n, 1]", publisher.Do("PUBSUB", "NUMSUB", "n"));
        Assert.Equal("PONG", publisher.Do("PING"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Publishing_to_many_subscribers_does_not_block_other_clients(bool usesTls)
    {
        using var fixture = new GatewayFixture(usesTls: usesTls);
        var (publisher, other) = (fixture.Connect(), fixture.Connect());

        // Over TLS, the handshakes cost far more than the deliveries.
        var count = usesTls ? LongRun.Count(80, 1000) : 1000;
        var subscribers = Enumerable.Range(0, count).Select(_ => fixture.Connect()).ToList();
        subscribers.ForEach(subscriber => subscriber.Send("SUBSCRIBE n\r\n"));
        subscribers.ForEach(subscriber => subscriber.Read());
        publisher.Send(string.Concat(Enumerable.Repeat("PUBLISH n x\r\n", 20)));
        for (var i = 0; i < 100; i++)
            Assert.Equal("PONG", other.Do("PING"));
        for (var i = 0; i < 20; i++)
            Assert.Equal($"{count}", publisher.Read().ToString());
        foreach (var subscriber in subscribers)
        {
            for (var i = 0; i < 20; i++)
                Assert.Equal("[message, n, x]", subscriber.Read().ToString());
        }
    }

    [Fact]
    public void Many_subscriptions_do_not_block_others_and_are_removed_on_disconnect()
    {
        const int Channels = 200_000;
        var (greedy, other) = (Fixture.Connect(), Fixture.Connect());
        for (var i = 0; i < Channels; i += 10_000)
        {
            var names = Enumerable.Range(i, 10_000).Select(static number => number.ToString(CultureInfo.InvariantCulture));
            greedy.Do(["SUBSCRIBE", .. names]);
            for (var reply = 1; reply < 10_000; reply++)
                greedy.Read();
            Assert.Equal("PONG", other.Do("PING"));
        }

        Assert.Equal("1", other.Do("PUBLISH", "77777", "x"));
        Assert.Equal("[message, 77777, x]", greedy.Read().ToString());
        greedy.Dispose();
        SpinWait.SpinUntil(() => other.Do("PUBSUB", "NUMSUB", "5", "199999") == "[5, 0, 199999, 0]", RawClient.Timeout);
        SpinWait.SpinUntil(() => other.Do("PUBSUB", "CHANNELS") == "[]", RawClient.Timeout);
        Assert.Equal("[]", other.Do("PUBSUB", "CHANNELS"));
    }

    [Theory]
    [InlineData("SUBSCRIBE", 65_537, "-ERR channel is longer than the 65536 bytes allowed")]
    [InlineData("PSUBSCRIBE", 65_537, "-ERR pattern is longer than the 65536 bytes allowed")]
    [InlineData("PUBSUB CHANNELS", 8_000_000, "[]")]
    public void Channel_and_pattern_lengths_are_limited(string command, int length, string reply) =>
        Assert.Equal(reply, Fixture.Connect().Do([.. command.Split(' '), new string('*', length)]));

    [Fact]
    public void Expensive_patterns_do_not_block_other_clients()
    {
        var (slow, publisher, other) = (Fixture.Connect(), Fixture.Connect(), Fixture.Connect());
        var pattern = string.Concat(Enumerable.Repeat("*a", 500));
        var patterns = Enumerable.Range(0, 4096).Select(number => $"{pattern}{number}x").ToArray();
        slow.Do(["PSUBSCRIBE", .. patterns, "one more"]);
        for (var i = 1; i < 4096; i++)
            slow.Read();
        Assert.Equal("[psubscribe, one more, 4097]", slow.Read().ToString());

        publisher.Send($"PUBLISH {new string('a', 60_000)} x\r\n");
        for (var i = 0; i < 100; i++)
            Assert.Equal("PONG", other.Do("PING"));
        Assert.Equal("0", publisher.Read().ToString());
    }

    [Fact]
    public void Messages_are_broadcast_to_and_received_from_other_servers()
    {
        var (subscriber, publisher) = (Fixture.Connect(), Fixture.Connect());
        Assert.Equal("[subscribe, n, 1]", subscriber.Do("SUBSCRIBE", "n"));
        Assert.Equal("1", publisher.Do("PUBLISH", "n", "here"));
        Assert.Equal("0", publisher.Do("PUBLISH", "m", "elsewhere"));
        Assert.Equal("[message, n, here]", subscriber.Read().ToString());

        // Replay this server's broadcasts as if another server sent them. The first 9 bytes are its startup query.
        Assert.True(SpinWait.SpinUntil(() => Fixture.Replica.Broadcasts.Sum(bytes => bytes.Length) == 42, RawClient.Timeout));
        Fixture.Replica.BroadcastToGateway([.. Fixture.Replica.Broadcasts.SelectMany(bytes => bytes.ToArray())]);
        Assert.Equal("[message, n, here]", subscriber.Read().ToString());
        Fixture.Replica.BroadcastToGateway([0, 255, 255, 255, 127]); // A malformed broadcast.
        Assert.Equal("1", publisher.Do("PUBLISH", "n", "again"));
        Assert.Equal("[message, n, again]", subscriber.Read().ToString());
    }

    [Fact]
    public void Messages_published_by_scripts_arrive_in_log_order()
    {
        var (subscriber, other, publisher) = (Fixture.Connect(), Fixture.Connect(), Fixture.Connect());
        Assert.Equal("[subscribe, n, 1]", subscriber.Do("SUBSCRIBE", "n"));
        Assert.Equal("[ssubscribe, n, 1]", subscriber.Do("SSUBSCRIBE", "n"));
        Assert.Equal("[psubscribe, *, 1]", other.Do("PSUBSCRIBE", "*"));
        for (var i = 0; i < 100; i++)
        {
            const string Script =
                "redis.call('publish', 'n', ARGV[1]) redis.call('publish', 'm', ARGV[1]) return redis.call('spublish', 'n', 's')";
            Assert.Equal("0", publisher.Do("EVAL", Script, "0", $"{i}"));
        }

        for (var i = 0; i < 100; i++)
        {
            Assert.Equal([$"[message, n, {i}]", "[smessage, n, s]"], new[] { subscriber.Read(), subscriber.Read() }.Select(Text));
            Assert.Equal([$"[pmessage, *, n, {i}]", $"[pmessage, *, m, {i}]"], new[] { other.Read(), other.Read() }.Select(Text));
        }

        // No broadcast: every server runs the scripts.
        Assert.DoesNotContain(Fixture.Replica.Broadcasts, static bytes => bytes.Length > 9);

        static string Text(RespValue value) => value.ToString();
    }

    [Fact]
    public void Flooding_a_channel_from_scripts_does_not_block_other_clients()
    {
        var (publisher, subscriber, other) = (Fixture.Connect(), Fixture.Connect(), Fixture.Connect());
        Assert.Equal("[subscribe, n, 1]", subscriber.Do("SUBSCRIBE", "n"));
        Assert.Equal("[subscribe, calm, 1]", other.Do("SUBSCRIBE", "calm"));
        const string Flood = "local text = ('x'):rep(1048576) for i = 1, ARGV[1] + 0 do redis.call('publish', 'n', text) end return 0";
        for (var i = 0; i < 3; i++)
            Assert.Contains("max-command-time", publisher.Do("EVAL", Flood, "0", "100000"), StringComparison.Ordinal);
        for (var i = 0; i < 50; i++)
            Assert.Equal("0", publisher.Do("EVAL", Flood, "0", "5"));
        publisher.Do("EVAL", "redis.call('publish', 'calm', 'x')", "0");
        Assert.Equal("[message, calm, x]", other.Read().ToString());
    }

    [Fact]
    public void Subscriptions_end_with_RESET_and_are_listed()
    {
        var (subscriber, other) = (Fixture.Connect(), Fixture.Connect());
        subscriber.Send("SUBSCRIBE a b\r\nPSUBSCRIBE c*\r\n");
        for (var i = 0; i < 3; i++)
            subscriber.Read();
        Assert.Contains("flags=P db=0 sub=2 psub=1 ssub=0", other.Do("CLIENT", "LIST"), StringComparison.Ordinal);
        Assert.Equal("RESET", subscriber.Do("RESET"));
        Assert.Equal("0", other.Do("PUBLISH", "a", "x"));
        Assert.Equal("PONG", subscriber.Do("PING"));
    }

    private static string Sorted(RespValue list) => $"[{string.Join(", ", list.Items.Select(item => item.ToString()).Order())}]";
}
