using System.Buffers;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;

namespace AkkaKv.TestSupport;

/// <summary>Sends <see cref="FuzzInput"/>, takes every reply, and hangs up in good order or not.</summary>
/// <param name="endpoint">A server's port for clients.</param>
/// <param name="tls">How to speak TLS; null for plain TCP.</param>
internal sealed class FuzzClient(IPEndPoint endpoint, Func<SslClientAuthenticationOptions>? tls)
{
    private const int RequestsOfConnection = 500;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>Sends inputs from a seed, on one connection after the other.</summary>
    /// <exception cref="TimeoutException">The server neither answers nor hangs up.</exception>
    public async Task RunAsync(int seed, long inputs)
    {
        var input = new FuzzInput(seed);
        var output = new ArrayBufferWriter<byte>();
        while (inputs > 0)
        {
            output.ResetWrittenCount();
            var requests = Math.Min(inputs - 1, input.Next(RequestsOfConnection));
            for (var i = 0; i < requests; i++)
                input.WriteRequest(output);
            input.WriteNonsense(output);
            inputs -= requests + 1;
            var isVandal = tls is not null && input.Next(4) == 0;
            await SendAsync(output.WrittenMemory, isVandal, input).WaitAsync(Patience).ConfigureAwait(false);
        }
    }

    private async Task SendAsync(ReadOnlyMemory<byte> bytes, bool isVandal, FuzzInput input)
    {
        using var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(endpoint).ConfigureAwait(false);
        await using var plain = isVandal ? new Vandal(socket, input) : new NetworkStream(socket);
        await using var secure = tls is null ? null : new SslStream(plain);
        try
        {
            if (secure is not null)
                await secure.AuthenticateAsClientAsync(tls!()).ConfigureAwait(false);

            // Not deciphered: beside ShutdownAsync that would be two threads in OpenSSL, which can end this process.
            var receiving = ReceiveAllAsync(plain);
            await ((Stream?)secure ?? plain).WriteAsync(bytes).ConfigureAwait(false);
            if (secure is not null)
                await secure.ShutdownAsync().ConfigureAwait(false);
            socket.Shutdown(SocketShutdown.Send);
            await receiving.ConfigureAwait(false);
        }
        catch (Exception)
        {
            // It was hung up on, as it deserves.
        }
    }

    private static async Task ReceiveAllAsync(Stream stream)
    {
        var room = new byte[64 * 1024];
        try
        {
            while (await stream.ReadAsync(room).ConfigureAwait(false) > 0)
            {
            }
        }
        catch (IOException)
        {
            // As above.
        }
    }

    /// <summary>Changes a byte of what is enciphered now and then.</summary>
    private sealed class Vandal(Socket socket, FuzzInput input) : NetworkStream(socket)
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
