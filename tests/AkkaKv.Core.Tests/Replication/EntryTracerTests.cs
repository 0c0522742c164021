using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests the per-entry times that command traces report.</summary>
public sealed class EntryTracerTests
{
    private readonly TestClock _clock = new();
    private bool _isTraced = true;

    [Fact]
    public void An_entry_is_received_then_durable_then_committed()
    {
        var tracer = CreateTracer();
        tracer.OnReceived(new LogIndex(1));
        tracer.OnReceived(new LogIndex(2));
        Pass(3);
        tracer.OnDurable(new LogIndex(1));
        Pass(2);
        tracer.OnApplying(new LogIndex(1), _clock.Now);
        Pass(1);

        Assert.Equal(new EntryTimes(Milliseconds(6), Milliseconds(3), Milliseconds(1)), tracer.AppliedTimes);

        tracer.OnApplying(new LogIndex(2), _clock.Now);
        Assert.Equal(new EntryTimes(Milliseconds(6), null, Milliseconds(0)), tracer.AppliedTimes);
    }

    [Fact]
    public void Replacement_entry_has_its_own_times()
    {
        var tracer = CreateTracer();
        tracer.OnReceived(new LogIndex(1));
        tracer.OnReceived(new LogIndex(2));
        Pass(7);
        tracer.OnReceived(new LogIndex(2));

        tracer.OnApplying(new LogIndex(1), _clock.Now);
        Assert.Null(tracer.AppliedTimes);
        tracer.OnApplying(new LogIndex(2), _clock.Now);
        Assert.Equal(Milliseconds(0), tracer.AppliedTimes!.Received);
    }

    [Fact]
    public void Tracer_records_nothing_when_disabled_and_a_bounded_number_of_entries_otherwise()
    {
        var tracer = CreateTracer();
        _isTraced = false;
        tracer.OnReceived(new LogIndex(1));
        tracer.OnApplying(new LogIndex(1), _clock.Now);
        Assert.Null(tracer.AppliedTimes);

        _isTraced = true;
        for (var i = 2; i < 3 * EntryTracer.EntriesMax; i++) tracer.OnReceived(new LogIndex(i));
        tracer.OnApplying(new LogIndex(2), _clock.Now);
        Assert.Null(tracer.AppliedTimes);
        tracer.OnApplying(new LogIndex((3 * EntryTracer.EntriesMax) - 1), _clock.Now);
        Assert.NotNull(tracer.AppliedTimes);
    }

    private void Pass(int milliseconds) => _clock.Now += Milliseconds(milliseconds);

    private static TimeSpan Milliseconds(int count) => TimeSpan.FromMilliseconds(count);

    private EntryTracer CreateTracer() => new(new WriteTimes { AreTraced = () => _isTraced }, _clock);
}
