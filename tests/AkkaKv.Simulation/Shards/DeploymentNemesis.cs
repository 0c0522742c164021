using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Shards;

/// <summary>Injects the faults that affect whole shards, and repairs them after a while.</summary>
internal sealed class DeploymentNemesis(SimulatedDeployment deployment, Prng random)
{
    private const int MillisecondsBetweenFaults = 1_500;

    private int SkewMax => (int)(deployment.Plan.Limits.ClockSkew.TotalMilliseconds * 4 / 3);

    /// <summary>Sets the clocks of the shards, which must not have started yet.</summary>
    public void Begin()
    {
        foreach (var store in deployment.Plan.Has(DeploymentFaults.ClockSkew) ? deployment.Stores : [])
        {
            var offset = random.Next(SkewMax);
            foreach (var server in store.Cluster.Servers) server.Clock.Shift(offset);
        }

        ScheduleNext();
    }

    /// <summary>Called when a step of a move is committed at one of its two shards.</summary>
    public void OnMoveStep(SimulatedShard source, SimulatedShard target)
    {
        if (!deployment.Injects(DeploymentFaults.Ambush) || !random.Chance(0.05)) return;
        deployment.Timeline.After(Timeline.Milliseconds(3 * random.NextDouble()), () =>
        {
            if (deployment.IsHealed || (random.Chance(0.5) ? source : target).Leader is not { } leader) return;
            if (random.Chance(0.6)) leader.Kill();
            else leader.PauseSoon(100 + random.Next(2_000));
        });
    }

    /// <summary>Ends all faults. Cluster time steps only forwards, so all wall clocks are set to the time of the fastest shard.</summary>
    public void Heal()
    {
        deployment.Links.RestoreLinks();
        var servers = deployment.Stores.SelectMany(static store => store.Cluster.Servers).ToList();
        var latest = deployment.Stores.Select(static store => store.Data?.Timestamp ?? 0)
            .Concat(servers.Where(SimulatedShard.Leads).Select(static server => server.Replica!.UnixMicroseconds / 1000)).Max();
        var offset = Math.Max(latest - SimulatedClock.TrueMilliseconds(deployment.Timeline), SkewMax);
        foreach (var server in servers)
        {
            server.Clock.SetRate(1_000_000);
            server.Clock.SetWall(offset);
        }

        foreach (var store in deployment.Stores)
        {
            store.Cluster.Checks.Timestamps.OnClocksSet(offset);
            PowerOn(store);
            store.Cluster.Heal();
        }
    }

    private void ScheduleNext() => After(random.Next(2 * MillisecondsBetweenFaults), () =>
    {
        ScheduleNext();
        var store = deployment.Stores[random.Next(deployment.Stores.Count)];
        var duration = 50 + random.Next(random.Chance(0.3) ? 4_000 : 600);
        if (random.Chance(0.5)) Partition(store, duration);
        else TakeDown(store, duration);
    });

    private void Partition(SimulatedShard store, int duration)
    {
        if (!deployment.Plan.Has(DeploymentFaults.Partition)) return;
        deployment.Trace.Log($"links of {store} are cut");
        var isTotal = random.Chance(0.5);
        foreach (var other in deployment.Stores.Except([store]))
        {
            deployment.Links.Cut(store, other, isTotal || random.Chance(0.5));
            deployment.Links.Cut(other, store, isTotal || random.Chance(0.5));
        }

        After(duration, deployment.Links.RestoreLinks);
    }

    private void TakeDown(SimulatedShard store, int duration)
    {
        if (!deployment.Plan.Has(DeploymentFaults.Outage)) return;
        store.Cluster.PowerOff();
        After(duration, () => PowerOn(store));
    }

    private void PowerOn(SimulatedShard store)
    {
        if (!deployment.IsRemoved(store)) store.Cluster.PowerOn();
    }

    private void After(int milliseconds, Action action) => deployment.Timeline.After(Timeline.Milliseconds(milliseconds), () =>
    {
        if (!deployment.IsHealed) action();
    });
}
