using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>What is known of an entry's way, for traces.</summary>
public sealed class EntryTrailTests
{
    private readonly TestClock _clock = new();
    private bool _isTraced = true;

    [Fact]
    public void An_entry_is_received_then_durable_then_committed()
    {
        var trail = Trail();
        trail.OnReceived(new LogIndex(1));
        trail.OnReceived(new LogIndex(2));
        Pass(3);
        trail.OnDurable(new LogIndex(1));
        Pass(2);
        trail.OnApplying(new LogIndex(1), _clock.Now);
        Pass(1);

        Assert.Equal(new EntryTimes(Milliseconds(6), Milliseconds(3), Milliseconds(1)), trail.AppliedTimes);

        trail.OnApplying(new LogIndex(2), _clock.Now);
        Assert.Equal(new EntryTimes(Milliseconds(6), null, Milliseconds(0)), trail.AppliedTimes);
    }

    [Fact]
    public void An_entry_that_took_the_place_of_another_has_times_of_its_own()
    {
        var trail = Trail();
        trail.OnReceived(new LogIndex(1));
        trail.OnReceived(new LogIndex(2));
        Pass(7);
        trail.OnReceived(new LogIndex(2));

        trail.OnApplying(new LogIndex(1), _clock.Now);
        Assert.Null(trail.AppliedTimes);
        trail.OnApplying(new LogIndex(2), _clock.Now);
        Assert.Equal(Milliseconds(0), trail.AppliedTimes!.Received);
    }

    [Fact]
    public void Nothing_is_noted_while_nobody_traces_and_little_when_many_are_under_way()
    {
        var trail = Trail();
        _isTraced = false;
        trail.OnReceived(new LogIndex(1));
        trail.OnApplying(new LogIndex(1), _clock.Now);
        Assert.Null(trail.AppliedTimes);

        _isTraced = true;
        for (var i = 2; i < 3 * EntryTracer.EntriesMax; i++) trail.OnReceived(new LogIndex(i));
        trail.OnApplying(new LogIndex(2), _clock.Now);
        Assert.Null(trail.AppliedTimes);
        trail.OnApplying(new LogIndex((3 * EntryTracer.EntriesMax) - 1), _clock.Now);
        Assert.NotNull(trail.AppliedTimes);
    }

    private void Pass(int milliseconds) => _clock.Now += Milliseconds(milliseconds);

    private static TimeSpan Milliseconds(int count) => TimeSpan.FromMilliseconds(count);

    private EntryTracer Trail() => new(new WriteTimes { AreTraced = () => _isTraced }, _clock);
}
