namespace AkkaKv.Core.Search;

/// <summary>Decides which of a replica's indexes are built next, which share a scan of the keys, and which start from a file.</summary>
internal sealed class BuildQueue(IndexMaintainer maintainer, IndexMemory memory)
{
    /// <summary>A build that has passed this share of the keys is not given up for a saved index.</summary>
    private const double ReplacedProgressMax = 0.5;

    /// <summary>The indexes that were not built when they were last checked.</summary>
    private readonly List<ListedIndex> _unbuilt = [];

    private volatile bool _lacksMemory;

    public bool IsEmpty => _unbuilt.Count == 0;

    /// <summary>True if a saved index is on offer, or is being read.</summary>
    public bool AwaitsFile => _unbuilt.Exists(static one => one.Index.Load is not null);

    /// <summary>True if a build is paused for lack of memory. For any thread.</summary>
    public bool LacksMemory => _lacksMemory;

    /// <summary>Returns true if a build reads a file, or all together have more than this many bytes to index.</summary>
    public bool IsLongerThan(long bytes) =>
        !IsEmpty && (_unbuilt.Exists(static one => one.Index.UsesFile) || _unbuilt.Sum(static one => one.Index.BuildBytes) > bytes);

    /// <summary>
    /// Lists the indexes that are not built. A build that has begun has a batch, so it ends before another one begins. After a restart, a
    /// new index that is waiting for memory must not take that of one that has been serving.
    /// </summary>
    public void Follow(IReadOnlyList<ListedIndex> indexes)
    {
        _unbuilt.Clear();
        _unbuilt.AddRange(indexes.Where(static one => !one.Index.IsBuilt)
            .OrderByDescending(static one => one.Index.Progress).ThenBy(static one => one.IsNew));
    }

    /// <summary>Continues the builds that fit into memory, and publishes what is current. Returns false if it did no work.</summary>
    public bool Build(long workMax)
    {
        if (_unbuilt.Count == 0 && !_lacksMemory) return false;
        var (work, lacksMemory) = (workMax, false);
        var isLoading = FollowLoads();
        foreach (var listed in _unbuilt)
        {
            var (index, bytesMax) = (listed.Index, memory.BytesMaxOf(listed));
            while (work > 0 && index.Building is not null && !isLoading)
            {
                if (memory.Fits(index, bytesMax)) Continue(index.Scan ?? NewScanWith(listed), ref work);
                else if (!TryShrinkScan(index, ref work)) break;
            }

            lacksMemory |= index.MustBuild && !memory.Fits(index, bytesMax);
            if (index.HasBacklog) maintainer.Schedule(index);
            index.Publish();
        }

        _unbuilt.RemoveAll(static listed => listed.Index.IsBuilt);
        _lacksMemory = lacksMemory;
        return work < workMax;
    }

    /// <summary>Continues one index by itself, because a query in the log has paid for no other.</summary>
    public void BuildAlone(LiveIndex index, ref long work)
    {
        if (index.Scan is not { IsShared: false } scan)
        {
            maintainer.Invalidate();
            scan = new KeyScan([index]);
        }

        Continue(scan, ref work);
    }

    /// <summary>Begins one scan for all indexes that wait for one, and have the same limit.</summary>
    private KeyScan NewScanWith(ListedIndex first) => new(
        [.. _unbuilt.Where(one => one.IsNew == first.IsNew && one.Index.Building is { Scan: null }).Select(static one => one.Index)]);

    private void Continue(KeyScan scan, ref long work)
    {
        if (scan.NextBusy(memory.Usage.WorkingBytes, maintainer.Workspace.BatchBytes) is not { } index)
            scan.Advance(ref work);
        else
            maintainer.Work(index, ref work, static (LiveIndex one, ref long slice) => one.Build(ref slice));
    }

    /// <summary>
    /// Leaves the largest member of an index's scan to a later one, so that the smallest indexes are completed if not all have room. The
    /// last member gives up its saved index, which takes more memory than a build.
    /// </summary>
    private bool TryShrinkScan(LiveIndex index, ref long work)
    {
        var largest = index.Scan?.Members.Where(one => one != index).MaxBy(static one => one.Usage.TotalBytes);
        if (largest is null && !index.UsesFile) return false;
        if (largest is null || index.Usage.TotalBytes > largest.Usage.TotalBytes) largest = index;
        maintainer.StartOver(largest);

        // An index that leaves must not begin another scan with the memory that it has freed. The next Refresh puts it behind the members.
        work = largest == index ? 0 : work - _unbuilt.Count;
        return true;
    }

    /// <summary>Answers the offers of saved indexes, and takes those that have been read. Returns true if others are being read.</summary>
    private bool FollowLoads()
    {
        var isLoading = false;
        foreach (var listed in _unbuilt)
        {
            if (listed.Index is not { Load: { } load } index) continue;
            if (!load.IsAccepted) Answer(index, load, memory.BytesMaxOf(listed));
            else if (load.HasEnded) maintainer.StartOver(index, load.Result);
            isLoading |= index.Load is not null;
        }

        return isLoading;
    }

    private void Answer(LiveIndex index, IndexLoad load, long bytesMax)
    {
        var before = index.Usage;
        var fits = memory.Usage.MemoryBytes - before.MemoryBytes + load.Summary.Bytes <= bytesMax;
        if (fits && !load.HasEnded && index.Progress < ReplacedProgressMax) index.AcceptLoad();
        else index.RefuseLoad();
        memory.Recount(index, before);
        maintainer.Invalidate();
    }
}
