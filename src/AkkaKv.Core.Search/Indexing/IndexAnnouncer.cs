namespace AkkaKv.Core.Search;

/// <summary>What the leader's server reports of one index, with INDEXSTATE.</summary>
/// <param name="BuildingSince">The <see cref="IndexEntry.BuildingSince"/> that the report refers to.</param>
/// <param name="Ceiling">The server's <see cref="IndexMemoryLimits.Ceiling"/> if it has the index; null if it has discarded it.</param>
internal readonly record struct IndexAnnouncement(byte[] Name, LogIndex BuildingSince, long? Ceiling)
{
    public bool IsLoss => Ceiling is null;
}

/// <summary>Finds the indexes that the <see cref="IndexTable"/> does not list as this server has them (rule R34).</summary>
internal sealed class IndexAnnouncer
{
    /// <summary>The ceiling is announced again when it has changed by more than its value divided by this number.</summary>
    private const int CeilingToleranceDivisor = 16;

    /// <summary>The indexes that are lost, or that are listed as being built or with another ceiling.</summary>
    private List<ListedIndex> _candidates = [];

    private long _ceiling = long.MaxValue;

    public IEnumerable<IndexAnnouncement> Pending =>
        _candidates.Count == 0 ? [] : _candidates.Select(AnnouncementOf).OfType<IndexAnnouncement>();

    /// <summary>Returns true if the ceiling has changed enough to be announced. <see cref="Follow"/> must then be called.</summary>
    public bool TrySetCeiling(long ceiling)
    {
        if (Math.Abs(ceiling - _ceiling) <= _ceiling / CeilingToleranceDivisor) return false;
        _ceiling = Math.Max(ceiling, IndexEntry.NoCeiling + 1);
        return true;
    }

    /// <summary>Looks at all indexes, after the table or the ceiling has changed or an index was discarded.</summary>
    public void Follow(IEnumerable<ListedIndex> all) =>
        _candidates = [.. all.Where(listed => listed.BuildingSince != LogIndex.Zero || AnnouncementOf(listed) is not null)];

    private IndexAnnouncement? AnnouncementOf(ListedIndex listed)
    {
        var built = new IndexAnnouncement(listed.Name, listed.BuildingSince, _ceiling);
        if (listed.BuildingSince != LogIndex.Zero) return listed.Index.IsBuilt ? built : null;
        if (listed.Index.IsLost) return built with { Ceiling = null };
        return listed.Ceiling != _ceiling ? built : null;
    }
}
