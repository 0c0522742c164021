using System.Net;
using System.Net.Sockets;
using AkkaKv.Actors.Tests.Streams;
using AkkaKv.Polling;

namespace AkkaKv.Actors.Tests.Security;

/// <summary>With certificates, servers exchange messages only with authenticated peers.</summary>
public sealed class SecureStreamTests : IDisposable
{
    private readonly CertificateFolder _certificates = new();
    private readonly CertificateFolder _others = new();

    public void Dispose()
    {
        _certificates.Dispose();
        _others.Dispose();
    }

    [Fact]
    public void Messages_of_all_sizes_arrive_in_order_across_peer_restarts()
    {
        var endpoints = StreamServer.CreateEndpoints(2);
        var certificate = CertificateOf(_certificates);
        using var sender = new StreamServer(0, endpoints, certificate);
        for (var incarnation = 0; incarnation < 2; incarnation++)
        {
            using var listener = new StreamServer(1, endpoints, certificate);
            sender.AwaitConnection(listener);
            for (var i = 10; i < 40; i++)
                sender.Send(1, NumberedMessages.Bulk(sender.Id, i, i % 10 == 0 ? 3_000_000 : i * 1000));
            for (var i = 10; i < 40; i++)
                Assert.Equal(i, listener.Receive());
            listener.AwaitConnection(sender);
        }
    }

    [Theory]
    [InlineData("expired", "NotTimeValid")]
    [InlineData("from another CA", "errors in the certificate chain")]
    [InlineData("for another host", "a certificate for another host")]
    [InlineData("none", "did not authenticate as a server of this cluster")]
    public void Sender_with_an_invalid_certificate_is_rejected_and_logged_once(string certificate, string warning)
    {
        var endpoints = StreamServer.CreateEndpoints(3);
        using var listener = new StreamServer(1, endpoints, CertificateOf(_certificates));
        using var sender = new StreamServer(0, endpoints, certificate switch
        {
            "expired" => CertificateOf(_certificates, isExpired: true),
            "from another CA" => new PeerCertificate(
                new ServerCertificate(_others.Write("b").Certificate, _others.At("b.key"), _certificates.AuthorityFile),
                LoopbackPeers.Of(1)),
            "for another host" => CertificateOf(_certificates, IPAddress.Parse("127.0.0.9")),
            _ => null,
        });

        SendUntil(sender, () => listener.Log.Lines.Length > 0);
        var enough = Environment.TickCount64 + 1200; // Long enough for one more attempt.
        SendUntil(sender, () => Environment.TickCount64 > enough);

        Assert.Contains(warning, Assert.Single(listener.Log.Lines), StringComparison.Ordinal);
        Assert.True(sender.Log.Lines.Length <= 1, string.Join(Environment.NewLine, sender.Log.Lines));
        Assert.Equal(0, listener.ReceivedCount);

        using var good = new StreamServer(2, endpoints, CertificateOf(_certificates));
        good.AwaitConnection(listener);
    }

    [Fact]
    public async Task Connection_that_ends_during_the_handshake_does_not_hide_a_rejected_certificate()
    {
        var endpoints = StreamServer.CreateEndpoints(2);
        using var listener = new StreamServer(1, endpoints, CertificateOf(_certificates));
        using var probe = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await probe.ConnectAsync(endpoints[1]);
        probe.Shutdown(SocketShutdown.Send);
        Assert.Equal(0, await probe.ReceiveAsync(new byte[1]).WaitAsync(StreamServer.Timeout));
        using var sender = new StreamServer(0, endpoints, CertificateOf(_certificates, isExpired: true));

        SendUntil(sender, () => listener.Log.Lines.Length > 0);

        Assert.Contains("NotTimeValid", Assert.Single(listener.Log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void Listener_with_an_invalid_certificate_receives_no_messages()
    {
        var endpoints = StreamServer.CreateEndpoints(2);
        using var listener = new StreamServer(1, endpoints, CertificateOf(_certificates, isExpired: true));
        using var sender = new StreamServer(0, endpoints, CertificateOf(_certificates));
        SendUntil(sender, () => sender.Log.Lines.Length > 0);
        Assert.Contains("is not trusted", Assert.Single(sender.Log.Lines), StringComparison.Ordinal);
        Assert.Equal(0, listener.ReceivedCount);
    }

    [Fact]
    public void Peer_that_was_down_and_then_exits_during_a_handshake_is_not_called_untrusted()
    {
        var (endpoints, certificate) = (StreamServer.CreateEndpoints(2), CertificateOf(_certificates));
        using var sender = new StreamServer(0, endpoints, certificate);
        SendUntil(sender, () => sender.FailedAttemptsTo(1) > 0);
        using var exiting = new TcpListener(IPAddress.Loopback, endpoints[1].Port);
        exiting.Start();
        SendUntil(sender, exiting.Pending);
        using var connection = exiting.AcceptSocket();
        exiting.Stop();
        connection.Shutdown(SocketShutdown.Send);

        using var listener = new StreamServer(1, endpoints, certificate);
        sender.AwaitConnection(listener);

        Assert.DoesNotContain(sender.Log.Lines, static line => line.Contains("is not trusted", StringComparison.Ordinal));
    }

    private static void SendUntil(StreamServer sender, Func<bool> condition) => sender.PingUntil(1, () =>
    {
        sender.Send(1, NumberedMessages.Small(sender.Id, 7));
        return condition();
    });

    private static PeerCertificate CertificateOf(CertificateFolder folder, IPAddress? address = null, bool isExpired = false)
    {
        var (certificate, key) = folder.Write($"{Guid.NewGuid()}", isExpired: isExpired, address: address);
        return new PeerCertificate(new ServerCertificate(certificate, key, folder.AuthorityFile), LoopbackPeers.Of(1));
    }
}
