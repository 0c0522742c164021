using System.Diagnostics;

namespace AkkaKv.Client;

/// <summary>A connection on which concurrent calls are pipelined. It is replaced when it has failed, or when a reply is overdue.</summary>
/// <param name="open">Begins to open a connection.</param>
/// <param name="retryInterval">The shortest time between two attempts to open one, if the first fails.</param>
/// <param name="replyWaitMax">The longest time for which a call waits for a reply.</param>
internal sealed class SharedConnection(Func<ServerConnection> open, TimeSpan retryInterval, TimeSpan replyWaitMax)
{
    /// <summary>When a reply is overdue. That is longer than a change of leader takes, and leaves time to try another server.</summary>
    public static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private ServerConnection? _current;
    private long _openedAt;

    /// <summary>Returns the connection, which may still be opening, or may have failed to open a moment ago.</summary>
    public ServerConnection Get()
    {
        lock (_lock)
        {
            if (_current is { IsUsable: true }
                || (_current?.Opening.Result is not null && Stopwatch.GetElapsedTime(_openedAt) < retryInterval))
            {
                return _current;
            }

            _current?.Close();
            _openedAt = Stopwatch.GetTimestamp();
            return _current = open();
        }
    }

    /// <summary>Sends a command on a connection from <see cref="Get"/>.</summary>
    public Task<Outcome> SendAsync(ServerConnection connection, Request request)
    {
        var reply = connection.SendAsync(request);
        _ = ReplaceIfOverdueAsync(connection, reply);
        return reply;
    }

    /// <summary>
    /// Later commands wait for a new connection. A frozen server does not complete its handshake, so they are certainly not executed
    /// there, and a load balancer gets the chance to choose another server. The old connection stays for the replies that it owes.
    /// </summary>
    private async Task ReplaceIfOverdueAsync(ServerConnection connection, Task reply)
    {
        await reply.WaitAsync(ReplyTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (reply.IsCompleted)
            return;
        lock (_lock)
        {
            if (_current != connection)
                return;
            _current = null;
        }

        await connection.Closed.WaitAsync(replyWaitMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        connection.Close();
    }
}
