using AkkaKv.Core;
using AkkaKv.Core.State;

namespace AkkaKv.Actors;

/// <summary>The size of the managed heap, in bytes.</summary>
/// <param name="Limit">The size beyond which an allocation fails.</param>
/// <param name="Live">What the last full collection has left.</param>
internal readonly record struct HeapFigures(long Limit, long Live)
{
    public static HeapFigures OfProcess()
    {
        var (blocking, background) = (GC.GetGCMemoryInfo(GCKind.FullBlocking), GC.GetGCMemoryInfo(GCKind.Background));
        var last = blocking.Index > background.Index ? blocking : background;
        return new HeapFigures(last.TotalAvailableMemoryBytes, last.HeapSizeBytes - last.FragmentedBytes);
    }
}

/// <summary>
/// Abandons a snapshot or a backup before it exhausts the server's memory. Its view keeps the old version of everything that changes before
/// it has been read, which is all data after a FLUSHALL. A snapshot is taken again later, and a backup's client gets an error.
/// </summary>
/// <param name="measure">Returns the current figures.</param>
internal sealed class ViewGuard(IClock clock, Func<HeapFigures> measure)
{
    /// <summary>The share of the heap that data and views may fill. The rest is for garbage, buffers and commands.</summary>
    private const double FullShare = 0.85;

    /// <summary>A view that keeps less than this share of the heap is not the cause of a shortage.</summary>
    private const double NegligibleShare = 1.0 / 16;

    /// <summary>Writes retain a few megabytes at most in this time.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    /// <summary>The views, each with the live heap when it was opened. They may belong to a state that has been replaced.</summary>
    private readonly List<(PointInTimeView View, long LiveBefore)> _watched = [];

    private Instant _checkAt = Instant.LongAgo;

    /// <summary>Called on the replica's thread between entries.</summary>
    public void Check(KeyValueState state)
    {
        if (state.Views.Any)
            Watch(state.Views.All);
        if (_watched.Count == 0 || (clock.Now < _checkAt && !state.IsMetadataOnly))
            return;

        _checkAt = clock.Now + Interval;
        _watched.RemoveAll(static watched => watched.View.IsClosed || watched.View.IsAbandoned);
        if (_watched.Count == 0)
            return;

        if (state.IsMetadataOnly)
            MakeRoomForLoading(state, measure());
        else
            AbandonIfShort(state, measure());
    }

    private void Watch(IReadOnlyList<PointInTimeView> views)
    {
        for (var i = 0; i < views.Count; i++)
        {
            if (views[i] is { IsWhole: true, IsClosed: false, IsAbandoned: false } view && !IsWatched(view))
                _watched.Add((view, measure().Live));
        }
    }

    private bool IsWatched(PointInTimeView view) => _watched.Exists(watched => watched.View == view);

    /// <summary>The state that is being loaded has no size yet, and may need the whole heap.</summary>
    private void MakeRoomForLoading(KeyValueState state, HeapFigures heap)
    {
        foreach (var (view, _) in _watched)
        {
            if (state.RetainedBy(view) > NegligibleShare * heap.Limit)
                view.Abandon("this server needs the memory to load another server's snapshot");
        }
    }

    private void AbandonIfShort(KeyValueState state, HeapFigures heap)
    {
        var (full, negligible) = (FullShare * heap.Limit, NegligibleShare * heap.Limit);
        var retained = _watched.ConvertAll(watched => state.RetainedBy(watched.View));
        var victim = state.MemoryBytes + retained.Sum() > full && retained.Max() > negligible ? retained.IndexOf(retained.Max())
            // Nothing counts the old pages of large collections, so they show only as growth of the heap. The oldest view has the most.
            : heap.Live > full + negligible && heap.Live - _watched[0].LiveBefore > negligible ? 0
            : -1;
        if (victim < 0)
            return;

        _watched[victim].View.Abandon(
            $"the data changes faster than it is read, and its old versions do not fit in the heap limit of {heap.Limit >> 20} MiB");
        for (var i = 0; i < _watched.Count; i++)
            _watched[i] = (_watched[i].View, heap.Live); // The figure is outdated until the next collection.
    }
}
