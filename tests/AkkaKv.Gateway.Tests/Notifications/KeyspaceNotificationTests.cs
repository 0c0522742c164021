using System.Text;
using AkkaKv.Gateway.PubSub;

namespace AkkaKv.Gateway.Tests.Notifications;

/// <summary>Tests that subscribers receive every enabled keyspace notification, in order.</summary>
public sealed class KeyspaceNotificationTests : GatewayTestBase
{
    private readonly RawClient _subscriber;
    private readonly RawClient _writer;

    public KeyspaceNotificationTests() => (_subscriber, _writer) = (Fixture.Connect(), Fixture.Connect());

    [Theory]
    [InlineData("", "")]
    [InlineData("KEA", "AKE")]
    [InlineData("xE", "xE")]
    [InlineData("Elsg$hzxetdK", "AKE")]
    [InlineData("mnocA", "Amnoc")]
    [InlineData("Ez$", "$zE")]
    [InlineData("KEy", null)]
    public void Event_flags_are_parsed_as_in_Redis(string flags, string? shown) => Assert.Equal(shown, NotifiedEvents.Read(flags)?.Text);

    [Fact]
    public void Each_change_is_published_on_its_keyspace_and_keyevent_channels()
    {
        Assert.Equal("[psubscribe, __key*, 1]", _subscriber.Do("PSUBSCRIBE", "__key*"));
        Assert.Equal("OK", _writer.Do("SET", "before", "1"));
        Assert.Equal("OK", _writer.Do("CONFIG", "SET", "notify-keyspace-events", "KEA"));
        Assert.Equal("[notify-keyspace-events, AKE]", _writer.Do("CONFIG", "GET", "notify-*"));
        Assert.Equal("OK", _writer.Do("SET", "a", "1", "EX", "100"));
        Assert.Equal("OK", _writer.Do("SELECT", "3"));
        Assert.Equal("1", _writer.Do("RPUSH", "list", "1"));
        Assert.Equal(
            [
                "[pmessage, __key*, __keyspace@0__:a, set]", "[pmessage, __key*, __keyevent@0__:set, a]",
                "[pmessage, __key*, __keyspace@0__:a, expire]", "[pmessage, __key*, __keyevent@0__:expire, a]",
                "[pmessage, __key*, __keyspace@3__:list, rpush]", "[pmessage, __key*, __keyevent@3__:rpush, list]",
            ],
            Enumerable.Range(0, 6).Select(_ => _subscriber.Read().ToString()));
    }

    [Fact]
    public void Only_enabled_events_are_published()
    {
        Assert.Equal("OK", _writer.Do("CONFIG", "SET", "notify-keyspace-events", "Egnm"));
        Assert.Equal("[psubscribe, *, 1]", _subscriber.Do("PSUBSCRIBE", "*"));
        _writer.Send("SET a 1\r\nSET a 2\r\nGET a\r\nGET none\r\nMGET a no b\r\nDEL a none\r\n");
        Assert.Equal(
            ["new, a", "keymiss, none", "keymiss, no", "keymiss, b", "del, a"],
            Enumerable.Range(0, 5).Select(_ => _subscriber.Read().ToString()["[pmessage, *, __keyevent@0__:".Length..^1]));
    }

    [Fact]
    public void Setting_is_shared_between_servers_and_requested_at_startup()
    {
        Assert.Equal("OK", _writer.Do("CONFIG", "SET", "notify-keyspace-events", "Ex"));
        Assert.True(SpinWait.SpinUntil(() => BroadcastText().EndsWith("xE", StringComparison.Ordinal), RawClient.Timeout));
        byte[] query = [3, 0, 0, 0, 0, 0, 0, 0, 0];
        Assert.Equal(query, Encoding.Latin1.GetBytes(BroadcastText())[..9]);

        var before = BroadcastText().Length;
        Fixture.Replica.BroadcastToGateway(query);
        Assert.True(SpinWait.SpinUntil(() => BroadcastText().Length == before + 11, RawClient.Timeout));
        Assert.EndsWith("xE", BroadcastText(), StringComparison.Ordinal);
        Fixture.Replica.BroadcastToGateway([2, 0, 0, 0, 0, 2, 0, 0, 0, (byte)'K', (byte)'A']);
        Assert.True(SpinWait.SpinUntil(
            () => _writer.Do("CONFIG", "GET", "notify-keyspace-events") == "[notify-keyspace-events, AK]", RawClient.Timeout));

        string BroadcastText() => string.Concat(Fixture.Replica.Broadcasts.Select(static bytes => Encoding.Latin1.GetString(bytes.Span)));
    }

    [Fact]
    public void Subscriber_that_missed_notifications_is_disconnected()
    {
        var others = new[] { Fixture.Connect(), Fixture.Connect() };
        Assert.Equal("[psubscribe, news*, 1]", others[0].Do("PSUBSCRIBE", "news*"));
        Assert.Equal("[subscribe, __Booksleeve_MasterChanged, 1]", others[1].Do("SUBSCRIBE", "__Booksleeve_MasterChanged"));
        Assert.Equal("[psubscribe, __keyevent@*__:expired, 1]", _subscriber.Do("PSUBSCRIBE", "__keyevent@*__:expired"));
        Fixture.Replica.Changes.NotifyReplaced();
        Assert.Equal("", _subscriber.ReadToEnd());
        Assert.All(others, other => Assert.Equal("[pong, ]", other.Do("PING")));
    }
}
