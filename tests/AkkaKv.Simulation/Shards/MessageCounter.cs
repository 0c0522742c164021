using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Shards;

/// <summary>The messages that servers send and receive in a second, within their shards and on links.</summary>
/// <param name="OnLinks">The number of messages on all links together.</param>
internal readonly record struct SteadyTraffic(int Mean, int Busiest, int OnLinks);

/// <summary>The calls and replies that one event causes on links.</summary>
/// <param name="Busiest">The most that one server sends and receives.</param>
/// <param name="Bystander">The most that a shard without a part in the event sends and receives.</param>
internal readonly record struct LinkCost(int Total, int Busiest, int Bystander);

/// <summary>Counts the messages of a deployment without faults, in which every shard has the same load.</summary>
internal sealed class MessageCounter
{
    private const int WritesPerSecond = 100;

    private readonly SimulatedDeployment _deployment;
    private readonly List<SimulatedServer> _servers;
    private readonly Dictionary<SimulatedServer, (int Within, int OnLinks)> _counts = [];

    /// <summary>The killed leader stays silent. Its return would cause further announcements, at a random time.</summary>
    private SimulatedServer? _dead;

    private MessageCounter(int shards)
    {
        _deployment = new SimulatedDeployment(seed: 1, plan: DeploymentPlan.Quiet(shards));
        _servers = [.. _deployment.Stores.SelectMany(static store => store.Cluster.Servers)];
        _deployment.Links.Sent += (from, to) => Count(from, to, within: 0, onLinks: 1);
        foreach (var cluster in _deployment.Stores.Select(static store => store.Cluster))
        {
            cluster.Network.Filter = (from, sent) =>
            {
                if (from != sent.To) Count(cluster.Servers[from.Ordinal], cluster.Servers[sent.To.Ordinal], within: 1, onLinks: 0);
                return cluster.Servers[from.Ordinal] != _dead;
            };
        }
    }

    private SimulatedShard Last => _deployment.Stores[^1];

    public static (SteadyTraffic Steady, LinkCost Failover, LinkCost Move) Measure(int shards)
    {
        var counter = new MessageCounter(shards);
        counter._deployment.Assemble();
        counter._deployment.Change(ShardOperation.Request<ShardRebalance>());
        counter._deployment.Settle();
        return (counter.MeasureSteadyState(), counter.MeasureFailover(), counter.MeasureMove());
    }

    private SteadyTraffic MeasureSteadyState()
    {
        _counts.Clear();
        var (executed, stores) = (0, _deployment.Stores);
        for (var write = 0; write < WritesPerSecond; write++)
        {
            foreach (var store in stores)
            {
                var (servers, tag) = (store.Cluster.Servers, HashSlot.TagFor(store.State!.Owned.First()));
                store.Submit(servers[write % servers.Length], $"INCR {{{tag}}}", isExecuted => executed += isExecuted ? 1 : 0);
            }

            _deployment.RunFor(1_000.0 / WritesPerSecond);
        }

        if (executed != WritesPerSecond * stores.Count) throw new SafetyViolationException($"only {executed} writes were executed");
        var totals = _servers.ConvertAll(server => _counts[server].Within + _counts[server].OnLinks);
        return new SteadyTraffic(totals.Sum() / totals.Count, totals.Max(), CostFor().Total);
    }

    private LinkCost MeasureFailover()
    {
        _counts.Clear();
        _dead = Last.Leader!;
        _dead.Kill();
        _deployment.Settle();
        return CostFor(Last);
    }

    private LinkCost MeasureMove()
    {
        _counts.Clear();
        _deployment.Change(ShardOperation.Request<ShardMove>(Last.State!.Owned.First(), 0));
        _deployment.Settle();
        return CostFor(Last, _deployment.Stores[0]);
    }

    private LinkCost CostFor(params SimulatedShard[] involved) => new(
        _servers.Sum(OnLinks) / 2, _servers.Max(OnLinks),
        _deployment.Stores.Except(involved).Select(store => store.Cluster.Servers.Sum(OnLinks)).DefaultIfEmpty().Max());

    private int OnLinks(SimulatedServer server) => _counts.GetValueOrDefault(server).OnLinks;

    private void Count(SimulatedServer from, SimulatedServer to, int within, int onLinks)
    {
        foreach (var server in (ReadOnlySpan<SimulatedServer>)[from, to])
        {
            var old = _counts.GetValueOrDefault(server);
            _counts[server] = (old.Within + within, old.OnLinks + onLinks);
        }
    }
}
