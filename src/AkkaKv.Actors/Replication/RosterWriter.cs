using Akka.Event;
using AkkaKv.Core.Replication;
using AkkaKv.Storage;

namespace AkkaKv.Actors;

/// <summary>
/// Keeps the <see cref="RosterFile"/> up to date, without blocking the replication thread. The file is only a hint, so a failure such as a
/// full disk is not fatal: the write is retried.
/// </summary>
internal sealed class RosterWriter(IFileSystem files) : IAsyncDisposable
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim _lock = new(1);
    private long _writtenVersion;
    private volatile bool _isClosed;

    /// <summary>Starts to store a roster. The task completes after the first attempt, and never fails.</summary>
    public Task WriteAsync(Roster roster, ILoggingAdapter log) => Task.Run(async () =>
    {
        if (await TryWriteAsync(roster).ConfigureAwait(false) is not { } problem) return;
        log.Warning("Could not store the list of servers, and will retry: {0}", problem);
        _ = RetryAsync(roster);
    });

    /// <summary>Waits for the write in progress. No other follows, so the directory may then be unlocked.</summary>
    public async ValueTask DisposeAsync()
    {
        await _lock.WaitAsync().ConfigureAwait(false);
        _isClosed = true;
        _lock.Release();
    }

    private async Task RetryAsync(Roster roster)
    {
        do await Task.Delay(RetryInterval).ConfigureAwait(false);
        while (await TryWriteAsync(roster).ConfigureAwait(false) is not null);
    }

    /// <returns>The problem; null if there is nothing more to do.</returns>
    private async Task<string?> TryWriteAsync(Roster roster)
    {
        await _lock.WaitAsync().ConfigureAwait(false);
        try
        {
            if (_isClosed || roster.Version <= _writtenVersion) return null;
            RosterFile.Write(files, roster);
            _writtenVersion = roster.Version;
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
