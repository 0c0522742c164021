using Akka.Actor;
using Akka.Coordination;
using Akka.Event;
using AkkaKv.Hosting;

namespace AkkaKv.Coordination;

/// <summary>
/// An Akka.Coordination lease that is a <see cref="KeyValueLock"/>. Acquisitions and releases take effect in the order of their calls.
/// </summary>
public sealed class AkkaKvLease : Lease
{
    private readonly Lock _lock = new();
    private readonly ICommandExecutor _store;
    private readonly SystemLeases _leases;
    private readonly ILoggingAdapter _log;
    private readonly string _key;
    private readonly LockOptions _lockOptions;
    private Task _lastOperation = Task.CompletedTask;

    /// <summary>The lock that was acquired last, which may have been lost; null once it has been released.</summary>
    private volatile KeyValueLock? _held;
    private CancellationTokenRegistration _lostCallback;

    /// <summary>Called by <see cref="LeaseProvider"/>.</summary>
    public AkkaKvLease(LeaseSettings settings, ExtendedActorSystem system)
        : base(settings)
    {
        var options = system.Settings.Setup.Get<LeaseSetup>() is { HasValue: true } setup ? setup.Value.Options : new();
        var connectionString = settings.LeaseConfig.GetString("connection-string", options.ConnectionString);
        _leases = SystemLeases.Get(system);
        _store = _leases.StoreFor(connectionString, options.ConfigureConnection);
        _log = Logging.GetLogger(system, typeof(AkkaKvLease));
        _key = settings.LeaseConfig.GetString("key-prefix", options.KeyPrefix) + settings.LeaseName;
        _lockOptions = new LockOptions
        {
            Duration = settings.TimeoutSettings.HeartbeatTimeout,
            RenewalInterval = settings.TimeoutSettings.HeartbeatInterval,
            Owner = settings.OwnerName,
        };
    }

    /// <summary>The <see cref="KeyValueLock.FencingToken"/> of the lease; null while it is not held.</summary>
    /// <remarks>A singleton or an entity uses <see cref="FencingTokenExtensions.GetFencingToken"/> instead.</remarks>
    public long? FencingToken => _held is { IsHeld: true } held ? held.FencingToken : null;

    /// <inheritdoc/>
    public override bool CheckLease() => _held is { IsHeld: true };

    /// <inheritdoc/>
    public override Task<bool> Acquire() => Enqueue("acquire", AcquireAsync);

    /// <inheritdoc/>
    public override Task<bool> Acquire(Action<Exception?> leaseLostCallback)
    {
        // Akka.NET's own leases take null for no callback.
        if (leaseLostCallback is null)
            return Acquire();
        lock (_lock)
        {
            // A separate step, because the callback must not run before the returned task has completed.
            var acquisition = Acquire();
            _lastOperation = NotifyOnLossAsync(acquisition, leaseLostCallback);
            return acquisition;
        }
    }

    /// <inheritdoc/>
    public override Task<bool> Release()
    {
        var release = Enqueue("release", ReleaseAsync);
        _leases.OnReleasing(release);
        return release;
    }

    private async Task<bool> AcquireAsync(CancellationToken timeout)
    {
        if (CheckLease())
            return true;

        // The store retains a lost lock for a little longer, and would report it as another owner's.
        if (_held is { } lost)
            await lost.ReleaseAsync(timeout).ConfigureAwait(false);
        _held = await _store.TryLockAsync(_key, _lockOptions, timeout).ConfigureAwait(false);
        if (_held is { } acquired)
            _leases.OnAcquired(Settings.LeaseName, acquired.FencingToken);
        return _held is not null;
    }

    private async Task<bool> ReleaseAsync(CancellationToken timeout)
    {
        _lostCallback.Unregister();
        if (_held is { } held)
            await held.ReleaseAsync(timeout).ConfigureAwait(false);
        _held = null;
        return true;
    }

    private async Task NotifyOnLossAsync(Task acquisition, Action<Exception?> callback)
    {
        await acquisition.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!acquisition.IsCompletedSuccessfully || _held is not { } held)
            return;
        _lostCallback.Unregister();
        _lostCallback = held.Lost.Register(() =>
        {
            try
            {
                callback(new LeaseException($"The lease '{Settings.LeaseName}' was lost.", held.RenewalFailure));
            }
            catch (Exception failure)
            {
                _log.Error(failure, "The callback for the loss of the lease '{0}' failed", Settings.LeaseName);
            }
        });
    }

    private Task<bool> Enqueue(string verb, Func<CancellationToken, Task<bool>> operation)
    {
        lock (_lock)
        {
            var result = RunAfterAsync(_lastOperation, verb, operation);
            _lastOperation = result;
            return result;
        }
    }

    private async Task<bool> RunAfterAsync(Task previous, string verb, Func<CancellationToken, Task<bool>> operation)
    {
        var limit = Settings.TimeoutSettings.OperationTimeout;
        using var timeout = new CancellationTokenSource(limit);
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        try
        {
            return await operation(timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException failure)
        {
            var cause = failure.InnerException?.Message ?? "the store did not reply";
            throw new LeaseTimeoutException($"Cannot {verb} the lease '{Settings.LeaseName}' within {limit}: {cause}", failure);
        }
        catch (Exception failure)
        {
            throw new LeaseException($"Cannot {verb} the lease '{Settings.LeaseName}': {failure.Message}", failure);
        }
    }
}
