namespace AkkaKv.Core.State;

/// <summary>
/// Stores for each key the highest log index, committed or not, that writes it (rule R7). Marks are stored per hash bucket, so a read may
/// wait for the commit of an unrelated key. That is safe and rare: with 250 uncommitted keys it affects one read in five hundred. Marks are
/// never cleared, because those at or below the applied index have no effect. There is one writer; readers may be on any thread.
/// </summary>
internal sealed class PendingMarks
{
    private const int PageBits = 10;
    private const int PageCount = 128;

    /// <summary>131,072 buckets in pages that are allocated on first use, so that an idle store needs none.</summary>
    private readonly long[]?[] _pages = new long[PageCount][];
    private long _all;

    /// <summary>Returns the highest index that writes a key in the bucket of this hash, or all keys.</summary>
    public LogIndex Of(ulong hash)
    {
        var page = Volatile.Read(ref _pages[PageOf(hash)]);
        var mark = page is null ? 0 : Volatile.Read(ref page[OffsetOf(hash)]);
        return new LogIndex(Math.Max(mark, Volatile.Read(ref _all)));
    }

    /// <summary>Records that an entry writes a key. Indexes never decrease between truncations.</summary>
    public void Mark(ulong hash, LogIndex index)
    {
        if (_pages[PageOf(hash)] is not { } page)
        {
            page = new long[1 << PageBits];
            Volatile.Write(ref _pages[PageOf(hash)], page);
        }

        Volatile.Write(ref page[OffsetOf(hash)], index.Value);
    }

    /// <summary>Records that an entry may write any key.</summary>
    public void MarkAll(LogIndex index) => Volatile.Write(ref _all, index.Value);

    /// <summary>
    /// Lowers all marks above <paramref name="last"/> to it. The marks that the truncated entries overwrote are lost, but none was higher
    /// than <paramref name="last"/>, so a read may wait unnecessarily but never proceeds too early.
    /// </summary>
    public void TruncateAfter(LogIndex last)
    {
        foreach (var page in _pages)
        {
            for (var i = 0; i < page?.Length; i++)
            {
                if (page[i] > last.Value) Volatile.Write(ref page[i], last.Value);
            }
        }

        if (_all > last.Value) Volatile.Write(ref _all, last.Value);
    }

    private static int PageOf(ulong hash) => (int)(hash >> PageBits) & (PageCount - 1);

    private static int OffsetOf(ulong hash) => (int)hash & ((1 << PageBits) - 1);
}
