using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Simulation.Checks;

namespace AkkaKv.Simulation.World;

/// <summary>
/// A client that keeps changing the cluster's memory limit and eviction policy at random servers (rule R23). The policies are volatile,
/// because the checkers do not expect other keys to disappear.
/// </summary>
internal sealed class SimulatedOperator(SimulatedCluster cluster, Prng random) : IClientReplySink
{
    public int Committed { get; private set; }

    /// <summary>How often a server had writes that waited for eviction.</summary>
    public int WaitsSeen { get; private set; }

    public static Plan AdjustPlan(Plan plan) => plan with
    {
        IsCurrentLevel = true,
        Upgrades = false,
        EvictionPolicy = default,
        EvictionLagBytes = 0,
        EntriesPerSnapshot = Math.Min(plan.EntriesPerSnapshot, 15),
    };

    public void Begin()
    {
        if (cluster.Plan.ChangesSettings) Schedule();
    }

    public void OnReply(ClientReply reply)
    {
        if (reply.Status == ReplyStatus.OutOfMemory || reply.Results.Span.StartsWith("-OOM"u8))
            throw new SafetyViolationException("R23: the memory limit prevented its own change");
        if (reply.Results.Span.StartsWith("+OK"u8)) Committed++;
    }

    private void Schedule() => cluster.Timeline.After(Timeline.Milliseconds(50 + random.Next(300)), Send);

    private void Send()
    {
        if (cluster.ClientsStop) return;
        Schedule();
        var server = cluster.Servers[random.Next(cluster.Servers.Length)];
        if (!server.IsUp || server.IsPaused || server.Replica!.State.Level < FeatureLevel.V3) return;
        WaitsSeen += cluster.Servers.Count(static one => one.Replica?.Status.WaitsForEviction == true);
        var policy = (EvictionPolicy)((int)EvictionPolicy.VolatileLru + random.Next(4));
        var command = new OperationWriter();

        // Each threshold is rarely overwritten, so a replica that loses one stays different.
        var threshold = ClusterSetting.Own[2 + random.Next(ClusterSetting.Own.Length - 2)].Name;

        // With a limit just above the current size, the keys that follow must be evicted, so writes wait for that.
        var limit = random.Chance(0.3) ? "1" : random.Chance(0.5) ? $"{server.Replica.State.DataBytes + 1_000}" : "1gb";
        command.Add(["CONFIG", "SET", "maxmemory", limit, "maxmemory-policy", policy.Name(), threshold, "7"]);
        var (replica, request) = (server.Replica, new ClientRequest(command.Take(), 1, this));
        server.PostToReplica(() => replica.Submit(request));
        cluster.Timeline.After(Timeline.Milliseconds(30), () => WritePages(server));
    }

    private void WritePages(SimulatedServer server)
    {
        for (var i = 0; i < 3 && server.IsUp && !server.IsPaused; i++)
        {
            var command = new OperationWriter();
            command.Add("SET", $"page:{random.Next(20)}", new string('x', 2_000), "EX", "1");
            var (replica, request) = (server.Replica!, new ClientRequest(command.Take(), 1, new IgnoredReply()));
            server.PostToReplica(() => replica.Submit(request));
        }
    }

    private sealed class IgnoredReply : IClientReplySink
    {
        public void OnReply(ClientReply reply)
        {
        }
    }
}
