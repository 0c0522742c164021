using System.Diagnostics;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors.Tests.Replication;

public sealed class ClockSourceTests
{
    [Fact]
    public void Only_a_clock_that_counts_sleep_allows_reads_under_a_lease()
    {
        var sources = Enum.GetValues<ClockSource>();

        Assert.Equal(
            [ClockSource.BootTime, ClockSource.MonotonicRaw, ClockSource.PerformanceCounter],
            sources.Where(static source => BootClock.ReadModeFor(ReadMode.Lease, source) == ReadMode.Lease));
        Assert.All(sources, static source => Assert.Equal(ReadMode.ReadIndex, BootClock.ReadModeFor(ReadMode.ReadIndex, source)));
    }

    /// <summary>A wrong unit or a coarse clock would shorten or lengthen every lease.</summary>
    [Fact]
    public void The_clock_of_this_system_runs_as_fast_as_the_stopwatch()
    {
        var clock = new BootClock();
        var outer = Stopwatch.StartNew();
        var start = clock.Now;
        var inner = Stopwatch.StartNew();
        Assert.True(SpinWait.SpinUntil(() => inner.ElapsedMilliseconds >= 2, Wait.Timeout));
        inner.Stop();
        var measured = clock.Now - start;

        Assert.InRange(measured, inner.Elapsed * 0.9, outer.Elapsed * 1.1);
    }
}
