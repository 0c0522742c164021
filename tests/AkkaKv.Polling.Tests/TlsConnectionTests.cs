using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using AkkaKv.TestSupport;

namespace AkkaKv.Polling.Tests;

public sealed class TlsConnectionTests
{
    private static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Idle_connection_does_not_spin_the_loop_after_flushing_to_a_slow_peer(bool isPortable)
    {
        using var certificates = new CertificateFolder();
        var (certificate, key) = certificates.Write("server");
        var server = new ServerCertificate(certificate, key, "");
        using var loop = new EventLoop("test", isPortable);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var peer = new TcpClient();
        await peer.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        var sender = new FloodingMember(loop, await listener.AcceptSocketAsync(), server);
        sender.Post(FloodingMember.Begin);
        await using var secure = new SslStream(peer.GetStream());
        await secure.AuthenticateAsClientAsync(certificates.ClientOptions()).WaitAsync(TestTimeout);

        // The sender overfills the socket, so its last bytes are flushed later. After that it only waits for input.
        await secure.ReadExactlyAsync(new byte[await sender.Sent.WaitAsync(TestTimeout)]).AsTask().WaitAsync(TestTimeout);
        var iterations = loop.Iterations;
        await Task.Delay(200);
        Assert.InRange(loop.Iterations - iterations, 0, 20);

        sender.Post(FloodingMember.End);
        Assert.True(SpinWait.SpinUntil(() => sender.HasEnded, TestTimeout));
    }

    /// <summary>Sends until the socket is full, then only waits for input.</summary>
    private sealed class FloodingMember(EventLoop loop, Socket socket, ServerCertificate certificate) : LoopMember(loop)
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
            var (chunk, total) = (new byte[16 * 1024], 0);
            while (_connection!.Send(chunk) is > 0 and var count)
                total += count;
            _connection.SetInterest(NativeSocket.In);
            _sent.SetResult(total);
        }

        public override void OnFailure(Exception failure) => _sent.TrySetException(failure);
    }
}
