using System.Net;
using StackExchange.Redis;

namespace AkkaKv.Coordination;

/// <summary>The servers of a separate cluster: those of the connection string, and those that redirections have named.</summary>
internal sealed class RemoteServers
{
    private readonly Lock _lock = new();
    private readonly OrderedDictionary<EndPoint, RemoteServer> _servers = [];
    private readonly ConfigurationOptions _cluster;
    private readonly Action<ConfigurationOptions>? _configure;

    public RemoteServers(string connectionString, Action<ConfigurationOptions>? configure)
    {
        (_cluster, _configure) = (Parse(connectionString), configure);
        foreach (var endpoint in _cluster.EndPoints)
            At(endpoint);
    }

    private RemoteServer[] All
    {
        get
        {
            lock (_lock)
                return [.. _servers.Values];
        }
    }

    /// <exception cref="ArgumentException">The connection string is malformed, or does not list the servers.</exception>
    public static ConfigurationOptions Parse(string connectionString) =>
        ConfigurationOptions.Parse(connectionString) is { EndPoints.Count: > 0, ServiceName: null } options
            ? options
            : throw new ArgumentException(
                "The lease needs the servers' client ports and no serviceName (example: kv1:6379,kv2:6379,kv3:6379).",
                nameof(connectionString));

    /// <summary>Returns the server at an address, and connects to it if it is new.</summary>
    public RemoteServer At(EndPoint endpoint)
    {
        lock (_lock)
        {
            if (_servers.TryGetValue(endpoint, out var server))
                return server;
            var options = _cluster.Clone();
            options.EndPoints.Clear();
            options.EndPoints.Add(endpoint);
            _configure?.Invoke(options);
            return _servers[endpoint] = new RemoteServer(options);
        }
    }

    /// <summary>Returns the next server in turn whose first connection attempt has ended. Silent servers come last.</summary>
    /// <param name="previous">The server that was tried last; null to begin with the first.</param>
    public async Task<RemoteServer> NextAsync(RemoteServer? previous, CancellationToken cancellation)
    {
        var all = All;
        await Task.WhenAny(all.Select(static server => server.Connection)).WaitAsync(cancellation).ConfigureAwait(false);
        var first = Array.IndexOf(all, previous) + 1;
        return all[first..].Concat(all[..first]).Where(static server => server.Connection.IsCompleted)
            .MinBy(static server => server.IsSilent)!;
    }

    /// <summary>Closes the connections once a task has completed.</summary>
    public async Task CloseAfterAsync(Task end)
    {
        await end.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(All.Select(static async server =>
            await (await server.Connection.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false))).ConfigureAwait(false);
    }
}
