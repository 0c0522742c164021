using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests <see cref="ClusterClock"/> (rule R14). Times are in seconds.</summary>
public sealed class ClusterClockTests
{
    private const int Day = 86_400;

    private readonly TestClock _clock = new();

    /// <summary>A reading that ends in a slash is cluster time. Any other is a wall clock.</summary>
    [Theory]
    [InlineData("1000/ 1000", 900, 1000, true)]
    [InlineData("1000/ 87400 5", 900, 1000, true)]
    [InlineData("1000/ 1010/ 5", 900, 1010, true)]
    [InlineData("1000/ 1030 1030", 900, 1030, true)]
    [InlineData("1000/ 1030", 900, 1000, true)]
    [InlineData("1000 1000", 900, 1000, true)]
    [InlineData("1000 87400", 900, 1000, false)]
    [InlineData("1000 5", 950, 1000, false)]
    [InlineData("87400 5", 900, 960, false)]
    [InlineData("87400 5 5", 900, 900, false)]
    [InlineData("1000 5 87400", 900, 1000, false)]
    [InlineData("1000 5 1000", 0, 1000, false)]
    [InlineData("5 6", 900, 900, false)]
    [InlineData("1000", 0, 1000, true)]
    public void Initial_time_is_known_cluster_time_or_else_the_wall_clock_median(
        string readings, int lastTimestamp, int time, bool isCertain)
    {
        var clocks = readings.Split(' ').Select(static text => text.EndsWith('/')
            ? new ClockReading(long.Parse(text[..^1]) * 1_000_000, long.Parse(text[..^1]) * 1_000_000)
            : new ClockReading(0, long.Parse(text) * 1_000_000));

        Assert.Equal(time * 1_000_000L, ClusterClock.ChooseInitialTime([.. clocks], 3, lastTimestamp * 1000L, out var certain));
        Assert.Equal(isCertain, certain);
    }

    [Theory]
    [InlineData("0 0 86400", 0)]
    [InlineData("0 0 -86400", 0)]
    [InlineData("0 86400 -86400", 0)]
    [InlineData("0 30 30", 30)]
    [InlineData("86400", 86_400)]
    public void A_majority_of_clocks_that_stays_ahead_is_followed(string votes, int seconds)
    {
        var time = new ClusterClock(_clock);
        time.Set(Day * 1_000_000L);
        var skew = votes.Split(' ').Select(static vote => long.Parse(vote) * 1_000_000).ToArray();
        for (var i = 0; i < 100; i++)
        {
            _clock.Now += TimeSpan.FromMilliseconds(50);
            var change = time.Steer(skew.ToArray());
            for (var j = 0; j < skew.Length; j++) skew[j] -= skew[j] == 0 ? 0 : change;
        }

        Assert.Equal((Day + 5 + seconds) * 1_000_000L, time.Now);
    }

    [Theory]
    [InlineData(-86_400_000, 99_000)]
    [InlineData(-200, 99_800)]
    [InlineData(200, 100_200)]
    public void Small_and_backward_corrections_are_slewed(int millisecondsAhead, int millisecondsLater)
    {
        var time = new ClusterClock(_clock);
        time.Set(0);
        for (var i = 0; i < 1_000; i++)
        {
            _clock.Now += TimeSpan.FromMilliseconds(100);
            var skew = (millisecondsAhead * 1000L) + ((i + 1) * 100_000) - time.Now;
            time.Steer([skew, skew, skew]);
        }

        Assert.Equal(millisecondsLater * 1000L, time.Now);
    }

    [Fact]
    public void Delayed_heartbeat_sets_time_back_only_slightly_and_the_next_corrects_it()
    {
        var time = new ClusterClock(_clock);
        time.Follow(Day * 1_000_000L);
        _clock.Now += TimeSpan.FromSeconds(20);
        time.Follow((Day + 15) * 1_000_000L);
        Assert.Equal(((Day + 20) * 1_000_000L) - 100_000, time.Now);
        time.Follow((Day + 20) * 1_000_000L);
        Assert.Equal((Day + 20) * 1_000_000L, time.Now);

        time.Follow(1_000_000); // No message is a day late, so this time is adopted.
        Assert.Equal(1_000_000, time.Now);
    }
}
