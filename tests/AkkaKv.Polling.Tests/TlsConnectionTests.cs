using System.Net;
using System.Net.Security;
using System.Net.Sockets;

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

    [Fact]
    public async Task Connection_that_is_disposed_and_reset_during_a_handshake_step_is_closed_after_it()
    {
        using var loop = new EventLoop("test");
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var peer = new TcpClient();
        await peer.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        var (socket, member, scheduler) = (await listener.AcceptSocketAsync(), new RemoteControlledMember(loop), new HandshakeScheduler(1));
        using ManualResetEventSlim hasBegun = new(), mayEnd = new();
        TlsConnection? connection = null;
        member.Run(() => connection = TlsConnection.Accept(member, socket, BlockingOptions, scheduler, NativeSocket.In));
        peer.Client.Send([0]);
        Assert.True(hasBegun.Wait(TestTimeout));

        member.Run(connection!.Dispose);
        peer.Client.Close(timeout: 0);
        member.Run(static () => { });
        member.Run(static () => { }); // The loop has polled since the reset.
        var wasClosedDuringStep = socket.SafeHandle.IsClosed;
        mayEnd.Set();

        Assert.False(wasClosedDuringStep);
        Assert.True(SpinWait.SpinUntil(() => socket.SafeHandle.IsClosed, TestTimeout));

        SslServerAuthenticationOptions BlockingOptions()
        {
            hasBegun.Set();
            mayEnd.Wait(TestTimeout);
            return new SslServerAuthenticationOptions();
        }
    }

    private sealed class RemoteControlledMember(EventLoop loop) : LoopMember(loop)
    {
        private Action? _next;

        /// <summary>Runs an action on the loop's thread, and waits for it.</summary>
        public void Run(Action action)
        {
            var done = new TaskCompletionSource();
            _next = action + done.SetResult;
            Post(1);
            Assert.True(done.Task.Wait(TestTimeout));
        }

        public override void OnSignals(int signals) => _next!();

        public override void OnFailure(Exception failure)
        {
        }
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
