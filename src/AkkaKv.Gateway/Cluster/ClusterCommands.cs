using System.Collections.Immutable;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.RedisTypes.Keys;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Cluster;

/// <summary>The commands of the Redis Cluster protocol. They describe the deployment; only SHARD and MEMBER change it.</summary>
internal static class ClusterCommands
{
    private const string Disabled = "ERR This instance has cluster support disabled";

    /// <summary>A client that gets this error turns to another server. A stale topology could keep it at one that is cut off.</summary>
    private const string CutOff = "CLUSTERDOWN this server is not ready, or not in contact with a majority; connect to another server";

    private const CommandFlags ModeFlags = CommandFlags.Loading | CommandFlags.Stale | CommandFlags.Fast;

    /// <summary>The reply grows with the number of shards and slot ranges, so it is written on the thread pool.</summary>
    private const CommandFlags TopologyFlags = CommandFlags.Stale | CommandFlags.Slow;

    /// <summary>The subcommands by which an operator manages a Redis Cluster.</summary>
    private static readonly string[] Unsupported =
    [
        "ADDSLOTS", "ADDSLOTSRANGE", "BUMPEPOCH", "CANCELSLOTMIGRATIONS", "COUNT-FAILURE-REPORTS", "DELSLOTS", "DELSLOTSRANGE", "FAILOVER",
        "FLUSHSLOTS", "FORGET", "GETSLOTMIGRATIONS", "LINKS", "MEET", "MIGRATESLOTS", "MIGRATION", "REPLICATE", "RESET", "SAVECONFIG",
        "SET-CONFIG-EPOCH", "SETSLOT", "SLOT-STATS",
    ];

    /// <summary>CLUSTER itself. It executes every request that <see cref="Resolve"/> does not pass to a subcommand.</summary>
    public static readonly LocalCommand Parent = new(
        "cluster", "CLUSTER subcommand [argument ...]", "Describes the shards in cluster mode; see CLUSTER HELP.", CommandFlags.None, Run);

    /// <summary>The entries of the command table.</summary>
    public static readonly LocalCommand[] Commands =
    [
        Parent,
        new("cluster", "ASKING", "", CommandFlags.Unlisted,
            static (context, _) => context.ReplyOkOrError(context.Gateway.Topology.IsClusterMode ? null : Disabled)),
        new("cluster", "READONLY", "Accepted for cluster clients; every server serves reads.", ModeFlags,
            static (context, _) => context.Replies.Ok()) { Categories = Categories.Connection },
        new("cluster", "READWRITE", "Accepted for cluster clients; every server accepts writes.", ModeFlags,
            static (context, _) => context.Replies.Ok()) { Categories = Categories.Connection },
    ];

    /// <summary>The subcommands that exist in cluster mode.</summary>
    public static readonly ImmutableArray<CommandSpec> InClusterMode =
    [
        new LocalCommand("cluster", "CLUSTER|COUNTKEYSINSLOT slot", "Counts the keys of a hash slot in the selected database.",
            CommandFlags.Stale, CountKeys),
        OperationTable.Get<KeysInSlot>(),
        new LocalCommand("cluster", "CLUSTER|INFO", "Returns the state and size of the cluster.", TopologyFlags,
            static (context, _) => context.Replies.Verbatim(TopologyReplies.InfoOf(ClusterTopology.Of(context)))),
        new LocalCommand("cluster", "CLUSTER|KEYSLOT key", "Returns the hash slot of a key.", CommandFlags.Stale,
            static (context, arguments) => context.Replies.Integer(HashSlot.Of(arguments[2]))),
        new LocalCommand("cluster", "CLUSTER|MYID", "Returns the node id of this server.", CommandFlags.Stale, static (context, _) =>
            context.Replies.Bulk(ClusterTopology.NodeIdOf(context.View.Status.ClusterId, context.Gateway.Topology.OwnServerId))),
        new LocalCommand("cluster", "CLUSTER|MYSHARDID", "Returns the id of this server's shard.", CommandFlags.Stale,
            static (context, _) => context.Replies.Bulk(ClusterTopology.ShardIdOf(context.View.Status.ClusterId))),
        Describing("NODES", "Returns one line for each server.", static (context, _, topology) =>
            context.Replies.Verbatim(string.Concat(topology.Nodes.Select(node => TopologyReplies.LineOf(node, topology) + "\n")))),
        Describing("REPLICAS node-id", "Returns the other servers of a primary's shard.", Replicas),
        Describing("SHARDS", "Returns the slots and servers of each shard.", static (context, _, topology) =>
            TopologyReplies.WriteShards(context.Replies, topology, usesTls: context.Settings.Certificate is not null)),
        Describing("SLAVES node-id", "The former name of CLUSTER REPLICAS.", Replicas),
        Describing("SLOTS", "Returns the servers of each range of slots.", static (context, _, topology) =>
            TopologyReplies.WriteSlots(context.Replies, topology)),
    ];

    private delegate void TopologyHandler(CommandContext context, RequestArguments arguments, ClusterTopology topology);

    /// <summary>Returns the subcommand that executes a request for CLUSTER, or <see cref="Parent"/>.</summary>
    public static CommandSpec Resolve(ServerTopology topology, RequestArguments arguments) =>
        (topology.IsClusterMode && arguments.Count > 1 ? Subcommands.Find(Parent, InClusterMode, arguments[1]) : null) ?? Parent;

    private static LocalCommand Describing(string line, string summary, TopologyHandler write) =>
        new("cluster", "CLUSTER|" + line, summary, TopologyFlags, (context, arguments) =>
        {
            if (ClusterTopology.Of(context) is { } topology)
                write(context, arguments, topology);
            else
                context.Replies.Error(CutOff);
        });

    private static void Run(CommandContext context, RequestArguments arguments)
    {
        var name = BoundedText.Name(arguments[1]).ToUpperInvariant();
        if (!context.Gateway.Topology.IsClusterMode && name == "INFO")
            context.Replies.Verbatim("cluster_enabled:0\r\ncluster_state:ok\r\ncluster_slots_assigned:0\r\ncluster_known_nodes:1\r\n");
        else if (!context.Gateway.Topology.IsClusterMode)
            context.Replies.Error(Disabled);
        else if (name == "HELP")
            context.Replies.Lines(Subcommands.HelpFor(Parent));
        else
            context.Replies.Error(Unsupported.Contains(name) ? UnsupportedError(name) : Errors.UnknownSubcommand(arguments, Parent.Name));
    }

    private static string UnsupportedError(string name) =>
        $"ERR CLUSTER {name} is not supported: there is no gossip, and failover is automatic. "
        + "Use 'akkakv shard' for shards and slots, and 'akkakv member' for the servers of a shard";

    private static void CountKeys(CommandContext context, RequestArguments arguments)
    {
        var state = context.View.State;
        if (!RespNumber.TryParse(arguments[2], out var slot))
            context.Replies.Error(Errors.NotAnInteger);
        else if (slot is < 0 or >= HashSlot.Count)
            context.Replies.Error("ERR Invalid slot");
        else if (state.Shard?.Leftover.Contains((int)slot) == true)
            context.Replies.Integer(0);
        else
            context.Replies.Integer(state.TableOf(context.Client.Database)?.CountIn((int)slot) ?? 0);
    }

    private static void Replicas(CommandContext context, RequestArguments arguments, ClusterTopology topology)
    {
        var id = BoundedText.Name(arguments[2]);
        var primary = topology.Nodes.FirstOrDefault(node => node.Id == id);
        if (primary is not { IsPrimary: true })
        {
            context.Replies.Error(primary is null ? $"ERR Unknown node {id}" : "ERR The specified node is not a master");
            return;
        }

        context.Replies.Array(primary.Shard.Nodes.Length - 1);
        foreach (var replica in primary.Shard.Nodes[1..])
            context.Replies.Bulk(TopologyReplies.LineOf(replica, topology));
    }
}
