using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using AkkaKv.Hosting;

namespace AkkaKv.Client;

/// <summary>
/// The store of a separate cluster or of a sharded deployment. The client is thread-safe, connects when it is first used, and changes to
/// another server when one fails. An application needs only one.
/// </summary>
/// <remarks>
/// A read, and a write that was certainly not executed, is retried until <see cref="KeyValueClientOptions.OperationTimeout"/> and then
/// fails as <see cref="KeyValueStoreException.IsTransient"/>. A write whose reply is lost is not sent again, and fails as
/// <see cref="KeyValueStoreException.IsUncertain"/>.
/// </remarks>
[SuppressMessage("Usage", "CA2213", Justification = "The token sources have no timers, and calls may use their tokens at any time.")]
public sealed class KeyValueClient : IKeyValueStore, IStoreHost, IDisposable, IAsyncDisposable
{
    private readonly CancellationTokenSource _closing = new();
    private readonly CancellationTokenSource _stopping;
    private readonly Action<Exception, string> _logError;
    private readonly TimeSpan _watchPollInterval;
    private readonly KeyChanges _changes = new();
    private readonly Dispatcher _dispatcher;
    private readonly ValueCommands _values;

    /// <param name="connectionString">See <see cref="KeyValueClientOptions.ConnectionString"/>.</param>
    /// <exception cref="ArgumentException">The connection string is invalid.</exception>
    public KeyValueClient(string connectionString)
        : this(new KeyValueClientOptions { ConnectionString = connectionString })
    {
    }

    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public KeyValueClient(KeyValueClientOptions options)
        : this(options, static (failure, message) => Trace.TraceError($"{message}: {failure}"), CancellationToken.None)
    {
    }

    /// <param name="logError">Receives the failures that no caller can.</param>
    /// <param name="applicationStopping">Ends watches, the waits for locks, and blocking commands.</param>
    internal KeyValueClient(KeyValueClientOptions options, Action<Exception, string> logError, CancellationToken applicationStopping)
    {
        options.Validate();
        _logError = logError;
        _watchPollInterval = options.WatchPollInterval;
        var routes = new SlotRoutes(options, _changes, _closing.Token);
        _stopping = CancellationTokenSource.CreateLinkedTokenSource(applicationStopping);
        _dispatcher = new Dispatcher(routes, options.OperationTimeout, _stopping.Token, _closing.Token);
        _values = new ValueCommands((command, arguments, token) => _dispatcher.ExecuteAsync(new Request(command, arguments), token));
    }

    CancellationToken IStoreHost.Stopping => _stopping.Token;

    /// <inheritdoc/>
    public Task<byte[]?> GetAsync(string key, CancellationToken cancellation = default) => _values.GetAsync(key, cancellation);

    /// <inheritdoc/>
    public Task PutAsync(string key, ReadOnlyMemory<byte> value, TimeSpan? expiresAfter = null, CancellationToken cancellation = default) =>
        _values.PutAsync(key, value, expiresAfter, cancellation);

    /// <inheritdoc/>
    public Task<bool> DeleteAsync(string key, CancellationToken cancellation = default) => _values.DeleteAsync(key, cancellation);

    /// <inheritdoc/>
    public Task<bool> CompareAndSetAsync(
        string key, byte[]? expected, byte[]? value, TimeSpan? expiresAfter = null, CancellationToken cancellation = default) =>
        _values.CompareAndSetAsync(key, expected, value, expiresAfter, cancellation);

    /// <inheritdoc/>
    public Task<bool> ExpireAsync(string key, TimeSpan after, CancellationToken cancellation = default) =>
        _values.ExpireAsync(key, after, cancellation);

    /// <inheritdoc/>
    public async IAsyncEnumerable<byte[]?> WatchAsync(string key, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var request = new Request("GET", [CommandArgument.Utf8.GetBytes(key)]) { IsTracked = true };
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _stopping.Token);
        var change = Task.CompletedTask;
        try
        {
            await foreach (var value in ValueWatch.RunAsync(ReadAsync, WaitAsync, wait.Token).ConfigureAwait(false))
                yield return value;
        }
        finally
        {
            _changes.Signal(key); // Removes the key's entry. Its other watches add a new one.
        }

        async Task<byte[]?> ReadAsync(CancellationToken token)
        {
            change = _changes.NextAsync(key);
            return (await _dispatcher.ExecuteAsync(request, token).ConfigureAwait(false)).AsBytes();
        }

        async Task WaitAsync(CancellationToken token) =>
            await change.WaitAsync(_watchPollInterval, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <inheritdoc/>
    /// <remarks>
    /// A command without a key runs at a server of the connection string, and covers only that server's shard. Commands that change the
    /// state of a connection are refused, as <see cref="ICommandExecutor.ExecuteAsync"/> describes.
    /// </remarks>
    public async Task<CommandReply> ExecuteAsync(
        string command, IReadOnlyList<CommandArgument> arguments, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(command);
        ReadOnlyMemory<byte>[] bytes = [.. arguments.Select(static argument => argument.Bytes)];
        StatefulCommands.Refuse(command, bytes);
        if (command == "SCAN" && arguments is [{ IsInAnyShard: true }, ..])
            return await DeploymentScan.ReadPageAsync(_dispatcher, bytes, cancellation).ConfigureAwait(false);
        var request = new Request(command, bytes, isRepeatable: arguments is [{ IsRepeatable: true }, ..]);
        return await _dispatcher.ExecuteAsync(request, cancellation).ConfigureAwait(false);
    }

    /// <summary>Closes the connections. Running calls fail, watches end, and locks that are still held expire.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        _closing.Cancel();
    }

    /// <inheritdoc cref="Dispose"/>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _closing.CancelAsync().ConfigureAwait(false);
    }

    void IStoreHost.LogError(Exception failure, string message) => _logError(failure, message);
}
