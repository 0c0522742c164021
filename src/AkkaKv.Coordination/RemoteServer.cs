using AkkaKv.Hosting;
using StackExchange.Redis;

namespace AkkaKv.Coordination;

/// <summary>
/// The connection to one server of a separate cluster. Each server has a multiplexer of its own: a shared one waits for servers that are
/// down, keeps using one that is connected but has lost its majority, and in cluster mode sends everything to the primary.
/// </summary>
internal sealed class RemoteServer
{
    /// <summary>The wait for the server's reply. It exceeds a change of leader, and leaves time to try another server.</summary>
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The last connection attempt or command for which a caller has stopped waiting.</summary>
    private volatile Task _overdue = Task.CompletedTask;

    /// <param name="options">Options with one endpoint.</param>
    public RemoteServer(ConfigurationOptions options)
    {
        options.AbortOnConnectFail = false;
        options.BacklogPolicy = BacklogPolicy.FailFast;
        options.TieBreaker = options.ConfigurationChannel = "";
        options.IncludeDetailInExceptions = true; // Otherwise a redirection lacks its address.
        options.CommandMap = CommandMap.Create(["CLUSTER"], available: false); // Otherwise it connects to the other servers too.
        Connection = ConnectionMultiplexer.ConnectAsync(options);
    }

    /// <summary>Completes when the first connection attempt has ended, with or without success.</summary>
    public Task<ConnectionMultiplexer> Connection { get; }

    /// <summary>True while the server owes a reply, as a frozen one does.</summary>
    public bool IsSilent => !_overdue.IsCompleted;

    /// <exception cref="KeyValueStoreException">The server has not replied.</exception>
    /// <exception cref="RedisServerException">The reply is an error or a redirection.</exception>
    public async Task<CommandReply> ExecuteAsync(string command, IReadOnlyList<CommandArgument> arguments, CancellationToken cancellation)
    {
        try
        {
            var connection = await WaitAsync(Connection, cancellation).ConfigureAwait(false);
            var server = connection.GetServer(connection.GetEndPoints(configuredOnly: true)[0]);
            object[] values = [.. arguments.Select(static argument => (object)(RedisValue)argument.Bytes)];
            var reply = server.ExecuteAsync(database: null, command, values, CommandFlags.NoRedirect);
            var result = await WaitAsync(reply, cancellation).ConfigureAwait(false);

            // The commands of a lock reply with nil, an integer or a string, all of which convert to bytes.
            return result.IsNull ? CommandReply.Null : CommandReply.FromBytes((byte[])result!);
        }
        catch (Exception failure) when (failure is RedisConnectionException or TimeoutException)
        {
            throw KeyValueStoreException.FromError($"UNCERTAIN {failure.Message}");
        }
    }

    private async Task<T> WaitAsync<T>(Task<T> task, CancellationToken cancellation)
    {
        try
        {
            return await task.WaitAsync(ReplyTimeout, cancellation).ConfigureAwait(false);
        }
        finally
        {
            if (!task.IsCompleted)
                _overdue = task;
        }
    }
}
