namespace AkkaKv.Simulation.World;

/// <summary>
/// Takes the place of the cluster singleton, without its guarantees: it may be missing for a while, move at any time, and, depending on the
/// plan, run on several servers. With <see cref="Faults.ManyLeaders"/> it also makes leaders take over for no reason, because safety must
/// not depend on the pre-vote.
/// </summary>
internal sealed class SimulatedSingleton(SimulatedCluster cluster, Prng random)
{
    public void Begin() => cluster.Timeline.After(Timeline.Milliseconds(1 + random.Next(50)), Act);

    /// <summary>Leaves exactly one singleton, if any voter is up.</summary>
    public void Settle()
    {
        var up = Array.FindAll(cluster.Servers, server => server.Leader is not null && cluster.IsVoter(server));
        if (up.Length == 0) return;
        var chosen = Array.Find(up, static server => server.HostsSingleton) ?? up[random.Next(up.Length)];
        foreach (var server in cluster.Servers) server.SetSingleton(server == chosen);
    }

    private void Act()
    {
        cluster.Timeline.After(Timeline.Milliseconds(50 + random.Next(400)), Act);
        if (cluster.IsHealed)
        {
            Settle();
            return;
        }

        var members = cluster.Members.ToList();
        if (members.Count == 0) return;
        var server = members[random.Next(members.Count)];
        var host = Array.Find(cluster.Servers, static other => other.HostsSingleton);
        if (cluster.Plan.Has(Faults.ManyLeaders))
        {
            server.SetSingleton(random.Chance(0.7));
            server.ForceTakeover();
        }
        else if (host is null || random.Chance(0.05))
        {
            host?.SetSingleton(false);
            server.SetSingleton(true);
        }
    }
}
