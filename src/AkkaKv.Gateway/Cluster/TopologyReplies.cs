using System.Globalization;
using System.Text;
using AkkaKv.Gateway.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Cluster;

/// <summary>Writes a <see cref="ClusterTopology"/> in the formats of Redis Cluster.</summary>
internal static class TopologyReplies
{
    /// <summary>Writes CLUSTER SLOTS. Like Redis, it omits the replicas that are down.</summary>
    public static void WriteSlots(ReplyWriter replies, ClusterTopology topology)
    {
        var ranges = topology.Shards.SelectMany(static shard => shard.Slots.Ranges.Select(range => (range.First, range.Last, Shard: shard)))
            .OrderBy(static range => range.First).ToList();
        replies.Array(ranges.Count);
        foreach (var (first, last, shard) in ranges)
        {
            var nodes = shard.Nodes.RemoveAll(static node => node.Server.IsDown && !node.IsPrimary);
            replies.Array(2 + nodes.Length);
            replies.Integer(first);
            replies.Integer(last);
            foreach (var node in nodes)
            {
                replies.Array(4);
                replies.Bulk(node.Server.ClientHost);
                replies.Integer(node.Server.ClientPort);
                replies.Bulk(node.Id);
                replies.Map(0);
            }
        }
    }

    /// <summary>Writes CLUSTER SHARDS.</summary>
    /// <param name="usesTls">True if clients connect with TLS. Some then read only <c>tls-port</c>, and others only <c>port</c>.</param>
    public static void WriteShards(ReplyWriter replies, ClusterTopology topology, bool usesTls)
    {
        replies.Array(topology.Shards.Length);
        foreach (var shard in topology.Shards)
        {
            replies.Map(2);
            replies.Bulk("slots"u8);
            var ranges = shard.Slots.Ranges.ToList();
            replies.Array(2 * ranges.Count);
            foreach (var (first, last) in ranges)
            {
                replies.Integer(first);
                replies.Integer(last);
            }

            replies.Bulk("nodes"u8);
            replies.Array(shard.Nodes.Length);
            foreach (var node in shard.Nodes)
            {
                replies.Map(usesTls ? 8 : 7);
                replies.Field("id", node.Id);
                replies.Field("port", node.Server.ClientPort);
                if (usesTls)
                    replies.Field("tls-port", node.Server.ClientPort);
                replies.Field("ip", node.Server.ClientHost);
                replies.Field("endpoint", node.Server.ClientHost);
                replies.Field("role", node.IsPrimary ? "master" : "replica");
                replies.Field("replication-offset", shard.Listing.Version);
                replies.Field("health", node.Server.IsDown ? "fail" : "online");
            }
        }
    }

    /// <summary>Returns a node's line of CLUSTER NODES. The stream port stands for the cluster bus, and there are no pings.</summary>
    public static string LineOf(ClusterNode node, ClusterTopology topology)
    {
        var server = node.Server;
        var shard = node.Shard;
        var isSelf = ReferenceEquals(node, topology.Self);
        var flags = (isSelf ? "myself," : "") + (node.IsPrimary ? "master" : "slave") + (server.IsDown ? ",fail" : "");
        var slots = node.IsPrimary && !shard.Slots.IsEmpty ? " " + shard.Slots.ToString().Replace(',', ' ') : "";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{node.Id} {server.ClientAddress}@{server.StreamPort} {flags} {(node.IsPrimary ? "-" : shard.Primary.Id)} 0 0 {shard.Epoch} "
            + $"{(server.IsDown && !isSelf ? "disconnected" : "connected")}{slots}");
    }

    /// <summary>Returns the text of CLUSTER INFO. Without a topology or without slots, the state is <c>fail</c>.</summary>
    public static string InfoOf(ClusterTopology? topology)
    {
        var text = new StringBuilder();
        var served = topology?.Shards.Sum(static shard => shard.Slots.Count) ?? 0;
        InfoCommand.Field(text, "cluster_state", served == HashSlot.Count ? "ok" : "fail");
        InfoCommand.Field(text, "cluster_slots_assigned", topology is null ? HashSlot.Count : served);
        InfoCommand.Field(text, "cluster_slots_ok", served);
        InfoCommand.Field(text, "cluster_slots_pfail", topology is null ? HashSlot.Count : 0);
        InfoCommand.Field(text, "cluster_slots_fail", 0);
        InfoCommand.Field(text, "cluster_known_nodes", topology?.Nodes.Count() ?? 1);
        InfoCommand.Field(text, "cluster_size", topology?.Shards.Count(static shard => !shard.Slots.IsEmpty) ?? 0);
        InfoCommand.Field(text, "cluster_current_epoch", topology?.Shards.Max(static shard => shard.Epoch) ?? 0);
        InfoCommand.Field(text, "cluster_my_epoch", topology?.Own.Epoch ?? 0);
        InfoCommand.Field(text, "cluster_stats_messages_sent", 0);
        InfoCommand.Field(text, "cluster_stats_messages_received", 0);
        return text.ToString();
    }
}
