using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>The leader's log in one term: its newest entries, the barrier and the commit index.</summary>
internal sealed class TermLog(ProtocolRules rules, IClock clock, ClusterClock time, Takeover takeover)
{
    public Epoch Epoch { get; } = takeover.Epoch;

    /// <summary>The entries in memory. They continue the best log among the promises.</summary>
    public ReplicaLog Log { get; } = new(takeover.Best.Last);

    /// <summary>The first entry of this term; <see cref="LogIndex.End"/> until the best log is adopted.</summary>
    public LogIndex Barrier { get; private set; } = LogIndex.End;

    /// <summary>The commit index; zero until the barrier is committed.</summary>
    public LogIndex Commit { get; set; }

    public long LastTimestamp { get; private set; } = takeover.Best.LastTimestamp;

    /// <summary>Whether the own replica has the best log, and the barrier has been appended to it.</summary>
    public bool IsAdopted => Barrier != LogIndex.End;

    public bool IsBarrierCommitted => Barrier <= Commit;

    public LogIndex NextToCommit => LogIndex.Max(Commit.Next, Barrier);

    /// <summary>Appends an entry. Timestamps never decrease, even across leaders (R14).</summary>
    public void Append(EntryKind kind, ReadOnlyMemory<byte> payload)
    {
        LastTimestamp = Math.Max(LastTimestamp, rules.TimestampOf(time.NowMilliseconds, clock.UnixMilliseconds));
        Log.Append(new Entry(new LogPosition(Epoch, Log.Last.Index.Next), LastTimestamp, kind, payload));
    }

    public void AppendBarrier(StoreRegistry registry)
    {
        Append(EntryKind.Barrier, registry.Encode());
        Barrier = Log.Last.Index;
    }
}
