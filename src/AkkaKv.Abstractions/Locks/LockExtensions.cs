using System.Diagnostics;

namespace AkkaKv.Hosting;

/// <summary>Acquires distributed locks. A lock is neither reentrant nor fair.</summary>
public static class LockExtensions
{
    /// <summary>How often an acquisition is sent while its outcome is unknown, or its reply is too late to be relied on.</summary>
    private const int AttemptsMax = 3;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Acquires a lock if it is free.</summary>
    /// <param name="key">The key that represents the lock. It must not be used for anything else.</param>
    /// <returns>The lock, which the caller must dispose; null if it has another holder.</returns>
    /// <exception cref="KeyValueStoreException">The store is unavailable. The caller does not hold the lock.</exception>
    public static async Task<KeyValueLock?> TryLockAsync(
        this ICommandExecutor store, string key, LockOptions? options = null, CancellationToken cancellation = default)
    {
        var commands = new LockCommands(store, key, (options ?? new()).Validate());
        cancellation.ThrowIfCancellationRequested();
        try
        {
            return await AcquireAsync(commands, store as IStoreHost, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is KeyValueStoreException or OperationCanceledException)
        {
            _ = commands.TryReleaseAsync(); // An attempt may have taken effect.
            throw;
        }
    }

    /// <summary>Waits until a lock is free, and acquires it. The wait continues while the store is unavailable.</summary>
    /// <param name="key">The key that represents the lock. It must not be used for anything else.</param>
    /// <param name="cancellation">Ends the wait. It has no effect on the returned lock.</param>
    /// <returns>The lock, which the caller must dispose.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled, or the application is stopping.</exception>
    public static async Task<KeyValueLock> LockAsync(
        this ICommandExecutor store, string key, LockOptions? options = null, CancellationToken cancellation = default)
    {
        var stopping = (store as IStoreHost)?.Stopping ?? default;
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellation, stopping);
        for (var isFirst = true; ; isFirst = false)
        {
            try
            {
                // Waiters poll with a read, which the server answers from its own memory.
                var isFree = isFirst || !await LockCommands.IsHeldAsync(store, key, cancellation).ConfigureAwait(false);
                if (isFree && await store.TryLockAsync(key, options, cancellation).ConfigureAwait(false) is { } held)
                    return held;
            }
            catch (KeyValueStoreException failure) when (failure.IsTransient || failure.IsUncertain)
            {
                // The store may be available again at the next poll.
            }
            catch (ObjectDisposedException) when (stopping.IsCancellationRequested)
            {
                // A client was disposed during the attempt, which cancels the wait.
            }

            await Task.Delay(PollInterval, wait.Token).ConfigureAwait(false);
        }
    }

    private static async Task<KeyValueLock?> AcquireAsync(LockCommands commands, IStoreHost? host, CancellationToken cancellation)
    {
        for (var attempt = 1; attempt <= AttemptsMax; attempt++)
        {
            var sentAt = Stopwatch.GetTimestamp();
            try
            {
                if (await commands.AcquireAsync(cancellation).ConfigureAwait(false) is not { } token)
                    return null;
                if (Stopwatch.GetElapsedTime(sentAt) < commands.Options.Duration / 2)
                    return new KeyValueLock(commands, token, sentAt, host);
            }
            catch (KeyValueStoreException failure) when (failure.IsUncertain && attempt < AttemptsMax)
            {
                // The next attempt finds out whether this one has taken effect.
            }
        }

        throw KeyValueStoreException.FromError(
            $"TRYAGAIN the store took more than half of the lock's duration of {commands.Options.Duration} to reply; it was not acquired");
    }
}
