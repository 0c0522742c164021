using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

public sealed class WriteTimesTests
{
    [Fact]
    public void Queue_time_of_the_entry_that_raises_the_level_does_not_include_the_machines_uptime()
    {
        var times = new WriteTimes();
        var cluster = new TestCluster(configure: settings => settings with { Times = times });
        cluster.Clock.Now += TimeSpan.FromMinutes(10);
        foreach (var server in cluster.Servers) server.Start();
        cluster.Servers[0].Lead();

        cluster.Run(500);

        Assert.NotEqual(0, times.Queue.Total);
        Assert.InRange(TimeSpan.FromMicroseconds(times.Queue.Percentile(100) / 1000), TimeSpan.Zero, TimeSpan.FromMilliseconds(500));
    }
}
