using AkkaKv.Core;
using AkkaKv.Core.State;

namespace AkkaKv.Actors.Tests.Replication;

public sealed class HeapCareTests
{
    private const long Megabyte = 1024 * 1024;

    private readonly KeyValueState _state = new(new ClusterId(Guid.NewGuid()));
    private readonly FakeHeap _heap = new();
    private readonly HeapCare _care;

    public HeapCareTests() => _care = new HeapCare(_heap, _heap);

    [Theory]
    [InlineData(10, 0)]
    [InlineData(500, 2)]
    public void What_is_scattered_is_moved_and_the_room_given_back_once(int megabytes, int collections)
    {
        _heap.LastCollection = new HeapCollection(1, 0, megabytes * Megabyte);
        for (var i = 0; i < 1_000 && _heap.Asked < 2; i++) Step();
        _heap.LastCollection = _heap.LastCollection with { ScatteredBytes = 0 };
        for (var i = 0; i < 1_000; i++) Step();
        Assert.Equal(collections, _heap.Asked);
    }

    [Theory]
    [InlineData(100, 150, 0)]
    [InlineData(100, 500, 1)]
    [InlineData(400, 500, 0)]
    public void Garbage_is_collected_before_it_is_more_than_the_data(int liveMegabytes, int megabytes, int collections)
    {
        _heap.LastCollection = new HeapCollection(0, liveMegabytes * Megabyte, 0);
        _heap.Bytes = megabytes * Megabyte;
        for (var i = 0; i < 1_000 && _heap.Asked == 0; i++) Step();
        _heap.Bytes = liveMegabytes * Megabyte;
        for (var i = 0; i < 1_000; i++) Step();
        Assert.Equal(collections, _heap.Asked);
    }

    [Fact]
    public void What_moving_does_not_mend_is_left_alone_until_there_is_more_of_it()
    {
        _heap.LastCollection = new HeapCollection(1, 0, 500 * Megabyte);
        for (var i = 0; i < 1_000; i++) Step();
        var tries = _heap.Asked;
        Assert.InRange(tries, 1, 8);

        _heap.LastCollection = new HeapCollection(1_000, 0, 510 * Megabyte);
        for (var i = 0; i < 1_000; i++) Step();
        Assert.Equal(tries, _heap.Asked);

        _heap.LastCollection = new HeapCollection(2_000, 0, 600 * Megabyte);
        for (var i = 0; i < 1_000; i++) Step();
        Assert.InRange(_heap.Asked, tries + 1, 2 * tries);
    }

    private void Step()
    {
        _heap.Now += TimeSpan.FromMilliseconds(50);
        _care.Step(_state);
    }

    private sealed class FakeHeap : IHeap, IClock
    {
        public long Bytes { get; set; }

        public HeapCollection LastCollection { get; set; }

        public int Asked { get; private set; }

        public Instant Now { get; set; }

        public long UnixMilliseconds => 0;

        public void Collect()
        {
            Asked++;
            LastCollection = LastCollection with { Number = LastCollection.Number + 1 };
        }
    }
}
