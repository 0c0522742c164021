using AkkaKv.Resp;

namespace AkkaKv.Core.Sharding;

/// <summary>The authenticated connections from one server to the shards of its deployment. May be used from any thread.</summary>
internal interface IShardLinks
{
    /// <summary>Submits a command to the log of a shard, which may be this server's own.</summary>
    /// <param name="onReply">Called once, on any thread, with the reply as <see cref="ShardCall.Complete"/> takes it.</param>
    void Call(int shard, OwnedRequest request, Action<RespValue?> onReply);

    /// <summary>Asks any server of a shard, which may be this server's own, for its part of a query.</summary>
    /// <param name="onReply">Called once, on any thread, with the reply; null if no server of the shard has answered.</param>
    void Query(int shard, OwnedRequest request, Action<RespValue?> onReply);

    /// <summary>Queues published messages for one server of every other shard. They stay in order, and are dropped if it is down.</summary>
    /// <param name="batches">
    /// Immutable bytes in a format that only gateways know. They may be concatenated. A full queue refuses all of them or none.
    /// </param>
    void Publish(IReadOnlyList<ReadOnlyMemory<byte>> batches);
}
