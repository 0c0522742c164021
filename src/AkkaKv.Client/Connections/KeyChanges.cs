using System.Collections.Concurrent;
using StackExchange.Redis;

namespace AkkaKv.Client;

/// <summary>
/// Tells watches when their key may have changed. It uses the invalidations of client-side caching, which need no setting of the server:
/// after a read on a connection with CLIENT TRACKING, the server reports the key's next change.
/// </summary>
internal sealed class KeyChanges
{
    private static readonly RedisChannel Invalidations = RedisChannel.Literal("__redis__:invalidate");

    private readonly ConcurrentDictionary<string, TaskCompletionSource> _next = new();

    /// <summary>Completes at the next signal for a key. Call it before the key is read.</summary>
    public Task NextAsync(string key) => _next.GetOrAdd(key, static _ => new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    public void Signal(string key)
    {
        if (_next.TryRemove(key, out var next))
            next.SetResult();
    }

    /// <summary>Begins to open a connection whose reads are tracked.</summary>
    public ServerConnection OpenConnection(ConfigurationOptions server, CancellationToken closing)
    {
        var options = server.Clone();
        options.BacklogPolicy = BacklogPolicy.Default; // SUBSCRIBE must wait for its connection, which is opened on demand.
        var name = options.ClientName = $"akkakv-watch-{Guid.NewGuid():N}";
        var connection = new ServerConnection(options, closing, opened => StartTrackingAsync(opened, name));
        _ = SignalAtStartAndEndAsync(connection);
        return connection;
    }

    private void SignalAll()
    {
        foreach (var key in _next.Keys)
            Signal(key);
    }

    /// <summary>The keys that were read before the connection was open are not tracked, and none are once it is closed.</summary>
    private async Task SignalAtStartAndEndAsync(ServerConnection connection)
    {
        if (await connection.Opening.ConfigureAwait(false) is not null)
            return;
        SignalAll();
        await connection.Closed.ConfigureAwait(false);
        SignalAll();
    }

    /// <summary>StackExchange.Redis subscribes on a second connection, whose id only CLIENT LIST reveals.</summary>
    private async Task StartTrackingAsync(IServer server, string name)
    {
        await server.Multiplexer.GetSubscriber().SubscribeAsync(Invalidations, (_, key) =>
        {
            if (key.IsNull)
                SignalAll();
            else
                Signal(key.ToString());
        }).ConfigureAwait(false);
        var clients = ClientInfoOf(await server.ExecuteAsync("CLIENT", "LIST", "TYPE", "pubsub").ConfigureAwait(false));
        var subscriber = clients.FirstOrDefault(fields => fields.Contains($"name={name}"))
            ?? throw new IOException("A load balancer has sent the subscription to another server.");
        await server.ExecuteAsync("CLIENT", "TRACKING", "ON", "REDIRECT", subscriber[0]["id=".Length..]).ConfigureAwait(false);

        static IEnumerable<string[]> ClientInfoOf(RedisResult list) => list.ToString().Split('\n').Select(static line => line.Split(' '));
    }
}
