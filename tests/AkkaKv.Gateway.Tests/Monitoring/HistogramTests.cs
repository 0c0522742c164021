using AkkaKv.Core;

namespace AkkaKv.Gateway.Tests.Monitoring;

public sealed class HistogramTests
{
    [Fact]
    public void Percentiles_are_right_within_an_eighth()
    {
        var histogram = new Histogram();
        for (var i = 1; i <= 1000; i++)
            histogram.Add(i * 1000, 1);
        Assert.InRange(histogram.Percentile(50), 500_000, 565_000);
        Assert.InRange(histogram.Percentile(99), 990_000, 1_115_000);
        Assert.Equal(1000, histogram.Total);
        Assert.Equal(0, new Histogram().Percentile(50));
    }

    [Fact]
    public void Buckets_cover_all_durations_from_zero_to_the_maximum()
    {
        var histogram = new Histogram();
        histogram.Add(0, 1);
        histogram.Add(3000, 2);
        histogram.Add(3_000_000, 1);
        Assert.Equal([(1, 1), (4, 3), (4194, 4)], histogram.GetCumulativeBuckets());
        Assert.Equal([1, 2, 1], histogram.Buckets.Select(counted => counted.Count));
        histogram.Add(long.MaxValue, 5);
        Assert.Equal(9, histogram.Total);
    }
}
