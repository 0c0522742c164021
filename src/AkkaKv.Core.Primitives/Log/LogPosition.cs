namespace AkkaKv.Core;

/// <summary>Identifies one entry uniquely: no two leaders share an epoch, and a leader never reuses an index.</summary>
public readonly record struct LogPosition(Epoch Epoch, LogIndex Index)
{
    /// <summary>The position before the first entry, on which all logs agree.</summary>
    public static LogPosition Start => default;

    /// <summary>
    /// Returns true if a log ending here is at least as up to date as one ending at <paramref name="other"/>, as in Raft: the later epoch
    /// wins, then the higher index. Comparing promises, or lengths alone, would lose committed entries (hazard H4).
    /// </summary>
    public bool IsAtLeast(LogPosition other) =>
        other.Epoch < Epoch || (Epoch == other.Epoch && other.Index <= Index);

    public override string ToString() => $"{Epoch}/{Index}";
}
