using AkkaKv.Core;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Hosting.Tests.Shards;

/// <summary>The calls of the .NET API for a slot that their store does not serve. Those for one string key bypass the gateway.</summary>
public sealed class UnservedSlotTests
{
    [Fact]
    public async Task Calls_are_refused_before_the_store_is_added_and_until_their_slot_has_arrived()
    {
        await using var deployment = new EmbeddedDeployment();
        await deployment.StartAsync(2, static (_, options) => options with { AwaitsDeployment = true }, () => ExpectAsync("CLUSTERDOWN"));
        await deployment[0].PutAsync("a", "served"u8.ToArray());
        await ExpectAsync("MOVED");

        // The source knows nothing of this move, so it stays in each phase.
        await CallTargetAsync(ShardOperation.Request<ShardImport>(0, 1, HashSlot.Of("a"u8)));
        await ExpectAsync("MOVED");
        await CallTargetAsync(ShardOperation.Request<ShardSeal>(0, 1, 0, Crc32C.Compute([]), 0));
        await deployment.RestartAsync(1, static options => Task.FromResult(options with { RequestTimeout = TimeSpan.FromSeconds(1) }));
        await deployment.EachAsync(shard => deployment[shard].View is { Status.Ready: true, State.Shard: not null });
        await ExpectAsync("TRYAGAIN the slot is moving");

        await CallTargetAsync(ShardOperation.Request<ShardCancel>(0, 1));
        Assert.Equal((0, false), (deployment[1].View.State.Count, deployment.StateOf(1).IsMoving));

        async Task CallTargetAsync(OwnedRequest request) => Assert.False((await deployment.CallAsync(0, 1, request)).IsError);

        async Task ExpectAsync(string error)
        {
            var store = deployment[1];
            Task[] calls =
            [
                store.GetAsync("a"), store.PutAsync("a", "1"u8.ToArray()), store.DeleteAsync("a"),
                store.CompareAndSetAsync("a", null, [1]), store.ExpireAsync("a", TimeSpan.FromHours(1)),
                store.ExecuteAsync("INCR", ["a"]), store.ExecuteAsync("BLPOP", ["a", 0]),
            ];
            foreach (var call in calls)
                Assert.StartsWith(error, (await Assert.ThrowsAsync<KeyValueStoreException>(() => call)).Message, StringComparison.Ordinal);
        }
    }
}
