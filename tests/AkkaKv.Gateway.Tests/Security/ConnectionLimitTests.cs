using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using AkkaKv.Core.Access;

namespace AkkaKv.Gateway.Tests.Security;

/// <summary>Tests the limits on unauthenticated clients, on connections per address and on buffered input.</summary>
public class ConnectionLimitTests : TransportTestBase
{
    private static readonly UserList Users = UserList.WithPassword("secret");

    [Theory]
    [InlineData("*11\r\n", "-ERR Protocol error: invalid multibulk length\r\n")]
    [InlineData("*2\r\n$4\r\nAUTH\r\n$16385\r\n", "-ERR Protocol error: argument longer than the 16384 bytes allowed\r\n")]
    public void Unauthenticated_client_is_limited_to_small_requests(string wire, string reply)
    {
        using var fixture = Open(settings => settings with { Users = Users });
        var unauthenticated = fixture.Connect();
        unauthenticated.Send(wire);
        Assert.Equal(reply, unauthenticated.ReadToEnd());

        var authenticated = fixture.Connect();
        Assert.Equal("OK", authenticated.Do("AUTH", "secret"));
        Assert.Equal("OK", authenticated.Do("SET", "a", new string('x', 100_000)));
        Assert.Equal("RESET", authenticated.Do("RESET"));
        authenticated.Send(wire);
        Assert.Equal(reply, authenticated.ReadToEnd());
    }

    /// <summary>Neither a partial request nor unread replies extend the login timeout.</summary>
    [Theory]
    [InlineData("PING\r\nPIN", "G\r\nPIN", true)]
    [InlineData("PING\r\n", "PING\r\n", false)]
    [InlineData("RESET\r\n", "RESET\r\n", true)]
    public void Activity_does_not_extend_the_login_timeout(string first, string next, bool reads)
    {
        using var fixture = Open(static settings => settings with { Users = Users, Time = new TestClock() });
        var unauthenticated = fixture.Connect();
        Assert.StartsWith("-NOAUTH", unauthenticated.Do("GET", "a"), StringComparison.Ordinal);
        unauthenticated.Send(first);
        fixture.AdvanceUntil(fixture.Context.Settings.LoginDeadline / 20, () => !IsConnected(unauthenticated, next, reads));
    }

    [Fact]
    public async Task Unauthenticated_client_that_sends_continuously_is_disconnected()
    {
        using var fixture = Open(static settings => settings with { Users = Users, Time = new TestClock() });
        var unauthenticated = fixture.Connect();
        var wire = string.Concat(Enumerable.Repeat("GET a\r\n", 10_000));
        var sending = Task.Run(() =>
        {
            while (true)
                unauthenticated.Send(wire);
        });
        Assert.StartsWith("-NOAUTH", unauthenticated.Read().ToString(), StringComparison.Ordinal);
        var receiving = Task.Run(unauthenticated.ReadToEnd);
        fixture.AdvanceUntil(fixture.Context.Settings.LoginDeadline / 20, () => receiving.IsCompleted);
        await receiving.WaitAsync(RawClient.Timeout);
        await Assert.ThrowsAsync<IOException>(() => sending.WaitAsync(RawClient.Timeout));
    }

    [Fact]
    public void Unread_replies_of_an_unauthenticated_client_use_little_memory()
    {
        using var fixture = Open(settings => settings with { Users = Users });
        var (unauthenticated, admin) = (fixture.Connect(), fixture.Connect());
        Assert.Equal("OK", admin.Do("AUTH", "secret"));
        (unauthenticated.Socket.SendTimeout, unauthenticated.Socket.ReceiveBufferSize) = (300, 4096);
        var wire = string.Concat(Enumerable.Repeat("PING\r\n", 2000));
        Assert.Throws<IOException>(() =>
        {
            for (var i = 0; i < 5_000; i++)
                unauthenticated.Send(wire);
        });
        Assert.True(SpinWait.SpinUntil(() => ClientField(admin, unauthenticated, "obl") > 0, RawClient.Timeout));
        Assert.InRange(ClientField(admin, unauthenticated, "obl"), 1, 2000);

        // The client's tot-mem also has what its socket held when that was last measured, which the kernel decides.
        Assert.InRange(admin.Info("memory", "mem_clients_normal"), 1, 100_000);
    }

    [Fact]
    public void An_unauthenticated_client_does_not_keep_later_sessions_in_memory()
    {
        using var fixture = Open(settings => settings with { Users = Users });
        var unauthenticated = fixture.Connect();
        unauthenticated.Run("RESET => RESET");
        var ended = ConnectAndQuit(fixture);
        Assert.True(SpinWait.SpinUntil(
            () =>
            {
                // New sessions displace the references that the event loops hold to the last one they served.
                ConnectAndQuit(fixture);
                GC.Collect();
                return !ended.IsAlive;
            },
            RawClient.Timeout));
        unauthenticated.Run("AUTH secret => OK");
    }

    [Fact]
    public void Reset_restarts_the_login_timeout()
    {
        var deadline = TimeSpan.FromSeconds(10);
        using var fixture = Open(
            settings => settings with { Users = Users, LoginDeadline = deadline, Time = new TestClock() });
        var (client, late) = (fixture.Connect(), fixture.Connect());
        client.Run("AUTH secret => OK");
        late.Run("AUTH secret => OK");
        fixture.Advance(2 * deadline);
        client.Run("RESET => RESET");
        late.Run("RESET => RESET");

        fixture.Advance(deadline - TimeSpan.FromMilliseconds(1));
        // A loop may answer one more request before it acts on a deadline.
        Assert.StartsWith("-NOAUTH", client.Do("GET", "a"), StringComparison.Ordinal);
        client.Run("AUTH secret => OK");

        fixture.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal("", late.ReadToEnd());
        client.Run("PING => PONG");
    }

    [Fact]
    public void Unauthenticated_clients_cannot_lock_out_clients_with_a_password()
    {
        using var fixture = Open(settings => settings with { Users = Users, MaxClients = 10 });
        var authenticated = fixture.Connect();
        Assert.Equal("OK", authenticated.Do("AUTH", "secret"));
        for (var i = 0; i < 50; i++)
            fixture.Connect();
        var another = fixture.Connect();
        Assert.Equal("OK", another.Do("AUTH", "secret"));
        Assert.Equal("PONG", another.Do("PING"));
        Assert.Equal("PONG", authenticated.Do("PING"));
    }

    [Fact]
    public void One_address_cannot_take_all_connections()
    {
        Prerequisite.RequireLoopbackRange();
        using var fixture = Open(settings => settings with { MaxClientsPerAddress = 3 });
        for (var i = 0; i < 3; i++)
            Assert.Equal("PONG", fixture.Connect().Do("PING"));
        Assert.Equal("-ERR max number of clients from this address reached\r\n", fixture.Connect().ReadToEnd());

        using var other = new RawClient(fixture.Endpoint, fixture.Tls(), IPAddress.Parse("127.0.0.2"));
        Assert.Equal("PONG", other.Do("PING"));
    }

    [Fact]
    public void Disconnect_frees_a_connection_for_the_same_address()
    {
        using var fixture = Open(settings => settings with { MaxClientsPerAddress = 1 });
        Assert.True(SpinWait.SpinUntil(
            () =>
            {
                using var client = new RawClient(fixture.Endpoint, fixture.Tls());
                client.Send("PING\r\nQUIT\r\n");
                return client.ReadToEnd().StartsWith("+PONG", StringComparison.Ordinal);
            },
            RawClient.Timeout));
        Assert.True(SpinWait.SpinUntil(
            () =>
            {
                using var client = new RawClient(fixture.Endpoint, fixture.Tls());
                client.Send("PING\r\nQUIT\r\n");
                return client.ReadToEnd().StartsWith("+PONG", StringComparison.Ordinal);
            },
            RawClient.Timeout));
    }

    [Fact]
    public void Buffers_of_a_large_request_are_released_afterwards()
    {
        using var fixture = Open();
        var (client, observer) = (fixture.Connect(), fixture.Connect());
        client.Send("*200001\r\n$6\r\nEXISTS\r\n" + string.Concat(Enumerable.Repeat("$1\r\nk\r\n", 200_000)));
        client.Expect(":0\r\n");
        client.Send(new string('x', 50_000) + "\r\n");
        Assert.StartsWith("-ERR unknown command", client.Read().ToString(), StringComparison.Ordinal);
        Assert.True(SpinWait.SpinUntil(() => ClientField(observer, client, "tot-mem") < 10_000, RawClient.Timeout));
        Assert.Equal(0, ClientField(observer, client, "argv-mem"));
    }

    /// <summary>Unless small buffers count toward the limit, a hundred such clients hold 6 MB, and ten thousand exhaust memory.</summary>
    [Fact]
    public void Small_incomplete_requests_count_toward_the_total_buffer_limit()
    {
        using var fixture = Open(settings => settings with { ClientBytesMax = 1024 * 1024 });
        var begun = "*2\r\n$4\r\nECHO\r\n$60000\r\n" + new string('x', 50_000);
        var clients = Enumerable.Range(0, 100).Select(_ => fixture.Connect()).ToArray();
        foreach (var client in clients)
            client.Send(begun);
        var observer = fixture.Connect();
        Assert.True(SpinWait.SpinUntil(() => fixture.Context.Statistics.EvictedClients > 0, RawClient.Timeout));
        Assert.True(SpinWait.SpinUntil(() => observer.Info("memory", "mem_clients_normal") <= 1024 * 1024, RawClient.Timeout));
        Assert.Equal("OK", observer.Do("SET", "a", "1"));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference ConnectAndQuit(GatewayFixture fixture)
    {
        using var client = fixture.Connect();
        client.Run("AUTH secret => OK");
        var session = new WeakReference(fixture.Context.Clients.Find(client.Request("CLIENT", "ID").Integer)!);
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
        catch (Exception failure) when (failure is SocketException or EndOfStreamException
            or IOException { InnerException: SocketException { SocketErrorCode: not SocketError.TimedOut } })
        {
            return false;
        }
    }

    private static long ClientField(RawClient observer, RawClient of, string name)
    {
        var address = $" addr={of.Socket.LocalEndPoint} ";
        var line = observer.Do("CLIENT", "LIST").Split('\n').Single(line => line.Contains(address, StringComparison.Ordinal));
        var field = line.Split(' ').Single(field => field.StartsWith(name + "=", StringComparison.Ordinal));
        return long.Parse(field[(name.Length + 1)..], System.Globalization.CultureInfo.InvariantCulture);
    }
}
