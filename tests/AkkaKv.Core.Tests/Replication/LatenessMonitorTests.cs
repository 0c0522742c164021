using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Two replicas form the majority, and the third is measured.</summary>
public sealed class LatenessMonitorTests
{
    private static readonly ReplicaId Third = new(2);

    private readonly LatenessMonitor _monitor = new(StoreRules.Default, 3);
    private Instant _now = new(1_000_000_000);
    private LogIndex _last;

    [Theory]
    [InlineData(0.5, 1.9, 0, false)]
    [InlineData(0.5, 2.1, 0, true)]
    [InlineData(10, 9, 0, false)]
    [InlineData(10, 11, 0, true)]
    [InlineData(1, 30, 1 << 20, false)]
    [InlineData(1, 70, 1 << 20, true)]
    public void Tolerance_is_the_majoritys_time_or_2_ms_plus_the_transfer_time(double majority, double behind, int bytes, bool isLate)
    {
        for (var i = 0; i < 50; i++) Write(interval: 100, majority, behind, bytes);

        Assert.Equal(isLate, _monitor.IsConsistentlyLate(Third));
        Assert.False(_monitor.IsConsistentlyLate(new ReplicaId(1)));
    }

    [Theory]
    [InlineData(5, 47)]
    [InlineData(40, 13)]
    [InlineData(60_000, 13)]
    public void Verdict_takes_250_ms_and_at_least_13_entries(double interval, int entries)
    {
        for (var i = 1; i < entries; i++) Write(interval, majority: 1, behind: 3);
        Assert.False(_monitor.IsConsistentlyLate(Third));

        Write(interval, majority: 1, behind: 3);
        Assert.True(_monitor.IsConsistentlyLate(Third));
    }

    [Theory]
    [InlineData("L..", false)]
    [InlineData("L.", false)]
    [InlineData("LLLLLLLL........", false)]
    [InlineData("LL.", true)]
    public void Only_a_replica_that_is_late_for_most_entries_reaches_the_limit(string pattern, bool isLate)
    {
        var wasLate = false;
        for (var i = 0; i < 1_000; i++)
        {
            Write(interval: 40, majority: 1, behind: pattern[i % pattern.Length] == 'L' ? 30 : 0);
            wasLate |= _monitor.IsConsistentlyLate(Third);
        }

        Assert.Equal(isLate, wasLate);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(8, false)]
    public void Late_entry_counts_against_a_suspended_replica_until_it_has_made_up_half(int timely, bool counts)
    {
        for (var i = 0; i < 100; i++) Write(interval: 40, majority: 1, behind: 30);
        for (var i = 0; i < timely; i++) Write(interval: 40, majority: 1, behind: 0);
        var before = _now;

        Write(interval: 40, majority: 1, behind: 30);

        Assert.Equal(counts, before < _monitor.LastLateAt(Third));
    }

    [Fact]
    public void Readmitted_replica_reaches_the_limit_with_its_next_late_entry()
    {
        for (var i = 0; i < 100; i++) Write(interval: 40, majority: 1, behind: 30);
        _monitor.OnReadmitted(Third);
        Assert.False(_monitor.IsConsistentlyLate(Third));

        Write(interval: 40, majority: 1, behind: 30);
        Assert.True(_monitor.IsConsistentlyLate(Third));
    }

    [Theory]
    [InlineData(1, 0.2, 2.5, false)]
    [InlineData(1, 0.2, 4, true)]
    [InlineData(10, 0.2, 15, false)] // The majority's disks are slow.
    [InlineData(1, 30, 50, false)] // All links have become long since the last write.
    [InlineData(1, 30, 70, true)]
    public void Replica_is_too_distant_if_its_round_trip_misses_the_deadline(double majority, double toMajority, double own, bool isDistant)
    {
        for (var i = 0; i < 50; i++) Write(interval: 40, majority, behind: 0);

        Assert.Equal(isDistant, _monitor.IsTooDistant(TimeSpan.FromMilliseconds(own), TimeSpan.FromMilliseconds(toMajority)));
    }

    /// <summary>Appends an entry and acknowledges it. The times are in milliseconds.</summary>
    private void Write(double interval, double majority, double behind, int bytes = 0)
    {
        _last = _last.Next;
        _monitor.OnLogEnd(_last, bytes, _now);
        _monitor.OnProgress(_last, [_last, _last, _last.Previous], _now + TimeSpan.FromMilliseconds(majority));
        _monitor.OnProgress(_last, [_last, _last, _last], _now + TimeSpan.FromMilliseconds(majority + behind));
        _now += TimeSpan.FromMilliseconds(interval);
    }
}
