using System.Buffers;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;

namespace AkkaKv.Testing;

/// <summary>
/// Sends <see cref="FuzzInput"/> to a server and drains the replies. Over TLS it sometimes also corrupts the encrypted stream.
/// </summary>
/// <param name="endpoint">The server's client endpoint.</param>
/// <param name="tls">Creates the TLS options; null for plain TCP.</param>
internal sealed class FuzzClient(IPEndPoint endpoint, Func<SslClientAuthenticationOptions>? tls)
{
    private const int RequestsPerConnectionMax = 500;

    private static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Sends seeded inputs over a series of connections.</summary>
    /// <exception cref="TimeoutException">The server neither replies nor disconnects.</exception>
    public async Task RunAsync(int seed, long inputs)
    {
        var input = new FuzzInput(seed);
        var output = new ArrayBufferWriter<byte>();
        while (inputs > 0)
        {
            output.ResetWrittenCount();
            var requests = Math.Min(inputs - 1, input.Next(RequestsPerConnectionMax));
            for (var i = 0; i < requests; i++)
                input.WriteRequest(output);
            input.WriteMalformedRequest(output);
            inputs -= requests + 1;
            var isCorrupting = tls is not null && input.Next(4) == 0;
            await SendAsync(output.WrittenMemory, isCorrupting, input).WaitAsync(TestTimeout).ConfigureAwait(false);
        }
    }

    private async Task SendAsync(ReadOnlyMemory<byte> bytes, bool isCorrupting, FuzzInput input)
    {
        using var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(endpoint).ConfigureAwait(false);
        await using var plain = isCorrupting ? new CorruptingStream(socket, input) : new NetworkStream(socket);
        await using var secure = tls is null ? null : new SslStream(plain);
        try
        {
            if (secure is not null)
                await secure.AuthenticateAsClientAsync(tls!()).ConfigureAwait(false);

            // Drain without decrypting. A TLS read concurrent with ShutdownAsync would put two threads in OpenSSL, which can crash this
            // process.
            var receiving = ReceiveAllAsync(plain);
            await ((Stream?)secure ?? plain).WriteAsync(bytes).ConfigureAwait(false);
            if (secure is not null)
                await secure.ShutdownAsync().ConfigureAwait(false);
            socket.Shutdown(SocketShutdown.Send);
            await receiving.ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The server disconnected, which is expected after invalid input.
        }
    }

    private static async Task ReceiveAllAsync(Stream stream)
    {
        var buffer = new byte[64 * 1024];
        try
        {
            while (await stream.ReadAsync(buffer).ConfigureAwait(false) > 0)
            {
            }
        }
        catch (IOException)
        {
            // The server disconnected.
        }
    }

    /// <summary>Occasionally corrupts one byte of the encrypted output.</summary>
    private sealed class CorruptingStream(Socket socket, FuzzInput input) : NetworkStream(socket)
    {
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var bytes = buffer.ToArray();
            if (bytes.Length > 0 && input.Next(3) == 0)
                bytes[input.Next(bytes.Length)] ^= (byte)(1 + input.Next(255));
            return base.WriteAsync(bytes, cancellationToken);
        }
    }
}
