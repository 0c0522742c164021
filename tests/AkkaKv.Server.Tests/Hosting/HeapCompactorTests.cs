using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Server.Hosting;

namespace AkkaKv.Server.Tests.Hosting;

public sealed class HeapCompactorTests
{
    private const long Megabyte = 1024 * 1024;

    private readonly KeyValueState _state = new(new ClusterId(Guid.NewGuid()));
    private readonly FakeHeap _heap = new();
    private readonly HeapCompactor _compactor;

    public HeapCompactorTests() => _compactor = new HeapCompactor(_heap, _heap);

    [Theory]
    [InlineData(10, 0)]
    [InlineData(500, 2)]
    public void Items_are_moved_and_memory_is_released_once_when_fragmentation_is_high(int megabytes, int collections)
    {
        _heap.LastCollection = new HeapCollection(1, 0, megabytes * Megabyte);
        for (var i = 0; i < 1_000 && _heap.Collections < 2; i++) Step();
        _heap.LastCollection = _heap.LastCollection with { FragmentedBytes = 0 };
        for (var i = 0; i < 1_000; i++) Step();
        Assert.Equal(collections, _heap.Collections);
    }

    [Theory]
    [InlineData(100, 150, 0)]
    [InlineData(100, 500, 1)]
    [InlineData(400, 500, 0)]
    public void Collection_is_forced_when_the_heap_far_exceeds_the_live_data(int liveMegabytes, int megabytes, int collections)
    {
        _heap.LastCollection = new HeapCollection(0, liveMegabytes * Megabyte, 0);
        _heap.Bytes = megabytes * Megabyte;
        for (var i = 0; i < 1_000 && _heap.Collections == 0; i++) Step();
        _heap.Bytes = liveMegabytes * Megabyte;
        for (var i = 0; i < 1_000; i++) Step();
        Assert.Equal(collections, _heap.Collections);
    }

    [Fact]
    public void Residual_fragmentation_is_ignored_until_it_grows()
    {
        _heap.LastCollection = new HeapCollection(1, 0, 500 * Megabyte);
        for (var i = 0; i < 1_000; i++) Step();
        var tries = _heap.Collections;
        Assert.InRange(tries, 1, 8);

        _heap.LastCollection = new HeapCollection(1_000, 0, 510 * Megabyte);
        for (var i = 0; i < 1_000; i++) Step();
        Assert.Equal(tries, _heap.Collections);

        _heap.LastCollection = new HeapCollection(2_000, 0, 600 * Megabyte);
        for (var i = 0; i < 1_000; i++) Step();
        Assert.InRange(_heap.Collections, tries + 1, 2 * tries);
    }

    private void Step()
    {
        _heap.Now += TimeSpan.FromMilliseconds(50);
        _compactor.Step(_state);
    }

    private sealed class FakeHeap : IHeap, IClock
    {
        public long Bytes { get; set; }

        public HeapCollection LastCollection { get; set; }

        public int Collections { get; private set; }

        public Instant Now { get; set; }

        public long UnixMilliseconds => 0;

        public void Collect()
        {
            Collections++;
            LastCollection = LastCollection with { Number = LastCollection.Number + 1 };
        }
    }
}
