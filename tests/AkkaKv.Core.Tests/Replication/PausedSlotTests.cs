using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests that the origin returns a write for a paused slot to its client, instead of logging it again and again.</summary>
public sealed class PausedSlotTests
{
    private readonly TestCluster _cluster = TestCluster.Running(configure: static settings => settings with { UploadChunkBytes = 4096 });

    [Theory]
    [InlineData(1)]
    [InlineData(200_000)]
    public void Write_is_refused_once_and_never_executed(int valueBytes)
    {
        _cluster.Run(1000);
        Do<ShardCreate>(ShardEncoder.Encode(TestShards.Listing(0)));
        Do<ShardAdd>(ShardEncoder.Encode(TestShards.Listing(1)));
        Do<ShardExport>(1, HashSlot.Of("a"u8));
        var replica = _cluster.Servers[1].Replica!;
        var move = replica.State.Shard!.Outgoing!.Number;
        Do<ShardFreeze>(move);

        var reply = _cluster.Put(1, "a", new string('v', valueBytes));
        _cluster.Run(200);
        var applied = replica.State.AppliedIndex;
        _cluster.Run(200);

        Assert.Equal((ReplyStatus.SlotPaused, applied), (reply.Status, replica.State.AppliedIndex));
        Do<ShardAbort>(move, "");
        Assert.Equal((false, 0), (replica.State.Shard.IsPausing, replica.State.Count));
    }

    private void Do<T>(params object[] arguments)
        where T : ShardOperation
    {
        var request = ShardOperation.Request<T>(arguments);
        var reply = _cluster.Submit(1, writer => writer.Write(OperationTable.Get<T>(), request.Arguments, Limits.ValueBytesMax));
        _cluster.Run(50);
        Assert.Equal(ReplyStatus.Committed, reply.Status);
    }
}
