using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Benchmarks.NoisyNeighbor;

/// <summary>A client that repeats one expensive request as fast as the server accepts it, without waiting for replies.</summary>
/// <param name="Name">The label in the report.</param>
/// <param name="Request">The command and its arguments. <see cref="Value"/> is replaced by a large value.</param>
internal sealed record NoisyClient(string Name, params string[] Request)
{
    /// <summary>A placeholder for a value of the default maximum size.</summary>
    public const string Value = "<8 MiB>";

    /// <summary>The minimum size of one send, in bytes, so that small requests arrive in pipelines of hundreds.</summary>
    private const int BatchBytes = 16 * 1024;

    private static readonly byte[] LargeValue = new byte[8 * 1024 * 1024];

    /// <summary>The number of concurrent connections.</summary>
    public int Connections { get; init; } = 1;

    /// <summary>Whether the client leaves all replies unread.</summary>
    public bool NeverReads { get; init; }

    /// <summary>Sends requests until it is cancelled, then disconnects with requests in flight.</summary>
    public Task RunAsync(IPEndPoint server, CancellationToken stop)
    {
        var batch = new ArrayBufferWriter<byte>();
        do
        {
            RequestWriter.Write(batch, [.. Request.Select(static argument =>
                (ReadOnlyMemory<byte>)(argument == Value ? LargeValue : Encoding.ASCII.GetBytes(argument)))]);
        }
        while (batch.WrittenCount < BatchBytes);
        return Task.WhenAll(Enumerable.Range(0, Connections).Select(_ => Task.Run(() => ConnectAsync(server, batch.WrittenMemory, stop))));
    }

    private async Task ConnectAsync(IPEndPoint server, ReadOnlyMemory<byte> batch, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);

            // Without this limit the kernel buffers 4 MiB for each stalled connection, using CPU time that the servers need.
            if (NeverReads)
                socket.SendBufferSize = BatchBytes;
            try
            {
                await socket.ConnectAsync(server, stop).ConfigureAwait(false);
                await Task.WhenAny(SendAsync(socket, batch, stop), ReceiveAsync(socket, stop)).Unwrap().ConfigureAwait(false);
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                // The server may disconnect this client. The loop reconnects unless the run is over.
            }
        }
    }

    private static async Task SendAsync(Socket socket, ReadOnlyMemory<byte> batch, CancellationToken stop)
    {
        while (true)
        {
            for (var remaining = batch; !remaining.IsEmpty;)
                remaining = remaining[await socket.SendAsync(remaining, stop).ConfigureAwait(false)..];
        }
    }

    private async Task ReceiveAsync(Socket socket, CancellationToken stop)
    {
        if (NeverReads)
            await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(false);
        var replies = new byte[256 * 1024];
        while (await socket.ReceiveAsync(replies, stop).ConfigureAwait(false) > 0)
        {
            // Discard the replies.
        }
    }
}
