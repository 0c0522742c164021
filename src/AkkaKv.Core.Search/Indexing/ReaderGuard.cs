using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Counts what the running queries of one replica keep alive in <see cref="HeapShare.OldVersions"/>, and ends the oldest ones when that is
/// used up (rule R34). Used by the thread that applies entries.
/// </summary>
internal sealed class ReaderGuard(Databases databases)
{
    /// <summary>The indexes that have <see cref="LiveIndex.Withdrawn"/> versions.</summary>
    private readonly List<LiveIndex> _indexes = [];
    private OldVersionClaim _claim = new(new HeapTable());

    /// <summary>Moves the count to another table.</summary>
    public void CountIn(HeapTable heap)
    {
        if (heap == _claim.Heap) return;
        var bytes = _claim.Bytes;
        _claim.Bytes = 0;
        _claim = new OldVersionClaim(heap) { Bytes = bytes };
    }

    /// <summary>Notes an index whose first withdrawn version has readers.</summary>
    public void Add(LiveIndex index) => _indexes.Add(index);

    /// <summary>Frees what no query needs any longer, and enforces the limit. Must not be called in the middle of a write.</summary>
    public void Check()
    {
        if (_indexes.Count == 0) return;
        Measure(isExact: false);
        if (_claim.BytesLeft >= 0) return;
        Measure(isExact: true);
        while (_claim.BytesLeft < 0)
        {
            ReleaseOldest();
            Measure(isExact: true);
        }
    }

    /// <summary>
    /// Keeps a document that is about to change for the readers of an index. One command can change any number of them, so the limit cannot
    /// wait for the next <see cref="Check"/>, except for as many as the backlogs keep in their own share anyway.
    /// </summary>
    /// <param name="pinned">The same document, if the caller has pinned it.</param>
    public void Keep(WithdrawnVersions versions, Item old, CollectionItem? pinned)
    {
        var leftMin = -_claim.Heap.LimitOf(HeapShare.Indexing);
        while (_claim.BytesLeft < leftMin)
        {
            ReleaseUnread();
            Count();
            if (_claim.BytesLeft < leftMin) ReleaseOldest();
        }

        _claim.Bytes += versions.OnChanging(old, pinned);
    }

    private void ReleaseUnread() => _indexes.RemoveAll(static index => !index.KeepWithdrawn());

    /// <summary>Ends the oldest queries of the index whose queries keep the most.</summary>
    private void ReleaseOldest() =>
        _indexes.Select(static index => index.Withdrawn!).MaxBy(versions => versions.Bytes + BytesOf(versions.Table))!.ReleaseOldest();

    private void Measure(bool isExact)
    {
        ReleaseUnread();
        foreach (var index in _indexes) index.Withdrawn!.Measure(index.Content, isExact, isTiered: databases.Loads.IsLimited);
        Count();
    }

    private void Count()
    {
        var (bytes, hasOldTable) = (0L, false);
        foreach (var index in _indexes) (bytes, hasOldTable) = (bytes + index.Withdrawn!.Bytes, hasOldTable || index.IsDropped);
        _claim.Bytes = bytes + (hasOldTable ? _indexes.Select(static index => index.Withdrawn!.Table).Distinct().Sum(BytesOf) : 0);
    }

    /// <summary>Returns the memory of a table that a flush or a restore has replaced; otherwise 0.</summary>
    private long BytesOf(KeyTable table) => databases.Contains(table) ? 0 : table.ResidentBytes;
}
