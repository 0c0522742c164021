using System.Net.Sockets;
using AkkaKv.Resp;
using AkkaKv.RespClient;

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
    public string Prefix => ErrorReplies.PrefixOf(Reason);

    public override string ToString() => IsDone ? $"{Reply}" : $"{Kind}: {Reason}";
}

/// <summary>
/// A client of one server, with one command in flight at a time. It never retries, because the checks need the outcome of each attempt.
/// After a lost connection, the next command reconnects.
/// </summary>
internal sealed class KvClient(ServerAddress server, TimeSpan timeout) : ICommandClient
{
    private RespConnection? _connection;

    /// <summary>Creates a client that uses neither TLS nor authentication.</summary>
    public KvClient(string host, int port, TimeSpan timeout)
        : this(new ServerAddress(host, port), timeout)
    {
    }

    /// <summary>Returns a factory of one client for each server.</summary>
    public static ClientFactory ForEach(IReadOnlyList<ServerAddress> servers) =>
        timeout => [.. servers.Select(server => new KvClient(server, timeout))];

    public async Task<Outcome> ExecuteAsync(params string[] command)
    {
        using var deadline = new CancellationTokenSource(timeout);
        var isSent = false;
        try
        {
            var connection = await ConnectAsync(deadline.Token);
            isSent = true;
            var reply = await connection.ExecuteAsync(command, deadline.Token);
            return reply.IsError
                ? new Outcome(reply.IsUncertain() ? OutcomeKind.Unknown : OutcomeKind.Refused, reply, reply.Text)
                : new Outcome(OutcomeKind.Done, reply, "");
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or IOException)
        {
            Dispose();
            return isSent
                ? new Outcome(OutcomeKind.Unknown, null, e is OperationCanceledException ? "timed out waiting for a reply" : e.Message)
                : new Outcome(OutcomeKind.NotSent, null, e.Message);
        }
    }

    public void Dispose() => _connection?.Dispose();

    private async Task<RespConnection> ConnectAsync(CancellationToken deadline)
    {
        if (_connection?.IsAlive() == true)
            return _connection;
        Dispose();
        _connection = await RespConnection.OpenAsync(server, deadline);
        if (server.Credentials is { } credentials)
            await _connection.ExecuteAsync(credentials.ToAuthCommand(), deadline); // If AUTH fails, later commands report NOAUTH.
        return _connection;
    }
}
