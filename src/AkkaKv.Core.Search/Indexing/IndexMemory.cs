using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Counts the memory of a replica's indexes, and says which may be built and which must be discarded (rule R34). This policy is local to
/// the server, and decides no reply.
/// </summary>
/// <param name="onCeiling">Gets the <see cref="IndexMemoryLimits.Ceiling"/> whenever the limits are set.</param>
internal sealed class IndexMemory(IndexWorkspace workspace, Action<long> onCeiling)
{
    /// <summary>However large the heap, a query in the log waits for no more hidden documents than have this many bytes.</summary>
    private const long HiddenBytesMax = 32 * 1024 * 1024;

    /// <summary>The indexes that have hidden documents, in the order in which they are purged.</summary>
    private readonly List<LiveIndex> _hiding = [];

    /// <summary>What <see cref="MemoryLimits"/> follows from; null if it has been set directly.</summary>
    private (KeyValueState State, HeapTable Heap, MemoryLimit Limit, HeapLimit Smallest, long Bytes)? _limits;

    /// <summary>
    /// While an entry's commands run, the <see cref="IndexMemoryLimits.All"/> before them. What they delete makes no room yet, because it
    /// may be kept for a rollback, and until the end of its command in any case.
    /// </summary>
    private long _limitAtStart = long.MaxValue;

    /// <summary>The memory of the documents that the entry's commands have moved from the table to a backlog without a copy.</summary>
    private long _movedBytes;

    private IndexUsage _usage;
    private long _memoryBytes;
    private long _expectedBytes;

    public IndexMemoryLimits MemoryLimits
    {
        get;
        set
        {
            field = value;
            onCeiling(value.Ceiling);
        }
    } = IndexMemoryLimits.Unlimited;

    /// <summary>The sum over all indexes.</summary>
    public ref readonly IndexUsage Usage => ref _usage;

    /// <summary>Like <see cref="ExpectedBytes"/>, a part of <see cref="Usage"/> for any thread.</summary>
    public long MemoryBytes => Volatile.Read(ref _memoryBytes);

    public long ExpectedBytes => Volatile.Read(ref _expectedBytes);

    /// <summary>The index whose hidden documents are purged next; null if none has any.</summary>
    public LiveIndex? NextToPurge => _hiding is [var first, ..] ? first : null;

    /// <summary>The memory of the backlogs and the scratch space.</summary>
    public long WorkingBytes => _usage.WorkingBytes + workspace.PooledBytes;

    /// <summary>The bytes that further backlogs or hidden documents may take.</summary>
    public long FreeBytes => Math.Min(workspace.BytesMax - WorkingBytes, HiddenBytesMax - _usage.HiddenBytes);

    public bool HasTooManyHidden => _usage.HiddenBytes > Math.Min(workspace.BytesMax, HiddenBytesMax);

    /// <summary>
    /// The memory that counts against <see cref="MemoryLimits"/>: the contents, and any working memory beyond its heap share.
    /// </summary>
    private long ClaimedBytes => _usage.MemoryBytes + Math.Max(0, WorkingBytes - workspace.BytesMax);

    private bool ExceedsLimits => ClaimedBytes > MemoryLimits.All || ClaimedBytes - _movedBytes > _limitAtStart;

    /// <summary>Takes the limits from which the <see cref="MemoryLimits"/> follows.</summary>
    public void SetLimits(KeyValueState state, HeapTable heap, MemoryLimit limit, HeapLimit smallest)
    {
        _limits = (state, heap, limit, smallest, _usage.MemoryBytes);
        UpdateLimits();
    }

    public void Close()
    {
        _limits?.Heap.Report(HeapShare.Indexing, 0);
        _limits = null;
    }

    public void BeginCommands() => (_limitAtStart, _movedBytes) = (MemoryLimits.All, 0);

    public void EndCommands() => _limitAtStart = long.MaxValue;

    /// <summary>Notes that a backlog has taken over this much of the table's memory.</summary>
    public void OnMoved(long bytes) => _movedBytes += bytes;

    /// <summary>Counts the working memory in its share of the heap.</summary>
    public void Report() => _limits?.Heap.Report(HeapShare.Indexing, WorkingBytes);

    public void UpdateLimits()
    {
        if (_limits is not var (state, heap, limit, smallest, bytes)) return;
        (MemoryLimits, workspace.BytesMax) = (IndexMemoryLimits.Of(state, heap, limit, smallest, bytes), heap.LimitOf(HeapShare.Indexing));
    }

    /// <summary>Returns true if the indexes exceed their limit. It recomputes that first, because the data may have shrunk.</summary>
    public bool LacksMemory()
    {
        if (ClaimedBytes > MemoryLimits.All) UpdateLimits();
        return ExceedsLimits;
    }

    public long BytesMaxOf(ListedIndex listed) => Math.Min(MemoryLimits.Rebuilt, listed.IsNew ? MemoryLimits.New : long.MaxValue);

    public bool Fits(LiveIndex index, long bytesMax) => _usage.MemoryBytes <= bytesMax || index.Table.Count == 0;

    /// <summary>Yields indexes to discard until the rest fits: loading ones, then the largest, and last those the entry queried.</summary>
    public IEnumerable<LiveIndex> ChooseToDiscard(IEnumerable<LiveIndex> candidates, IndexCharges charges)
    {
        var ordered = candidates.Where(static index => !index.IsEmpty).OrderBy(charges.IsQueried)
            .ThenByDescending(static one => one.UsesFile);
        foreach (var index in ordered.ThenByDescending(static one => one.Usage.TotalBytes))
            if (ExceedsLimits) yield return index;
    }

    /// <summary>Updates the sums over all indexes after one has changed.</summary>
    public void Recount(LiveIndex index, in IndexUsage before)
    {
        var after = index.Usage;
        if (after.WorkingBytes < before.WorkingBytes) _movedBytes = Math.Max(0, _movedBytes - before.WorkingBytes + after.WorkingBytes);
        if (before.HiddenBytes == 0 && after.HiddenBytes > 0) _hiding.Add(index);
        if (before.HiddenBytes > 0 && after.HiddenBytes == 0) _hiding.Remove(index);
        SetUsage(_usage.Replace(before, after));
    }

    /// <summary>Computes the sums again, after the set of indexes has changed.</summary>
    public void RecountAll(IReadOnlyList<ListedIndex> indexes)
    {
        _hiding.RemoveAll(static index => !index.HasHidden);
        SetUsage(indexes.Aggregate(default(IndexUsage), static (sum, listed) => sum.Replace(default, listed.Index.Usage)));
    }

    private void SetUsage(in IndexUsage usage)
    {
        _usage = usage;
        Volatile.Write(ref _memoryBytes, usage.MemoryBytes);
        Volatile.Write(ref _expectedBytes, usage.ExpectedBytes);
    }
}
