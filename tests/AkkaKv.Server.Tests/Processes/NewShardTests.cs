namespace AkkaKv.Server.Tests.Processes;

public sealed class NewShardTests : ProcessTestBase
{
    [HeavyFact]
    public async Task Added_and_replacing_stores_get_the_default_dialect_of_the_deployment()
    {
        ProcessCluster[] stores =
            [NewCluster(1, "redis-cluster = on"), NewCluster(1, "redis-cluster = shard"), NewCluster(1, "redis-cluster = shard")];
        var (first, added, spare) = (stores[0][1], stores[1][1], stores[2][1]);
        await Task.WhenAll(stores.Select(static store => store.StartAllAsync()));
        Assert.Equal("+OK", first.Ask("CONFIG SET search-default-dialect 2"));

        await RunAsync(["shard", "add", added.Address, "--servers", first.Address]);
        Assert.Equal("2", DialectAt(added));

        added.Kill();
        await RunAsync(["shard", "replace", "1", spare.Address, "--empty", "--servers", first.Address]);
        Assert.Equal("2", DialectAt(spare));
    }

    private static string DialectAt(ServerUnderTest server)
    {
        using var client = server.Connect();
        return client.Require("CONFIG", "GET", "search-default-dialect").Items[1].Text;
    }
}
