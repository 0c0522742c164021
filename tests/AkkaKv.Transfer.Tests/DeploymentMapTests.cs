using AkkaKv.Core.Sharding;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer.Tests;

public sealed class DeploymentMapTests
{
    private static readonly ShardDirectory Old = TestShards.Directory(3);

    [Fact]
    public void Merge_has_the_newer_listing_of_each_shard_in_either_order()
    {
        var replaced = MapOf(Old.With(1, TestShards.Listing(7) with { Version = 2 }));
        var resized = MapOf(TestShards.Directory(4).With(2, Old.Shards[2] with { IsRemoved = true }));

        Assert.All(
            [replaced.Merge(resized), resized.Merge(replaced), replaced.Merge(resized).Merge(MapOf(Old))],
            static map => Assert.Equal(["0 shard0", "1 shard7", "3 shard3"], Describe(map)));
    }

    [Theory]
    [InlineData(0, 1, "0 tunnel")]
    [InlineData(0, 2, "0 tunnel")]
    [InlineData(7, 2, "0 shard7")]
    public void Merge_keeps_an_unannounced_address_until_its_store_is_replaced(int store, int version, string expected)
    {
        var known = MapOf(Old);
        var tunnel = known.Shards[0] with { Servers = [new ServerAddress("tunnel", 7001)] };
        known = known with { Shards = known.Shards.SetItem(0, tunnel) };

        var merged = known.Merge(MapOf(Old.With(0, TestShards.Listing(store) with { Version = version })));

        Assert.Equal([expected, "1 shard1", "2 shard2"], Describe(merged));
    }

    private static DeploymentMap MapOf(ShardDirectory directory)
    {
        var shards = directory.Members.Select(id =>
            new MappedShard(id, directory.Slots.SlotsOf(id), [new ServerAddress(directory.Shards[id].Primary.ClientHost, 7001)]));
        return new([.. shards]) { Directory = directory };
    }

    private static IEnumerable<string> Describe(DeploymentMap map) =>
        map.Shards.Select(static shard => $"{shard.Id} {shard.Servers[0].Host}");
}
