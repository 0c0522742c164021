namespace AkkaKv.Simulation.World;

/// <summary>
/// Injects faults into a fixed minority of the servers and their links, and puts the singleton anywhere, nowhere or on several servers. The
/// other servers stay healthy and connected to each other, so they must stay available (R29).
/// </summary>
internal sealed class SickMinority(SimulatedCluster cluster, Prng random)
{
    private readonly SimulatedServer[] _sick =
        [.. cluster.Servers.OrderBy(_ => random.NextBits()).Take((cluster.Servers.Length - 1) / 2)];

    /// <summary>The true time at which a fault last began or ended.</summary>
    public long ChangedAt { get; private set; }

    public static Plan AdjustPlan(Plan plan) => plan with
    {
        Faults = Faults.None,
        Steps = plan.Servers * 6_000,
        ClientsPerServer = 1,
        ThinkMilliseconds = 200,
        SyncMilliseconds = Math.Min(plan.SyncMilliseconds, 3),
        EvictionPolicy = default,
        Upgrades = false,
    };

    public bool IsHealthy(SimulatedServer server) => !_sick.Contains(server);

    /// <summary>Bootstraps the cluster, which needs all servers, with the leader on a server that is going to be sick.</summary>
    public void Begin()
    {
        _sick[0].SetSingleton(true);
        cluster.RunUntil(() => cluster.Servers.All(static server => server.Replica!.Status.Ready), "all servers are ready");
        Act();
    }

    private void Act()
    {
        if (cluster.IsHealed) return;
        cluster.Timeline.After(Timeline.Milliseconds(random.Chance(0.5) ? random.Next(400) : 1_200 + random.Next(1_500)), Act);
        ChangedAt = cluster.Timeline.Now;
        var server = _sick[random.Next(_sick.Length)];
        switch (random.Next(10))
        {
            case 0: server.Kill(); break;
            case 1: server.StopCleanly(); break;
            case 2: server.Pause(); break;
            case 3: server.HangDisk(); break;
            case 4: server.DiskSlowness = 10 + random.Next(200); break;
            case 5 or 6: CutLinks(server); break;
            case 7: MoveSingleton(); break;
            default: Heal(); break;
        }
    }

    private void CutLinks(SimulatedServer server)
    {
        var (cutsInbound, cutsOutbound) = (random.Chance(0.6), random.Chance(0.6));
        foreach (var other in cluster.Servers.Where(_ => random.Chance(0.7)))
        {
            if (cutsInbound) cluster.Network.Cut(other.Id.Ordinal, server.Id.Ordinal);
            if (cutsOutbound) cluster.Network.Cut(server.Id.Ordinal, other.Id.Ordinal);
        }

        cluster.Trace.Log($"links of {server.Id} are cut");
        if (random.Chance(0.3)) PlaceSingleton(server);
    }

    private void MoveSingleton()
    {
        foreach (var server in cluster.Servers) server.SetSingleton(random.Chance(IsHealthy(server) ? 0.2 : 0.5));
    }

    /// <summary>Ends all faults, and usually lets a sick server have the singleton, so that the next fault can hit the leader.</summary>
    private void Heal()
    {
        cluster.Trace.Log("the sick servers recover");
        cluster.Network.RestoreLinks();
        foreach (var server in _sick)
        {
            server.Heal();
            server.Start();
        }

        if (random.Chance(0.8)) PlaceSingleton(_sick[0]);
    }

    private void PlaceSingleton(SimulatedServer host)
    {
        foreach (var server in cluster.Servers) server.SetSingleton(server == host);
    }
}
