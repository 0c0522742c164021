using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using StackExchange.Redis;

namespace AkkaKv.Client;

/// <summary>
/// One server, and the connections to it, which are opened when they are needed. Each is a multiplexer of its own: one that all servers
/// share waits for those that are down, keeps using one that has lost its majority, and in cluster mode sends everything to the primary.
/// </summary>
internal sealed class RemoteServer
{
    /// <summary>The most idle connections for blocking commands that are retained. Beyond it, each such command opens one.</summary>
    private const int IdleConnectionsMax = 16;

    /// <summary>How long a call waits for a connection before it tries the next server. The connection continues to open.</summary>
    private static readonly TimeSpan ConnectWait = TimeSpan.FromMilliseconds(500);

    /// <summary>Watches work without invalidations, and a user who may not request them is refused every time.</summary>
    private static readonly TimeSpan TrackingRetryInterval = TimeSpan.FromSeconds(5);

    private readonly ConcurrentQueue<ServerConnection> _idle = new();
    private readonly Func<ServerConnection> _open;
    private readonly OpenCursors _cursors;
    private readonly SharedConnection _shared;
    private readonly SharedConnection _tracking;

    /// <summary>A query that waits for its search index holds up all later commands of its connection.</summary>
    private readonly SharedConnection _queries;

    /// <summary>The queries with cursors, whose pages would be lost if they timed out behind such a query.</summary>
    private readonly SharedConnection _pages;

    private long _failedAt;

    /// <param name="options">The result of <see cref="ConnectionOptions.Restrict"/>.</param>
    /// <param name="closing">Closes all connections.</param>
    public RemoteServer(ConfigurationOptions options, KeyChanges changes, OpenCursors cursors, CancellationToken closing)
    {
        Address = options.EndPoints[0];
        _open = () => new ServerConnection(options, closing);
        _cursors = cursors;
        _shared = new SharedConnection(_open, ServerConnection.ReconnectInterval);
        _queries = new SharedConnection(_open, ServerConnection.ReconnectInterval);
        _pages = new SharedConnection(_open, ServerConnection.ReconnectInterval);
        _tracking = new SharedConnection(() => changes.OpenConnection(options, closing), TrackingRetryInterval);
    }

    public EndPoint Address { get; }

    /// <summary>The timestamp of the last attempt if it has failed; otherwise 0.</summary>
    public long FailedAt => Volatile.Read(ref _failedAt);

    public override string ToString() => Topology.Format(Address);

    public void OnAttempted(Outcome outcome)
    {
        Volatile.Write(ref _failedAt, outcome.IsFailureOfServer ? Stopwatch.GetTimestamp() : 0);
        if (!outcome.IsFailureOfServer)
            return;

        // Behind a load balancer, any of them may lead to the server that has failed.
        foreach (var idle in _idle)
            idle.RetireUnlessNew();
    }

    /// <summary>Sends a command that does not block, at most once.</summary>
    /// <param name="replyWait">How long to wait for the reply.</param>
    /// <param name="cancellation">Ends the wait as a timeout does.</param>
    public async Task<Outcome> ExecuteAsync(Request request, TimeSpan replyWait, CancellationToken cancellation)
    {
        var connection = ConnectionFor(request);
        using var hold = connection.Hold();
        var outcome = await WaitUntilOpenAsync(connection, ConnectWait, cancellation).ConfigureAwait(false)
            ?? await WaitAsync(connection.SendAsync(request), replyWait, cancellation).ConfigureAwait(false);
        if (request.IsPaged && outcome is Outcome.Replied replied)
            _cursors.OnReply(request, replied.Reply, this, connection);
        return outcome;
    }

    /// <summary>Sends a blocking command on a connection of its own, at most once, and waits while the server answers reads.</summary>
    public async Task<Outcome> BlockAsync(Request request, Call call, CancellationToken cancellation)
    {
        ServerConnection? connection;
        while (_idle.TryDequeue(out connection) && !connection.IsUsable)
            connection.Close();

        // The shared connection limits the rate of attempts at a server that is down, however many commands wait for it.
        if (connection is null && await WaitUntilOpenAsync(_shared.Get(), ConnectWait, cancellation).ConfigureAwait(false) is { } down)
            return down;
        connection ??= _open();
        if (await WaitUntilOpenAsync(connection, ConnectWait, cancellation).ConfigureAwait(false) is { } failure)
        {
            Retain(connection);
            return failure;
        }

        using var hold = connection.Hold();
        var reply = connection.SendAsync(request);
        var sentAt = Stopwatch.GetTimestamp();
        var outcome = await WaitAsync(reply, ServerConnection.ReplyTimeout, cancellation).ConfigureAwait(false);
        while (!reply.IsCompleted && !cancellation.IsCancellationRequested)
        {
            // The time that a command spends waiting for data does not count. Any other silence ends it like an ordinary command.
            var mayBeWaiting = (Stopwatch.GetElapsedTime(sentAt) - ServerConnection.ReplyTimeout).TotalSeconds < request.BlockSeconds;
            if (mayBeWaiting && await IsServingAsync(request, call, cancellation).ConfigureAwait(false))
                call.RestartTimeout();
            else if (request.IsRepeatable || call.IsOverdue)
                break;
            await WaitAsync(reply, ServerConnection.ReplyTimeout, cancellation).ConfigureAwait(false);
        }

        if (!reply.IsCompleted)
        {
            connection.Close(); // This is what ends the command at the server.
            return outcome;
        }

        Retain(connection);
        return await reply.ConfigureAwait(false);
    }

    private static async Task<Outcome?> WaitUntilOpenAsync(ServerConnection connection, TimeSpan limit, CancellationToken cancellation)
    {
        await ((Task)connection.Opening.WaitAsync(limit, cancellation)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return connection.Opening.IsCompleted && !cancellation.IsCancellationRequested
            ? await connection.Opening.ConfigureAwait(false)
            : new Outcome.NotExecuted("the server has not accepted a connection");
    }

    private static async Task<Outcome> WaitAsync(Task<Outcome> reply, TimeSpan limit, CancellationToken cancellation)
    {
        await ((Task)reply.WaitAsync(limit, cancellation)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return reply.IsCompleted ? await reply.ConfigureAwait(false) : new Outcome.Unknown("UNCERTAIN the server has not replied");
    }

    /// <summary>Returns false if a blocked command has no reply because its server is frozen or cut off from the others.</summary>
    private async Task<bool> IsServingAsync(Request blocked, Call call, CancellationToken cancellation)
    {
        var probe = blocked.Key is { } key ? new Request("EXISTS", [key]) : new Request("PING", []);

        // Half of the time is left for another probe, which a load balancer may send to another server.
        var replyWait = TimeSpan.FromTicks(Math.Max(ServerConnection.ReplyTimeout.Ticks, call.ReplyWait.Ticks / 2));

        // A handshake that is merely slow must not end the command.
        var outcome = await WaitUntilOpenAsync(_shared.Get(), call.ReplyWait, cancellation).ConfigureAwait(false)
            ?? await ExecuteAsync(probe, replyWait, cancellation).ConfigureAwait(false);
        return !outcome.IsFailureOfServer;
    }

    private ServerConnection ConnectionFor(Request request)
    {
        if (request.IsPaged)
            return _cursors.Find(request)?.Connection ?? _pages.Get();
        if (request.IsQuery)
            return _queries.Get();
        return request.IsTracked && _tracking.Get() is { IsOpen: true } tracking ? tracking : _shared.Get();
    }

    private void Retain(ServerConnection connection)
    {
        if (_idle.Count < IdleConnectionsMax)
            _idle.Enqueue(connection);
        else
            connection.Close();
    }
}
