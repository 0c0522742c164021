using System.Collections.Immutable;
using System.Diagnostics;
using System.Text;
using AkkaKv.Cli;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Server.Commands.Transfer;

/// <summary>Sends idempotent commands, and repeats each on the next server until it gets a definite reply. Not thread-safe.</summary>
internal sealed class RetryingConnection(ImmutableArray<ServerAddress> servers) : IDisposable
{
    /// <summary>A frozen server must be abandoned well before a staging area times out.</summary>
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);

    private FailoverConnection? _connection;
    private int _first;

    /// <summary>Returns the reply, which may be an error that another attempt would not change.</summary>
    /// <param name="timeout">How long to keep trying.</param>
    /// <param name="command">Strings, numbers and byte buffers.</param>
    /// <exception cref="IOException">No definite reply arrived in time. The command may or may not have been executed.</exception>
    public RespValue Send(TimeSpan timeout, params ReadOnlySpan<object> command)
    {
        var arguments = new ReadOnlyMemory<byte>[command.Length];
        for (var i = 0; i < command.Length; i++)
            arguments[i] = command[i] as ReadOnlyMemory<byte>? ?? Encoding.Latin1.GetBytes(FormattableString.Invariant($"{command[i]}"));

        for (var started = Stopwatch.GetTimestamp(); ; Thread.Sleep(Backoff))
        {
            string failure;
            try
            {
                _connection ??= new FailoverConnection([.. servers[_first..], .. servers[.._first]])
                {
                    ReplyTimeout = ReplyTimeout,
                    IsPatient = true,
                };
                var reply = _connection.Execute(arguments);
                if (!IsTransient(reply) || IsAccepted(reply))
                    return reply;
                failure = reply.Text;
            }
            catch (ServerLostException lost)
            {
                failure = lost.Message;
            }

            if (Stopwatch.GetElapsedTime(started) >= timeout)
                throw new IOException(failure);
            Dispose();
            _first = (_first + 1) % servers.Length;
        }
    }

    public void Dispose()
    {
        _connection?.Dispose();
        _connection = null;
    }

    /// <summary>Returns true for the error of a change that reaches the remaining shards by itself. Release 0.2.0 sends ERR.</summary>
    public static bool IsAccepted(RespValue reply) => reply.IsError
        && (reply.Text.StartsWith(DefinitionCoordinator.AcceptedPrefix, StringComparison.Ordinal)
            || reply.Text.StartsWith("ERR the change is accepted", StringComparison.Ordinal));

    /// <summary>Returns true for an error that another attempt may not get.</summary>
    public static bool IsTransient(RespValue reply) =>
        reply.IsError && reply.Text.Split(' ')[0] is "LOADING" or "TRYAGAIN" or "NOREPLICAS" or "UNCERTAIN";
}
