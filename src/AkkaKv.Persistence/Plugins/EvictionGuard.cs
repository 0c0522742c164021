using Akka.Persistence;
using AkkaKv.Hosting;

namespace AkkaKv.Persistence;

/// <summary>Keeps a plugin from writing to a store that evicts keys without an expiry, and would thus lose events and snapshots.</summary>
internal sealed class EvictionGuard(ICommandExecutor store)
{
    private const string PolicyField = "maxmemory_policy:";

    private volatile bool _hasPassed;

    /// <summary>Checks the policy, unless the last check has passed.</summary>
    /// <exception cref="InvalidOperationException">The store may evict any key.</exception>
    public Task RequireSafePolicyAsync(CancellationToken cancellation) => _hasPassed ? Task.CompletedTask : CheckAsync(cancellation);

    /// <summary>Checks the policy again, and that a read of the plugin succeeds.</summary>
    public async Task<PersistenceHealthCheckResult> CheckHealthAsync(Func<CancellationToken, Task> read, CancellationToken cancellation)
    {
        try
        {
            await read(cancellation).ConfigureAwait(false);
            await CheckAsync(cancellation).ConfigureAwait(false);
            return new(PersistenceHealthStatus.Healthy);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            return new(PersistenceHealthStatus.Unhealthy, failure.Message, failure);
        }
    }

    private async Task CheckAsync(CancellationToken cancellation)
    {
        var info = await store.ExecuteAsync("INFO", ["memory"], cancellation).ConfigureAwait(false);
        var evicting = info.ToString().Split("\r\n")
            .FirstOrDefault(static line => line.StartsWith(PolicyField + "allkeys", StringComparison.Ordinal));
        _hasPassed = evicting is null;
        if (evicting is not null)
        {
            throw new InvalidOperationException(
                $"The store's max-memory-policy is {evicting[PolicyField.Length..]}, which would evict events and snapshots. "
                + "Use noeviction or a volatile policy.");
        }
    }
}
