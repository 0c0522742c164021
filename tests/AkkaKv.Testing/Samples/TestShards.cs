using AkkaKv.Core;
using AkkaKv.Core.Sharding;

namespace AkkaKv.Testing;

/// <summary>Listings and directories for tests.</summary>
internal static class TestShards
{
    /// <summary>Returns a listing with one server, which clients reach at <c>shardN:7001</c>.</summary>
    public static ShardListing Listing(int shard) =>
        new(new ClusterId(new Guid(shard + 1, 2, 3, new byte[8])), [new ShardServer(1, $"shard{shard}", 7001, $"peer{shard}", 2651)]);

    /// <summary>Returns a directory in which all shards have joined, and shard 0 has all slots.</summary>
    public static ShardDirectory Directory(int shards) => ShardDirectory.Of(Listing(0)) with
    {
        Shards = [.. Enumerable.Range(0, shards).Select(shard => Listing(shard) with { Version = 1 })],
    };
}
