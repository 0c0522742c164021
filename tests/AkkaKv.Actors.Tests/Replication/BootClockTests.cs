namespace AkkaKv.Actors.Tests.Replication;

public sealed class BootClockTests
{
    [Fact]
    public void Clock_is_monotonic()
    {
        var clock = new BootClock();
        var last = clock.Now;

        for (var i = 0; i < 100_000; i++)
        {
            var now = clock.Now;
            Assert.True(now >= last, $"{now} came after {last}");
            last = now;
        }
    }

    [Fact]
    public void Clock_advances()
    {
        var clock = new BootClock();
        var start = clock.Now;

        Assert.True(SpinWait.SpinUntil(() => clock.Now - start > TimeSpan.FromMilliseconds(5), TimeSpan.FromSeconds(30)));
    }

    [Fact]
    public void Two_clocks_of_one_machine_agree()
    {
        var (one, other) = (new BootClock(), new BootClock());
        var before = one.Now;
        var between = other.Now;
        var after = one.Now;

        Assert.InRange(between.Nanoseconds, before.Nanoseconds, after.Nanoseconds);
    }

    [Fact]
    public void Wall_clock_is_in_a_plausible_range() =>
        Assert.InRange(
            new BootClock().UnixMilliseconds,
            new DateTimeOffset(2024, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds(),
            new DateTimeOffset(2124, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds());
}
