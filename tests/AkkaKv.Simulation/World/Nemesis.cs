
namespace AkkaKv.Simulation.World;

/// <summary>Injects the faults that the plan allows, and repairs them after a while.</summary>
internal sealed class Nemesis(SimulatedCluster cluster, Prng random)
{
    private static readonly Faults[] Kinds =
        [.. Enum.GetValues<Faults>().Where(static kind => kind != Faults.All && (kind & Faults.All) != Faults.None)];

    private SimulatedServer? _withWrongClock;

    /// <summary>The number of injected faults.</summary>
    public int Count { get; private set; }

    public void Begin() => ScheduleNext();

    private void ScheduleNext() => cluster.Timeline.After(
        Timeline.Milliseconds(cluster.Plan.MillisecondsBetweenFaults * (0.1 + (2 * random.NextDouble()))), Act);

    private void Act()
    {
        if (cluster.IsHealed) return;
        ScheduleNext();
        var kind = Kinds[random.Next(Kinds.Length)];
        if (!cluster.Plan.Has(kind)) return;
        var server = cluster.Servers[random.Next(cluster.Servers.Length)];
        Count++;
        cluster.Trace.Add(7, (long)kind, server.Id.Ordinal);
        switch (kind)
        {
            case Faults.Partition: Partition(); break;
            case Faults.Pause: server.PauseSoon(random.Chance(0.5) ? 10 + random.Next(500) : 500 + random.Next(4_000)); break;
            case Faults.Kill: server.Kill(); break;
            case Faults.PowerLoss: LosePower(server); break;
            case Faults.SlowDisk: SlowDisk(server); break;
            case Faults.FailedSync: server.FailNextSync(); break;
            case Faults.FullDisk: FillDisk(server); break;
            case Faults.Rot when cluster.MayLoseDisk(server): server.FlipBit(); break;
            case Faults.LostDisk when cluster.MayLoseDisk(server): server.LoseDisk(); break;
            case Faults.ClockRate: server.Clock.SetRate(cluster.Plan.DrawRate(random)); break;
            case Faults.WallClock: SetClock(server); break;
            case Faults.CleanStop: server.StopCleanly(); break;
            default: break; // The network, the singleton and the servers inject the other faults.
        }
    }

    private void Partition()
    {
        var count = cluster.Servers.Length;
        if (random.Chance(0.4))
        {
            cluster.Network.Cut(random.Next(count), random.Next(count)); // One link, in one direction.
        }
        else
        {
            // Splits the servers into two groups. Some links between them may stay up.
            var side = random.Next(1 << count);
            for (var from = 0; from < count; from++)
            {
                for (var to = 0; to < count; to++)
                    if (((side >> from) & 1) != ((side >> to) & 1) && random.Chance(0.9)) cluster.Network.Cut(from, to);
            }
        }

        cluster.Trace.Log("the network is partitioned");
        cluster.Timeline.After(Timeline.Milliseconds(50 + random.Next(random.Chance(0.3) ? 5_000 : 800)), cluster.Network.RestoreLinks);
    }

    /// <summary>
    /// Sets one server's wall clock hours ahead or behind, or corrects it. It is always the same server, and only once the log has a
    /// timestamp: before that, two servers cannot determine which clock is wrong.
    /// </summary>
    private void SetClock(SimulatedServer server)
    {
        var offset = (random.Next(20_000) - 10_000) * 10_000L;
        _withWrongClock ??= server;
        _withWrongClock.Clock.SetWall(Math.Abs(offset) > 3_600_000 && cluster.Checks.Entries > 0 ? offset : null);
    }

    private void LosePower(SimulatedServer server)
    {
        server.LosePower();
        if (!random.Chance(0.15)) return;
        foreach (var other in cluster.Servers) other.LosePower(); // A power failure of all machines.
    }

    private void SlowDisk(SimulatedServer server)
    {
        server.DiskSlowness = 10 + random.Next(200);
        cluster.Timeline.After(Timeline.Milliseconds(100 + random.Next(2_000)), () => server.DiskSlowness = 1);
    }

    private void FillDisk(SimulatedServer server)
    {
        server.Fill(isFull: true);
        cluster.Timeline.After(Timeline.Milliseconds(200 + random.Next(3_000)), () => server.Fill(isFull: false));
    }
}
