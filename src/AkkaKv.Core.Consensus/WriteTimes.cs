namespace AkkaKv.Core.Replication;

/// <summary>Latency histograms of the stages of a write, with one sample per entry. The log writer measures the disk.</summary>
public sealed class WriteTimes
{
    /// <summary>At the leader: from the arrival of an entry's first request until the entry is appended.</summary>
    public Histogram Queue { get; } = new();

    /// <summary>At the leader: from appending an entry until it is committed.</summary>
    public Histogram Replicate { get; } = new();

    /// <summary>At each server: the time to apply a batch of committed entries.</summary>
    public Histogram Apply { get; } = new();

    /// <summary>Returns whether individual commands are being traced. It is called for every entry.</summary>
    public Func<bool> AreTraced { get; init; } = static () => false;
}
