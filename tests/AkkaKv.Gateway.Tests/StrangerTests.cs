using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using AkkaKv.Core.Access;

namespace AkkaKv.Gateway.Tests;

/// <summary>What those can do who have not said who they are, or come in great numbers: next to nothing.</summary>
public sealed class StrangerTests
{
    private static readonly UserList Users = UserList.WithPassword("secret");

    [Theory]
    [InlineData("*11\r\n", "-ERR Protocol error: invalid multibulk length\r\n")]
    [InlineData("*2\r\n$4\r\nAUTH\r\n$16385\r\n", "-ERR Protocol error: argument longer than the 16384 bytes allowed\r\n")]
    public void A_stranger_may_send_what_a_password_takes_and_no_more(string wire, string reply)
    {
        using var fixture = new GatewayFixture(settings => settings with { Users = Users });
        var stranger = fixture.Connect();
        stranger.Send(wire);
        Assert.Equal(reply, stranger.ReadToEnd());

        var known = fixture.Connect();
        Assert.Equal("OK", known.Do("AUTH", "secret"));
        Assert.Equal("OK", known.Do("SET", "a", new string('x', 100_000)));
        Assert.Equal("RESET", known.Do("RESET"));
        known.Send(wire);
        Assert.Equal(reply, known.ReadToEnd());
    }

    /// <summary>Neither the beginning of a request nor replies that nobody takes give him more time.</summary>
    [Theory]
    [InlineData("PING\r\nPIN", "G\r\nPIN", true)]
    [InlineData("PING\r\n", "PING\r\n", false)]
    [InlineData("RESET\r\n", "RESET\r\n", true)]
    public void A_stranger_cannot_stay(string first, string next, bool reads)
    {
        using var fixture = new GatewayFixture(
            settings => settings with { Users = Users, LoginDeadline = TimeSpan.FromMilliseconds(300) });
        var stranger = fixture.Connect();
        stranger.Send(first);
        var since = Stopwatch.StartNew();
        while (IsConnected(stranger, next, reads))
            Assert.InRange(since.Elapsed, TimeSpan.Zero, RawClient.Patience);
    }

    [Fact]
    public async Task A_stranger_who_never_stops_talking_cannot_stay()
    {
        using var fixture = new GatewayFixture(
            settings => settings with { Users = Users, LoginDeadline = TimeSpan.FromMilliseconds(300) });
        var stranger = fixture.Connect();
        var wire = string.Concat(Enumerable.Repeat("GET a\r\n", 10_000));
        var talking = Task.Run(() =>
        {
            while (true)
                stranger.Send(wire);
        });
        Assert.StartsWith("-NOAUTH", await Task.Run(stranger.ReadToEnd).WaitAsync(RawClient.Patience), StringComparison.Ordinal);
        await Assert.ThrowsAsync<IOException>(() => talking);
    }

    [Fact]
    public void Replies_that_a_stranger_does_not_take_hold_no_memory()
    {
        using var fixture = new GatewayFixture(settings => settings with { Users = Users });
        var (stranger, admin) = (fixture.Connect(), fixture.Connect());
        Assert.Equal("OK", admin.Do("AUTH", "secret"));
        (stranger.Socket.SendTimeout, stranger.Socket.ReceiveBufferSize) = (300, 4096);
        var wire = string.Concat(Enumerable.Repeat("PING\r\n", 2000));
        Assert.Throws<IOException>(() =>
        {
            for (var i = 0; i < 5_000; i++)
                stranger.Send(wire);
        });
        Assert.InRange(Figure(admin, stranger, "obl"), 1, 2000);
        Assert.InRange(Figure(admin, stranger, "tot-mem"), 1, 100_000);
    }

    [Fact]
    public void An_unauthenticated_client_does_not_keep_later_sessions_in_memory()
    {
        using var fixture = new GatewayFixture(settings => settings with { Users = Users, LoginDeadline = TimeSpan.FromHours(1) });
        var stranger = fixture.Connect();
        stranger.Run("RESET => RESET");
        var ended = ConnectAndQuit(fixture);
        Assert.True(SpinWait.SpinUntil(
            () =>
            {
                // New sessions displace the references that the event loops hold to the last one they served.
                ConnectAndQuit(fixture);
                GC.Collect();
                return !ended.IsAlive;
            },
            RawClient.Patience));
        stranger.Run("AUTH secret => OK");
    }

    [Fact]
    public void Who_has_logged_in_once_has_time_to_do_it_again()
    {
        using var fixture = new GatewayFixture(
            settings => settings with { Users = Users, LoginDeadline = TimeSpan.FromSeconds(2) });
        var client = fixture.Connect();
        Assert.Equal("OK", client.Do("AUTH", "secret"));
        Thread.Sleep(TimeSpan.FromSeconds(2.1)); // The time of a stranger is over.
        Assert.Equal("RESET", client.Do("RESET"));
        Thread.Sleep(TimeSpan.FromSeconds(0.6)); // Somebody has looked whose time it is.
        Assert.Equal("OK", client.Do("AUTH", "secret"));
    }

    [Fact]
    public void Strangers_in_any_number_keep_nobody_out_who_knows_a_password()
    {
        using var fixture = new GatewayFixture(settings => settings with { Users = Users, MaxClients = 10 });
        var known = fixture.Connect();
        Assert.Equal("OK", known.Do("AUTH", "secret"));
        for (var i = 0; i < 50; i++)
            fixture.Connect();
        var another = fixture.Connect();
        Assert.Equal("OK", another.Do("AUTH", "secret"));
        Assert.Equal("PONG", another.Do("PING"));
        Assert.Equal("PONG", known.Do("PING"));
    }

    [Fact]
    public void One_address_cannot_take_all_connections()
    {
        using var fixture = new GatewayFixture(settings => settings with { MaxClientsPerAddress = 3 });
        for (var i = 0; i < 3; i++)
            Assert.Equal("PONG", fixture.Connect().Do("PING"));
        Assert.Equal("-ERR max number of clients from this address reached\r\n", fixture.Connect().ReadToEnd());

        using var other = new RawClient(fixture.Endpoint, fixture.Tls(), IPAddress.Parse("127.0.0.2"));
        Assert.Equal("PONG", other.Do("PING"));
    }

    [Fact]
    public void Who_leaves_makes_room_for_another_one_of_his_address()
    {
        using var fixture = new GatewayFixture(settings => settings with { MaxClientsPerAddress = 1 });
        Assert.True(SpinWait.SpinUntil(
            () =>
            {
                using var client = new RawClient(fixture.Endpoint, fixture.Tls());
                client.Send("PING\r\nQUIT\r\n");
                return client.ReadToEnd().StartsWith("+PONG", StringComparison.Ordinal);
            },
            RawClient.Patience));
        Assert.True(SpinWait.SpinUntil(
            () =>
            {
                using var client = new RawClient(fixture.Endpoint, fixture.Tls());
                client.Send("PING\r\nQUIT\r\n");
                return client.ReadToEnd().StartsWith("+PONG", StringComparison.Ordinal);
            },
            RawClient.Patience));
    }

    [Fact]
    public void A_long_request_is_not_paid_for_when_it_is_over()
    {
        using var fixture = new GatewayFixture();
        var (client, observer) = (fixture.Connect(), fixture.Connect());
        client.Send("*200001\r\n$6\r\nEXISTS\r\n" + string.Concat(Enumerable.Repeat("$1\r\nk\r\n", 200_000)));
        client.Expect(":0\r\n");
        client.Send(new string('x', 50_000) + "\r\n");
        Assert.StartsWith("-ERR unknown command", client.Read().ToString(), StringComparison.Ordinal);
        Assert.True(SpinWait.SpinUntil(() => Figure(observer, client, "tot-mem") < 10_000, RawClient.Patience));
        Assert.Equal(0, Figure(observer, client, "argv-mem"));
    }

    /// <summary>A hundred of them would otherwise take 6 MB that nobody counts, and ten thousand all memory.</summary>
    [Fact]
    public void Who_has_begun_many_small_requests_holds_no_more_than_all_may_hold()
    {
        using var fixture = new GatewayFixture(settings => settings with { OutputBytesMax = 1024 * 1024 });
        var begun = "*2\r\n$4\r\nECHO\r\n$60000\r\n" + new string('x', 50_000);
        var clients = Enumerable.Range(0, 100).Select(_ => fixture.Connect()).ToArray();
        foreach (var client in clients)
            client.Send(begun);
        var observer = fixture.Connect();
        Assert.True(SpinWait.SpinUntil(() => Connected(observer) < 40, RawClient.Patience));
        Assert.Equal("OK", observer.Do("SET", "a", "1"));
    }

    private static int Connected(RawClient observer) => observer.Do("CLIENT", "LIST").Count(static letter => letter == '\n');

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference ConnectAndQuit(GatewayFixture fixture)
    {
        using var client = fixture.Connect();
        client.Run("AUTH secret => OK");
        var session = new WeakReference(fixture.Context.Sessions[client.Ask("CLIENT", "ID").Integer]);
        client.Run("QUIT => OK");
        return session;
    }

    private static bool IsConnected(RawClient client, string next, bool reads)
    {
        try
        {
            if (reads)
                client.Read();
            client.Send(next);
            return !client.Socket.Poll(10_000, SelectMode.SelectError);
        }
        catch (Exception failure) when (failure is SocketException or Xunit.Sdk.XunitException)
        {
            return false;
        }
    }

    private static long Figure(RawClient observer, RawClient of, string name)
    {
        var address = $" addr={of.Socket.LocalEndPoint} ";
        var line = observer.Do("CLIENT", "LIST").Split('\n').Single(line => line.Contains(address, StringComparison.Ordinal));
        var field = line.Split(' ').Single(field => field.StartsWith(name + "=", StringComparison.Ordinal));
        return long.Parse(field[(name.Length + 1)..], System.Globalization.CultureInfo.InvariantCulture);
    }
}
