using System.Collections.Concurrent;
using AkkaKv.Core;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Tests.Routing;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Notifications;

/// <summary>Tests what a gateway hands to the links to other shards.</summary>
public sealed class CrossShardMessageTests : IShardLinks
{
    private readonly ConcurrentQueue<long> _publishedBytes = new();

    [Fact]
    public void Messages_of_an_entry_reach_the_links_together()
    {
        using var fixture = new GatewayFixture(settings => settings with { ShardLinks = this });
        fixture.Submit<ShardJoin>(1, ShardEncoder.Encode(TestShards.Directory(3).With(1, TestShards.Listing(1))));
        var message = new ScriptMessage(IsSharded: false, [.. "c"u8], new byte[1_000_000], IsForwarded: true);

        fixture.Context.CrossShardMessages.Forward([.. Enumerable.Repeat(message, 45), message with { IsForwarded = false }]);

        Assert.True(SpinWait.SpinUntil(() => !_publishedBytes.IsEmpty, RawClient.Timeout));
        Assert.Equal(45, Assert.Single(_publishedBytes) / message.Content.Length);
    }

    void IShardLinks.Call(int shard, OwnedRequest request, Action<RespValue?> onReply) => onReply(null);

    void IShardLinks.Query(int shard, OwnedRequest request, Action<RespValue?> onReply) => throw new NotSupportedException();

    void IShardLinks.Publish(IReadOnlyList<ReadOnlyMemory<byte>> batches) =>
        _publishedBytes.Enqueue(batches.Sum(static batch => batch.Length));
}
