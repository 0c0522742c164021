using System.Buffers;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Cli;

/// <summary>
/// A client connection that fails over between servers. After a server is lost, the next command goes to another one. A command that got no
/// reply is retried only if it is read-only. The login, the protocol and the selected database carry over to the new server; a transaction
/// does not.
/// </summary>
internal sealed class FailoverConnection(IReadOnlyList<ServerAddress> servers) : IDisposable
{
    /// <summary>The reason for a server that has not answered in time.</summary>
    public const string TimedOut = "connection timed out";

    /// <summary>How long a server gets to accept a connection before the next one is tried.</summary>
    public static readonly TimeSpan ShortConnectTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>A server that does not reply to HELLO within this time is considered hung.</summary>
    private static readonly TimeSpan HelloTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Read-only commands, which are safe to retry on another server after a connection is lost.</summary>
    private static readonly HashSet<string> RetryableCommands = new(StringComparer.OrdinalIgnoreCase)
    {
        "get", "mget", "strlen", "getrange", "exists", "type", "ttl", "pttl", "expiretime", "pexpiretime", "dbsize", "keys", "scan",
        "randomkey", "getbit", "bitcount", "bitpos", "bitfield_ro", "lcs", "pfcount", "digest", "dump", "ping", "echo",
        "info", "command", "time", "role",
    };

    private readonly byte[] _chunk = new byte[64 * 1024];
    private readonly ArrayBufferWriter<byte> _request = new();
    private IReadOnlyList<ServerAddress> _servers = servers;
    private Socket? _socket;
    private Stream? _stream;

    /// <summary>
    /// A zero-byte read that completes when data arrives or the server disconnects. Used only with TLS, where polling the socket cannot
    /// distinguish application data from TLS control records.
    /// </summary>
    private Task<int>? _pendingRead;
    private ReplyReader _reader = new();
    private byte[] _input = new byte[64 * 1024];
    private int _start;
    private int _end;
    private int _nextServer;

    /// <summary>Whether the current server has watched keys or queued commands for this connection. That state cannot fail over.</summary>
    private bool _isInTransaction;
    private volatile bool _isSubscribed;
    private ServerAddress? _lostServer;

    /// <summary>The credentials of the last successful AUTH or HELLO command. They override those of the addresses.</summary>
    private Credentials? _login;
    private string _protocol = "3";

    /// <summary>The current server; null before the first connection and after a connection is lost.</summary>
    public ServerAddress? Server { get; private set; }

    /// <summary>A server that sends no reply for this long counts as lost.</summary>
    public TimeSpan ReplyTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>If no server answers soon, waits for <see cref="ServerAddress.ConnectTimeout"/> before it gives up.</summary>
    public bool IsPatient { get; init; }

    /// <summary>The selected database.</summary>
    public string Database { get; set; } = "0";

    /// <summary>Receives a human-readable message after each failover.</summary>
    public Action<string> OnFailover { get; set; } = static _ => { };

    /// <summary>Sends a command given as strings, and waits for its reply.</summary>
    /// <exception cref="ServerLostException">No server is reachable, or it is unknown whether the command was executed.</exception>
    public RespValue Execute(params ReadOnlySpan<string> command)
    {
        var arguments = new ReadOnlyMemory<byte>[command.Length];
        for (var i = 0; i < arguments.Length; i++)
            arguments[i] = Encoding.UTF8.GetBytes(command[i]);
        return Execute(arguments);
    }

    /// <summary>
    /// Pipelines the commands and waits for all replies. Nothing is read until all are sent, so the batch must fit the buffers of both
    /// sides.
    /// </summary>
    /// <exception cref="ServerLostException">No server is reachable, or it is unknown which commands were executed.</exception>
    public IReadOnlyList<RespValue> ExecuteAll(IReadOnlyList<ReadOnlyMemory<byte>[]> commands)
    {
        EnsureConnected();
        try
        {
            _request.ResetWrittenCount();
            foreach (var command in commands)
                RequestWriter.Write(_request, command);
            SendRequest();
            var replies = new List<RespValue>(commands.Count);
            foreach (var command in commands)
            {
                replies.Add(ReceiveReply());
                TrackSessionState(command, replies[^1]);
            }

            return replies;
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException)
        {
            var lost = Server;
            _isInTransaction = false;
            MarkServerLost();
            throw new ServerLostException($"Lost the connection to {lost} before all replies arrived.", failure);
        }
    }

    /// <summary>Sends a command and waits for its reply.</summary>
    /// <exception cref="ServerLostException">No server is reachable, or it is unknown whether the command was executed.</exception>
    public RespValue Execute(IReadOnlyList<ReadOnlyMemory<byte>> command)
    {
        var isRead = command.Count > 0 && !_isInTransaction && RetryableCommands.Contains(Encoding.Latin1.GetString(command[0].Span));
        for (var attempt = 1; ; attempt++)
        {
            EnsureConnected();
            try
            {
                var reply = Exchange(command);
                TrackSessionState(command, reply);
                return reply;
            }
            catch (Exception failure) when (failure is IOException or InvalidDataException)
            {
                var lost = Server;
                _isInTransaction = false;
                MarkServerLost();
                if (isRead && attempt < _servers.Count)
                    continue;

                throw new ServerLostException(isRead
                    ? $"Lost the connection to {lost} before the reply arrived."
                    : $"Lost the connection to {lost} before the reply arrived: the command may or may not have been executed.");
            }
        }
    }

    /// <summary>
    /// Sends a subscription command and passes every message to the callback, resubscribing after a failover. Returns when the server
    /// replies with an error or another thread calls <see cref="StopSubscription"/>.
    /// </summary>
    /// <exception cref="ServerLostException">No server is reachable.</exception>
    public void Subscribe(IReadOnlyList<ReadOnlyMemory<byte>> command, Action<RespValue> onMessage)
    {
        _isSubscribed = true;
        while (_isSubscribed)
        {
            EnsureConnected();
            try
            {
                _request.ResetWrittenCount();
                RequestWriter.Write(_request, command);
                _socket!.ReceiveTimeout = 0;
                SendRequest();
                while (_isSubscribed)
                {
                    var message = ReceiveMessage();
                    onMessage(message);
                    if (message.IsError)
                        _isSubscribed = false;
                }
            }
            catch (Exception e) when (e is IOException or InvalidDataException or ObjectDisposedException)
            {
                MarkServerLost();
                Thread.Sleep(ReconnectDelay);
            }
        }

        // Reconnect for the next command, because this connection is in subscriber mode.
        Close();
        _lostServer = null;
    }

    /// <summary>Makes <see cref="Subscribe"/> return. May be called from another thread.</summary>
    public void StopSubscription()
    {
        _isSubscribed = false;
        _socket?.Dispose();
    }

    /// <summary>Connects if necessary. The servers are tried in order, starting after the one that was lost.</summary>
    /// <exception cref="ServerLostException">No server is reachable, or a transaction was lost with the connection.</exception>
    public void EnsureConnected()
    {
        if (_socket is not null && IsAlive())
            return;

        if (_socket is not null)
            MarkServerLost();
        if (_isInTransaction)
        {
            // On a new connection the next command would run outside MULTI, or without the protection of WATCH.
            _isInTransaction = false;
            throw new ServerLostException($"Lost the connection to {_lostServer}: the transaction and this command were not executed.");
        }

        var reasons = new List<(ServerAddress Server, string Reason)>();
        for (var i = 0; i < _servers.Count; i++)
        {
            var server = _servers[(_nextServer + i) % _servers.Count];
            if (TryConnect(server, IsPatient && _servers.Count == 1) is not { } reason)
            {
                OnConnected(server, isFirstChoice: i == 0);
                return;
            }

            reasons.Add((server, reason));
        }

        var slow = reasons.Where(static tried => tried.Reason == TimedOut).Select(static tried => tried.Server);
        if (IsPatient && _servers.Count > 1 && BusyServers.AwaitFirst(slow) is { } busy && TryConnect(busy, isPatient: true) is null)
        {
            OnConnected(busy, isFirstChoice: false);
            return;
        }

        var all = string.Join(", ", reasons.Select(static tried => $"{tried.Server} ({tried.Reason})"));
        throw new ServerLostException($"Could not connect to any server: {all}.") { Reason = reasons[^1].Reason };
    }

    /// <summary>Closes the connection, which discards its transaction. The next command goes to one of the given servers.</summary>
    public void SwitchTo(IReadOnlyList<ServerAddress> others)
    {
        Close();
        (_servers, _nextServer, _lostServer, _isInTransaction) = (others, 0, null, false);
    }

    public void Dispose() => Close();

    private void OnConnected(ServerAddress server, bool isFirstChoice)
    {
        _nextServer = _servers.Index().First(listed => listed.Item == server).Index;
        if (_lostServer is not null || !isFirstChoice)
            OnFailover(_lostServer is null ? $"Connected to {server}." : $"Lost the connection to {_lostServer}; connected to {server}.");
        _lostServer = null;
    }

    private string? TryConnect(ServerAddress server, bool isPatient)
    {
        TimeSpan Limit(TimeSpan usual) => server.ConnectTimeout is { } chosen && (isPatient || chosen < usual) ? chosen : usual;
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            _stream = ConnectAsync(socket, server, Limit(ShortConnectTimeout)).GetAwaiter().GetResult();
            _socket = socket;
            Server = server;
            socket.ReceiveTimeout = (int)Limit(HelloTimeout).TotalMilliseconds;
            Handshake(_login ?? server.Credentials);
            socket.ReceiveTimeout = (int)ReplyTimeout.TotalMilliseconds;
            return null;
        }
        catch (Exception failure) when (failure is IOException or SocketException or InvalidDataException or OperationCanceledException)
        {
            socket.Dispose();
            Close();
            return failure is OperationCanceledException or { InnerException: SocketException { SocketErrorCode: SocketError.TimedOut } }
                ? TimedOut
                : failure is EndOfStreamException && server.Tls is null ? "the server closed the connection; it may require TLS (--tls)"
                : (failure.InnerException ?? failure).Message;
        }
    }

    private async Task<Stream> ConnectAsync(Socket socket, ServerAddress server, TimeSpan limit)
    {
        using var timeout = new CancellationTokenSource(limit);
        await socket.ConnectAsync(server.Host, server.Port, timeout.Token).ConfigureAwait(false);
        socket.SendTimeout = (int)ReplyTimeout.TotalMilliseconds;
        var stream = new NetworkStream(socket);
        return server.Tls is null ? stream : await server.Tls.AuthenticateAsync(stream, server.Host, timeout.Token).ConfigureAwait(false);
    }

    /// <summary>Authenticates, and selects the protocol and the database. A server without HELLO stays with RESP2.</summary>
    private void Handshake(Credentials? credentials)
    {
        string[] hello = credentials is null ? ["HELLO", _protocol] : ["HELLO", _protocol, "AUTH", credentials.User, credentials.Password];
        if (Exchange(hello) is { IsError: true, Text: var error })
        {
            if (error.StartsWith("WRONGPASS", StringComparison.Ordinal)
                || error.Contains("max number of clients", StringComparison.Ordinal))
            {
                throw new InvalidDataException(error);
            }

            if (credentials is not null)
                Authenticate(credentials);
        }

        string[] select = ["SELECT", Database];
        if (Database != "0" && Exchange(select) is { IsError: true } rejection)
            throw new InvalidDataException(rejection.Text);
    }

    private void Authenticate(Credentials credentials)
    {
        // Redis 5 rejects a password that it does not need, whereas HELLO accepts one.
        if (Exchange(credentials.ToAuthCommand()) is not { IsError: true, Text: var error }
            || error.Contains("no password is set", StringComparison.Ordinal))
        {
            return;
        }

        // The error for an unknown command repeats the arguments, which include the password.
        throw new InvalidDataException(
            error.StartsWith("ERR unknown command", StringComparison.Ordinal) ? "the server supports neither HELLO nor AUTH" : error);
    }

    /// <summary>Records the session state that a command changed on the server: database, login, protocol and transaction.</summary>
    private void TrackSessionState(IReadOnlyList<ReadOnlyMemory<byte>> command, RespValue reply)
    {
        if (reply.IsError || command.Count == 0)
            return;

        var isQueued = reply.Text == "QUEUED";
        switch (Encoding.Latin1.GetString(command[0].Span).ToUpperInvariant())
        {
            case "SELECT" when !isQueued:
                Database = Encoding.ASCII.GetString(command[1].Span);
                break;
            case "AUTH" when !isQueued && command.Count > 1:
                _login = Credentials.From(command.Count > 2 ? TextOf(command[1]) : null, TextOf(command[^1]));
                break;
            case "HELLO" when !isQueued:
                _login = CredentialsOfHello(command) ?? _login;
                _protocol = command.Count > 1 ? TextOf(command[1]) : _protocol;
                break;
            case "MULTI" or "WATCH":
                _isInTransaction = true;
                break;
            case "EXEC" or "DISCARD":
                _isInTransaction = false;
                break;
            case "UNWATCH" when !isQueued:
                _isInTransaction = false;
                break;
            case "RESET":
                (_isInTransaction, Database, _login) = (false, "0", null);
                break;
            default:
                break;
        }
    }

    /// <summary>Parses <c>HELLO version [AUTH user password] [SETNAME name]</c>, whose options come in any order.</summary>
    private static Credentials? CredentialsOfHello(IReadOnlyList<ReadOnlyMemory<byte>> command)
    {
        for (var i = 2; i + 2 < command.Count; i += 2)
        {
            if (Ascii.EqualsIgnoreCase(command[i].Span, "AUTH"u8))
                return new Credentials(TextOf(command[i + 1]), TextOf(command[i + 2]));
        }

        return null;
    }

    private static string TextOf(ReadOnlyMemory<byte> argument) => Encoding.UTF8.GetString(argument.Span);

    private RespValue Exchange(string[] command) =>
        Exchange([.. command.Select(static argument => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(argument))]);

    private RespValue Exchange(IReadOnlyList<ReadOnlyMemory<byte>> command)
    {
        _request.ResetWrittenCount();
        RequestWriter.Write(_request, command);
        SendRequest();
        return ReceiveReply();
    }

    private void SendRequest() => _stream!.Write(_request.WrittenSpan);

    private RespValue ReceiveReply()
    {
        while (true)
        {
            if (ReceiveMessage() is { Kind: not RespKind.Push } reply)
                return reply;
        }
    }

    private RespValue ReceiveMessage()
    {
        while (true)
        {
            var status = _reader.Read(_input.AsSpan(_start, _end - _start), out var reply, out var consumed);
            if (status == OperationStatus.InvalidData)
                throw new InvalidDataException("the reply is not valid RESP");
            if (status == OperationStatus.NeedMoreData)
            {
                Receive();
                continue;
            }

            _start += consumed;
            return reply!;
        }
    }

    private void Receive()
    {
        if (_pendingRead is not null && Task.WaitAny([_pendingRead], _socket!.ReceiveTimeout == 0 ? -1 : _socket.ReceiveTimeout) < 0)
            throw new IOException("timed out waiting for a reply");
        _pendingRead?.GetAwaiter().GetResult();
        var received = _stream!.Read(_chunk);
        if (received == 0)
            throw new EndOfStreamException("the server closed the connection");
        if (Server!.Tls is not null)
            _pendingRead = _stream.ReadAsync(Memory<byte>.Empty).AsTask();

        if (_start == _end)
            _start = _end = 0;
        if (_end + received > _input.Length)
        {
            var unread = _input.AsSpan(_start, _end - _start);
            var larger = new byte[Math.Max(_input.Length, 2 * (unread.Length + received))];
            unread.CopyTo(larger);
            (_end, _start, _input) = (_end - _start, 0, larger);
        }

        _chunk.AsSpan(0, received).CopyTo(_input.AsSpan(_end));
        _end += received;
    }

    /// <summary>
    /// Returns false if the server has closed the connection. Detecting that before sending avoids a command with an unknown outcome.
    /// </summary>
    private bool IsAlive()
    {
        if (_socket!.Poll(0, SelectMode.SelectRead) && _socket.Available == 0)
            return false;
        if (_pendingRead is not { IsCompleted: true })
            return true;
        try
        {
            Receive();
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Closes the connection to a lost server, and makes the next server the first to try.</summary>
    private void MarkServerLost()
    {
        _lostServer = Server;
        _nextServer = (_nextServer + 1) % _servers.Count;
        Close();
    }

    private void Close()
    {
        _stream?.Dispose();
        _socket?.Dispose();
        (_stream, _socket, _pendingRead, Server) = (null, null, null, null);
        _reader = new ReplyReader();
        _start = _end = 0;
    }
}
