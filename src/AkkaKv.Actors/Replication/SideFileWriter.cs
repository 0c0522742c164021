using Akka.Event;
using AkkaKv.Storage;

namespace AkkaKv.Actors;

/// <summary>
/// Keeps a small file beside the log up to date, without blocking the replication thread. No acknowledgement depends on such a file, so a
/// failure such as a full disk is not fatal: the write is retried.
/// </summary>
/// <param name="content">What the file holds, for the log.</param>
/// <param name="write">Replaces the file.</param>
internal sealed class SideFileWriter<T>(string content, Action<T> write) : IAsyncDisposable
{
    private readonly TimeSpan _retryInterval = TimeSpan.FromSeconds(5);
    private readonly SemaphoreSlim _lock = new(1);
    private long _requested;
    private long _written;
    private volatile bool _isClosed;

    /// <summary>Completes after the first attempt to store the newest value, and never fails.</summary>
    public Task Attempted { get; private set; } = Task.CompletedTask;

    /// <summary>Starts to store a value, which supersedes all earlier ones. Called on one thread.</summary>
    public void Write(T value, ILoggingAdapter log)
    {
        var number = ++_requested;
        Attempted = Task.Run(async () =>
        {
            if (await TryWriteAsync(value, number).ConfigureAwait(false) is not { } problem) return;
            log.Warning("Could not store {0}, and will retry: {1}", content, problem);
            _ = RetryAsync(value, number);
        });
    }

    /// <summary>Waits for the writes that have been started. No other follows, so the directory may then be unlocked.</summary>
    public async ValueTask DisposeAsync()
    {
        await Attempted.ConfigureAwait(false);
        await _lock.WaitAsync().ConfigureAwait(false);
        _isClosed = true;
        _lock.Release();
    }

    private async Task RetryAsync(T value, long number)
    {
        do await Task.Delay(_retryInterval).ConfigureAwait(false);
        while (await TryWriteAsync(value, number).ConfigureAwait(false) is not null);
    }

    /// <returns>The problem; null if there is nothing more to do.</returns>
    private async Task<string?> TryWriteAsync(T value, long number)
    {
        await _lock.WaitAsync().ConfigureAwait(false);
        try
        {
            if (_isClosed || number <= _written) return null;
            write(value);
            _written = number;
            return null;
        }
        catch (StorageFailureException failure)
        {
            return failure.Message;
        }
        finally
        {
            _lock.Release();
        }
    }
}
