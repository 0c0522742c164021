using AkkaKv.Gateway.Memory;
using AkkaKv.Server.Hosting;

namespace AkkaKv.Server.Tests.Hosting;

public sealed class HeapCompactorTests
{
    [Theory]
    [InlineData(0, 360)]
    [InlineData(300, 360)]
    [InlineData(370, 385)] // Compacting at nine tenths would follow every collection, and free nothing.
    public void Heap_is_compacted_when_garbage_has_filled_it(long leastBytes, long threshold) =>
        Assert.Equal(threshold, HeapCompactor.ThresholdOf(leastBytes, limit: 400));

    [Fact]
    public void Callback_runs_after_each_collection()
    {
        var calls = 0;
        CollectionCallback.Register(() => Interlocked.Increment(ref calls));

        for (var collections = 1; collections <= 3; collections++)
        {
            GC.Collect();
            GC.WaitForPendingFinalizers();
            Assert.InRange(Volatile.Read(ref calls), collections, int.MaxValue);
        }
    }
}
