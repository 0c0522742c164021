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
            { Ready: false } status =>
                HealthCheckResult.Unhealthy($"Not ready: {Readiness.Explain(status, Liveness.LongestStall(store.View, store.Gateway))}."),
            var status when ClusterCondition.SeenBy(status, store.Gateway.Gateway) is { Serves: false } condition =>
                HealthCheckResult.Degraded($"{condition}"),
            _ => HealthCheckResult.Healthy("Reads and writes are served."),
        });
}
