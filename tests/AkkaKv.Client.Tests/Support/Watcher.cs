using System.Text;
using AkkaKv.Hosting;

namespace AkkaKv.Client.Tests;

/// <summary>Consumes a watch in the background.</summary>
internal sealed class Watcher : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private volatile Tuple<string?>? _latest;

    public Watcher(IKeyValueStore store, string key) => Ended = RunAsync(store, key);

    public Task Ended { get; }

    public async Task WaitForAsync(string? value)
    {
        await Wait.UntilAsync(() => Ended.IsCompleted || (_latest is { } latest && latest.Item1 == value), $"the watch yields '{value}'");
        if (Ended.IsCompleted)
            await Ended;
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Ended);
        _end.Dispose();
    }

    private async Task RunAsync(IKeyValueStore store, string key)
    {
        await foreach (var value in store.WatchAsync(key, _end.Token))
            _latest = new(value is null ? null : Encoding.UTF8.GetString(value));
    }
}
