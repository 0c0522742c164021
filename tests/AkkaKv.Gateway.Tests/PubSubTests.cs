using System.Globalization;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests;

/// <summary>Messages reach those who listen, in order, between replies; nobody suffers from those who listen badly.</summary>
public sealed class PubSubTests : IDisposable
{
    private readonly GatewayFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void A_message_reaches_those_who_listen_to_its_channel_or_to_a_pattern()
    {
        var (listener, other, publisher) = (_fixture.Connect(), _fixture.Connect(), _fixture.Connect());
        listener.Send("SUBSCRIBE news weather\r\nPSUBSCRIBE n*\r\nSSUBSCRIBE news\r\n");
        listener.Expect("*3\r\n$9\r\nsubscribe\r\n$4\r\nnews\r\n:1\r\n*3\r\n$9\r\nsubscribe\r\n$7\r\nweather\r\n:2\r\n"
            + "*3\r\n$10\r\npsubscribe\r\n$2\r\nn*\r\n:3\r\n*3\r\n$10\r\nssubscribe\r\n$4\r\nnews\r\n:1\r\n");
        other.Send("PSUBSCRIBE *\r\n");
        Assert.Equal("[psubscribe, *, 1]", other.Read().ToString());

        Assert.Equal("3", publisher.Do("PUBLISH", "news", "first"));
        Assert.Equal("2", publisher.Do("PUBLISH", "weather", "rain"));
        Assert.Equal("1", publisher.Do("SPUBLISH", "news", "shard"));
        Assert.Equal("0", publisher.Do("SPUBLISH", "weather", "shard"));
        listener.Expect("*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$5\r\nfirst\r\n");
        Assert.Equal(
            ["[pmessage, n*, news, first]", "[message, weather, rain]", "[smessage, news, shard]"],
            Enumerable.Range(0, 3).Select(_ => listener.Read().ToString()));
        Assert.Equal("[pmessage, *, news, first]", other.Read().ToString());

        Assert.Equal("[news, weather]", Sorted(publisher.Ask("PUBSUB", "CHANNELS")));
        Assert.Equal("[weather]", publisher.Do("PUBSUB", "CHANNELS", "w*"));
        Assert.Equal("[news]", publisher.Do("PUBSUB", "SHARDCHANNELS"));
        Assert.Equal("[news, 1, none, 0]", publisher.Do("PUBSUB", "NUMSUB", "news", "none"));
        Assert.Equal("[news, 1]", publisher.Do("PUBSUB", "SHARDNUMSUB", "news"));
        Assert.Equal("2", publisher.Do("PUBSUB", "NUMPAT"));

        listener.Send("UNSUBSCRIBE\r\n");
        Assert.Equal(["1", "2"], new[] { listener.Read(), listener.Read() }.Select(left => left.Items[2].ToString()).Order());
        Assert.Equal("[punsubscribe, n*, 0]", listener.Do("PUNSUBSCRIBE"));
        Assert.StartsWith("-ERR Can't execute 'get'", listener.Do("GET", "a"), StringComparison.Ordinal);
        Assert.Equal("[sunsubscribe, news, 0]", listener.Do("SUNSUBSCRIBE", "news"));
        Assert.Equal("nil", listener.Do("GET", "a"));
        Assert.Equal("[]", publisher.Do("PUBSUB", "CHANNELS"));
    }

    [Fact]
    public async Task Messages_come_in_their_order_and_never_inside_a_reply()
    {
        const int Messages = 20_000;
        var (listener, publisher) = (_fixture.Connect(), _fixture.Connect());
        listener.Do("HELLO", "3");
        Assert.Equal("[subscribe, n, 1]", listener.Do("SUBSCRIBE", "n"));
        listener.Do("MSET", "a", "1", "b", "2");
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
            listener.Send("MGET a b\r\n");
            for (var isAnswered = false; !isAnswered;)
            {
                var value = listener.Read();
                isAnswered = value.Kind != RespKind.Push;
                Assert.Equal(isAnswered ? "[1, 2]" : $"[message, n, {next++}]", value.ToString());
            }
        }

        await publishing.WaitAsync(RawClient.Patience);
    }

    [Fact]
    public void Who_never_reads_is_hung_up_on_and_others_get_everything()
    {
        using var fixture = new GatewayFixture(settings => settings with { MessageBytesMax = 1024 * 1024 });
        var (deaf, listener, publisher) = (fixture.Connect(), fixture.Connect(), fixture.Connect());
        Assert.Equal("[subscribe, n, 1]", deaf.Do("SUBSCRIBE", "n"));
        Assert.Equal("[subscribe, n, 1]", listener.Do("SUBSCRIBE", "n"));
        var content = new string('x', 100_000);
        var isGone = false;
        for (var i = 0; !isGone; i++)
        {
            Assert.InRange(i, 0, 5000);
            isGone = publisher.Do("PUBLISH", "n", content) == "1";
            Assert.Equal(100_000, listener.Read().Items[2].Bytes.Length);
        }

        Assert.Equal("[n, 1]", publisher.Do("PUBSUB", "NUMSUB", "n"));
        Assert.Equal("PONG", publisher.Do("PING"));
    }

    [Fact]
    public void One_message_to_thousands_does_not_hold_up_others()
    {
        var (publisher, other) = (_fixture.Connect(), _fixture.Connect());
        var listeners = Enumerable.Range(0, 1000).Select(_ => _fixture.Connect()).ToList();
        listeners.ForEach(listener => listener.Send("SUBSCRIBE n\r\n"));
        listeners.ForEach(listener => listener.Read());
        publisher.Send(string.Concat(Enumerable.Repeat("PUBLISH n x\r\n", 20)));
        for (var i = 0; i < 100; i++)
            Assert.Equal("PONG", other.Do("PING"));
        for (var i = 0; i < 20; i++)
            Assert.Equal("1000", publisher.Read().ToString());
        foreach (var listener in listeners)
        {
            for (var i = 0; i < 20; i++)
                Assert.Equal("[message, n, x]", listener.Read().ToString());
        }
    }

    [Fact]
    public void Many_subscriptions_cost_others_nothing_and_are_forgotten_with_their_client()
    {
        const int Channels = 200_000;
        var (greedy, other) = (_fixture.Connect(), _fixture.Connect());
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
        SpinWait.SpinUntil(() => other.Do("PUBSUB", "NUMSUB", "5", "199999") == "[5, 0, 199999, 0]", RawClient.Patience);
        Assert.Equal("[]", other.Do("PUBSUB", "CHANNELS"));
    }

    [Theory]
    [InlineData("SUBSCRIBE", 65_537, "-ERR channel is longer than the 65536 bytes allowed")]
    [InlineData("PSUBSCRIBE", 1025, "-ERR pattern is longer than the 1024 bytes allowed")]
    [InlineData("PUBSUB CHANNELS", 8_000_000, "[]")]
    public void Names_have_an_end(string command, int length, string reply) =>
        Assert.Equal(reply, _fixture.Connect().Do([.. command.Split(' '), new string('*', length)]));

    [Fact]
    public void Patterns_that_take_long_to_match_hold_up_nobody()
    {
        var (slow, publisher, other) = (_fixture.Connect(), _fixture.Connect(), _fixture.Connect());
        var pattern = string.Concat(Enumerable.Repeat("*a", 500));
        var patterns = Enumerable.Range(0, 4096).Select(number => $"{pattern}{number}x").ToArray();
        slow.Do(["PSUBSCRIBE", .. patterns, "one more"]);
        for (var i = 1; i < 4096; i++)
            slow.Read();
        Assert.StartsWith("-ERR a client cannot subscribe to more than 4096 patterns", slow.Read().ToString(), StringComparison.Ordinal);

        publisher.Send($"PUBLISH {new string('a', 60_000)} x\r\n");
        for (var i = 0; i < 100; i++)
            Assert.Equal("PONG", other.Do("PING"));
        Assert.Equal("0", publisher.Read().ToString());
    }

    [Fact]
    public void What_others_publish_is_told_to_their_servers_and_what_those_say_to_clients()
    {
        var (listener, publisher) = (_fixture.Connect(), _fixture.Connect());
        Assert.Equal("[subscribe, n, 1]", listener.Do("SUBSCRIBE", "n"));
        Assert.Equal("1", publisher.Do("PUBLISH", "n", "here"));
        Assert.Equal("0", publisher.Do("PUBLISH", "m", "elsewhere"));
        Assert.Equal("[message, n, here]", listener.Read().ToString());

        // Another server would say the same. The first 9 bytes are a question of this one.
        Assert.True(SpinWait.SpinUntil(() => _fixture.Replica.Broadcasts.Sum(bytes => bytes.Length) == 42, RawClient.Patience));
        _fixture.Replica.SayToGateway([.. _fixture.Replica.Broadcasts.SelectMany(bytes => bytes.ToArray())]);
        Assert.Equal("[message, n, here]", listener.Read().ToString());
        _fixture.Replica.SayToGateway([0, 255, 255, 255, 127]); // No server says that.
        Assert.Equal("1", publisher.Do("PUBLISH", "n", "again"));
        Assert.Equal("[message, n, again]", listener.Read().ToString());
    }

    [Fact]
    public void What_scripts_publish_reaches_those_who_listen_in_the_order_of_the_log()
    {
        var (listener, other, publisher) = (_fixture.Connect(), _fixture.Connect(), _fixture.Connect());
        Assert.Equal("[subscribe, n, 1]", listener.Do("SUBSCRIBE", "n"));
        Assert.Equal("[ssubscribe, n, 1]", listener.Do("SSUBSCRIBE", "n"));
        Assert.Equal("[psubscribe, *, 1]", other.Do("PSUBSCRIBE", "*"));
        for (var i = 0; i < 100; i++)
        {
            const string Script =
                "redis.call('publish', 'n', ARGV[1]) redis.call('publish', 'm', ARGV[1]) return redis.call('spublish', 'n', 's')";
            Assert.Equal("0", publisher.Do("EVAL", Script, "0", $"{i}"));
        }

        for (var i = 0; i < 100; i++)
        {
            Assert.Equal([$"[message, n, {i}]", "[smessage, n, s]"], new[] { listener.Read(), listener.Read() }.Select(Text));
            Assert.Equal([$"[pmessage, *, n, {i}]", $"[pmessage, *, m, {i}]"], new[] { other.Read(), other.Read() }.Select(Text));
        }

        Assert.DoesNotContain(_fixture.Replica.Broadcasts, static bytes => bytes.Length > 9); // The other servers run the scripts as well.

        static string Text(RespValue value) => value.ToString();
    }

    [Fact]
    public void Whoever_floods_a_channel_by_scripts_keeps_nobody_waiting()
    {
        var (publisher, listener, other) = (_fixture.Connect(), _fixture.Connect(), _fixture.Connect());
        Assert.Equal("[subscribe, n, 1]", listener.Do("SUBSCRIBE", "n"));
        Assert.Equal("[subscribe, calm, 1]", other.Do("SUBSCRIBE", "calm"));
        const string Flood = "local text = ('x'):rep(1048576) for i = 1, ARGV[1] + 0 do redis.call('publish', 'n', text) end return 0";
        for (var i = 0; i < 3; i++)
            Assert.StartsWith("-ERR the script asks for more", publisher.Do("EVAL", Flood, "0", "100000"), StringComparison.Ordinal);
        for (var i = 0; i < 50; i++)
            Assert.Equal("0", publisher.Do("EVAL", Flood, "0", "5"));
        publisher.Do("EVAL", "redis.call('publish', 'calm', 'x')", "0");
        Assert.Equal("[message, calm, x]", other.Read().ToString());
    }

    [Fact]
    public void Subscriptions_end_with_RESET_and_are_listed()
    {
        var (listener, other) = (_fixture.Connect(), _fixture.Connect());
        listener.Send("SUBSCRIBE a b\r\nPSUBSCRIBE c*\r\n");
        for (var i = 0; i < 3; i++)
            listener.Read();
        Assert.Contains("flags=P db=0 sub=2 psub=1 ssub=0", other.Do("CLIENT", "LIST"), StringComparison.Ordinal);
        Assert.Equal("RESET", listener.Do("RESET"));
        Assert.Equal("0", other.Do("PUBLISH", "a", "x"));
        Assert.Equal("PONG", listener.Do("PING"));
    }

    private static string Sorted(RespValue list) => $"[{string.Join(", ", list.Items.Select(item => item.ToString()).Order())}]";
}
