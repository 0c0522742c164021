using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>The measurements by which the leader decides when to append an entry (R18).</summary>
public sealed class FlowMeterTests
{
    private static readonly Instant Start = new(1_000_000_000);

    [Theory]
    [InlineData(16, 0, false)]
    [InlineData(0, 0, false)]
    [InlineData(16, 10, false)]
    [InlineData(5, 10, true)]
    [InlineData(200, 20, true)] // It would gain if writes were throttled.
    public void Replica_gains_if_its_disk_outpaces_the_log_or_the_throttle(long appendedMebibytes, long durableMebibytes, bool isGaining)
    {
        var meter = new GainMeter();
        meter.OnFarBehind(1_000, Start);
        Assert.True(meter.IsGaining);

        for (var index = 1; index <= 30; index++)
        {
            meter.OnSent(new LogIndex(index), 1 << 20);
            meter.OnSent(new LogIndex(index), 1 << 20); // A retransmission does not count.
        }

        meter.OnDurable(new LogIndex(durableMebibytes));
        meter.OnFarBehind(1_000 + (appendedMebibytes << 20), Start + TimeSpan.FromSeconds(1));
        Assert.Equal(isGaining, meter.IsGaining);

        meter.Reset();
        Assert.True(meter.IsGaining);
    }

    [Theory]
    [InlineData(new[] { 1, 30, 30, 30 }, 1)]
    [InlineData(new[] { 30, 30, 30, 1 }, 1)]
    [InlineData(new[] { 1, 1, 30, 31, 32, 33, 34, 35, 36, 37, 38 }, 34)]
    public void Round_trip_is_the_shortest_of_the_last_half_second_or_more(int[] samples, int shortest)
    {
        var meter = new RoundTripMeter();
        for (var i = 0; i < samples.Length; i++)
        {
            var sentAt = Start + TimeSpan.FromMilliseconds(200 * i);
            meter.OnSent((ulong)i, sentAt);
            meter.OnAcknowledged((ulong)i, sentAt + TimeSpan.FromMilliseconds(samples[i]));
        }

        Assert.Equal(TimeSpan.FromMilliseconds(shortest), meter.Shortest);
    }

    [Fact]
    public void Lost_heartbeat_is_not_a_sample()
    {
        var meter = new RoundTripMeter();
        meter.OnSent(1, Start);
        meter.OnSent(2, Start + TimeSpan.FromMilliseconds(50));
        meter.OnAcknowledged(2, Start + TimeSpan.FromMilliseconds(51));
        Assert.Equal(TimeSpan.MaxValue, meter.Shortest);

        meter.OnSent(3, Start + TimeSpan.FromMilliseconds(100));
        meter.OnAcknowledged(3, Start + TimeSpan.FromMilliseconds(101));
        Assert.Equal(TimeSpan.FromMilliseconds(1), meter.Shortest);
    }

    [Theory]
    [InlineData(0, 0, 0)]
    [InlineData(3.9, 0, 0)]
    [InlineData(4, 2, 2)]
    [InlineData(30, 12, 2.5)]
    [InlineData(120, 12, 10)]
    public void Window_spreads_entries_over_a_long_round_trip(double roundTrip, int entries, double spacing) =>
        Assert.Equal(new EntryWindow(entries, TimeSpan.FromMilliseconds(spacing)), EntryWindow.For(TimeSpan.FromMilliseconds(roundTrip)));
}
