using System.Text;
using Akka.Actor;

namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Tests graceful shutdown: every executed command gets its reply, and no client is left waiting.</summary>
public class DrainingTests : TransportTestBase
{
    [Fact]
    public async Task Draining_completes_in_flight_requests_and_closes_every_connection()
    {
        using var fixture = Open();
        var idle = fixture.Connect();
        Assert.Equal("PONG", idle.Do("PING"));
        fixture.Replica.Gate.Reset();
        var busy = fixture.Connect();
        busy.Send("SET a 1\r\nGET a\r\n");
        Assert.True(fixture.Replica.AtGate.Wait(RawClient.Timeout));

        var drained = fixture.Gateway.Ask<GatewayMessage.Drained>(new GatewayMessage.Drain(RawClient.Timeout), RawClient.Timeout);
        Assert.Equal("", idle.ReadToEnd());
        fixture.Replica.Gate.Set();
        Assert.Equal("+OK\r\n$1\r\n1\r\n", busy.ReadToEnd());
        await drained;
        Assert.ThrowsAny<System.Net.Sockets.SocketException>(() => new RawClient(fixture.Endpoint));
    }

    [Fact]
    public async Task Draining_finishes_a_request_of_which_only_a_part_has_arrived()
    {
        using var fixture = Open(settings => settings with { DrainGrace = RawClient.Timeout });
        var client = fixture.Connect();
        Assert.Equal("PONG", client.Do("PING"));
        client.Send("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$4\r\nha");
        var idle = fixture.Connect();
        Assert.Equal("PONG", idle.Do("PING"));

        var drained = fixture.Gateway.Ask<GatewayMessage.Drained>(new GatewayMessage.Drain(RawClient.Timeout), RawClient.Timeout);
        Assert.Equal("", idle.ReadToEnd());
        client.Send("lf\r\n");
        Assert.Equal("+OK\r\n", client.ReadToEnd());
        await drained;
        Assert.Equal(1, fixture.Replica.State.Count);
    }

    [Fact]
    public async Task Draining_resets_no_busy_connection_and_replies_to_every_executed_command()
    {
        using var fixture = Open(settings => settings with { LingerTimeout = RawClient.Timeout });
        var busy = new CountdownEvent(24);
        var clients = Enumerable.Range(0, busy.InitialCount).Select(number => Task.Factory.StartNew(
            () => IncrementUntilClosed(fixture, $"n{number}", busy), TaskCreationOptions.LongRunning)).ToArray();
        Assert.True(busy.Wait(RawClient.Timeout));

        await fixture.Gateway.Ask<GatewayMessage.Drained>(new GatewayMessage.Drain(RawClient.Timeout), RawClient.Timeout);
        var replyCount = await Task.WhenAll(clients).WaitAsync(RawClient.Timeout);
        for (var number = 0; number < replyCount.Length; number++)
        {
            var item = fixture.Replica.State.Find(Encoding.UTF8.GetBytes($"n{number}"));
            Assert.Equal($"{replyCount[number]}", Encoding.UTF8.GetString(item!.Value));
        }
    }

    /// <summary>Sends one request at a time until the server closes the connection.</summary>
    /// <returns>The number of replies received.</returns>
    /// <exception cref="IOException">The connection was reset.</exception>
    private static int IncrementUntilClosed(GatewayFixture fixture, string key, CountdownEvent busy)
    {
        using var client = new RawClient(fixture.Endpoint, fixture.Tls());
        var reply = new byte[64];
        for (var replyCount = 0; ; replyCount++)
        {
            if (replyCount == 3)
                busy.Signal();
            client.Send($"INCR {key}\r\n");
            if (client.Receive(reply) == 0)
                return replyCount;
        }
    }

    [Fact]
    public async Task Draining_without_a_leader_fails_pending_requests_immediately()
    {
        using var fixture = Open();
        fixture.Replica.Leader = null;
        fixture.Replica.Gate.Reset();
        var busy = fixture.Connect();
        busy.Send("SET a 1\r\n");
        Assert.True(fixture.Replica.AtGate.Wait(RawClient.Timeout));

        // The replica never replies, and the drain timeout is longer than the test's own timeout.
        var drained = fixture.Gateway.Ask<GatewayMessage.Drained>(
            new GatewayMessage.Drain(2 * RawClient.Timeout), RawClient.Timeout);
        Assert.StartsWith("-UNCERTAIN ", busy.ReadToEnd(), StringComparison.Ordinal);
        await drained;
    }
}
