using AkkaKv.Resp;

namespace AkkaKv.RespClient;

/// <summary>
/// A <see cref="Session"/> that continues on another server when its own is lost. A command that got no reply is retried only if it is
/// read-only, and a transaction ends with its server. Methods throw <see cref="ServerLostException"/> if no server is reachable, or if it
/// is unknown whether a command was executed.
/// </summary>
internal sealed class FailoverConnection(IEnumerable<ServerAddress> servers) : IDisposable
{
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromMilliseconds(100);

    private ServerRotation _servers = new(servers);
    private volatile bool _isSubscribed;
    private ServerAddress? _lostServer;

    /// <summary>The current server; null before the first connection and after a connection is lost.</summary>
    public ServerAddress? Server => _servers.Connection is null ? null : _servers.Current;

    public Session Session => _servers.Session;

    /// <summary>Receives a human-readable message after each failover.</summary>
    public Action<string> OnFailover { get; set; } = static _ => { };

    public RespValue Execute(params string[] command) => Execute(Arg.Command(command));

    public RespValue Execute(IReadOnlyList<ReadOnlyMemory<byte>> command)
    {
        var isRead = command.Count > 0 && !Session.IsInTransaction && IsRepeatable(Arg.Text(command[0]), [.. command.Skip(1)]);
        for (var attempt = 1; ; attempt++)
        {
            EnsureConnected();
            try
            {
                var reply = _servers.ExecuteConnected(command, isRead);
                Session.Track(command, reply);
                return reply;
            }
            catch (ServerLostException)
            {
                LeaveLostServer();
                if (!isRead || attempt >= _servers.All.Count)
                    throw;
            }
        }
    }

    /// <summary>
    /// Pipelines the commands and waits for all replies. Nothing is read until all are sent, so the batch must fit the buffers of both
    /// sides.
    /// </summary>
    /// <param name="replyBytesMax">The length of all replies at which the connection is given up.</param>
    public IReadOnlyList<RespValue> ExecuteAll(IReadOnlyList<ReadOnlyMemory<byte>[]> commands, long? replyBytesMax = null)
    {
        EnsureConnected();
        var connection = _servers.Connection!;
        var end = connection.ParsedBytes + replyBytesMax;
        try
        {
            connection.Send(commands);
            var replies = new List<RespValue>(commands.Count);
            foreach (var command in commands)
            {
                connection.ReplyBytesMax = (int)Math.Min(end - connection.ParsedBytes ?? long.MaxValue, Array.MaxLength);
                replies.Add(connection.ReceiveReply());
                Session.Track(command, replies[^1]);
            }

            connection.ReplyBytesMax = Array.MaxLength;
            return replies;
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException)
        {
            LeaveLostServer();
            throw new ServerLostException($"Lost the connection to {_lostServer} before all replies arrived.", failure);
        }
    }

    /// <summary>
    /// Sends a subscription command and passes every message to the callback, resubscribing after a failover. Returns when the server
    /// replies with an error or another thread calls <see cref="StopSubscription"/>.
    /// </summary>
    public void Subscribe(IReadOnlyList<ReadOnlyMemory<byte>> command, Action<RespValue> onMessage)
    {
        _isSubscribed = true;
        while (_isSubscribed)
        {
            EnsureConnected();
            try
            {
                _servers.Connection!.Send([command]);
                _servers.Connection.SetTimeout(TimeSpan.Zero);
                while (_isSubscribed)
                {
                    var message = _servers.Connection.ReceiveMessage();
                    onMessage(message);
                    if (message.IsError)
                        _isSubscribed = false;
                }
            }
            catch (Exception e) when (e is IOException or InvalidDataException or ObjectDisposedException)
            {
                // The transaction stays marked, so that the next command reports its loss.
                MoveToNextServer();
                Thread.Sleep(ReconnectDelay);
            }
        }

        // Reconnect for the next command, because this connection is in subscriber mode.
        _servers.Disconnect();
        _lostServer = null;
    }

    /// <summary>Makes <see cref="Subscribe"/> return. May be called from another thread.</summary>
    public void StopSubscription()
    {
        _isSubscribed = false;
        _servers.Connection?.Dispose();
    }

    /// <summary>Connects if necessary. The servers are tried in order, starting after the one that was lost.</summary>
    public void EnsureConnected()
    {
        if (_servers.Connection is { } connection)
        {
            if (connection.IsAlive())
                return;
            MoveToNextServer();
        }

        if (Session.IsInTransaction)
        {
            // On a new connection the next command would run outside MULTI, or without the protection of WATCH.
            Session.IsInTransaction = false;
            throw new ServerLostException($"Lost the connection to {_lostServer}: the transaction and this command were not executed.");
        }

        var firstChoice = _servers.Current;
        _servers.ConnectToAny();
        if (_lostServer is not null)
            OnFailover($"Lost the connection to {_lostServer}; connected to {Server}.");
        else if (Server != firstChoice)
            OnFailover($"Connected to {Server}.");
        _lostServer = null;
    }

    /// <summary>Closes the connection, which discards its transaction. The next command goes to one of the given servers.</summary>
    public void SwitchTo(IEnumerable<ServerAddress> others)
    {
        _servers.Dispose();
        _servers = new ServerRotation(others) { Session = Session };
        Session.IsInTransaction = false;
        _lostServer = null;
    }

    public void Dispose() => _servers.Dispose();

    /// <summary>Also forgets the transaction, because the exception that the caller is about to get reports its loss.</summary>
    private void LeaveLostServer()
    {
        Session.IsInTransaction = false;
        MoveToNextServer();
    }

    private void MoveToNextServer()
    {
        _lostServer = _servers.Current;
        _servers.MoveNext();
    }

    /// <summary>A blocking read is not repeated: XREAD with <c>$</c> would miss the entries that were added meanwhile.</summary>
    private static bool IsRepeatable(string name, ReadOnlyMemory<byte>[] arguments) =>
        CommandTraits.IsRead(name, arguments) && !CommandTraits.IsBlocking(name, arguments);
}
