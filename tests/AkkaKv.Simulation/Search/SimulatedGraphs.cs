using AkkaKv.Core;
using AkkaKv.Core.Search;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Search;

/// <summary>
/// Rule R35: the vector graphs of the servers, which lag behind their trees or run ahead of a query. A graph of a dozen nodes is complete,
/// so a query that uses it must still equal a scan.
/// </summary>
internal sealed class SimulatedGraphs(SimulatedCluster cluster)
{
    /// <summary>A graph looks at its tree at one in this many steps of the replica, and works at one in a third as many.</summary>
    private const int StepsPerRefresh = 24;

    private readonly (int Generation, GraphCache? Graphs, int Steps)[] _servers = new (int, GraphCache?, int)[cluster.Servers.Length];

    public GraphCache Of(SimulatedServer server)
    {
        ref var known = ref _servers[server.Id.Ordinal];
        if (known.Graphs is null || known.Generation != server.Generation)
            known = (server.Generation, new(new GraphThresholds { ScannedMax = 0 }, files: null, new HeapTable()), 0);
        return known.Graphs!;
    }

    public void BeforeReplicaStep(SimulatedServer server)
    {
        var (graphs, steps) = (Of(server), _servers[server.Id.Ordinal].Steps++);
        if (steps % StepsPerRefresh == 0) graphs.Refresh(server.Replica!.State, now: 0);
        if (steps % (StepsPerRefresh / 3) == 0) graphs.Step(work: 3 * GraphWork.Lookup);
    }
}
