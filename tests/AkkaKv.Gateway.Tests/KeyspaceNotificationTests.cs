using System.Text;
using AkkaKv.Gateway.PubSub;

namespace AkkaKv.Gateway.Tests;

/// <summary>Clients that listen to changes of keys learn of all that they asked for, in order.</summary>
public sealed class KeyspaceNotificationTests : IDisposable
{
    private readonly GatewayFixture _fixture = new();
    private readonly RawClient _listener;
    private readonly RawClient _writer;

    public KeyspaceNotificationTests() => (_listener, _writer) = (_fixture.Connect(), _fixture.Connect());

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [InlineData("", "")]
    [InlineData("KEA", "AKE")]
    [InlineData("xE", "xE")]
    [InlineData("Elsg$hzxetdK", "AKE")]
    [InlineData("mnocA", "Amnoc")]
    [InlineData("Ez$", "$zE")]
    [InlineData("KEy", null)]
    public void The_letters_are_those_of_Redis(string letters, string? shown) => Assert.Equal(shown, NotifiedEvents.Read(letters)?.Text);

    [Fact]
    public void Each_change_is_told_on_the_channel_of_its_key_and_on_that_of_its_event()
    {
        Assert.Equal("[psubscribe, __key*, 1]", _listener.Do("PSUBSCRIBE", "__key*"));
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
            Enumerable.Range(0, 6).Select(_ => _listener.Read().ToString()));
    }

    [Fact]
    public void Only_what_was_asked_for_is_told()
    {
        Assert.Equal("OK", _writer.Do("CONFIG", "SET", "notify-keyspace-events", "Egnm"));
        Assert.Equal("[psubscribe, *, 1]", _listener.Do("PSUBSCRIBE", "*"));
        _writer.Send("SET a 1\r\nSET a 2\r\nGET a\r\nGET none\r\nMGET a no b\r\nDEL a none\r\n");
        Assert.Equal(
            ["new, a", "keymiss, none", "keymiss, no", "keymiss, b", "del, a"],
            Enumerable.Range(0, 5).Select(_ => _listener.Read().ToString()["[pmessage, *, __keyevent@0__:".Length..^1]));
    }

    [Fact]
    public void What_is_set_at_one_server_holds_at_all_and_a_server_that_starts_asks_for_it()
    {
        Assert.Equal("OK", _writer.Do("CONFIG", "SET", "notify-keyspace-events", "Ex"));
        Assert.True(SpinWait.SpinUntil(() => Said().EndsWith("xE", StringComparison.Ordinal), RawClient.Patience));
        byte[] question = [3, 0, 0, 0, 0, 0, 0, 0, 0];
        Assert.Equal(question, Encoding.Latin1.GetBytes(Said())[..9]);

        var before = Said().Length;
        _fixture.Replica.SayToGateway(question);
        Assert.True(SpinWait.SpinUntil(() => Said().Length == before + 11, RawClient.Patience));
        Assert.EndsWith("xE", Said(), StringComparison.Ordinal);
        _fixture.Replica.SayToGateway([2, 0, 0, 0, 0, 2, 0, 0, 0, (byte)'K', (byte)'A']);
        Assert.True(SpinWait.SpinUntil(
            () => _writer.Do("CONFIG", "GET", "notify-keyspace-events") == "[notify-keyspace-events, AK]", RawClient.Patience));

        string Said() => string.Concat(_fixture.Replica.Broadcasts.Select(static bytes => Encoding.Latin1.GetString(bytes.Span)));
    }

    [Fact]
    public void Who_missed_something_is_hung_up_on()
    {
        var others = new[] { _fixture.Connect(), _fixture.Connect() };
        Assert.Equal("[psubscribe, news*, 1]", others[0].Do("PSUBSCRIBE", "news*"));
        Assert.Equal("[subscribe, __Booksleeve_MasterChanged, 1]", others[1].Do("SUBSCRIBE", "__Booksleeve_MasterChanged"));
        Assert.Equal("[psubscribe, __keyevent@*__:expired, 1]", _listener.Do("PSUBSCRIBE", "__keyevent@*__:expired"));
        _fixture.Replica.Changes.NotifyReplaced();
        Assert.Equal("", _listener.ReadToEnd());
        Assert.All(others, other => Assert.Equal("[pong, ]", other.Do("PING")));
    }
}
