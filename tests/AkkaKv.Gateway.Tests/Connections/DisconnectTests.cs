using System.Net.Sockets;

namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Tests that no resources leak, however and whenever a client disconnects.</summary>
/// <remarks>These tests run alone, because they count the file descriptors of the process.</remarks>
[CollectionDefinition(nameof(DisconnectTests), DisableParallelization = true)]
[Collection(nameof(DisconnectTests))]
public class DisconnectTests : TransportTestBase
{
    /// <summary>The number of connections to open and close.</summary>
    private int ConnectionCount => UsesTls ? LongRun.Count(120, 1000) : 3000;

    [Fact]
    public void Half_closed_client_receives_all_its_replies()
    {
        using var fixture = Open();
        fixture.Replica.Gate.Reset();
        var client = fixture.Connect();
        client.Send("SET a 1\r\nGET a\r\nINCR a\r\nMGET a b\r\n");
        client.EndSending();
        WaitUntilSubmitted(fixture, client);
        fixture.Replica.Gate.Set();
        Assert.Equal("+OK\r\n$1\r\n1\r\n:2\r\n*2\r\n$1\r\n2\r\n$-1\r\n", client.ReadToEnd());
        WaitUntilAlone(fixture);
    }

    [Fact]
    public void Half_closed_client_receives_replies_larger_than_the_socket_buffer()
    {
        using var fixture = Open();
        var client = fixture.Connect();
        Assert.Equal("OK", client.Do("SET", "a", new string('v', 1_000_000)));
        client.Send(string.Concat(Enumerable.Repeat("GET a\r\n", 20)) + "PING\r\n");
        client.EndSending();
        for (var i = 0; i < 20; i++)
            Assert.Equal(1_000_000, client.Read().Bytes.Length);
        Assert.Equal("+PONG\r\n", client.ReadToEnd());
        WaitUntilAlone(fixture);
    }

    [Fact]
    public void A_reset_ends_a_session_that_waits_for_input()
    {
        using var fixture = Open();
        for (var i = 0; i < 20; i++)
        {
            var client = fixture.Connect();
            Assert.Equal("PONG", client.Do("PING"));
            Reset(client);
        }

        WaitUntilAlone(fixture);
    }

    /// <summary>The write has been submitted and takes effect. Only its reply is dropped.</summary>
    [Fact]
    public void A_reset_ends_a_session_that_waits_for_the_replica_at_once()
    {
        using var fixture = Open();
        fixture.Replica.Gate.Reset();
        for (var i = 0; i < 20; i++)
        {
            var client = fixture.Connect();
            client.Send("INCR n\r\nGET n\r\n");
            if (i == 0)
                WaitUntilSubmitted(fixture, client);
            Reset(client);
        }

        WaitUntilAlone(fixture);
        fixture.Replica.Gate.Set();
        Assert.NotEqual("0", fixture.Connect().Do("INCR", "n"));
    }

    [Fact]
    public void A_reset_ends_a_session_with_unread_replies()
    {
        using var fixture = Open();
        var client = fixture.Connect();
        Assert.Equal("OK", client.Do("SET", "a", new string('v', 1_000_000)));
        client.Send(string.Concat(Enumerable.Repeat("GET a\r\n", 50)));
        Assert.True(SpinWait.SpinUntil(() => client.Socket.Available > 0, RawClient.Timeout));
        Reset(client);
        WaitUntilAlone(fixture);
    }

    [Fact]
    public void Thousands_of_connections_leak_no_file_descriptors()
    {
        using var fixture = Open(settings => settings with { Threads = 2 });
        for (var i = 0; i < 100; i++)
            ConnectAndDisconnect(fixture, i);
        WaitUntilAlone(fixture);
        var before = Descriptors();
        for (var i = 0; i < ConnectionCount; i++)
            ConnectAndDisconnect(fixture, i);
        WaitUntilAlone(fixture);
        Assert.True(SpinWait.SpinUntil(() => Descriptors() <= before + 20, RawClient.Timeout), $"{before} became {Descriptors()}");
    }

    private static void ConnectAndDisconnect(GatewayFixture fixture, int number)
    {
        using var client = fixture.Connect();
        switch (number % 4)
        {
            case 0:
                Assert.Equal("PONG", client.Do("PING"));
                break;
            case 1:
                client.Send("SET a 1\r\nQUIT\r\n");
                Assert.Equal("+OK\r\n+OK\r\n", client.ReadToEnd());
                break;
            case 2:
                client.Send("INCR n\r\nGET");
                Reset(client);
                break;
            default:
                break; // Disconnect without sending anything.
        }
    }

    /// <summary>Closes the connection with a TCP reset instead of a FIN.</summary>
    private static void Reset(RawClient client)
    {
        client.Socket.LingerState = new LingerOption(enable: true, seconds: 0);
        client.Dispose();
    }

    private static int Descriptors()
    {
        Prerequisite.RequireLinux("/proc");
        return Directory.GetFiles("/proc/self/fd").Length;
    }

    private static void WaitUntilSubmitted(GatewayFixture fixture, RawClient client)
    {
        var last = $"addr={client.Socket.LocalEndPoint} ";
        var observer = fixture.Connect();
        Assert.True(SpinWait.SpinUntil(
            () => observer.Do("CLIENT", "LIST").Split('\n').Any(line => line.Contains(last, StringComparison.Ordinal)
                && !line.Contains("cmd=NULL", StringComparison.Ordinal)),
            RawClient.Timeout));
        observer.Dispose();
    }

    /// <summary>Waits until the observing client is the only one connected.</summary>
    private static void WaitUntilAlone(GatewayFixture fixture)
    {
        using var observer = fixture.Connect();
        Assert.True(SpinWait.SpinUntil(
            () => observer.Do("CLIENT", "LIST").Count(character => character == '\n') == 1, RawClient.Timeout));
    }
}
