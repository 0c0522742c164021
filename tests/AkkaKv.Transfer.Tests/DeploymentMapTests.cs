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

    [Fact]
    public void Merge_keeps_the_known_address_of_an_unchanged_shard()
    {
        var known = MapOf(Old);
        var tunnel = known.Shards[0] with { Servers = [new ServerAddress("tunnel", 7001)] };
        known = known with { Shards = known.Shards.SetItem(0, tunnel) };

        Assert.Equal(["0 tunnel", "1 shard1", "2 shard2"], Describe(known.Merge(MapOf(Old))));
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
