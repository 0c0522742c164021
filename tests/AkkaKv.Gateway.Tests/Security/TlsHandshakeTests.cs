using System.Net.Security;
using System.Net.Sockets;
using StackExchange.Redis;

namespace AkkaKv.Gateway.Tests.Security;

/// <summary>Tests TLS handshakes: which clients are accepted, and that failed handshakes do not affect other clients.</summary>
public sealed class TlsHandshakeTests : IDisposable
{
    private readonly CertificateFolder _certificates = new();

    public void Dispose() => _certificates.Dispose();

    /// <summary>Existing connections stay open, and new connections see the new certificate.</summary>
    [Fact]
    public void A_certificate_is_renewed_while_clients_are_served()
    {
        using var fixture = new GatewayFixture(null, _certificates);
        var before = fixture.Connect();
        Assert.Equal("PONG", before.Do("PING"));
        _certificates.Write("server", subject: "renewed");
        Assert.True(SpinWait.SpinUntil(() => SubjectAt(fixture) == "CN=renewed", RawClient.Timeout));
        Assert.Equal("PONG", before.Do("PING"));
    }

    [Fact]
    public void Only_valid_client_certificates_are_accepted_when_they_are_required()
    {
        using var otherAuthority = new CertificateFolder();
        using var fixture = new GatewayFixture(settings => settings with { RequiresClientCertificates = true }, _certificates);
        _certificates.Write("friend");
        _certificates.Write("late", isExpired: true);
        otherAuthority.Write("stranger");
        var untrusted = _certificates.ClientOptions();
        untrusted.ClientCertificates = otherAuthority.ClientOptions("stranger").ClientCertificates;

        Assert.False(IsServed(fixture, _certificates.ClientOptions()));
        Assert.False(IsServed(fixture, _certificates.ClientOptions("late")));
        Assert.False(IsServed(fixture, untrusted));
        Assert.True(IsServed(fixture, _certificates.ClientOptions("friend")));
    }

    /// <summary>The connections send nothing, a partial handshake, or another protocol.</summary>
    [Fact]
    public void Unfinished_handshakes_neither_lock_out_clients_nor_leak()
    {
        using var fixture = new GatewayFixture(settings => settings with { MaxClients = 50, Time = new TestClock() }, _certificates);
        byte[][] prefixes = [[], [22], [22, 3, 1, 0, 200, 1, 0], "PING\r\n"u8.ToArray(), [22, 3, 1, 255, 255, 1]];
        var pending = new List<Socket>();
        for (var i = 0; i < 3000; i++)
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            socket.Connect(fixture.Endpoint);
            socket.Send(prefixes[i % prefixes.Length]);
            pending.Add(socket);
            if (i % 500 == 0)
                Assert.Equal("PONG", fixture.Connect().Do("PING"));
        }

        Assert.Equal("PONG", fixture.Connect().Do("PING")); // The earlier connections have been accepted too.
        fixture.Advance(2 * fixture.Context.Settings.LoginDeadline);
        Assert.True(SpinWait.SpinUntil(() => pending.TrueForAll(HasEnded), RawClient.Timeout));
        Assert.Equal("PONG", fixture.Connect().Do("PING"));
        pending.ForEach(socket => socket.Dispose());
    }

    [Fact]
    public async Task StackExchange_Redis_connects_over_TLS()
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
            return false; // The server checks the certificate after the client considers the handshake complete.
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
