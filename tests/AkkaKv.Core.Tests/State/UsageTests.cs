using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

public sealed class UsageTests
{
    private static readonly TimeSpan ClockPeriod = TimeSpan.FromTicks(1L << 46);

    [Fact]
    public void Idle_time_is_correct_when_the_clock_wraps_around()
    {
        foreach (var start in (TimeSpan[])[TimeSpan.Zero, ClockPeriod - TimeSpan.FromSeconds(5), ClockPeriod * 3])
        {
            var usage = Usage.New(Usage.ClockAfter(start)).AfterAccess(Usage.ClockAfter(start + TimeSpan.FromSeconds(2)), 1);
            Assert.Equal(10, usage.IdleAt(Usage.ClockAfter(start + TimeSpan.FromSeconds(12))).TotalSeconds, 0.1);
            Assert.Equal(0, usage.IdleAt(Usage.ClockAfter(start)).TotalSeconds); // A thread with a stale clock sees no idle time.
        }
    }

    [Fact]
    public void Level_is_the_logarithm_of_the_access_count_and_decays()
    {
        var random = new TestRandom(7);
        var usage = Usage.New(100);
        for (var i = 0; i < 10_000; i++) usage = usage.AfterAccess(100, random.Next());
        Assert.InRange(usage.LevelAt(100), 10U, 16U);
        var later = Usage.ClockAfter(TimeSpan.FromMinutes(75));
        Assert.Equal(usage.LevelAt(100) - 5, usage.LevelAt(later));
        Assert.Equal(0U, usage.LevelAt(Usage.ClockAfter(TimeSpan.FromDays(1))));
    }
}
