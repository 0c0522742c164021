using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.Mutants;

namespace AkkaKv.Simulation.World;

/// <summary>
/// Rule R25: one replica applies one entry differently, and writes a key that the others do not. No client uses that key, so all other
/// checks stay in force. This also checks that only a replica with a wrong state raises the alarm, and that it then serves nothing.
/// </summary>
internal sealed class StateCorruption(SimulatedCluster cluster)
{
    private static readonly byte[] Key = "stray key"u8.ToArray();

    /// <summary>For each server, the generation in which it raised the alarm; null once it has reported a repair.</summary>
    private readonly int?[] _alarmedGeneration = new int?[cluster.Plan.Servers];

    private readonly List<SimulatedServer> _victims = [];

    /// <summary>The number of corrupted replicas.</summary>
    public int Count => _victims.Count;

    public int Alarms { get; private set; }

    public int Repairs { get; private set; }

    /// <summary>Whether a snapshot copied the wrong state to another server before the divergence was detected.</summary>
    public bool HasSpread { get; private set; }

    /// <summary>Whether no majority agrees on a checksum, which only an operator can resolve.</summary>
    public bool IsDisputed => Count > 0 && cluster.Servers.All(static server => server.Replica is { Status.IsChecksumDisputed: true });

    public static bool IsIn(KeyValueState state) => state.Find(Key) is not null;

    /// <summary>Writes an extra key, as if the replica had applied its last entry differently.</summary>
    public void Corrupt(SimulatedServer server)
    {
        var state = server.Replica!.State;
        var keyspace = MutantCatalog.DatabasesOf(state).First;
        keyspace.Write(keyspace.LookupForWrite(Key, state.Timestamp), "wrong"u8, null, state.AppliedIndex, Item.NoExpiry);
        _victims.Add(server);
        cluster.Trace.Log($"{server.Id} applies {state.Applied} differently");
    }

    public void OnReplicaStep(SimulatedServer server)
    {
        if (server.Replica is not { } replica) return;

        // Only a later entry reveals the divergence, so do not corrupt a replica near the end of a run.
        var isDue = Count == 0 && cluster.Timeline.Steps < cluster.Plan.Steps * 3 / 4
            && cluster.Plan.CorruptedAt <= replica.State.AppliedIndex.Value;
        if (isDue && replica.State is { IsMetadataOnly: false, Checksum: not null }) Corrupt(server);
        if (Count > 0 && !_victims.Contains(server) && IsIn(replica.State)) HasSpread = true;
        if (IsAlarmed(server) && (replica.HoldsLease || replica.Status.Ready))
            throw new SafetyViolationException($"R25: {server.Id} has diverged, and holds a lease or is ready");
    }

    public void OnNotice(SimulatedServer server, Notice notice)
    {
        switch (notice)
        {
            case StoreNotice.StateDiverged when !IsIn(server.Replica!.State):
            case StoreNotice.StateUnreadable when !server.Tiering.HasDamagedAny:
            case StoreNotice.ChecksumsDisputed when Count == 0:
                throw new SafetyViolationException($"I11: {server.Id} has a correct state, and raises the alarm {notice}");
            case StoreNotice.StateDiverged or StoreNotice.StateUnreadable:
                _alarmedGeneration[server.Id.Ordinal] = server.Generation;
                Alarms++;
                break;
            case StoreNotice.StateRepaired:
                if (IsIn(server.Replica!.State))
                    throw new SafetyViolationException($"R25: {server.Id} reports a repair, and is still wrong");
                _alarmedGeneration[server.Id.Ordinal] = null;
                Repairs++;
                break;
            default:
                break;
        }
    }

    /// <summary>Checks a result that a server gives to a client.</summary>
    public void OnServed(SimulatedServer server)
    {
        // Notices of alarms and repairs are only delivered at the end of a step.
        var isRepaired = server.Replica!.Ready.Notices.Exists(static notice => notice is StoreNotice.StateRepaired);
        if (IsAlarmed(server) && !isRepaired) throw new SafetyViolationException($"R25: {server.Id} has diverged, and serves a client");
    }

    /// <summary>Checks that a message is not derived from a state that is known to be wrong.</summary>
    public void OnSend(SimulatedServer server, Message message)
    {
        if (message is Message.SnapshotChunk && IsAlarmed(server))
            throw new SafetyViolationException($"R25: {server.Id} has diverged, and sends its snapshot");
    }

    private bool IsAlarmed(SimulatedServer server) => _alarmedGeneration[server.Id.Ordinal] == server.Generation;
}
