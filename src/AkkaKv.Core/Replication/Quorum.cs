namespace AkkaKv.Core.Replication;

/// <summary>Majority arithmetic. The protocol depends on the fact that any two majorities intersect.</summary>
internal static class Quorum
{
    /// <summary>Returns the size of the smallest majority.</summary>
    public static int Size(int servers) => (servers / 2) + 1;

    /// <summary>Returns the highest index that a majority has.</summary>
    public static LogIndex Committed(ReadOnlySpan<LogIndex> matched)
    {
        Span<LogIndex> ascending = stackalloc LogIndex[matched.Length];
        matched.CopyTo(ascending);
        ascending.Sort();

        // Exactly a majority of the sorted values is at this position or above it.
        return ascending[matched.Length - Size(matched.Length)];
    }

    /// <summary>Returns the highest sequence number that a majority has acknowledged.</summary>
    public static ulong Acknowledged(ReadOnlySpan<ulong> acknowledged)
    {
        Span<ulong> ascending = stackalloc ulong[acknowledged.Length];
        acknowledged.CopyTo(ascending);
        ascending.Sort();
        return ascending[acknowledged.Length - Size(acknowledged.Length)];
    }
}
