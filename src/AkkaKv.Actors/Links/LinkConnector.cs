using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using AkkaKv.Core.Sharding;

namespace AkkaKv.Actors;

/// <summary>Opens links: connects, authenticates the receiver by its certificate, and exchanges the hello.</summary>
/// <param name="certificate">The certificate for mutual TLS; null for plain TCP.</param>
/// <param name="stopping">Closes all links.</param>
internal sealed class LinkConnector(PeerCertificate? certificate, CancellationToken stopping)
{
    /// <summary>The time allowed for each step of the handshake, which is what a vanished or frozen server costs.</summary>
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Long enough for a resolver to give up on its first name server.</summary>
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(8);

    /// <param name="claim">The answer to a refusal (<see cref="ClaimFormat"/>).</param>
    /// <exception cref="IOException">The link cannot be opened. The message names the cause.</exception>
    public async Task<OutgoingLink> OpenAsync(ShardServer server, LinkHello hello, byte[] claim)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Socket? socket = null;
        Stream? stream = null;
        try
        {
            var addresses = await Dns.GetHostAddressesAsync(server.PeerHost, Within(LookupTimeout)).ConfigureAwait(false);
            var address = addresses.FirstOrDefault() ?? throw new IOException("the host has no address");
            socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            StreamSocket.Prepare(socket);
            await socket.ConnectAsync(address, server.StreamPort, Within(StepTimeout)).ConfigureAwait(false);
            stream = new NetworkStream(socket, ownsSocket: true);
            if (certificate is not null)
            {
                var secure = new SslStream(stream);
                stream = secure;
                await secure.AuthenticateAsClientAsync(certificate.ConnectOptions(server.PeerHost), Within(StepTimeout))
                    .ConfigureAwait(false);
            }

            await GreetAsync(stream, hello, claim, Within(StepTimeout)).ConfigureAwait(false);
            return new OutgoingLink(new LinkChannel(stream), stopping);
        }
        catch (Exception failure)
        {
            ((IDisposable?)stream ?? socket)?.Dispose();
            if (failure is LinkRefusedException) throw;
            throw new IOException(Explain(failure), failure);
        }

        CancellationToken Within(TimeSpan time)
        {
            timeout.CancelAfter(time);
            return timeout.Token;
        }
    }

    private static async Task GreetAsync(Stream stream, LinkHello hello, byte[] claim, CancellationToken cancellation)
    {
        var reply = new byte[1];
        await stream.WriteAsync(hello.Encode(), cancellation).ConfigureAwait(false);
        await stream.ReadExactlyAsync(reply, cancellation).ConfigureAwait(false);
        if ((LinkVerdict)reply[0] == LinkVerdict.Accepted) return;

        // An older release has closed the connection already.
        await stream.WriteAsync(claim, cancellation).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        throw new LinkRefusedException((LinkVerdict)reply[0]);
    }

    private static string Explain(Exception failure) => failure switch
    {
        OperationCanceledException => "does not reply",
        IOException => "closed the connection; check that both shards have the same TLS settings and trust each other's certificates",
        _ => failure.GetBaseException().Message,
    };
}
