using AkkaKv.Core;
using AkkaKv.Hosting;

namespace AkkaKv.Server.Hosting;

/// <summary>
/// Returns memory to the operating system after the data has shrunk. Deletions allocate too little to cause a collection, and the runtime
/// keeps a free region until several full collections have found it unused. Background collections achieve that without a pause.
/// </summary>
internal sealed class ShrinkTrimmer : IDisposable
{
    /// <summary>The least decrease that is worth the collections, unless an eighth of the data is more.</summary>
    private const long DecreaseBytesMin = 32L << 20;

    /// <summary>The runtime needs about seven to release a region.</summary>
    private const int Collections = 10;

    /// <summary>Marking this many bytes of small objects takes a tenth of the interval. Larger heaps are collected less often.</summary>
    private const long SmallObjectBytesPerInterval = 32L << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly KeyValueStore _store;
    private readonly Timer _timer;

    /// <summary>The largest size of the data and its old versions since the last decrease.</summary>
    private long _peak;

    private int _collectionsLeft;
    private long _intervalsToSkip;

    public ShrinkTrimmer(KeyValueStore store)
    {
        _store = store;
        _timer = new Timer(static trimmer => ((ShrinkTrimmer)trimmer!).Step(), this, Interval, Interval);
    }

    public void Dispose() => _timer.Dispose();

    private void Step()
    {
        // Deleted and overwritten values count while a snapshot or a backup keeps them.
        var kept = _store.View.State.ResidentBytes + _store.Heap.UsedOf(HeapShare.OldVersions);
        _peak = Math.Max(_peak, kept);
        if (_peak - kept >= Math.Max(DecreaseBytesMin, _peak / 8))
            (_peak, _collectionsLeft) = (kept, Collections);

        if (_collectionsLeft <= 0 || _intervalsToSkip-- > 0)
            return;

        _collectionsLeft--;
        _intervalsToSkip = GC.GetGCMemoryInfo().GenerationInfo[GC.MaxGeneration].SizeAfterBytes / SmallObjectBytesPerInterval;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
    }
}
