using System.Buffers;
using AkkaKv.Core;
using AkkaKv.Core.State;

namespace AkkaKv.Actors.Tests.Snapshots;

public sealed class ViewGuardTests
{
    private const int Limit = 16 << 20;

    private readonly KeyValueState _state = new(ClusterId.None);
    private readonly SettableClock _clock = new();
    private readonly ViewGuard _guard;
    private long _live;

    public ViewGuardTests() => _guard = new ViewGuard(_clock, () => new HeapFigures(Limit, _live));

    private Keyspace Keys => _state.OpenForRestore(0);

    [Theory]
    [InlineData(6, false)]
    [InlineData(8, true)]
    public void View_is_abandoned_when_its_copies_and_the_data_fill_the_heap(int megabytes, bool isAbandoned)
    {
        Write(megabytes);
        using var view = _state.OpenView();

        Write(megabytes);
        Check();

        Assert.Equal(isAbandoned, view.IsAbandoned);
    }

    [Fact]
    public void Flushed_data_counts_once_new_data_needs_its_room()
    {
        Write(10);
        using var view = _state.OpenView();
        var writer = new SnapshotWriter(view);
        Keys.Clear();
        Check();
        Assert.True(writer.WriteNext(new ArrayBufferWriter<byte>()));

        Write(5);
        Check();

        Assert.Throws<InsufficientMemoryException>(() => writer.WriteNext(new ArrayBufferWriter<byte>()));
        Assert.Throws<InsufficientMemoryException>(() => view.TryNext(out _));
        Assert.False(view.IsClosed);
    }

    [Fact]
    public void View_of_a_replaced_state_is_still_watched()
    {
        Write(14);
        using var view = _state.OpenView();
        Check();
        Assert.False(view.IsAbandoned);

        Check(new KeyValueState(ClusterId.None));

        Assert.True(view.IsAbandoned);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(9, true)]
    public void View_of_a_replaced_state_makes_room_at_once_for_the_state_that_is_being_loaded(int megabytes, bool isAbandoned)
    {
        Write(megabytes);
        using var view = _state.OpenView();
        Check();

        _guard.Check(new KeyValueState(ClusterId.None) { IsMetadataOnly = true });

        Assert.Equal(isAbandoned, view.IsAbandoned);
    }

    [Theory]
    [InlineData(0.5, true)]
    [InlineData(0.93, false)]
    public void Oldest_view_is_abandoned_if_the_live_heap_has_grown_to_the_limit(double liveBefore, bool isAbandoned)
    {
        _live = (long)(liveBefore * Limit);
        using var first = _state.OpenView();
        using var second = _state.OpenView();
        Check();

        _live = (long)(0.95 * Limit);
        Check();
        Check();

        Assert.Equal((isAbandoned, false), (first.IsAbandoned, second.IsAbandoned));
    }

    private void Write(int megabytes)
    {
        for (var i = 0; i < megabytes * 256; i++)
            Keys.Write(Keys.LookupForWrite(BitConverter.GetBytes(i), 0), new byte[4_000], null, LogIndex.Zero, Item.NoExpiry);
    }

    private void Check(KeyValueState? state = null)
    {
        _clock.Now += TimeSpan.FromSeconds(1);
        _guard.Check(state ?? _state);
    }
}
