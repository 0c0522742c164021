using System.Runtime.InteropServices;
using AkkaKv.Hosting;

namespace AkkaKv.Server.Hosting;

/// <summary>
/// Returns an idle server's unused memory to the operating system: what startup and the JIT left behind, and garbage in a heap that is too
/// small to trigger a collection.
/// </summary>
internal sealed partial class IdleMemoryTrimmer : IDisposable
{
    /// <summary>The largest heap that is compacted. A larger one would delay a request that arrives meanwhile by more than 10 ms.</summary>
    private const long HeapBytesMax = 32L << 20;

    /// <summary>
    /// A server that allocates more than this between two checks is not idle: it replicates the writes of other servers' clients.
    /// </summary>
    private const long IdleBytesMax = 8L << 20;

    /// <summary>The least allocation since the last trim that makes another one worthwhile.</summary>
    private const long TrimBytesMin = 2L << 20;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(20);

    private readonly KeyValueStore _store;
    private readonly Timer _timer;
    private long _commands;
    private long _allocated;
    private long _allocatedAtLastTrim;

    public IdleMemoryTrimmer(KeyValueStore store)
    {
        _store = store;
        _timer = new Timer(static trimmer => ((IdleMemoryTrimmer)trimmer!).TrimIfIdle(), this, CheckInterval, CheckInterval);
    }

    public void Dispose() => _timer.Dispose();

    private void TrimIfIdle()
    {
        var (commands, allocated) = (_store.Gateway.Commands, GC.GetTotalAllocatedBytes());
        var isIdle = commands == _commands && allocated - _allocated < IdleBytesMax;
        (_commands, _allocated) = (commands, allocated);
        if (!isIdle || allocated - _allocatedAtLastTrim < TrimBytesMin || GC.GetTotalMemory(forceFullCollection: false) > HeapBytesMax)
            return;

        _allocatedAtLastTrim = allocated;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        if (!OperatingSystem.IsLinux())
            return;
        try
        {
            _ = TrimNativeHeap(0);
        }
        catch (EntryPointNotFoundException)
        {
            // Only glibc has malloc_trim, and only glibc retains freed memory.
        }
    }

    /// <param name="padding">The free bytes to leave at the top of the heap.</param>
    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int TrimNativeHeap(nuint padding);
}
