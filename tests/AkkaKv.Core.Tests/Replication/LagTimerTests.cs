using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

public sealed class LagTimerTests
{
    private readonly LagTimer _timer = new();

    [Fact]
    public void Lag_is_the_age_of_the_oldest_missing_entry()
    {
        Assert.Equal(0, Measure(second: 0, end: 5, match: 5));
        Assert.Equal(0, Measure(second: 100, end: 6, match: 5));
        Assert.Equal(3, Measure(second: 103, end: 9, match: 5));
        Assert.Equal(7, Measure(second: 110, end: 9, match: 6));

        // A new leader has heard of no replica yet.
        Assert.Equal(8, Measure(second: 111, end: 0, match: 0));
        Assert.Equal(0, Measure(second: 112, end: 9, match: 9));
    }

    [Fact]
    public void Long_lag_is_overstated_by_a_few_percent_while_the_replica_catches_up()
    {
        const int Day = 86_400;
        for (var second = 1; second <= Day; second++)
            Assert.Equal(second - 1, Measure(second, end: second, match: 0));
        for (var match = 1000; match < Day; match += 1000)
            Assert.InRange(Measure(Day, end: Day, match), Day - match - 1, Day - (0.96 * match));
    }

    private double Measure(long second, long end, long match)
    {
        PeerStatus leader = new(new ReplicaId(0), new LogIndex(end), true, true), peer = new(new ReplicaId(1), new(match), false, true);
        return _timer.Measure([leader, peer], new Instant(0) + TimeSpan.FromSeconds(second))[1].LagTime.TotalSeconds;
    }
}
