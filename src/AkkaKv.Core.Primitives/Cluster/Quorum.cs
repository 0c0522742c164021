namespace AkkaKv.Core;

/// <summary>
/// Majority arithmetic (M1). A quorum is a majority of both sets of voters, which are equal except during a change. The protocol depends on
/// the fact that any two quorums of the same or of consecutive rosters intersect.
/// </summary>
internal readonly record struct Quorum(ReplicaSet Old, ReplicaSet New)
{
    /// <summary>The replicas that count in either set.</summary>
    public ReplicaSet Voters => Old | New;

    /// <summary>Returns the size of the smallest majority.</summary>
    public static int Size(int servers) => (servers / 2) + 1;

    public bool IsMetBy(ReplicaSet replicas) => (replicas & Old).Count >= Size(Old.Count) && (replicas & New).Count >= Size(New.Count);

    /// <summary>Returns the highest value that a quorum has reached.</summary>
    /// <param name="byOrdinal">The value of each ordinal.</param>
    public long Reached(ReadOnlySpan<long> byOrdinal) =>
        Old == New ? Reached(Old, byOrdinal) : Math.Min(Reached(Old, byOrdinal), Reached(New, byOrdinal));

    private static long Reached(ReplicaSet voters, ReadOnlySpan<long> byOrdinal)
    {
        // The voters are few, and sorting would allocate in the native build.
        var reached = long.MinValue;
        foreach (var voter in voters)
        {
            var (value, count) = (byOrdinal[voter.Ordinal], 0);
            foreach (var other in voters) count += byOrdinal[other.Ordinal] >= value ? 1 : 0;
            if (count >= Size(voters.Count)) reached = Math.Max(reached, value);
        }

        return reached;
    }
}

/// <summary>What a quorum is counted for.</summary>
internal enum QuorumPurpose : byte
{
    Promises,
    Commits,

    /// <summary>The evidence for a lease (R6), or the confirmation of a read index (R8).</summary>
    Heartbeats,
}
