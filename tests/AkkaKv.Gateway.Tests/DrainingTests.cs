using System.Text;
using Akka.Actor;

namespace AkkaKv.Gateway.Tests;

/// <summary>A server that stops: what it carries out is answered, and nobody is kept waiting.</summary>
public sealed class DrainingTests
{
    [Fact]
    public async Task Draining_answers_what_is_under_way_and_closes_every_connection()
    {
        using var fixture = new GatewayFixture();
        var idle = fixture.Connect();
        Assert.Equal("PONG", idle.Do("PING"));
        fixture.Replica.Gate.Reset();
        var busy = fixture.Connect();
        busy.Send("SET a 1\r\nGET a\r\n");
        Assert.True(SpinWait.SpinUntil(() => idle.Do("CLIENT", "LIST").Contains("id=2 ", StringComparison.Ordinal), RawClient.Patience));

        var drained = fixture.Gateway.Ask<GatewayMessage.Drained>(new GatewayMessage.Drain(RawClient.Patience), RawClient.Patience);
        Assert.Equal("", idle.ReadToEnd());
        fixture.Replica.Gate.Set();
        Assert.Equal("+OK\r\n$1\r\n1\r\n", busy.ReadToEnd());
        await drained;
        Assert.ThrowsAny<System.Net.Sockets.SocketException>(() => new RawClient(fixture.Endpoint));
    }

    [Fact]
    public async Task Draining_finishes_a_request_of_which_only_a_part_has_arrived()
    {
        using var fixture = new GatewayFixture(settings => settings with { DrainGrace = RawClient.Patience });
        var client = fixture.Connect();
        Assert.Equal("PONG", client.Do("PING"));
        client.Send("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$4\r\nha");
        var idle = fixture.Connect();
        Assert.Equal("PONG", idle.Do("PING"));

        var drained = fixture.Gateway.Ask<GatewayMessage.Drained>(new GatewayMessage.Drain(RawClient.Patience), RawClient.Patience);
        Assert.Equal("", idle.ReadToEnd());
        client.Send("lf\r\n");
        Assert.Equal("+OK\r\n", client.ReadToEnd());
        await drained;
        Assert.Equal(1, fixture.Replica.State.Count);
    }

    [Fact]
    public async Task Draining_resets_no_busy_connection_and_answers_exactly_what_it_carries_out()
    {
        using var fixture = new GatewayFixture(settings => settings with { LingerTimeout = RawClient.Patience });
        var busy = new CountdownEvent(24);
        var clients = Enumerable.Range(0, busy.InitialCount).Select(number => Task.Factory.StartNew(
            () => IncrementUntilTheEnd(fixture, $"n{number}", busy), TaskCreationOptions.LongRunning)).ToArray();
        Assert.True(busy.Wait(RawClient.Patience));

        await fixture.Gateway.Ask<GatewayMessage.Drained>(new GatewayMessage.Drain(RawClient.Patience), RawClient.Patience);
        var answered = await Task.WhenAll(clients).WaitAsync(RawClient.Patience);
        for (var number = 0; number < answered.Length; number++)
        {
            var item = fixture.Replica.State.Find(Encoding.UTF8.GetBytes($"n{number}"));
            Assert.Equal($"{answered[number]}", Encoding.UTF8.GetString(item!.Value));
        }
    }

    /// <summary>One request after the other, until the server hangs up.</summary>
    /// <returns>How many were answered.</returns>
    /// <exception cref="IOException">The connection was reset.</exception>
    private static int IncrementUntilTheEnd(GatewayFixture fixture, string key, CountdownEvent busy)
    {
        using var client = new RawClient(fixture.Endpoint, fixture.Tls());
        var reply = new byte[64];
        for (var answered = 0; ; answered++)
        {
            if (answered == 3)
                busy.Signal();
            client.Send($"INCR {key}\r\n");
            if (client.Receive(reply) == 0)
                return answered;
        }
    }

    [Fact]
    public async Task Draining_without_a_leader_keeps_nobody_waiting()
    {
        using var fixture = new GatewayFixture();
        fixture.Replica.Leader = null;
        fixture.Replica.Gate.Reset();
        var busy = fixture.Connect();
        busy.Send("SET a 1\r\n");
        var other = fixture.Connect();
        Assert.True(SpinWait.SpinUntil(() => other.Do("CLIENT", "LIST").Contains("id=1 ", StringComparison.Ordinal), RawClient.Patience));

        // The replica never answers, and the drain is given more time than the test has patience.
        var drained = fixture.Gateway.Ask<GatewayMessage.Drained>(
            new GatewayMessage.Drain(2 * RawClient.Patience), RawClient.Patience);
        Assert.StartsWith("-UNCERTAIN ", busy.ReadToEnd(), StringComparison.Ordinal);
        await drained;
    }
}
