using AkkaKv.Hosting;
using AkkaKv.Resp;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaKv.Client;

/// <summary>Reads a key of each shard, which succeeds exactly when the client can use it, however many of its servers are down.</summary>
internal sealed class ClientHealthCheck(KeyValueClient client) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        int[] slots = [0];
        try
        {
            var nodes = await client.ExecuteAsync("CLUSTER", ["NODES"], cancellationToken).ConfigureAwait(false);
            slots = [.. Topology.Parse(nodes.ToString()).Shards.SelectMany(static shard => shard.Slots.Take(1)).DefaultIfEmpty()];
        }
        catch (KeyValueStoreException failure) when (failure.IsTransient)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, failure.Message);
        }
        catch (KeyValueStoreException)
        {
            // The store is not in cluster mode, or the user may not ask. The read reports any other cause.
        }

        var reads = await Task.WhenAll(slots.Select(slot => FindProblemAsync(slot, cancellationToken))).ConfigureAwait(false);
        var problems = reads.OfType<string>().ToList();
        return problems.Count == 0 ? HealthCheckResult.Healthy()
            : problems.Count == slots.Length ? new HealthCheckResult(context.Registration.FailureStatus, problems[0])
            : HealthCheckResult.Degraded($"{problems.Count} of {slots.Length} shards are unavailable: {problems[0]}");
    }

    private async Task<string?> FindProblemAsync(int slot, CancellationToken cancellation)
    {
        try
        {
            await client.GetAsync($"akkakv:health:{{{HashSlot.TagFor(slot)}}}", cancellation).ConfigureAwait(false);
            return null;
        }
        catch (KeyValueStoreException failure)
        {
            return failure.Message;
        }
    }
}
