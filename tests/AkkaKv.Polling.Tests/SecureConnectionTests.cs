using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using AkkaKv.TestSupport;

namespace AkkaKv.Polling.Tests;

public sealed class SecureConnectionTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_connection_with_nothing_to_do_leaves_its_loop_alone_after_a_peer_that_was_slow(bool isPortable)
    {
        using var certificates = new CertificateFolder();
        var (certificate, key) = certificates.Write("server");
        var server = new ServerCertificate(certificate, key, "");
        using var loop = new EventLoop("test", isPortable);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var peer = new TcpClient();
        await peer.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        var talker = new Talker(loop, await listener.AcceptSocketAsync(), server);
        talker.Post(Talker.Begin);
        await using var secure = new SslStream(peer.GetStream());
        await secure.AuthenticateAsClientAsync(certificates.Client()).WaitAsync(Patience);

        // More than there is room for, so that the last of it is sent by and by; then it only listens.
        await secure.ReadExactlyAsync(new byte[await talker.Sent.WaitAsync(Patience)]).AsTask().WaitAsync(Patience);
        var rounds = loop.Iterations;
        await Task.Delay(200);
        Assert.InRange(loop.Iterations - rounds, 0, 20);

        talker.Post(Talker.End);
        Assert.True(SpinWait.SpinUntil(() => talker.HasEnded, Patience));
    }

    /// <summary>Sends until there is no room, and then only listens.</summary>
    private sealed class Talker(EventLoop loop, Socket socket, ServerCertificate certificate) : LoopMember(loop)
    {
        public const int Begin = 1;
        public const int End = 2;

        private readonly TaskCompletionSource<int> _sent = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private TlsConnection? _connection;

        public Task<int> Sent => _sent.Task;

        public volatile bool HasEnded;

        public override void OnSignals(int signals)
        {
            if (signals == Begin)
            {
                _connection = TlsConnection.Accept(
                    this, socket, () => certificate.CreateServerOptions(false), HandshakeScheduler.ForThisMachine(), NativeSocket.Out);
            }

            if (signals != End)
                return;
            _connection!.Dispose();
            HasEnded = true;
        }

        public override void OnReady(int ready)
        {
            var (piece, total) = (new byte[16 * 1024], 0);
            while (_connection!.Send(piece) is > 0 and var count)
                total += count;
            _connection.SetInterest(NativeSocket.In);
            _sent.SetResult(total);
        }

        public override void OnFailure(Exception failure) => _sent.TrySetException(failure);
    }
}
