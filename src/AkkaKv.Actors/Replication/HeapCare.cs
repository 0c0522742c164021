using AkkaKv.Core;
using AkkaKv.Core.State;

namespace AkkaKv.Actors;

/// <summary>
/// Limits the heap size when keys are constantly replaced. The garbage collector lets the heap grow to more than twice the live data before
/// a full collection, so this class triggers background collections sooner. Those leave the heap fragmented, and a compacting collection
/// would pause the process for longer than a lease. When fragmentation is high, this class therefore reallocates the items in small batches
/// between requests, and background collections free the emptied regions. The oldest items move first, because most gaps are around them
/// and each moved item briefly uses twice its memory.
/// </summary>
/// <param name="heap">The garbage collector.</param>
/// <param name="clock">This server's clock.</param>
internal sealed class HeapCare(IHeap heap, IClock clock)
{
    /// <summary>The items per batch, which take about 500 microseconds.</summary>
    private const int ItemsAtOnce = 2048;

    /// <summary>Less garbage or fragmentation than this is ignored.</summary>
    private const long WasteBytesMin = 32 * 1024 * 1024;

    /// <summary>The first collection finds the empty regions, and the second returns them to the operating system.</summary>
    private const int CollectionsToGiveBack = 2;

    /// <summary>The fraction of the items, oldest first, that the first pass moves.</summary>
    private const double ShareAtFirst = 0.3;

    private const int SampleItems = 1000;

    private static readonly TimeSpan BetweenMoves = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(250);

    private Instant _next;
    private int _place;
    private LogIndex _upTo;
    private double _share = ShareAtFirst;

    /// <summary>
    /// The fragmentation that remained after all items were moved. It lies inside large collections, which are not moved.
    /// </summary>
    private long _remains;
    private bool _areAllMoved;
    private int _collectionsLeft;
    private long _seen;
    private long _hastened = -1;

    /// <summary>Does one bounded step of work if one is due. Call it between log entries; it needs no timer of its own.</summary>
    public void Step(KeyValueState state)
    {
        if (clock.Now < _next || state.IsMetadataOnly)
            return;

        if (_place == 0)
            Look(state);
        else
            Move(state);
        _next = clock.Now + (_place == 0 ? BetweenLooks : BetweenMoves);
    }

    private void Look(KeyValueState state)
    {
        var last = heap.LastCollection;
        if (last.Number != _seen)
        {
            _seen = last.Number;
            if (_collectionsLeft > 0)
            {
                Collect();
                return;
            }

            _remains = _areAllMoved ? last.ScatteredBytes : Math.Min(_remains, last.ScatteredBytes);
            _areAllMoved = false;
            if (last.ScatteredBytes - _remains > WasteBytesMin + (state.MemoryBytes / 4))
                BeginToMove(state);
            else
                _share = ShareAtFirst;
        }
        else if (last.Number != _hastened && heap.Bytes > WasteBytesMin + (Math.Max(state.MemoryBytes, last.LiveBytes) * 5 / 4))
        {
            _hastened = last.Number; // Request only one, because a background collection takes time.
            heap.Collect();
        }
    }

    private void BeginToMove(KeyValueState state)
    {
        var sample = new List<Item>();
        state.Scan(Random.Shared.Next(KeyValueState.ScanCursors / 2), SampleItems, sample);
        sample.Sort(static (left, right) => left.Version.CompareTo(right.Version));
        _areAllMoved = _share >= 1 || sample.Count < SampleItems;
        _upTo = _areAllMoved ? state.AppliedIndex : sample[(int)(_share * sample.Count)].Version;
        _share *= 2; // Move more in the next pass, if this one is not enough.
        Move(state);
    }

    private void Move(KeyValueState state)
    {
        _place = state.Relocate(_place, ItemsAtOnce, _upTo);
        if (_place > 0)
            return;
        _collectionsLeft = CollectionsToGiveBack;
        Collect();
    }

    private void Collect()
    {
        _collectionsLeft--;
        heap.Collect();
    }
}

/// <summary>The garbage collector operations that <see cref="HeapCare"/> needs.</summary>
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
/// <param name="ScatteredBytes">The free bytes between objects of the oldest generation.</param>
internal readonly record struct HeapCollection(long Number, long LiveBytes, long ScatteredBytes);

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
