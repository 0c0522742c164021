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
        Span<long> ascending = stackalloc long[voters.Count];
        var count = 0;
        foreach (var voter in voters) ascending[count++] = byOrdinal[voter.Ordinal];
        ascending.Sort();

        // Exactly a majority of the sorted values is at this position or above it.
        return ascending[count - Size(count)];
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
