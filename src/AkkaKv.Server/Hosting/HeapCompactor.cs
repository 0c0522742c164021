using AkkaKv.Core;
using AkkaKv.Core.State;

namespace AkkaKv.Server.Hosting;

/// <summary>
/// Limits the heap size when keys are constantly replaced. The garbage collector lets the heap grow to more than twice the live data before
/// a full collection, so this class triggers background collections sooner. Those leave the heap fragmented, and a compacting collection
/// would pause the process for longer than a lease. When fragmentation is high, this class therefore reallocates the items in small batches
/// between requests, and background collections free the emptied regions. The oldest items move first, because most gaps are around them
/// and each moved item briefly uses twice its memory.
/// </summary>
/// <param name="heap">The garbage collector.</param>
/// <param name="clock">This server's clock.</param>
internal sealed class HeapCompactor(IHeap heap, IClock clock)
{
    /// <summary>The items per batch, which take about 500 microseconds.</summary>
    private const int ItemsPerBatch = 2048;

    /// <summary>Less garbage or fragmentation than this is ignored.</summary>
    private const long WasteBytesMin = 32 * 1024 * 1024;

    /// <summary>The first collection finds the empty regions, and the second returns them to the operating system.</summary>
    private const int CollectionsToReleaseMemory = 2;

    /// <summary>The fraction of the items, oldest first, that the first pass moves.</summary>
    private const double InitialFraction = 0.3;

    private const int SampleItems = 1000;

    private static readonly TimeSpan MoveInterval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    private Instant _next;
    private int _cursor;
    private LogIndex _upTo;
    private double _fraction = InitialFraction;

    /// <summary>
    /// The fragmentation that remained after all items were moved. It lies inside large collections, which are not moved.
    /// </summary>
    private long _residualBytes;
    private bool _areAllMoved;
    private int _collectionsLeft;
    private long _lastSeenCollection;
    private long _lastForcedAfter = -1;

    /// <summary>Does one bounded step of work if one is due. Call it between log entries; it needs no timer of its own.</summary>
    public void Step(KeyValueState state)
    {
        if (clock.Now < _next || state.IsMetadataOnly)
            return;

        if (_cursor == 0)
            CheckHeap(state);
        else
            Move(state);
        _next = clock.Now + (_cursor == 0 ? CheckInterval : MoveInterval);
    }

    private void CheckHeap(KeyValueState state)
    {
        var last = heap.LastCollection;
        if (last.Number != _lastSeenCollection)
        {
            _lastSeenCollection = last.Number;
            if (_collectionsLeft > 0)
            {
                Collect();
                return;
            }

            _residualBytes = _areAllMoved ? last.FragmentedBytes : Math.Min(_residualBytes, last.FragmentedBytes);
            _areAllMoved = false;
            if (last.FragmentedBytes - _residualBytes > WasteBytesMin + (state.MemoryBytes / 4))
                StartMoving(state);
            else
                _fraction = InitialFraction;
        }
        else if (last.Number != _lastForcedAfter && heap.Bytes > WasteBytesMin + (Math.Max(state.MemoryBytes, last.LiveBytes) * 5 / 4))
        {
            _lastForcedAfter = last.Number; // Request only one, because a background collection takes time.
            heap.Collect();
        }
    }

    private void StartMoving(KeyValueState state)
    {
        var sample = new List<Item>();
        state.Scan(Random.Shared.Next(KeyValueState.ScanCursors / 2), SampleItems, sample);
        sample.Sort(static (left, right) => left.Version.CompareTo(right.Version));
        _areAllMoved = _fraction >= 1 || sample.Count < SampleItems;
        _upTo = _areAllMoved ? state.AppliedIndex : sample[(int)(_fraction * sample.Count)].Version;
        _fraction *= 2; // Move more in the next pass, if this one is not enough.
        Move(state);
    }

    private void Move(KeyValueState state)
    {
        _cursor = state.Relocate(_cursor, ItemsPerBatch, _upTo);
        if (_cursor > 0)
            return;
        _collectionsLeft = CollectionsToReleaseMemory;
        Collect();
    }

    private void Collect()
    {
        _collectionsLeft--;
        heap.Collect();
    }
}

/// <summary>The garbage collector operations that <see cref="HeapCompactor"/> needs.</summary>
internal interface IHeap
{
    /// <summary>The current heap size, including garbage.</summary>
    long Bytes { get; }

    /// <summary>The result of the last background collection.</summary>
    HeapCollection LastCollection { get; }

    /// <summary>Starts a background collection.</summary>
    void Collect();
}

/// <param name="Number">Increases with each collection; 0 before the first.</param>
/// <param name="LiveBytes">The bytes in use after the collection.</param>
/// <param name="FragmentedBytes">The free bytes between objects of the oldest generation.</param>
internal readonly record struct HeapCollection(long Number, long LiveBytes, long FragmentedBytes);

/// <summary>The .NET garbage collector.</summary>
internal sealed class ManagedHeap : IHeap
{
    private const int Oldest = 2;

    public long Bytes => GC.GetTotalMemory(forceFullCollection: false);

    public HeapCollection LastCollection
    {
        get
        {
            var last = GC.GetGCMemoryInfo(GCKind.Background);
            return new(last.Index, last.HeapSizeBytes - last.FragmentedBytes, last.GenerationInfo[Oldest].FragmentationAfterBytes);
        }
    }

    public void Collect() => GC.Collect(Oldest, GCCollectionMode.Forced, blocking: false);
}
