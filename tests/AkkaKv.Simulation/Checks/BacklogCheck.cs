using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checks;

/// <summary>R11: checks that the entries which a replica cannot write or apply yet take bounded memory.</summary>
internal sealed class BacklogCheck
{
    private long _longestEntry;

    /// <summary>Called after each flush, before the replica's work is executed.</summary>
    public void Check(ReplicaId id, Replica replica, Plan plan)
    {
        foreach (var record in replica.Ready.Persist) _longestEntry = Math.Max(_longestEntry, record.Entry?.EncodedLength ?? 0);
        if (replica.HasStopped) return;
        if (replica.UnloadableBytes > plan.EffectiveLogTailBytes)
            throw new SafetyViolationException($"R11: {id} holds {replica.UnloadableBytes} bytes of entries that it cannot apply");

        // The message that reaches the limit is accepted whole.
        var messageBytesMax = Math.Max(plan.MessageBytes + SimulatedServer.PreviousEntryBytes, _longestEntry);
        if (replica.UnwrittenBytes > plan.EffectiveLogTailBytes + messageBytesMax)
            throw new SafetyViolationException($"R11: {id} holds {replica.UnwrittenBytes} bytes of entries that it cannot write");
    }
}
