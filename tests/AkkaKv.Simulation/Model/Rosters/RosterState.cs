using System.Runtime.InteropServices;

namespace AkkaKv.Simulation.Model;

/// <summary>One server's replica in <see cref="RosterModel"/>.</summary>
internal struct RosterReplica
{
    public byte Promised;

    /// <summary>The epoch of the last entry, which identifies the whole log (I3).</summary>
    public byte Last;

    /// <summary>Whether the replica holds a lease of the promised epoch.</summary>
    public bool HasLease;
}

/// <summary>One epoch in <see cref="RosterModel"/>: its leader, and its barrier, which is its only entry.</summary>
internal struct RosterEpoch
{
    /// <summary>The leader's log, with one bit for the barrier of each epoch; 0 until the epoch begins.</summary>
    public byte Log;

    public byte Owner;

    /// <summary>The <see cref="Model.Voters.Bits"/> of the barrier's roster.</summary>
    public byte Roster;

    /// <summary>The only epoch whose leases the leader waits for (M6); 0 if it waits for those of all older epochs.</summary>
    public byte Succeeds;

    public bool HasWaited;

    public bool IsCommitted;

    public readonly Voters Voters => new(Roster);
}

/// <summary>A view of the bytes of a state of <see cref="RosterModel"/>.</summary>
internal readonly ref struct RosterState(byte[] bytes)
{
    public const int ServerCount = 4;
    public const int EpochsMax = 7;
    public const int Size = 64;

    private const int ReplicaBytes = 3 * ServerCount;

    public readonly Span<RosterReplica> Replicas = MemoryMarshal.Cast<byte, RosterReplica>(bytes.AsSpan(0, ReplicaBytes));

    /// <summary>The epochs by their number. There is no epoch 0.</summary>
    public readonly Span<RosterEpoch> Epochs = MemoryMarshal.Cast<byte, RosterEpoch>(bytes.AsSpan(ReplicaBytes));

    /// <summary>The latest epoch that has begun.</summary>
    public int Latest
    {
        get
        {
            var epoch = 1;
            while (epoch < EpochsMax && Epochs[epoch + 1].Log != 0) epoch++;
            return epoch;
        }
    }

    /// <summary>Returns the servers that acknowledge the messages of an epoch.</summary>
    public int Followers(int epoch)
    {
        var servers = 0;
        for (var server = 0; server < ServerCount; server++) servers |= Replicas[server].Promised == epoch ? 1 << server : 0;
        return servers;
    }

    /// <summary>Returns the servers whose logs end with the barrier of an epoch.</summary>
    public int Holders(int epoch)
    {
        var servers = 0;
        for (var server = 0; server < ServerCount; server++) servers |= Replicas[server].Last == epoch ? 1 << server : 0;
        return servers;
    }

    /// <summary>R3: returns the last epoch of the best log among some servers.</summary>
    public int BestLog(int servers)
    {
        var best = 0;
        for (var server = 0; server < ServerCount; server++) best = Math.Max(best, (servers >> server & 1) * Replicas[server].Last);
        return best;
    }

    /// <summary>Returns the latest epoch that a server has led; 0 if there is none.</summary>
    public int LastLedBy(int server)
    {
        var epoch = Latest;
        while (epoch > 0 && Epochs[epoch].Owner != server) epoch--;
        return epoch;
    }

    public override string ToString()
    {
        var lines = new List<string>();
        for (var server = 0; server < ServerCount; server++)
        {
            var replica = Replicas[server];
            lines.Add($"replica {server}: promised e{replica.Promised}, log ends in e{replica.Last}{(replica.HasLease ? ", lease" : "")}");
        }

        for (var number = 1; number <= Latest; number++)
        {
            var epoch = Epochs[number];
            lines.Add($"e{number}: {epoch.Voters}, log [{ModelStep.Ordinals(epoch.Log)}]{(epoch.IsCommitted ? ", committed" : "")}");
        }

        return string.Join('\n', lines);
    }
}
