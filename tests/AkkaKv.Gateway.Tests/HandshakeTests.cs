using System.Net.Security;
using System.Net.Sockets;
using AkkaKv.TestSupport;
using StackExchange.Redis;

namespace AkkaKv.Gateway.Tests;

/// <summary>Who is served by TLS, and what those who are not can do to the others.</summary>
public sealed class HandshakeTests : IDisposable
{
    private readonly CertificateFolder _certificates = new();

    public void Dispose() => _certificates.Dispose();

    /// <summary>Connections stay what they are; the next ones see the new certificate.</summary>
    [Fact]
    public void A_certificate_is_renewed_while_clients_are_served()
    {
        using var fixture = new GatewayFixture(null, _certificates);
        var before = fixture.Connect();
        Assert.Equal("PONG", before.Do("PING"));
        _certificates.Write("server", subject: "renewed");
        Assert.True(SpinWait.SpinUntil(() => SubjectAt(fixture) == "CN=renewed", RawClient.Patience));
        Assert.Equal("PONG", before.Do("PING"));
    }

    [Fact]
    public void Only_clients_with_a_good_certificate_are_served_where_that_is_wanted()
    {
        using var strangers = new CertificateFolder();
        using var fixture = new GatewayFixture(settings => settings with { RequiresClientCertificates = true }, _certificates);
        _certificates.Write("friend");
        _certificates.Write("late", isExpired: true);
        strangers.Write("stranger");
        var stranger = _certificates.ClientOptions();
        stranger.ClientCertificates = strangers.ClientOptions("stranger").ClientCertificates;

        Assert.False(IsServed(fixture, _certificates.ClientOptions()));
        Assert.False(IsServed(fixture, _certificates.ClientOptions("late")));
        Assert.False(IsServed(fixture, stranger));
        Assert.True(IsServed(fixture, _certificates.ClientOptions("friend")));
    }

    /// <summary>Some say nothing, some begin, and some speak something else.</summary>
    [Fact]
    public void Thousands_who_never_finish_a_handshake_keep_nobody_out_and_leave_nothing_behind()
    {
        using var fixture = new GatewayFixture(
            settings => settings with { MaxClients = 50, LoginDeadline = TimeSpan.FromSeconds(3) }, _certificates);
        byte[][] beginnings = [[], [22], [22, 3, 1, 0, 200, 1, 0], "PING\r\n"u8.ToArray(), [22, 3, 1, 255, 255, 1]];
        var strangers = new List<Socket>();
        for (var i = 0; i < 3000; i++)
        {
            var stranger = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            stranger.Connect(fixture.Endpoint);
            stranger.Send(beginnings[i % beginnings.Length]);
            strangers.Add(stranger);
            if (i % 500 == 0)
                Assert.Equal("PONG", fixture.Connect().Do("PING"));
        }

        Assert.True(SpinWait.SpinUntil(() => strangers.TrueForAll(HasEnded), RawClient.Patience));
        Assert.Equal("PONG", fixture.Connect().Do("PING"));
        strangers.ForEach(stranger => stranger.Dispose());
    }

    [Fact]
    public async Task A_client_library_speaks_TLS_as_it_is()
    {
        using var fixture = new GatewayFixture(null, _certificates);
        var options = ConfigurationOptions.Parse($"127.0.0.1:{fixture.Endpoint.Port},ssl=true,sslHost=localhost");
        options.TrustIssuer(_certificates.AuthorityFile);
        await using var redis = await ConnectionMultiplexer.ConnectAsync(options);
        var database = redis.GetDatabase();
        var value = new string('v', 1_000_000);
        Assert.True(await database.StringSetAsync("a", value));
        var found = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => database.StringGetAsync("a")));
        Assert.All(found, one => Assert.Equal(value, one));
    }

    private static bool HasEnded(Socket socket)
    {
        try
        {
            return socket.Poll(0, SelectMode.SelectRead) && socket.Receive(new byte[100]) == 0;
        }
        catch (SocketException)
        {
            return true;
        }
    }

    private static bool IsServed(GatewayFixture fixture, SslClientAuthenticationOptions options)
    {
        try
        {
            using var client = new RawClient(fixture.Endpoint, options);
            client.Send("PING\r\n");
            return client.Receive(new byte[10]) > 0;
        }
        catch (IOException)
        {
            return false; // The server hears the client's certificate when the client believes that it is done.
        }
    }

    private string SubjectAt(GatewayFixture fixture)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Connect(fixture.Endpoint);
        using var stream = new SslStream(new NetworkStream(socket));
        stream.AuthenticateAsClient(_certificates.ClientOptions());
        return stream.RemoteCertificate!.Subject;
    }
}
