using System.Collections.Immutable;
using System.Net.Sockets;
using AkkaKv.Core;

namespace AkkaKv.Gateway.Tests.Blocking;

/// <summary>Tests that WAIT and WAITAOF report only confirmed replicas, and do not block other clients.</summary>
public class WaitTests : TransportTestBase, IDisposable
{
    private readonly GatewayFixture _fixture;
    private readonly RawClient _client;

    public WaitTests()
    {
        _fixture = Open(settings => settings with { Threads = 1 });
        _client = _fixture.Connect();
    }

    public void Dispose()
    {
        _fixture.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public void Acknowledged_write_is_already_on_a_majority()
    {
        Assert.Equal("OK", _client.Do("SET", "a", "1"));
        Assert.Equal("1", _client.Do("WAIT", "1", "0"));
        Assert.Equal("1", _client.Do("WAIT", "2", "1"));
        Assert.Equal("[0, 1]", _client.Do("WAITAOF", "1", "1", "1"));
    }

    [Theory]
    [InlineData("WAIT 2 0", "2")]
    [InlineData("WAIT 2 9223372036854775807", "2")]
    [InlineData("WAITAOF 1 2 0", "[1, 2]")]
    public void Wait_returns_once_replicas_have_the_preceding_writes(string wait, string reply)
    {
        _fixture.Replica.Peers = Peers(lag: 0);
        _client.Send($"SET a 1\r\n{wait}\r\nGET a\r\n");
        Assert.Equal("OK", _client.Read().ToString());
        var other = _fixture.Connect();
        Assert.Equal("2", other.Do("INCR", "a"));
        Assert.Contains("cmd=wait", other.Request("CLIENT", "LIST").Text, StringComparison.Ordinal);

        // Writes after WAIT do not count.
        _fixture.Replica.Peers = Peers(lag: 1);
        Assert.Equal(reply, _client.Read().ToString());
        Assert.Equal("2", _client.Read().ToString());
    }

    [Fact]
    public void Disconnect_ends_the_wait()
    {
        _client.Send("SET a 1\r\nWAIT 2 0\r\n");
        Assert.Equal("OK", _client.Read().ToString());
        _client.Socket.Shutdown(SocketShutdown.Send);
        Assert.Empty(_client.ReadToEnd());
    }

    [Fact]
    public void A_transaction_does_not_wait()
    {
        Assert.Equal("OK", _client.Do("MULTI"));
        Assert.Equal("QUEUED", _client.Do("SET", "a", "1"));
        Assert.Equal("QUEUED", _client.Do("WAIT", "2", "0"));
        Assert.Equal("[OK, 1]", _client.Do("EXEC"));
    }

    [Theory]
    [InlineData("WAIT x 0", "ERR value is not an integer or out of range")]
    [InlineData("WAIT 1 -1", "ERR timeout is negative")]
    [InlineData("WAIT -1 0", "ERR value is out of range, must be positive")]
    [InlineData("WAITAOF 2 1 0", "ERR value is out of range, must be positive")]
    [InlineData("WAITAOF 1 1 x", "ERR timeout is not an integer or out of range")]
    public void Invalid_arguments_are_rejected_immediately(string wait, string error) =>
        Assert.Equal("-" + error, _client.Do(wait.Split(' ')));

    /// <summary>Returns three peers, of which the third lags by the given number of entries.</summary>
    private ImmutableArray<PeerStatus> Peers(long lag) =>
    [
        .. Enumerable.Range(0, 3).Select(ordinal => new PeerStatus(
            new ReplicaId((byte)ordinal), new LogIndex(_fixture.Replica.State.AppliedIndex.Value - (ordinal == 2 ? lag : 0)), true, true)),
    ];
}
