using AkkaKv.Hosting;
using StackExchange.Redis;

namespace AkkaKv.Coordination;

/// <summary>
/// Sends commands to one server of a separate cluster, and moves on to the next server after any failure. Each server has a multiplexer of
/// its own: a shared one waits for servers that are down, and keeps using one that is connected but has lost its majority.
/// </summary>
internal sealed class RemoteServers : ICommandExecutor
{
    /// <summary>The wait for one server's reply. It exceeds a change of leader, and leaves time to try another server.</summary>
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(2);

    private readonly Task<ConnectionMultiplexer>[] _servers;
    private volatile int _preferred;

    public RemoteServers(string connectionString, Action<ConfigurationOptions>? configure)
    {
        var cluster = Parse(connectionString);
        _servers = [.. cluster.EndPoints.Select(endpoint =>
        {
            var options = cluster.Clone();
            options.EndPoints.Clear();
            options.EndPoints.Add(endpoint);
            configure?.Invoke(options);
            options.AbortOnConnectFail = false;
            options.BacklogPolicy = BacklogPolicy.FailFast;
            options.TieBreaker = options.ConfigurationChannel = "";
            return ConnectionMultiplexer.ConnectAsync(options);
        })];
    }

    /// <exception cref="ArgumentException">The connection string is malformed, or does not list the servers.</exception>
    public static ConfigurationOptions Parse(string connectionString) =>
        ConfigurationOptions.Parse(connectionString) is { EndPoints.Count: > 0, ServiceName: null } options
            ? options
            : throw new ArgumentException(
                "The lease needs the servers' client ports and no serviceName (example: kv1:6379,kv2:6379,kv3:6379).",
                nameof(connectionString));

    public async Task<CommandReply> ExecuteAsync(string command, IReadOnlyList<CommandArgument> arguments, CancellationToken cancellation)
    {
        // The first server in turn whose initial connection attempt has ended.
        var first = _preferred;
        var server = await Task.WhenAny([.. _servers[first..], .. _servers[..first]]).WaitAsync(cancellation).ConfigureAwait(false);
        var index = Array.IndexOf(_servers, server);
        RedisResult? result = null;
        try
        {
            var database = (await server.ConfigureAwait(false)).GetDatabase();
            var reply = database.ExecuteAsync(command, [.. arguments.Select(static argument => (object)(RedisValue)argument.Bytes)]);
            result = await reply.WaitAsync(ReplyTimeout, cancellation).ConfigureAwait(false);
            return ToReply(result);
        }
        catch (RedisServerException error)
        {
            throw KeyValueStoreException.FromError(error.Message);
        }
        catch (Exception failure) when (failure is RedisConnectionException or TimeoutException)
        {
            throw KeyValueStoreException.FromError($"UNCERTAIN {failure.Message}");
        }
        finally
        {
            _preferred = result is null ? (index + 1) % _servers.Length : index;
        }
    }

    /// <summary>Closes the connections once a task has completed.</summary>
    public async Task CloseAfterAsync(Task end)
    {
        await end.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(_servers.Select(static async server =>
            await (await server.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false))).ConfigureAwait(false);
    }

    /// <summary>The commands of a lock reply with nil, an integer or a string, all of which convert to bytes.</summary>
    private static CommandReply ToReply(RedisResult result) => result.IsNull ? CommandReply.Null : CommandReply.FromBytes((byte[])result!);
}
