using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Server.Tests.FullHeap;

/// <summary>
/// Commands that are encoded once, and sent by any number of clients. The replies are only searched for errors, so the clients need neither
/// memory nor much time.
/// </summary>
internal sealed class Traffic
{
    /// <summary>Each client replaces the tildes by its number, so that it has keys of its own.</summary>
    public const string OwnName = "new~~";

    private const string EndMark = "end-of-the-traffic";
    private const int ChunkBytes = 64 * 1024;

    private static readonly byte[] EndReply = Encoding.ASCII.GetBytes($"{EndMark}\r\n");

    private readonly ReadOnlyMemory<byte> _wire;
    private readonly List<int> _numberPositions = [];

    /// <param name="commands">Arguments with one byte per character.</param>
    public Traffic(IEnumerable<string[]> commands)
    {
        var wire = new ArrayBufferWriter<byte>();
        foreach (var command in commands.Append(["ECHO", EndMark]))
            RequestWriter.Write(wire, Array.ConvertAll(command, static one => (ReadOnlyMemory<byte>)Encoding.Latin1.GetBytes(one)));
        _wire = wire.WrittenMemory;
        var name = Encoding.ASCII.GetBytes(OwnName);
        for (var at = 0; _wire.Span[at..].IndexOf(name) is >= 0 and var found; at += found + name.Length)
            _numberPositions.AddRange(at + found + name.Length - 2, at + found + name.Length - 1);
    }

    public int Bytes => _wire.Length;

    /// <summary>Sends the commands from one client, and waits for all replies.</summary>
    /// <returns>The first error, or the reason why the connection has ended; null if there is none.</returns>
    public async Task<string?> SendAsync(ServerUnderTest server)
    {
        using var socket = await ConnectAsync(server);
        using var timeout = new CancellationTokenSource(FullStore.StepTimeout);
        var error = await ExchangeAsync(socket, number: 0, reads: true, timeout.Token);
        return timeout.IsCancellationRequested ? throw new TimeoutException("The server has not replied.") : error;
    }

    /// <summary>Sends the commands from many clients at once, until all have their replies or the time is over.</summary>
    /// <param name="reads">Tells by its number whether a client reads its replies.</param>
    /// <param name="meanwhile">Runs afterwards, while the clients are still connected.</param>
    public async Task SendFromManyAsync(
        IReadOnlyList<ServerUnderTest> servers, TimeSpan time, Predicate<int> reads, Func<Task>? meanwhile = null, int clients = 100)
    {
        var sockets = await Task.WhenAll(Enumerable.Range(0, clients).Select(number => ConnectAsync(servers[number % servers.Count])));
        try
        {
            using var end = new CancellationTokenSource(time);
            await Task.WhenAll(sockets.Select((socket, number) => ExchangeAsync(socket, number % 100, reads(number), end.Token)));
            await (meanwhile?.Invoke() ?? Task.CompletedTask);
        }
        finally
        {
            foreach (var socket in sockets) socket.Dispose();
        }
    }

    private static async Task<Socket> ConnectAsync(ServerUnderTest server)
    {
        // Closing resets the connection, so that the server does not go on with what the kernel has buffered.
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { LingerState = new(true, 0) };
        await socket.ConnectAsync(IPAddress.Parse(server.Host), server.ClientPort);
        return socket;
    }

    private static async Task<string?> ReceiveAsync(Socket socket, CancellationToken end)
    {
        var (buffer, kept, error) = (new byte[ChunkBytes], 1, (string?)null);
        buffer[0] = (byte)'\n';
        while (true)
        {
            var received = await socket.ReceiveAsync(buffer.AsMemory(kept), end);
            var bytes = buffer.AsSpan(0, kept + received);
            error ??= FindError(bytes);
            if (received == 0) return error ?? "the server has closed the connection";
            if (bytes.EndsWith(EndReply)) return error;
            kept = Math.Min(bytes.Length, EndReply.Length);
            bytes[^kept..].CopyTo(buffer);
        }
    }

    /// <summary>An error is a line that begins with a minus and two capitals.</summary>
    private static string? FindError(ReadOnlySpan<byte> bytes)
    {
        for (; bytes.IndexOf("\n-"u8) is >= 0 and var at; bytes = bytes[(at + 2)..])
        {
            if (bytes[(at + 2)..] is [>= (byte)'A' and <= (byte)'Z', >= (byte)'A' and <= (byte)'Z', ..] and var line)
                return Encoding.Latin1.GetString(line[..Math.Min(line.Length, 120)]).Split('\r')[0];
        }

        return null;
    }

    private async Task<string?> ExchangeAsync(Socket socket, int number, bool reads, CancellationToken end)
    {
        var (sending, receiving) = (WriteAsync(socket, number, end), reads ? ReceiveAsync(socket, end) : Task.FromResult<string?>(null));
        await Task.WhenAll(sending, receiving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return receiving.IsCompletedSuccessfully ? await receiving : "the connection has ended";
    }

    private async Task WriteAsync(Socket socket, int number, CancellationToken end)
    {
        var (chunk, digits, next) = (new byte[ChunkBytes], $"{number:00}", 0);
        for (var at = 0; at < _wire.Length; at += ChunkBytes)
        {
            var length = Math.Min(ChunkBytes, _wire.Length - at);
            _wire.Slice(at, length).CopyTo(chunk);
            for (; next < _numberPositions.Count && _numberPositions[next] < at + length; next++)
                chunk[_numberPositions[next] - at] = (byte)digits[next % 2];
            await socket.SendAsync(chunk.AsMemory(0, length), end);
        }
    }
}
