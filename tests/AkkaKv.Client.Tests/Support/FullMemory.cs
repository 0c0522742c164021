using AkkaKv.Hosting;

namespace AkkaKv.Client.Tests;

/// <summary>Makes servers reject commands that need memory, until it is disposed.</summary>
internal sealed class FullMemory(KeyValueStore[] servers) : IAsyncDisposable
{
    public static async Task<FullMemory> BeginAsync(KeyValueStore[] servers)
    {
        await SetLimitAsync(servers, bytes: 1);
        return new FullMemory(servers);
    }

    public async ValueTask DisposeAsync() => await SetLimitAsync(servers, bytes: 0);

    /// <summary>An empty store is never full.</summary>
    private static Task SetLimitAsync(KeyValueStore[] servers, int bytes) => Task.WhenAll(servers.Select(async server =>
    {
        await server.ExecuteAsync("CONFIG", ["SET", "maxmemory", bytes]);
        await Wait.UntilAsync(() => server.View.Status.IsOutOfMemory == (bytes > 0) || server.View.State.Count == 0);
    }));
}
