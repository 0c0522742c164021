using System.Buffers;
using System.Net.Sockets;
using AkkaKv.Resp;

namespace AkkaKv.Verification;

/// <summary>What a client knows about a command after one attempt.</summary>
internal enum OutcomeKind
{
    /// <summary>The command was executed, and the reply holds its result.</summary>
    Done,

    /// <summary>The server replied that the command was not executed.</summary>
    Refused,

    /// <summary>The command may have been executed, may be executed later, or may never be.</summary>
    Unknown,

    /// <summary>The command was never sent.</summary>
    NotSent,
}

/// <summary>The outcome of one attempt to run a command.</summary>
/// <param name="Kind">Whether the command was executed.</param>
/// <param name="Reply">The reply; null if none arrived.</param>
/// <param name="Reason">The error message; empty if the command succeeded.</param>
internal sealed record Outcome(OutcomeKind Kind, RespValue? Reply, string Reason)
{
    public bool IsDone => Kind == OutcomeKind.Done;

    /// <summary>The error's prefix, such as TRYAGAIN.</summary>
    public string Prefix => Reason.Split(' ')[0];

    public override string ToString() => IsDone ? $"{Reply}" : $"{Kind}: {Reason}";
}

/// <summary>
/// A client of one server, with one command in flight at a time. It never retries, because the checks need the outcome of each attempt.
/// After a lost connection, the next command reconnects.
/// </summary>
internal sealed class KvClient(ClientEndpoint server, TimeSpan timeout) : ICommandClient
{
    private readonly ArrayBufferWriter<byte> _request = new();
    private readonly ArrayBufferWriter<byte> _input = new();
    private Socket? _socket;
    private Stream? _stream;
    private ReplyReader _reader = new();

    /// <summary>Creates a client that uses neither TLS nor authentication.</summary>
    public KvClient(string host, int port, TimeSpan timeout)
        : this(new ClientEndpoint(0, host, port), timeout)
    {
    }

    /// <summary>Returns a factory of one client for each server.</summary>
    public static ClientFactory ForEach(IReadOnlyList<ClientEndpoint> servers) =>
        timeout => [.. servers.Select(server => new KvClient(server, timeout))];

    public async Task<Outcome> ExecuteAsync(params string[] command)
    {
        using var deadline = new CancellationTokenSource(timeout);
        try
        {
            await EnsureConnectedAsync(deadline.Token);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or IOException)
        {
            Close();
            return new Outcome(OutcomeKind.NotSent, null, e.Message);
        }

        try
        {
            var reply = await ExchangeAsync(command, deadline.Token);
            return reply.IsError ? ClassifyError(reply) : new Outcome(OutcomeKind.Done, reply, "");
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or IOException)
        {
            Close();
            return new Outcome(OutcomeKind.Unknown, null, e is OperationCanceledException ? "timed out waiting for a reply" : e.Message);
        }
    }

    public void Dispose() => Close();

    private static Outcome ClassifyError(RespValue error)
    {
        var isUncertain = error.Text.StartsWith("UNCERTAIN", StringComparison.Ordinal);
        return new Outcome(isUncertain ? OutcomeKind.Unknown : OutcomeKind.Refused, error, error.Text);
    }

    // A server that has stopped has closed the connection. Detecting that before sending avoids an unknown outcome.
    private async Task EnsureConnectedAsync(CancellationToken deadline)
    {
        if (_socket is not null && _socket.Poll(0, SelectMode.SelectRead) && _socket.Available == 0)
            Close();
        if (_socket is not null)
            return;

        _socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await _socket.ConnectAsync(server.Host, server.ClientPort, deadline);
        _stream = new NetworkStream(_socket);
        if (server.StartTls is not null)
            _stream = await server.StartTls(_stream, server.Host, deadline);
        if (server.AuthCommand is not null)
            await ExchangeAsync(server.AuthCommand, deadline); // If AUTH fails, later commands report NOAUTH.
    }

    private async Task<RespValue> ExchangeAsync(string[] command, CancellationToken deadline)
    {
        _request.ResetWrittenCount();
        RequestWriter.Write(_request, command);
        await _stream!.WriteAsync(_request.WrittenMemory, deadline);

        _input.ResetWrittenCount();
        while (true)
        {
            var received = await _stream.ReadAsync(_input.GetMemory(4096), deadline);
            if (received == 0)
                throw new EndOfStreamException("the server closed the connection");
            _input.Advance(received);
            switch (_reader.Read(_input.WrittenSpan, out var reply, out _))
            {
                case OperationStatus.Done:
                    return reply!;
                case OperationStatus.InvalidData:
                    throw new InvalidDataException($"Malformed reply to {command[0]}.");
                default:
                    continue;
            }
        }
    }

    private void Close()
    {
        _stream?.Dispose();
        _socket?.Dispose();
        (_stream, _socket) = (null, null);
        _reader = new ReplyReader();
    }
}
