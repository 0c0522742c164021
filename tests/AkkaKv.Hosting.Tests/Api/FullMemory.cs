namespace AkkaKv.Hosting.Tests.Api;

/// <summary>Makes a server reject commands that need memory, until it is disposed.</summary>
internal sealed class FullMemory(IKeyValueStore store) : IAsyncDisposable
{
    public static async Task<FullMemory> BeginAsync(IKeyValueStore store)
    {
        await SetLimitAsync(store, bytes: 1);
        return new FullMemory(store);
    }

    public async ValueTask DisposeAsync() => await SetLimitAsync(store, bytes: 0);

    private static async Task SetLimitAsync(IKeyValueStore store, int bytes)
    {
        await store.ExecuteAsync("CONFIG", ["SET", "maxmemory", bytes]);
        await Wait.UntilAsync(() => ((KeyValueStore)store).View.Status.IsOutOfMemory == (bytes > 0));
    }
}
