using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Simulation.World;

/// <summary>
/// Carries messages between servers. It may delay, duplicate, drop and reorder them, and a link may be cut in one or both directions.
/// Messages within one server arrive quickly and in order, as between two actors.
/// </summary>
internal sealed class SimulatedNetwork(SimulatedCluster cluster, Plan plan, Prng random)
{
    private readonly bool[] _cut = new bool[plan.Servers * plan.Servers];
    private readonly long[] _localArrival = new long[plan.Servers * 2];

    public bool IsHealed { get; set; }

    public long Lost { get; private set; }

    public long Repeated { get; private set; }

    /// <summary>Lets a mutant change a message in flight, or drop it by returning null.</summary>
    public Func<Outgoing, Outgoing?>? Tamper { get; set; }

    /// <summary>Lets a scenario intercept a message by returning false, to deliver it later or never.</summary>
    public Func<ReplicaId, Outgoing, bool>? Filter { get; set; }

    public void Cut(int from, int to, bool isCut = true) => _cut[(from * plan.Servers) + to] = isCut;

    public bool IsCut(int from, int to) => _cut[(from * plan.Servers) + to];

    public void RestoreLinks() => Array.Clear(_cut);

    public void Send(ReplicaId from, Outgoing sent)
    {
        if (Tamper is not null)
        {
            if (Tamper(sent) is not { } changed) return;
            sent = changed;
        }

        if (Filter is { } passes && !passes(from, sent)) return;
        if (from == sent.To)
        {
            SendLocally(from, sent);
            return;
        }

        if (!IsHealed && (IsCut(from.Ordinal, sent.To.Ordinal) || (plan.Has(Faults.Loss) && random.Chance(0.05))))
        {
            Lost++;
            return;
        }

        Deliver(from, sent, Delay());
        if (IsHealed || !plan.Has(Faults.Repetition) || !random.Chance(0.1)) return;
        Repeated++;
        sent.Message.Retain();
        Deliver(from, sent, Delay() + Timeline.Milliseconds(random.Next(random.Chance(0.2) ? 2_000 : 20)));
    }

    private long Delay()
    {
        var milliseconds = plan.DelayMilliseconds * (0.2 + random.NextDouble());
        if (!IsHealed && plan.Has(Faults.Delay) && random.Chance(0.05)) milliseconds *= 10;
        if (!IsHealed && plan.Has(Faults.Delay) && random.Chance(plan.LateShare)) milliseconds += random.Next(3_000);
        return Timeline.Milliseconds(milliseconds);
    }

    /// <summary>Delivers a message after one network delay, bypassing filters, loss and partitions.</summary>
    public void DeliverSoon(ReplicaId from, Outgoing sent)
    {
        sent.Message.Retain();
        Deliver(from, sent, Delay());
    }

    private void Deliver(ReplicaId from, Outgoing sent, long delay) =>
        cluster.Timeline.After(delay, () => cluster.Servers[sent.To.Ordinal].Deliver(from, sent.Part, sent.Message));

    private void SendLocally(ReplicaId from, Outgoing sent)
    {
        var index = (from.Ordinal * 2) + (sent.Part == Part.Leader ? 1 : 0);
        var arrival = Math.Max(_localArrival[index], cluster.Timeline.Now + Timeline.Milliseconds(0.01 + (0.02 * random.NextDouble())));
        _localArrival[index] = arrival;
        var server = cluster.Servers[from.Ordinal];
        var generation = server.Generation;
        cluster.Timeline.At(arrival, () =>
        {
            if (server.Generation == generation) server.Deliver(from, sent.Part, sent.Message);
        });
    }
}
