using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;
using AkkaKv.Server.Hosting;
using AkkaKv.Server.Http;
using AkkaKv.TestSupport;

namespace AkkaKv.Server.Tests.Http;

public sealed class ClusterStatusTests
{
    [Fact]
    public async Task Status_and_metrics_report_not_ready_before_the_replica_starts()
    {
        using var store = CreateStore(Sample.Server(1, 1, 2, 3));
        using var events = new RecentEvents();
        using var cluster = new ClusterStatus(store, events);

        var status = await cluster.GetAsync("");

        Assert.Contains("\"ready\":false,\"state\":\"searching\",\"leader\":null", status, StringComparison.Ordinal);
        Assert.Contains("akkakv_ready 0\n", PrometheusWriter.Write(store), StringComparison.Ordinal);
    }

    private static KeyValueStore CreateStore(string server) => new(SettingsReader.Parse($"akkakv.servers = [{server}]", "test").For(1));
}
