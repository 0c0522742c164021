using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaKv.Hosting;

/// <summary>Reports to the application's health checks whether this server serves reads and writes.</summary>
internal sealed class HealthOfStore(KeyValueStore store) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(store.View.Status switch
        {
            _ when store.Failure is { } failure => HealthCheckResult.Unhealthy("This server cannot go on.", failure),
            { Ready: false } => HealthCheckResult.Unhealthy("No leader was heard from, or this server is catching up or stopping."),
            { RefusesGrowth: true } => HealthCheckResult.Degraded("Disks are full: reads and deletions are served."),
            { IsOutOfMemory: true } => HealthCheckResult.Degraded("The data takes all its memory: reads and deletions are served."),
            _ => HealthCheckResult.Healthy("Reads and writes are served."),
        });
}
