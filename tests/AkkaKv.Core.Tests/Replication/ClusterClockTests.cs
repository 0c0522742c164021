using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Rule R14, clock by clock. Times are in seconds.</summary>
public sealed class ClusterClockTests
{
    private const int Day = 86_400;

    private readonly TestClock _clock = new();

    /// <summary>A reading is the cluster's time if there is a slash behind it, and else that of a wall clock.</summary>
    [Theory]
    [InlineData("1000/ 1000", 900, 1000, true)]
    [InlineData("1000/ 87400 5", 900, 1000, true)]
    [InlineData("1000/ 1010/ 5", 900, 1010, true)]
    [InlineData("1000/ 1030 1030", 900, 1030, true)]
    [InlineData("1000/ 1030", 900, 1000, true)]
    [InlineData("1000 1000", 900, 1000, true)]
    [InlineData("1000 87400", 900, 1000, false)]
    [InlineData("1000 5", 900, 1000, false)]
    [InlineData("1000 5 87400", 900, 1000, false)]
    [InlineData("1000 5 1000", 0, 1000, false)]
    [InlineData("5 6", 900, 900, false)]
    [InlineData("1000", 0, 1000, true)]
    public void Time_goes_on_where_somebody_knows_it_and_else_where_clocks_agree(string readings, int lastStamp, int time, bool isCertain)
    {
        var clocks = readings.Split(' ').Select(static text => text.EndsWith('/')
            ? new ClockReading(long.Parse(text[..^1]) * 1_000_000, long.Parse(text[..^1]) * 1_000_000)
            : new ClockReading(0, long.Parse(text) * 1_000_000));

        Assert.Equal(time * 1_000_000L, ClusterClock.ChooseInitialTime([.. clocks], 3, lastStamp * 1000L, out var certain));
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
        var off = votes.Split(' ').Select(static vote => long.Parse(vote) * 1_000_000).ToArray();
        for (var i = 0; i < 100; i++)
        {
            _clock.Now += TimeSpan.FromMilliseconds(50);
            var change = time.Steer(off.ToArray());
            for (var j = 0; j < off.Length; j++) off[j] -= off[j] == 0 ? 0 : change;
        }

        Assert.Equal((Day + 5 + seconds) * 1_000_000L, time.Now);
    }

    [Theory]
    [InlineData(-86_400_000, 99_000)]
    [InlineData(-200, 99_800)]
    [InlineData(200, 100_200)]
    public void Everything_else_is_made_up_slowly(int millisecondsAhead, int millisecondsLater)
    {
        var time = new ClusterClock(_clock);
        time.Set(0);
        for (var i = 0; i < 1_000; i++)
        {
            _clock.Now += TimeSpan.FromMilliseconds(100);
            var off = (millisecondsAhead * 1000L) + ((i + 1) * 100_000) - time.Now;
            time.Steer([off, off, off]);
        }

        Assert.Equal(millisecondsLater * 1000L, time.Now);
    }

    [Fact]
    public void A_heartbeat_that_was_under_way_for_long_hardly_sets_the_time_back_and_the_next_sets_it_right()
    {
        var time = new ClusterClock(_clock);
        time.Follow(Day * 1_000_000L);
        _clock.Now += TimeSpan.FromSeconds(20);
        time.Follow((Day + 15) * 1_000_000L);
        Assert.Equal(((Day + 20) * 1_000_000L) - 100_000, time.Now);
        time.Follow((Day + 20) * 1_000_000L);
        Assert.Equal((Day + 20) * 1_000_000L, time.Now);

        time.Follow(1_000_000); // No message is a day late.
        Assert.Equal(1_000_000, time.Now);
    }
}
