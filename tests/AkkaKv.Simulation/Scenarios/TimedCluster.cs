using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Mutants;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Scenarios;

/// <summary>
/// A scenario's cluster with ordered links of a chosen length, and clients whose writes are measured in simulated time. Server 1 leads.
/// </summary>
internal sealed class TimedCluster
{
    private readonly ScenarioDriver _driver;
    private readonly long[] _lastArrival;
    private int _keys;

    public TimedCluster(StoreRules rules, Plan plan)
    {
        _driver = new ScenarioDriver(new Mutant("timing") { Rules = (_, _) => rules }, plan);
        _lastArrival = new long[plan.Servers * plan.Servers];
        _driver.Filter = Carry;
        _driver.Begin(0);
    }

    /// <summary>Three servers with the product's batching.</summary>
    public static Plan DefaultPlan { get; } =
        Plan.ForScenario(3) with { OverlapBytes = 64 * 1024, SyncMilliseconds = 0.5, SegmentBytes = 1024 * 1024 };

    public SimulatedServer[] Servers => _driver.Servers;

    /// <summary>Returns the milliseconds that a message between two servers takes in addition to those of a fast network.</summary>
    public Func<Envelope, double> Delay { get; set; } = static _ => 0;

    private Timeline Timeline => _driver.Cluster.Timeline;

    /// <summary>Adds to the round trip between one server and the others.</summary>
    public void MoveAway(int ordinal, double roundTrip) =>
        Delay = envelope => envelope.IsFrom(ordinal) || envelope.IsTo(ordinal) ? roundTrip / 2 : 0;

    public bool HoldsLease(int ordinal) => Servers[ordinal].Replica!.HoldsLease;

    public void Idle(double milliseconds) => _driver.Run(milliseconds);

    /// <summary>Runs the clients for a time, and waits for their last replies. Every write must succeed.</summary>
    public WriteStatistics Write(WriteLoad load, double milliseconds)
    {
        var (end, first) = (Timeline.Now + Timeline.Milliseconds(milliseconds), Servers[0].Leader!.CommitIndex);
        var (latencies, withAllLeases, clients) = (new List<double>(), 0, load.Clients);
        var pending = new List<(SimulatedRequest Request, long SentAt, string Key)>();
        for (var i = 0; i < clients; i++) Send($"key{++_keys}");
        while (clients > 0)
        {
            Timeline.Step();
            for (var i = pending.Count - 1; i >= 0; i--)
            {
                var (request, sentAt, key) = pending[i];
                if (!request.IsDone) continue;
                if (!request.HasResult) throw new ScenarioFailedException($"a write fails with {request.Refusal}");
                pending.RemoveAt(i);
                latencies.Add((Timeline.Now - sentAt) / 1e6);
                if (Servers.All(static server => server.Replica!.HoldsLease)) withAllLeases++;
                var next = Math.Max(sentAt + Timeline.Milliseconds(load.IntervalMilliseconds), Timeline.Now);
                if (next < end) Timeline.At(next + Timeline.Milliseconds(0.03 * i), () => Send(key));
                else clients--;
            }
        }

        latencies.Sort();
        var entries = Servers[0].Leader!.CommitIndex - first;
        double writes = latencies.Count;
        return new WriteStatistics(latencies[latencies.Count / 2], writes / entries, withAllLeases / writes);

        void Send(string key) => pending.Add((_driver.Put(load.Ordinal, key, load.ValueBytes), Timeline.Now, key));
    }

    /// <summary>Heals the cluster and runs the final checks.</summary>
    public void Finish() => _driver.Finish();

    private Delivery Carry(Envelope envelope)
    {
        var (from, sent) = envelope;
        if (from == sent.To) return Delivery.Normal;
        ref var arrival = ref _lastArrival[(from.Ordinal * Servers.Length) + sent.To.Ordinal];
        arrival = Math.Max(arrival, Timeline.Now + Timeline.Milliseconds(0.1 + Delay(envelope)));
        Timeline.At(arrival, () => Servers[sent.To.Ordinal].Deliver(from, sent.Part, sent.Message));
        return Delivery.Lost; // The simulated network must not deliver it a second time.
    }
}

/// <summary>Clients of one server. Each sends its next write when it has a reply, but at most one per interval.</summary>
internal sealed record WriteLoad(int Clients = 1, double IntervalMilliseconds = 0, int Ordinal = 0, int ValueBytes = 0);

/// <summary>What the clients of a <see cref="WriteLoad"/> observed.</summary>
/// <param name="Median">The median latency in milliseconds.</param>
/// <param name="WritesPerEntry">The mean number of writes that shared a log entry.</param>
/// <param name="LeaseShare">The fraction of replies at which every server held a lease.</param>
internal sealed record WriteStatistics(double Median, double WritesPerEntry, double LeaseShare);
