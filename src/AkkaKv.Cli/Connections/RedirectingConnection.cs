using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Cli;

/// <summary>
/// A connection that follows MOVED to the shard of a command's keys, and stays there. An open transaction moves along as a whole. While
/// keys are watched it follows nothing, because WATCH ends with the connection.
/// </summary>
internal sealed class RedirectingConnection : IDisposable
{
    /// <summary>A command needs more than one redirection only while its slot moves.</summary>
    private const int RedirectsMax = 8;

    /// <summary>The pause before each further redirection of a command, in which the shards learn of a move.</summary>
    private static readonly TimeSpan RedirectPause = TimeSpan.FromMilliseconds(50);

    private readonly IReadOnlyList<ServerAddress> _seeds;
    private readonly FailoverConnection _connection;
    private readonly TransactionRecord _transaction = new();
    private bool _isRedirected;

    /// <param name="servers">The servers to start with, and to return to when a shard is unreachable.</param>
    public RedirectingConnection(IReadOnlyList<ServerAddress> servers, string database)
    {
        _seeds = servers;
        _connection = new FailoverConnection(servers) { Session = { Database = database } };
    }

    /// <inheritdoc cref="FailoverConnection.Server"/>
    public ServerAddress? Server => _connection.Server;

    public string Database => _connection.Session.Database;

    /// <inheritdoc cref="FailoverConnection.OnFailover"/>
    public Action<string> OnFailover
    {
        get => _connection.OnFailover;
        set => _connection.OnFailover = value;
    }

    /// <summary>Receives a human-readable message after each redirection.</summary>
    public Action<string> OnRedirect { get; set; } = static _ => { };

    /// <summary>Sends a command and waits for its reply. That is a MOVED error only if the redirection cannot be followed.</summary>
    /// <exception cref="ServerLostException">No server is reachable, or it is unknown whether the command was executed.</exception>
    public RespValue Execute(IReadOnlyList<ReadOnlyMemory<byte>> command)
    {
        try
        {
            var reply = SendToShard(command);
            if (command[0].Is("EXEC") && _transaction.FindSelectedDatabase(reply) is { } database)
                _connection.Session.Database = database;
            _transaction.Add(command, reply);
            return reply;
        }
        catch (ServerLostException lost)
        {
            Recover(lost);
            throw;
        }
    }

    /// <inheritdoc cref="FailoverConnection.Subscribe"/>
    public void Subscribe(IReadOnlyList<ReadOnlyMemory<byte>> command, Action<RespValue> onMessage)
    {
        try
        {
            for (var redirects = 0; ; redirects++)
            {
                (RespValue Error, ServerAddress Sender)? refusal = null;
                _connection.Subscribe(command, message =>
                {
                    if (message.IsError)
                        refusal = (message, Server!);
                    else
                        onMessage(message);
                });
                if (refusal is not var (error, sender))
                    return;
                if (!_transaction.IsOpen && TryFollow(error, sender, redirects))
                    continue;
                onMessage(error);
                return;
            }
        }
        catch (ServerLostException lost)
        {
            Recover(lost);
            throw;
        }
    }

    /// <inheritdoc cref="FailoverConnection.StopSubscription"/>
    public void StopSubscription() => _connection.StopSubscription();

    public void Dispose() => _connection.Dispose();

    private RespValue SendToShard(IReadOnlyList<ReadOnlyMemory<byte>> command)
    {
        for (var redirects = 0; ; redirects++)
        {
            var reply = _connection.Execute(command);
            if (!TryFollow(reply, Server!, redirects))
                return reply;
            if (QueueAgain() is not { } refusal)
                continue;

            // The refusal has made the server abort the transaction, which now only waits for its end.
            if (command[0].Is("EXEC"))
                _connection.Execute("DISCARD");
            return refusal;
        }
    }

    /// <summary>Connects to the shard that a reply redirects to. Returns false if the reply is final.</summary>
    /// <param name="redirects">The number of redirections that the command has already followed.</param>
    private bool TryFollow(RespValue reply, ServerAddress sender, int redirects)
    {
        if (Redirection.Of(reply) is not { } redirection || sender.TargetOf(redirection) is not { } target)
            return false;
        if (redirects == RedirectsMax || _transaction.IsWatching || _transaction.HasFailed)
            return false;
        if (redirects > 0)
            Thread.Sleep(RedirectPause);

        // Outside cluster mode, the error can only be the result of a script.
        var slots = QuerySlots();
        if (!_transaction.IsOpen && slots.HasErrorPrefix("ERR"))
            return false;
        var listed = SlotTable.FromSlots(slots, target, usesReplicas: true).ServersOf(redirection.Slot);

        var onFailover = OnFailover;
        try
        {
            _isRedirected = true;
            OnFailover = static _ => { };
            _connection.SwitchTo(listed.IsEmpty ? [target] : listed);
            _connection.EnsureConnected();
        }
        finally
        {
            OnFailover = onFailover;
        }

        OnRedirect($"Slot {redirection.Slot} is on another shard; connected to {Server}.");
        return true;
    }

    /// <summary>Asks the server that has redirected, because the one that it names may be dead.</summary>
    private RespValue QuerySlots()
    {
        try
        {
            if (_transaction.IsOpen)
                _connection.Execute("DISCARD");
            return _connection.Execute("CLUSTER", "SLOTS");
        }
        catch (ServerLostException)
        {
            return RespValue.Null;
        }
    }

    /// <summary>Repeats the open transaction on the new connection. Returns the error for the first command that is refused.</summary>
    private RespValue? QueueAgain()
    {
        if (!_transaction.IsOpen)
            return null;
        if (_connection.Execute("MULTI") is { IsError: true } error)
            throw new ServerLostException($"The transaction and this command were not executed: {Server} refused MULTI with {error.Text}");
        return _transaction.Queued.Select(_connection.Execute).FirstOrDefault(static reply => reply.IsError);
    }

    /// <summary>Forgets the lost transaction, and leaves a shard that is unreachable, so that the other shards remain usable.</summary>
    private void Recover(ServerLostException lost)
    {
        _transaction.Clear();
        if (lost.Reason is null || !_isRedirected)
            return;
        _connection.SwitchTo(_seeds);
        _isRedirected = false;
    }
}
