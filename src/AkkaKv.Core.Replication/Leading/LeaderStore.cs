using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>The store's part of a leader's term: it checks requests, and announces the smallest memory limits of all servers.</summary>
internal sealed class LeaderStore(ReplicationSettings settings, StoreRules rules, Roster roster) : ILeaderStore
{
    private readonly StoreMessage.MemoryMeasured?[] _memory = new StoreMessage.MemoryMeasured?[Limits.ReplicasMax];
    private readonly long[] _commandBytesMax = new long[Limits.ReplicasMax];

    public IRequestQueue Requests { get; } = new RequestQueue(roster.Members[^1].Ordinal.Ordinal + 1, settings.Operations, rules);

    /// <summary>R27: the smallest memory limit for one command. A server that is down counts too, because it will replay the log.</summary>
    public long CommandMemoryBytesMax => _commandBytesMax.Aggregate(0L, MemoryFigures.SmallerMax);

    /// <summary>Creates the leader of a server. See <see cref="LeaderInstance"/> for the arguments.</summary>
    public static LeaderInstance NewLeader(
        ReplicationSettings settings, ulong nonce, ClusterId newCluster, IClock clock, StoreRules? rules = null)
    {
        rules ??= StoreRules.Default;
        return new LeaderInstance(settings, nonce, newCluster, clock, rules, roster => new LeaderStore(settings, rules, roster));
    }

    public void OnHeartbeatAcknowledged(ReplicaId from, Message.HeartbeatAcknowledged acknowledged) =>
        _commandBytesMax[from.Ordinal] = acknowledged.CommandMemoryBytesMax;

    public void OnReport(ReplicaId from, Message.StoreReport report) => _memory[from.Ordinal] = (StoreMessage.MemoryMeasured)report;

    /// <summary>R23: all servers hold the same data, so their smallest limits apply to all. None may have reported one.</summary>
    public Message? Announce(Epoch epoch, ReplicaSet responding)
    {
        var (limits, reported) = (ServerLimits.None, 0);
        foreach (var member in responding)
        {
            if (_memory[member.Ordinal] is not { } report) continue;
            limits = reported == 0 ? report.Limits : ServerLimits.Smaller(limits, report.Limits);
            reported++;
        }

        var memory = (_memory[settings.Self.Ordinal]?.Memory ?? default) with { Max = Math.Min(limits.Max, limits.Heap.DataBytes) };
        return reported == 0 ? null : new StoreMessage.LimitMemory(epoch, memory, limits, CoversAll: reported == roster.Members.Length);
    }
}
