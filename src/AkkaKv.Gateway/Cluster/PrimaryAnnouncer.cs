using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Cluster;

/// <summary>
/// Tells StackExchange.Redis that the primary of this or another shard has changed, which makes it reconfigure immediately instead of up to
/// a minute later. The client may be subscribed only at the lost server, or ask any other, so each server announces what it knows.
/// </summary>
internal sealed class PrimaryAnnouncer(IReplicaView view, ServerTopology topology, Channels channels)
{
    private readonly Dictionary<int, ShardServer> _primaries = [];
    private ReplicaId? _leader = view.Status.Leader;
    private int? _ownPrimary;
    private ShardDirectory? _directory;

    public static ReadOnlySpan<byte> Channel => "__Booksleeve_MasterChanged"u8;

    /// <summary>The message that makes a client recheck every server.</summary>
    private static ReadOnlySpan<byte> AllServers => "*"u8;

    /// <summary>Sends the message to one client. With RESP3, StackExchange.Redis accepts it without a subscription.</summary>
    public static void Tell(Channels channels, ClientState client)
    {
        client.ExpectMessages();
        channels.Send([client], ClientMessage.Of("message", null, Channel, AllServers));
    }

    /// <summary>Publishes a message if a primary has changed. The first primary is no change. Called periodically, on one thread.</summary>
    public void Check()
    {
        // Regular observations also let the listing tell a failure from a brief gap in the leader's reports.
        var isOwnNew = topology.IsClusterMode
            ? Update(ref _ownPrimary, topology.OwnListing?.Primary.Id)
            : Update(ref _leader, view.Status.Leader);
        if (UpdateOtherShards() || isOwnNew)
            channels.Publish(ChannelKind.Channel, Channel, AllServers);
    }

    private static bool Update<T>(ref T? known, T? current)
        where T : struct
    {
        var isChange = known is not null && current is not null && !known.Equals(current);
        known = current ?? known;
        return isChange;
    }

    private bool UpdateOtherShards()
    {
        if (view.State.Shard is not { } shard || ReferenceEquals(shard.Directory, _directory))
            return false;
        _directory = shard.Directory;
        var isChange = false;
        foreach (var other in _directory.Members.Where(id => id != shard.Id))
        {
            var primary = _directory.Shards[other].Primary;
            isChange |= _primaries.TryGetValue(other, out var known) && known.ClientAddress != primary.ClientAddress;
            _primaries[other] = primary;
        }

        return isChange;
    }
}
