using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;

namespace AkkaKv.Hosting;

/// <summary>A distributed lock that is held, and that renews itself until it is released or lost. It is thread-safe.</summary>
/// <remarks>
/// A process can be paused at any point, including right after it has checked <see cref="IsHeld"/>. A resource that must never have two
/// writers should therefore reject a <see cref="FencingToken"/> that is lower than one it has seen.
/// </remarks>
public sealed class KeyValueLock : IAsyncDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly LockCommands _commands;
    private readonly IStoreHost? _host;

    [SuppressMessage("Usage", "CA2213", Justification = "The token outlives the lock.")]
    private readonly CancellationTokenSource _lost = new();

    /// <summary>Ends the lock's validity. The token's own timer would end the process if a callback of the application threw.</summary>
    [SuppressMessage("Usage", "CA2213", Justification = "LoseAsync disposes it.")]
    private readonly Timer _expiry;

    /// <summary>When the last successful renewal was sent. The store cannot have started the lock's duration before that.</summary>
    private long _renewedAt;

    /// <param name="host">Receives the exceptions of the application's callbacks; null for <see cref="Trace"/>.</param>
    internal KeyValueLock(LockCommands commands, long token, long sentAt, IStoreHost? host)
    {
        (_commands, FencingToken, _renewedAt, _host) = (commands, token, sentAt, host);
        _expiry = new Timer(state => _ = LoseAsync());
        Extend(sentAt);
        using (ExecutionContext.IsFlowSuppressed() ? default(AsyncFlowControl?) : ExecutionContext.SuppressFlow())
            _ = Task.Run(RenewUntilLostAsync); // Renewals do not belong to the caller's trace.
    }

    /// <summary>The key that represents the lock.</summary>
    public string Key => _commands.Key;

    /// <summary>A number that is greater than that of every earlier holder. Tokens are not consecutive.</summary>
    public long FencingToken { get; }

    /// <summary>Cancelled when the lock is released or lost, before the store lets another holder acquire it.</summary>
    /// <remarks>An exception from a callback is logged.</remarks>
    public CancellationToken Lost => _lost.Token;

    /// <summary>True until the lock is released or lost. It reads the clock, so it is correct even when timers are late.</summary>
    public bool IsHeld
    {
        get
        {
            lock (_lock)
            {
                if (Stopwatch.GetElapsedTime(_renewedAt) >= Options.Validity)
                    _ = LoseAsync();
                return !_lost.IsCancellationRequested;
            }
        }
    }

    /// <summary>Why the last renewal failed; null if it succeeded.</summary>
    public Exception? RenewalFailure { get; private set; }

    private LockOptions Options => _commands.Options;

    /// <summary>Cancels <see cref="Lost"/> and frees the lock for the next holder. It can be called again after a failure.</summary>
    /// <exception cref="KeyValueStoreException">The store is unavailable. The lock is no longer renewed, and expires.</exception>
    public async Task ReleaseAsync(CancellationToken cancellation = default)
    {
        await LoseAsync().ConfigureAwait(false);
        await _commands.ReleaseAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Releases the lock. If the store is unavailable, the lock is left to expire and no exception is thrown.</summary>
    public async ValueTask DisposeAsync()
    {
        await LoseAsync().ConfigureAwait(false);
        await _commands.TryReleaseAsync().ConfigureAwait(false);
    }

    private static TimeSpan TimeLeft(TimeSpan period, long since) =>
        TimeSpan.FromTicks(Math.Max(0, (period - Stopwatch.GetElapsedTime(since)).Ticks));

    /// <summary>Cancels <see cref="Lost"/> before it returns. The task completes when the callbacks have run, and never fails.</summary>
    private async Task LoseAsync()
    {
        Task callbacks;
        lock (_lock)
        {
            callbacks = _lost.CancelAsync();
            _expiry.Dispose();
        }

        await callbacks.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (callbacks.Exception?.GetBaseException() is not { } failure)
            return;
        var message = $"A callback for the loss of the lock '{Key}' failed";
        if (_host is null)
            Trace.TraceError($"{message}: {failure}");
        else
            _host.LogError(failure, message);
    }

    /// <summary>Moves the loss of the lock to the end of a renewal's validity. A lock that was lost stays lost.</summary>
    private void Extend(long sentAt)
    {
        lock (_lock)
        {
            if (!IsHeld)
                return;
            _renewedAt = sentAt;
            _expiry.Change(TimeLeft(Options.Validity, sentAt), Timeout.InfiniteTimeSpan);
        }
    }

    private async Task RenewUntilLostAsync()
    {
        while (true)
        {
            var delay = RenewalFailure is null ? TimeLeft(Options.Interval, _renewedAt) : RetryDelay;
            await Task.Delay(delay, Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!IsHeld)
                return;
            await RenewAsync().ConfigureAwait(false);
        }
    }

    private async Task RenewAsync()
    {
        // An attempt that hangs must leave time for another one, which may reach a different server.
        using var attempt = CancellationTokenSource.CreateLinkedTokenSource(Lost);
        attempt.CancelAfter(Options.Duration / 4);
        var sentAt = Stopwatch.GetTimestamp();
        try
        {
            if (await _commands.RenewAsync(FencingToken, attempt.Token).ConfigureAwait(false))
            {
                RenewalFailure = null;
                Extend(sentAt);
            }
            else if (IsHeld)
            {
                RenewalFailure = new KeyValueStoreException($"ERR the key of the lock '{Key}' was deleted or overwritten");
                _ = LoseAsync();
            }
        }
        catch (OperationCanceledException timeout)
        {
            if (IsHeld)
                RenewalFailure = new TimeoutException($"The store did not confirm the renewal of the lock '{Key}' in time.", timeout);
        }
        catch (Exception failure)
        {
            RenewalFailure = failure;
        }
    }
}
