using Akka.Event;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Hosting.Tests.Shards;

public sealed class PrimaryHandOverTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Primary_stands_down_and_names_its_successor_to_all_shards_whether_or_not_they_reply(bool shardsReply)
    {
        var server = new StoppingServer(primary: 1, hasPeer: true, shardsReply);

        await server.StopAsync();

        Assert.Equal(["stood down", "told shard 1 of server 2", "told shard 2 of server 2"], server.Steps);
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(1, false)]
    public async Task Follower_and_primary_without_a_successor_do_nothing(int primary, bool hasPeer)
    {
        var server = new StoppingServer(primary, hasPeer, shardsReply: true);

        await server.StopAsync();

        Assert.Empty(server.Steps);
    }

    /// <summary>Server 1 of shard 0. Server 2 becomes the primary as soon as it stands down.</summary>
    private sealed class StoppingServer(int primary, bool hasPeer, bool shardsReply) : IReplicaView, IShardLinks
    {
        private readonly ReplicaView _idle = new(default);

        public List<string> Steps { get; } = [];

        public KeyValueState State { get; private set; } = StateWith(primary);

        public ReplicaStatus Status => _idle.Status with
        {
            Ready = true,
            Roster = Roster.Configured([(1, ""), (2, "")]),
            Peers = [new PeerStatus(new ReplicaId(1), LogIndex.Zero, LeaseGranted: hasPeer, Reachable: hasPeer)],
        };

        ILocalReads IReplicaView.Reads => _idle.Reads;

        long IReplicaView.UnixMicroseconds => _idle.UnixMicroseconds;

        ILogView IReplicaView.Log => _idle.Log;

        ChangeFeed IReplicaView.Changes => _idle.Changes;

        public Task StopAsync() =>
            new PrimaryHandOver(this, this, serverId: 1, NoLogger.Instance).RunAsync(StandDown).WaitAsync(Wait.Timeout);

        public void Call(int shard, OwnedRequest request, Action<RespValue?> onReply)
        {
            Steps.Add($"told shard {shard} of server {ShardDecoder.DecodeDirectory(request[2].Span)!.Shards[0].Primary.Id}");
            if (shardsReply) onReply(null);
        }

        public void Query(int shard, OwnedRequest request, Action<RespValue?> onReply) => throw new NotSupportedException();

        public void Publish(IReadOnlyList<ReadOnlyMemory<byte>> batches) => throw new NotSupportedException();

        private static KeyValueState StateWith(int primary)
        {
            var directory = TestShards.Directory(3);
            var listing = directory.Shards[0];
            var state = new KeyValueState(listing.Cluster);
            var moved = listing with { Servers = [listing.Primary with { Id = primary }] };
            state.Parts.Shard.Reset(new ShardState(0, directory.With(0, moved)));
            return state;
        }

        private void StandDown()
        {
            Steps.Add("stood down");
            State = StateWith(primary: 2);
        }
    }
}
