namespace AkkaKv.Core.Replication;

/// <summary>
/// The additional entries that may be uncommitted on a long link (R18). A request that waited for the previous entry would pay up to two
/// round trips there, while the servers are idle.
/// </summary>
/// <param name="Entries">The number of additional entries; 0 on a fast network.</param>
/// <param name="Spacing">The least time between two of them, which spreads them over the round trip.</param>
internal readonly record struct EntryWindow(int Entries, TimeSpan Spacing)
{
    /// <summary>The most additional entries. A request waits for at most this fraction of a round trip.</summary>
    public const int EntriesMax = 12;

    /// <summary>With less time between entries, their fsyncs and thread switches cost more than the overlap saves.</summary>
    private static readonly TimeSpan SpacingMin = TimeSpan.FromMilliseconds(2);

    /// <summary>Returns the window for the network's round trip to a majority.</summary>
    public static EntryWindow For(TimeSpan roundTrip)
    {
        var entries = (int)Math.Min(roundTrip.Ticks / SpacingMin.Ticks, EntriesMax);
        return entries < 2 ? default : new EntryWindow(entries, roundTrip / entries);
    }
}
