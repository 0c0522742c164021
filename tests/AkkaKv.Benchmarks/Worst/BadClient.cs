using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Benchmarks.Worst;

/// <summary>A client that asks for the same thing again and again, as fast as it is let, and never waits for an answer.</summary>
/// <param name="Name">What it does, for people.</param>
/// <param name="Request">What it asks for: words, and <see cref="Value"/> where a long value belongs.</param>
internal sealed record BadClient(string Name, params string[] Request)
{
    /// <summary>Stands for the longest value that servers take by default.</summary>
    public const string Value = "<8 MiB>";

    /// <summary>So much is sent at once, if the request is not larger: hundreds of requests in one go.</summary>
    private const int BatchBytes = 16 * 1024;

    private static readonly byte[] LongValue = new byte[8 * 1024 * 1024];

    /// <summary>Over how many connections.</summary>
    public int Connections { get; init; } = 1;

    /// <summary>It takes no answers, either.</summary>
    public bool NeverReads { get; init; }

    /// <summary>Goes on until it is told to stop, and hangs up in the middle of everything.</summary>
    public Task RunAsync(IPEndPoint server, CancellationToken stop)
    {
        var batch = new ArrayBufferWriter<byte>();
        do
        {
            RequestWriter.Write(batch, [.. Request.Select(static word =>
                (ReadOnlyMemory<byte>)(word == Value ? LongValue : Encoding.ASCII.GetBytes(word)))]);
        }
        while (batch.WrittenCount < BatchBytes);
        return Task.WhenAll(Enumerable.Range(0, Connections).Select(_ => Task.Run(() => ConnectAsync(server, batch.WrittenMemory, stop))));
    }

    private async Task ConnectAsync(IPEndPoint server, ReadOnlyMemory<byte> batch, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);

            // Or its own kernel would take 4 MiB for each connection that the server does not read, on the cores of the servers.
            if (NeverReads)
                socket.SendBufferSize = BatchBytes;
            try
            {
                await socket.ConnectAsync(server, stop).ConfigureAwait(false);
                await Task.WhenAny(SendAsync(socket, batch, stop), ReceiveAsync(socket, stop)).Unwrap().ConfigureAwait(false);
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                // It was hung up on, as it deserves, and comes again.
            }
        }
    }

    private static async Task SendAsync(Socket socket, ReadOnlyMemory<byte> batch, CancellationToken stop)
    {
        while (true)
        {
            for (var rest = batch; !rest.IsEmpty;)
                rest = rest[await socket.SendAsync(rest, stop).ConfigureAwait(false)..];
        }
    }

    private async Task ReceiveAsync(Socket socket, CancellationToken stop)
    {
        if (NeverReads)
            await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(false);
        var replies = new byte[256 * 1024];
        while (await socket.ReceiveAsync(replies, stop).ConfigureAwait(false) > 0)
        {
            // Nobody looks at them.
        }
    }
}
