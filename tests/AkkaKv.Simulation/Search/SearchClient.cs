using AkkaKv.Core;
using AkkaKv.Resp;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Search;

/// <summary>A client of the <see cref="SearchWorkload"/>, which sends one request at a time to any server.</summary>
internal abstract class SearchClient(SimulatedCluster cluster, Prng random)
{
    private SimulatedServer? _server;

    public bool IsIdle => _server is null;

    /// <summary>Whether a request has had a result since the faults ended.</summary>
    public bool HasRecovered { get; private set; }

    protected SimulatedCluster Cluster => cluster;

    protected Prng Random => random;

    /// <summary>The server of the current request.</summary>
    protected SimulatedServer Server => _server!;

    public void Begin()
    {
        cluster.ServerDied += server =>
        {
            if (server == _server) End(hasResult: false);
        };
        End(hasResult: false);
    }

    protected static RespValue Parse(ReplyWriter reply)
    {
        new ReplyReader().Read(reply.Written.Span.ToArray(), out var value, out _);
        return value!;
    }

    /// <summary>Begins a request at <see cref="Server"/>.</summary>
    protected abstract void Send();

    /// <summary>Ends the current request, and schedules the next.</summary>
    protected void End(bool hasResult)
    {
        (_server, HasRecovered) = (null, HasRecovered || (hasResult && cluster.IsHealed));
        cluster.Timeline.After(Timeline.Milliseconds(2 + (2 * cluster.Plan.ThinkMilliseconds * random.NextDouble())), Act);
    }

    private void Act()
    {
        if (cluster.ClientsStop) return;
        _server = cluster.Servers[random.Next(cluster.Servers.Length)];
        if (_server is { IsPaused: false, Replica.State.Level: >= FeatureLevel.V6 }) Send();
        else End(hasResult: false);
    }
}
