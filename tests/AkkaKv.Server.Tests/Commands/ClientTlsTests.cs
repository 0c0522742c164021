using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using AkkaKv.Polling;
using AkkaKv.RespClient;

namespace AkkaKv.Server.Tests.Commands;

public sealed class ClientTlsTests : IDisposable
{
    private readonly CertificateFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Cacert_without_a_certificate_is_refused()
    {
        var tls = new Tls { CaFile = _folder.Write("server").Key };
        var refusal =
            await Assert.ThrowsAsync<IOException>(() => tls.AuthenticateAsync(new MemoryStream(), "localhost", CancellationToken.None));
        Assert.StartsWith($"--cacert {tls.CaFile} contains no PEM certificate", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Server_that_trusts_only_the_root_accepts_a_client_certificate_from_an_intermediate()
    {
        var (server, client) = (_folder.Write("server"), _folder.WriteChain("client"));
        var tls = new Tls { CaFile = _folder.AuthorityFile, CertificateFile = client.Certificate, KeyFile = client.Key };
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var outgoing = new TcpClient();
        await outgoing.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using var incoming = await listener.AcceptTcpClientAsync();
        await using var accepted = new SslStream(incoming.GetStream());

        var handshake = accepted.AuthenticateAsServerAsync(
            new ServerCertificate(server.Certificate, server.Key, _folder.AuthorityFile).CreateServerOptions(requiresCertificate: true));
        await using var secured = await tls.AuthenticateAsync(outgoing.GetStream(), "localhost", CancellationToken.None);
        await handshake;

        Assert.Equal("CN=client", accepted.RemoteCertificate?.Subject);
    }
}
