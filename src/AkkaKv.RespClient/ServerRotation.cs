using System.Diagnostics;
using System.Net.Sockets;
using AkkaKv.Resp;

namespace AkkaKv.RespClient;

/// <summary>Why a server could not be used.</summary>
internal sealed record ServerFailure(ServerAddress Server, string Reason)
{
    /// <summary>True if nothing accepts connections at the address, or another store does. Otherwise the server may be running.</summary>
    public bool IsAbsent { get; init; }

    public override string ToString() => $"{Server} ({Reason})";
}

/// <summary>
/// A list of servers that are tried in turn, and a connection to the current one. A server that cannot be used causes a
/// <see cref="ServerLostException"/>. A caller's attempt can throw that exception too, to move on to the next server. Not thread-safe.
/// </summary>
internal sealed class ServerRotation(IEnumerable<ServerAddress> servers) : IDisposable
{
    /// <summary>The reason for a server that has not answered in time.</summary>
    public const string TimedOut = "connection timed out";

    /// <summary>How long a server gets to accept a connection before the next one is tried.</summary>
    public static readonly TimeSpan ShortConnectTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A server that does not reply to HELLO within this time is considered hung.</summary>
    private static readonly TimeSpan HelloTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);

    private readonly List<ServerAddress> _servers = [.. servers];
    private int _current;

    public ServerAddress Current => _servers[_current];

    /// <summary>All servers, beginning with <see cref="Current"/>.</summary>
    public IReadOnlyList<ServerAddress> All => [.. _servers[_current..], .. _servers[.._current]];

    /// <summary>The connection to <see cref="Current"/>, which may have ended since; null if there is none.</summary>
    public RespConnection? Connection { get; private set; }

    /// <summary>The state that each new connection begins with.</summary>
    public Session Session { get; init; } = new();

    /// <summary>A server that sends no reply for this long counts as lost.</summary>
    public TimeSpan ReplyTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The server that gets its whole <see cref="ServerAddress.ConnectTimeout"/>, because it may only be busy.</summary>
    public ServerAddress? Busy { get; set; }

    /// <summary>Adds the servers that are not in the list yet.</summary>
    public void Add(IEnumerable<ServerAddress> others) => _servers.AddRange([.. others.Except(_servers)]);

    /// <summary>Sends a command to the current server, and connects to it first if necessary.</summary>
    /// <param name="isRead">True if it does not matter whether the command was executed when its reply is lost.</param>
    public RespValue Execute(IReadOnlyList<ReadOnlyMemory<byte>> command, bool isRead = false)
    {
        Connect();
        return ExecuteConnected(command, isRead);
    }

    /// <summary>Sends a command on <see cref="Connection"/>, which is closed if it fails.</summary>
    public RespValue ExecuteConnected(IReadOnlyList<ReadOnlyMemory<byte>> command, bool isRead = false)
    {
        try
        {
            return Connection!.Execute(command);
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException)
        {
            Disconnect();
            var outcome = isRead ? "" : ": the command may or may not have been executed";
            throw new ServerLostException($"Lost the connection to {Current} before the reply arrived{outcome}.", failure);
        }
    }

    /// <summary>Repeats an idempotent command until it gets a definite reply, which may be an error.</summary>
    /// <exception cref="IOException">No definite reply arrived in time. The command may or may not have been executed.</exception>
    public RespValue ExecuteIdempotent(TimeSpan timeout, IReadOnlyList<ReadOnlyMemory<byte>> command)
    {
        try
        {
            return Repeat(timeout, () =>
            {
                ConnectToAny();
                var reply = ExecuteConnected(command);
                return reply.IsWorthRepeating() && !reply.IsAcceptedChange() ? throw new ServerLostException(reply.Text) : reply;
            });
        }
        catch (ServerLostException lost)
        {
            throw new IOException(lost.Message, lost);
        }
    }

    /// <summary>Runs an attempt at one server after the other until it succeeds. After the timeout, its failure is passed on.</summary>
    public T Repeat<T>(TimeSpan timeout, Func<T> attempt)
    {
        var started = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                return attempt();
            }
            catch (ServerLostException) when (Stopwatch.GetElapsedTime(started) < timeout)
            {
                MoveNext();
                Thread.Sleep(Backoff);
            }
        }
    }

    /// <summary>Runs an attempt once at each server, beginning with the current one, and stays at the first where it succeeds.</summary>
    /// <param name="failures">The servers at which the attempt has thrown.</param>
    public bool TryEach(Func<bool> attempt, out List<ServerFailure> failures)
    {
        failures = [];
        for (var tried = 0; tried < _servers.Count; tried++)
        {
            try
            {
                if (attempt())
                    return true;
            }
            catch (ServerLostException lost)
            {
                failures.Add(new ServerFailure(Current, lost.Reason ?? lost.Message) { IsAbsent = lost.IsAbsent });
            }

            MoveNext();
        }

        return false;
    }

    /// <summary>Connects to the first server that answers soon, or else to the first that answers at all.</summary>
    public void ConnectToAny()
    {
        // A single server has no alternative, so it gets all its time at once.
        Busy = _servers.Count == 1 ? Current : null;
        if (TryEach(ConnectAndAccept, out var failures))
            return;
        var slow = failures.Where(static failure => failure.Reason == TimedOut).Select(static failure => failure.Server);
        if (_servers.Count == 1 || !TryAwaitBusy(slow) || Open() is not null)
            throw Unreachable(failures);

        bool ConnectAndAccept()
        {
            Connect();
            return true;
        }
    }

    /// <summary>
    /// Connects to servers in parallel, so that dead ones do not add up, and waits for their <see cref="ServerAddress.ConnectTimeout"/>.
    /// The first that answers becomes <see cref="Current"/> and <see cref="Busy"/>.
    /// </summary>
    public bool TryAwaitBusy(IEnumerable<ServerAddress> candidates)
    {
        var probes = candidates.Where(static server => server.ConnectTimeout > ShortConnectTimeout)
            .Select(static server => Task.Factory.StartNew(
                () => Probe(server), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
        if (Task.WhenEach(probes).ToBlockingEnumerable().FirstOrDefault(static probe => probe.Result is not null)?.Result is not { } busy)
            return false;
        MoveTo(busy);
        Busy = busy;
        return true;

        static ServerAddress? Probe(ServerAddress server)
        {
            using var alone = new ServerRotation([server]) { Busy = server };
            return alone.Open() is null ? server : null;
        }
    }

    public void MoveNext()
    {
        Disconnect();
        _current = (_current + 1) % _servers.Count;
    }

    public void MoveTo(ServerAddress server)
    {
        while (Current != server)
            MoveNext();
    }

    public void Disconnect()
    {
        Connection?.Dispose();
        Connection = null;
    }

    public void Dispose() => Disconnect();

    private static ServerLostException Unreachable(List<ServerFailure> failures) =>
        new($"Could not connect to any server: {string.Join(", ", failures)}.")
        {
            Reason = failures[^1].Reason,
            IsAbsent = failures[^1].IsAbsent,
        };

    private void Connect()
    {
        if (Connection?.IsAlive() != true && Open() is { } failure)
            throw Unreachable([failure]);
    }

    /// <summary>Opens a new connection to the current server and logs in. Returns null if that succeeds.</summary>
    private ServerFailure? Open()
    {
        TimeSpan Limit(TimeSpan usual) => Current.ConnectTimeout is { } chosen && (Current == Busy || chosen < usual) ? chosen : usual;
        var isAbsent = true;
        try
        {
            Disconnect();
            Connection = RespConnection.Open(Current, Limit(ShortConnectTimeout), onAccepted: () => isAbsent = false);
            Connection.SetTimeout(Limit(HelloTimeout));
            Session.Begin(Connection, Current.Credentials);
            Connection.SetTimeout(ReplyTimeout);
            return null;
        }
        catch (Exception failure) when (failure is IOException or SocketException or InvalidDataException or OperationCanceledException)
        {
            Disconnect();
            var reason = failure switch
            {
                OperationCanceledException or { InnerException: SocketException { SocketErrorCode: SocketError.TimedOut } } => TimedOut,
                EndOfStreamException when Current.Tls is null => "the server closed the connection; it may require TLS (--tls)",
                _ => (failure.InnerException ?? failure).Message,
            };
            return new ServerFailure(Current, reason) { IsAbsent = isAbsent };
        }
    }
}
