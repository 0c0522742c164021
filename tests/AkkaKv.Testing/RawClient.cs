using System.Buffers;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Testing;

/// <summary>
/// One connection that exposes the raw bytes of the protocol, and never retries or fails over. Every wait has a generous timeout.
/// </summary>
internal sealed class RawClient : IDisposable
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private const int PipelineLengthMax = 500;

    private readonly ReplyReader _reader = new();
    private byte[] _input = new byte[64 * 1024];
    private int _start;
    private int _end;

    private readonly Stream _stream;

    /// <param name="endpoint">The endpoint of the gateway.</param>
    /// <param name="tls">The TLS options, or null for plain TCP.</param>
    /// <param name="from">The local address to bind, or null for any.</param>
    /// <param name="timeout">Replaces <see cref="Timeout"/>.</param>
    public RawClient(IPEndPoint endpoint, SslClientAuthenticationOptions? tls = null, IPAddress? from = null, TimeSpan? timeout = null)
    {
        Socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp)
        {
            NoDelay = true,
            ReceiveTimeout = (int)(timeout ?? Timeout).TotalMilliseconds,
            SendTimeout = (int)(timeout ?? Timeout).TotalMilliseconds,
        };
        if (from is not null)
            Socket.Bind(new IPEndPoint(from, 0));
        Socket.Connect(endpoint);
        _stream = new NetworkStream(Socket, ownsSocket: true);
        if (tls is null)
            return;
        var secure = new SslStream(_stream);
        secure.AuthenticateAsClient(tls);
        _stream = secure;
    }

    /// <summary>Connects to a port of the loopback interface.</summary>
    public RawClient(int port)
        : this(new IPEndPoint(IPAddress.Loopback, port), timeout: Wait.Timeout)
    {
    }

    public Socket Socket { get; }

    /// <summary>With Latin-1, a string can hold any bytes.</summary>
    public Encoding ArgumentEncoding { get; init; } = Encoding.UTF8;

    private ReadOnlySpan<byte> Unread => _input.AsSpan(_start, _end - _start);

    /// <summary>Returns the request of a command whose arguments have one byte per character.</summary>
    public static string Wire(params string[] arguments) =>
        $"*{arguments.Length}\r\n{string.Concat(arguments.Select(static argument => $"${argument.Length}\r\n{argument}\r\n"))}";

    /// <summary>Sends an inline command on a new connection.</summary>
    /// <returns>The reply in the form of <see cref="Ask"/>; null if the server does not reply.</returns>
    public static string? TryAsk(IPEndPoint endpoint, string command)
    {
        try
        {
            using var client = new RawClient(endpoint, timeout: Wait.Timeout);
            return client.Ask(command)[0];
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            return null;
        }
    }

    /// <summary>Sends the text unchanged, one byte per character.</summary>
    public void Send(string wire) => Send(Encoding.Latin1.GetBytes(wire));

    public void Send(ReadOnlySpan<byte> bytes) => _stream.Write(bytes);

    /// <summary>Shuts down the sending side of the connection.</summary>
    public void EndSending()
    {
        (_stream as SslStream)?.ShutdownAsync().GetAwaiter().GetResult();
        Socket.Shutdown(SocketShutdown.Send);
    }

    /// <returns>The number of bytes received, or 0 if the server has closed the connection.</returns>
    public int Receive(byte[] buffer) => _stream.Read(buffer);

    /// <summary>Sends a command and returns its reply as a short text: see <see cref="RespValue.ToString"/>.</summary>
    public string Do(params ReadOnlySpan<string> arguments) => Request(arguments).ToString();

    /// <summary>Runs lines of the form <c>command =&gt; reply</c> and asserts each reply.</summary>
    public void Run(params string[] lines)
    {
        foreach (var line in lines)
        {
            var parts = line.Split(" => ");
            Assert.Equal(line, parts[0] + " => " + Do(parts[0].Split(' ')));
        }
    }

    /// <summary>Sends inline commands in one write.</summary>
    /// <returns>The content of each bulk string, and any other reply with the character of its type, such as <c>+OK</c>.</returns>
    public string[] Ask(params string[] commands)
    {
        SendInline(commands);
        return [.. commands.Select(_ => Read()).Select(static reply => reply.Kind switch
        {
            RespKind.SimpleString => $"+{reply}",
            RespKind.Integer => $":{reply}",
            RespKind.Array => $"*{reply}",
            _ => $"{reply}",
        })];
    }

    public void SendInline(params string[] commands) => Send(string.Concat(commands.Select(static command => $"{command}\r\n")));

    public RespValue Request(params ReadOnlySpan<string> arguments) => Pipeline([[.. arguments]])[0];

    /// <summary>Sends the commands in one write, so that the server logs them as one request.</summary>
    public RespValue[] Pipeline(IReadOnlyList<string[]> commands)
    {
        var output = new ArrayBufferWriter<byte>();
        foreach (var command in commands)
            RequestWriter.Write(output, Array.ConvertAll(command, argument => (ReadOnlyMemory<byte>)ArgumentEncoding.GetBytes(argument)));
        Send(output.WrittenSpan);
        return [.. commands.Select(_ => Read())];
    }

    /// <summary>Returns a numeric field of INFO.</summary>
    public long Info(string section, string field) =>
        long.Parse(Request("INFO", section).Text.Split($"\n{field}:")[1].Split('\r')[0], CultureInfo.InvariantCulture);

    /// <summary>Sends a command that must not fail.</summary>
    public RespValue Require(params string[] command) => RequireAll([command])[0];

    /// <summary>Sends any number of commands, of which none may fail.</summary>
    public List<RespValue> RequireAll(IReadOnlyList<string[]> commands)
    {
        var replies = commands.Chunk(PipelineLengthMax).SelectMany(Pipeline).ToList();
        if (replies.FindIndex(static reply => reply.IsError) is >= 0 and var failed)
            Assert.Fail($"{string.Join(' ', commands[failed].Take(2))} failed: {replies[failed].Text}");
        return replies;
    }

    /// <exception cref="EndOfStreamException">The server has closed the connection.</exception>
    public RespValue Read()
    {
        while (true)
        {
            var status = _reader.Read(Unread, out var value, out var consumed);
            Assert.False(status == OperationStatus.InvalidData, "The reply is not valid RESP.");
            if (status == OperationStatus.Done)
            {
                _start += consumed;
                return value!;
            }

            if (!Receive())
                throw new EndOfStreamException("The server closed the connection.");
        }
    }

    /// <summary>Asserts that exactly these bytes arrive next.</summary>
    public void Expect(string wire)
    {
        while (Unread.Length < wire.Length)
        {
            if (!Receive())
                Assert.Fail($"The server closed the connection after {Encoding.Latin1.GetString(Unread)}");
        }

        // xUnit compares strings one character at a time, so it only describes a difference.
        if (Encoding.Latin1.GetString(Unread[..wire.Length]) is var received && received != wire)
            Assert.Equal(wire, received);
        _start += wire.Length;
    }

    /// <summary>Reads until the server closes the connection, and returns what was received.</summary>
    public string ReadToEnd()
    {
        while (Receive())
        {
        }

        var text = Encoding.Latin1.GetString(Unread);
        _start = _end;
        return text;
    }

    public void Dispose() => Socket.Dispose();

    private bool Receive()
    {
        try
        {
            if (_end == _input.Length)
                EnsureCapacity();
            var received = _stream.Read(_input.AsSpan(_end));
            _end += received;
            return received > 0;
        }
        catch (IOException failure) when (failure.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionReset })
        {
            return false;
        }
    }

    private void EnsureCapacity()
    {
        var input = Unread.Length > _input.Length / 2 ? new byte[2 * _input.Length] : _input;
        Unread.CopyTo(input);
        (_input, _start, _end) = (input, 0, _end - _start);
    }
}
