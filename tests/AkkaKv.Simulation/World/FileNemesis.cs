namespace AkkaKv.Simulation.World;

/// <summary>
/// Crashes servers in the middle of file operations, and rolls disks back to older copies. It has its own random generator, so that these
/// faults do not change the other draws of a seed.
/// </summary>
internal sealed class FileNemesis(SimulatedCluster cluster, Prng random)
{
    private readonly SimulatedFileSystem?[] _copies = new SimulatedFileSystem?[cluster.Servers.Length];

    /// <summary>The number of injected faults.</summary>
    public int Count { get; private set; }

    public void Begin()
    {
        if (cluster.Plan.Has(Faults.CrashInside)) Repeat(Crash);
        if (cluster.Plan.Has(Faults.OlderCopy)) Repeat(RollBackDisk);
    }

    private void Repeat(Action<SimulatedServer> act) => cluster.Timeline.After(
        Timeline.Milliseconds(cluster.Plan.MillisecondsBetweenFaults * (0.5 + (4 * random.NextDouble()))),
        () =>
        {
            if (cluster.IsHealed) return;
            Repeat(act);
            act(cluster.Servers[random.Next(cluster.Servers.Length)]);
        });

    private void Crash(SimulatedServer server)
    {
        var crash = FileCrash.Draw(random);
        Record(Faults.CrashInside, server);
        server.CrashInside(crash);

        // After going down, the server has to start again, and may fall behind far enough to need a snapshot.
        if (crash.Work is FileWork.Start or FileWork.Installation) TakeDown(server);
    }

    private void TakeDown(SimulatedServer server)
    {
        if (cluster.Plan.Has(Faults.LostDisk) && cluster.MayLoseDisk(server) && random.Chance(0.5)) server.LoseDisk();
        else if (cluster.Plan.Has(Faults.Rot) && cluster.MayLoseDisk(server) && random.Chance(0.5)) server.FlipBit();
        else server.Kill();
    }

    /// <summary>Rolls a disk back only within the protocol's guarantees, because an undetected older copy votes.</summary>
    private void RollBackDisk(SimulatedServer server)
    {
        ref var copy = ref _copies[server.Id.Ordinal];
        if (copy is null || random.Chance(0.3))
        {
            copy = server.HasVoterOnDisk ? server.Disk.Copy() : copy;
        }
        else if (cluster.MayRollBackDisk(server))
        {
            Record(Faults.OlderCopy, server);
            server.RollBackDisk(copy);
            copy = null;
        }
    }

    private void Record(Faults fault, SimulatedServer server)
    {
        Count++;
        cluster.Trace.Add(7, (long)fault, server.Id.Ordinal);
    }
}
