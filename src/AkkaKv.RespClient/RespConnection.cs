using System.Buffers;
using System.Net.Sockets;
using AkkaKv.Resp;

namespace AkkaKv.RespClient;

/// <summary>
/// One TCP or TLS connection to one server. It neither logs in nor reconnects. Unless they say otherwise, its methods throw
/// <see cref="IOException"/> if the connection fails, and <see cref="InvalidDataException"/> if the server does not send RESP.
/// </summary>
internal sealed class RespConnection(Socket socket, Stream stream) : IDisposable
{
    /// <summary>A longer pipeline is sent in parts, so that it need not be in memory twice.</summary>
    private const int SendBytes = 1024 * 1024;

    private readonly ArrayBufferWriter<byte> _request = new();
    private readonly ReplyReader _reader = new();
    private byte[] _input = new byte[64 * 1024];
    private int _start;
    private int _end;
    private volatile bool _isClosed;

    /// <summary>
    /// A zero-byte read that completes when data arrives or the server disconnects. Used only with TLS, where polling the socket cannot
    /// distinguish application data from TLS control records.
    /// </summary>
    private Task<int>? _pendingRead;

    /// <summary>For a caller that reads the server's bytes itself, and then must not receive replies through this object.</summary>
    public Stream Stream => stream;

    /// <summary>A reply that is still incomplete at this length is invalid.</summary>
    public int ReplyBytesMax { get; set; } = Array.MaxLength;

    /// <summary>The length of all replies and messages that have been returned.</summary>
    public long ParsedBytes { get; private set; }

    /// <summary>Connects, and performs the TLS handshake if the address has TLS settings.</summary>
    /// <exception cref="SocketException">The server is unreachable.</exception>
    public static Task<RespConnection> OpenAsync(ServerAddress server, CancellationToken cancellation) => OpenAsync(
        server.Host, server.Port, plain => server.Tls?.AuthenticateAsync(plain, server.Host, cancellation), cancellation);

    /// <param name="startTls">Performs the TLS handshake, or returns null for plain TCP.</param>
    public static async Task<RespConnection> OpenAsync(
        string host, int port, Func<Stream, Task<Stream>?> startTls, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(host, port, cancellation).ConfigureAwait(false);
            var plain = new NetworkStream(socket);
            return new RespConnection(socket, startTls(plain) is { } handshake ? await handshake.ConfigureAwait(false) : plain);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <param name="onAccepted">Called when the server has accepted the connection, before any TLS handshake.</param>
    /// <exception cref="OperationCanceledException">The timeout has passed.</exception>
    public static RespConnection Open(ServerAddress server, TimeSpan timeout, Action? onAccepted = null)
    {
        using var limit = new CancellationTokenSource(timeout);
        return OpenAsync(server.Host, server.Port, StartTls, limit.Token).GetAwaiter().GetResult();

        Task<Stream>? StartTls(Stream plain)
        {
            onAccepted?.Invoke();
            return server.Tls?.AuthenticateAsync(plain, server.Host, limit.Token);
        }
    }

    /// <summary>Sets how long the synchronous methods wait for the server; zero for no limit.</summary>
    public void SetTimeout(TimeSpan timeout) => socket.ReceiveTimeout = socket.SendTimeout = (int)timeout.TotalMilliseconds;

    /// <summary>
    /// Returns false if either side has closed the connection. Detecting that before sending avoids a command with an unknown outcome.
    /// </summary>
    public bool IsAlive()
    {
        if (_isClosed || (socket.Poll(0, SelectMode.SelectRead) && socket.Available == 0))
            return false;
        try
        {
            if (_pendingRead is { IsCompleted: true })
                Receive();
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    public RespValue Execute(IReadOnlyList<ReadOnlyMemory<byte>> command)
    {
        Send([command]);
        return ReceiveReply();
    }

    /// <summary>Sends a command and waits for its reply without blocking a thread. Only the token limits the wait.</summary>
    public async Task<RespValue> ExecuteAsync(string[] command, CancellationToken cancellation)
    {
        _request.ResetWrittenCount();
        RequestWriter.Write(_request, Arg.Command(command));
        await stream.WriteAsync(_request.WrittenMemory, cancellation).ConfigureAwait(false);
        while (true)
        {
            if (TakeMessage() is { } reply)
                return reply;
            OnReceived(await stream.ReadAsync(FreeSpace(), cancellation).ConfigureAwait(false));
        }
    }

    public void Send(IEnumerable<IReadOnlyList<ReadOnlyMemory<byte>>> commands)
    {
        _request.ResetWrittenCount();
        foreach (var command in commands)
        {
            if (_request.WrittenCount >= SendBytes)
            {
                stream.Write(_request.WrittenSpan);
                _request.ResetWrittenCount();
            }

            RequestWriter.Write(_request, command);
        }

        stream.Write(_request.WrittenSpan);
    }

    /// <summary>Waits for the next reply, and skips push messages.</summary>
    public RespValue ReceiveReply()
    {
        while (true)
        {
            if (ReceiveMessage() is { Kind: not RespKind.Push } reply)
                return reply;
        }
    }

    /// <summary>Waits for the next reply or push message.</summary>
    public RespValue ReceiveMessage()
    {
        while (true)
        {
            if (TakeMessage() is { } message)
                return message;
            Receive();
        }
    }

    /// <summary>Closes the connection. Another thread may call this to end a wait.</summary>
    public void Dispose()
    {
        _isClosed = true;
        socket.Dispose();
        stream.Dispose();
    }

    /// <summary>Returns null if the input holds no complete message.</summary>
    private RespValue? TakeMessage()
    {
        var status = _reader.Read(_input.AsSpan(_start.._end), out var message, out var consumed);
        _start += consumed;
        ParsedBytes += consumed;
        return status == OperationStatus.InvalidData ? throw new InvalidDataException("the reply is not valid RESP") : message;
    }

    private void Receive()
    {
        if (_pendingRead is not null && Task.WaitAny([_pendingRead], socket.ReceiveTimeout == 0 ? -1 : socket.ReceiveTimeout) < 0)
            throw new IOException("timed out waiting for a reply");
        _pendingRead?.GetAwaiter().GetResult();
        OnReceived(stream.Read(FreeSpace().Span));
        if (stream is not NetworkStream)
            _pendingRead = stream.ReadAsync(Memory<byte>.Empty).AsTask();
    }

    private void OnReceived(int bytes) => _end += bytes > 0 ? bytes : throw new EndOfStreamException("the server closed the connection");

    /// <summary>Returns the space after the unread input. The buffer doubles when an incomplete reply fills more than half of it.</summary>
    private Memory<byte> FreeSpace()
    {
        var unread = _input.AsSpan(_start.._end);
        if (unread.Length >= ReplyBytesMax)
            throw new InvalidDataException("the reply is too long");
        if (unread.IsEmpty || _end == _input.Length)
        {
            if (unread.Length > _input.Length / 2)
                _input = new byte[Math.Min(2L * _input.Length, Array.MaxLength)];
            unread.CopyTo(_input);
            _start = 0;
            _end = unread.Length;
        }

        return _input.AsMemory(_end);
    }
}
