using AkkaKv.Gateway.Health;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaKv.Hosting;

/// <summary>Reports to the application's health checks whether this server serves reads and writes.</summary>
internal sealed class StoreHealthCheck(KeyValueStore store) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(store.View.Status switch
        {
            _ when store.Failure is { } failure => HealthCheckResult.Unhealthy("This server has stopped after a fatal error.", failure),
            _ when Liveness.ReasonToRestart(Liveness.LongestStall(store.View, store.Gateway)) is { } reason =>
                HealthCheckResult.Unhealthy($"This server should be restarted: {reason}."),
            { OperatorReason: { } needed } => HealthCheckResult.Unhealthy($"Not ready: {needed}."),
            { Ready: false } => HealthCheckResult.Unhealthy("This server has no leader, is catching up or is stopping."),
            { RefusesGrowth: true } => HealthCheckResult.Degraded("Disks are full: only reads and deletions are served."),
            { IsOutOfMemory: true } => HealthCheckResult.Degraded("max-memory is reached: only reads and deletions are served."),
            _ => HealthCheckResult.Healthy("Reads and writes are served."),
        });
}
