using System.Buffers;
using System.Runtime.CompilerServices;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Operations.Memory;

/// <summary>
/// Measures the peak of live memory while an action runs, by forcing a collection whenever enough has been allocated to pass the peak so
/// far. Another thread watches the allocations. A busy machine can make it miss a peak, but never report one that is too high, so the
/// measured thread also samples at each write. Nothing else may allocate in the process meanwhile.
/// </summary>
internal sealed class HeapProbe : IWriteObserver
{
    private const int StepBytesMin = 256 * 1024;

    private readonly Lock _gate = new();
    private readonly long _before = LiveBytesWithoutPool();
    private readonly long _allocatedBefore = GC.GetTotalAllocatedBytes();
    private long _nextSample;
    private long _peak;
    private volatile bool _isRunning;

    /// <summary>What the heap has gained since the probe was created.</summary>
    public long KeptBytes => LiveBytesWithoutPool() - _before;

    /// <summary>Returns the peak above the live memory at the probe's creation.</summary>
    /// <param name="ignoredBytes">A peak below this need not be found.</param>
    public long PeakOf(Action action, long ignoredBytes)
    {
        (_nextSample, _isRunning) = (_allocatedBefore + ignoredBytes, true);
        var watcher = new Thread(() =>
        {
            for (; _isRunning; Thread.Sleep(0)) Sample();
        });
        watcher.Start();
        try
        {
            action();
        }
        finally
        {
            _isRunning = false;
            watcher.Join();
        }

        return _peak;
    }

    public void Sample()
    {
        if (GC.GetTotalAllocatedBytes() < Volatile.Read(ref _nextSample)) return;
        lock (_gate)
        {
            var allocated = GC.GetTotalAllocatedBytes();
            if (allocated < _nextSample) return;
            var live = LiveBytes() - _before;
            _peak = Math.Max(_peak, live);

            // The last term bounds the number of collections for an action that only makes garbage.
            _nextSample = allocated + Math.Max(_peak - live + StepBytesMin + (_peak / 8), (allocated - _allocatedBefore) / 4);
        }
    }

    public void OnWrite(int database, Item? old, Item? item) => Sample();

    public void OnReplace(int database) => Sample();

    /// <summary>Reads what survived the collection, because the other thread allocates again as soon as that ends.</summary>
    private static long LiveBytes()
    {
        GC.Collect();
        return GC.GetGCMemoryInfo(GCKind.FullBlocking).PromotedBytes;
    }

    /// <summary>Takes the short arrays out of the shared pool first. They may stay there, and would hide an allocation.</summary>
    private static long LiveBytesWithoutPool()
    {
        EmptyPool<byte>();
        EmptyPool<int>();
        EmptyPool<ulong>();
        return LiveBytes();
    }

    private static void EmptyPool<T>()
    {
        for (var bytes = 16 * 1024; bytes <= ScratchPool.PooledBytesMax; bytes *= 2)
        {
            var allocated = GC.GetAllocatedBytesForCurrentThread();
            while (GC.GetAllocatedBytesForCurrentThread() == allocated) ArrayPool<T>.Shared.Rent(bytes / Unsafe.SizeOf<T>());
        }
    }
}
