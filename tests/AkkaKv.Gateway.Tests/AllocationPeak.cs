namespace AkkaKv.Gateway.Tests;

/// <summary>The most bytes that one of several pieces of work has allocated on its own thread. The pieces run one at a time.</summary>
internal sealed class AllocationPeak
{
    private long _bytes;

    /// <summary>Measures the work until the result is disposed.</summary>
    public Scope Measure() => new(this, GC.GetAllocatedBytesForCurrentThread());

    /// <summary>Returns the peak, and starts again.</summary>
    public long Take() => Interlocked.Exchange(ref _bytes, 0);

    public readonly struct Scope(AllocationPeak peak, long before) : IDisposable
    {
        public void Dispose() => peak._bytes = Math.Max(peak._bytes, GC.GetAllocatedBytesForCurrentThread() - before);
    }
}
