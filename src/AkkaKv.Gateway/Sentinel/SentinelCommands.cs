using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sentinel;

/// <summary>The commands that exist only on the Sentinel port, or that reply differently there.</summary>
internal static class SentinelCommands
{
    private const CommandFlags Flags = CommandFlags.Loading | CommandFlags.Stale;
    private const string Group = "sentinel";
    private const string NoContact = "this server is not ready, or not in contact with a majority; query another sentinel";

    public static readonly LocalCommand[] Commands =
    [
        new(Group, "SENTINEL|GET-MASTER-ADDR-BY-NAME name", "Returns the host and port of the server to connect to.", Flags,
            Query(GetAddress)),
        new(Group, "SENTINEL|MASTER name", "Describes the server to connect to.", Flags, Query(ForService(WritePrimary))),
        new(Group, "SENTINEL|MASTERS", "Lists the one service that this sentinel knows.", Flags,
            Query(static (context, _) => WriteList(context.Replies, [InstancesOf(context).DescribePrimary()]))),
        new(Group, "SENTINEL|REPLICAS name", "Lists the other servers.", Flags,
            ForService(static (replies, instances) => WriteList(replies, instances.DescribeReplicas("slave")))),
        new(Group, "SENTINEL|SLAVES name", "Lists the other servers, like REPLICAS.", Flags, ForService(WriteSlaves)),
        new(Group, "SENTINEL|SENTINELS name", "Lists the other sentinels.", Flags,
            ForService(static (replies, instances) => WriteList(replies, instances.DescribeSentinels()))),
        new(Group, "SENTINEL|CKQUORUM name", "Checks that this server is in contact with a majority.", Flags, ForService(CheckQuorum)),
        new(Group, "SENTINEL|MYID", "Returns the ID of this sentinel.", Flags,
            static (context, _) => context.Replies.Bulk(InstancesOf(context).OwnId)),
        new(Group, "ROLE", "Returns the role sentinel and the name of the service.", Flags, Role),
        new(Group, "INFO [section ...]", "Describes the sentinel.", Flags, Info),
    ];

    private static SentinelInstances InstancesOf(CommandContext context) =>
        new(context.Settings, context.Gateway.Sentinel.Refresh(), context.Client.LocalHost);

    private static bool NamesService(CommandContext context, RequestArguments arguments) =>
        Ascii.Equals(arguments[2], context.Settings.SentinelName);

    /// <summary>Marks a subcommand with which clients find the primary.</summary>
    private static LocalHandler Query(LocalHandler handler) => (context, arguments) =>
    {
        context.Gateway.Sentinel.OnQueried(isHere: true);
        handler(context, arguments);
    };

    /// <summary>Returns the handler of a subcommand whose argument is the name of the service.</summary>
    private static LocalHandler ForService(Action<ReplyWriter, SentinelInstances> reply) => (context, arguments) =>
    {
        if (NamesService(context, arguments))
            reply(context.Replies, InstancesOf(context));
        else
            context.Replies.Error("ERR No such master with that name");
    };

    private static void GetAddress(CommandContext context, RequestArguments arguments)
    {
        if (!NamesService(context, arguments))
        {
            context.Replies.NullArray();
        }
        else if (InstancesOf(context) is { HasPrimary: true, Primary: var primary })
        {
            context.Replies.Array(2);
            context.Replies.Bulk(primary.AnnouncedHost);
            context.Replies.Bulk($"{primary.AnnouncedClientPort}");
        }
        else
        {
            // Only a closed connection sends every client to the next sentinel: Predis gives up after a null, and redis-rb after an error.
            context.Client.Close();
        }
    }

    private static void WritePrimary(ReplyWriter replies, SentinelInstances instances)
    {
        if (instances.HasPrimary)
            WriteFields(replies, instances.DescribePrimary());
        else
            replies.Error($"IDONTKNOW {NoContact}"); // After a primary that is flagged as down, node-redis retries the same sentinel.
    }

    /// <summary>
    /// Predis sends reads to a replica from this list by default, and fails unless ROLE returns <c>slave</c> there. The flag
    /// <c>disconnected</c> makes it read from the primary.
    /// </summary>
    private static void WriteSlaves(ReplyWriter replies, SentinelInstances instances) =>
        WriteList(replies, instances.DescribeReplicas(instances.HasRoles ? "slave" : "slave,disconnected"));

    private static void CheckQuorum(ReplyWriter replies, SentinelInstances instances)
    {
        if (instances.HasPrimary)
            replies.SimpleString(Encoding.ASCII.GetBytes($"OK {instances.ServingCount} of {instances.ReplicaCount + 1} servers are ready"));
        else
            replies.Error($"NOQUORUM {NoContact}");
    }

    private static void Role(CommandContext context, RequestArguments arguments)
    {
        context.Replies.Array(2);
        context.Replies.Bulk("sentinel"u8);
        context.Replies.Array(1);
        context.Replies.Bulk(context.Settings.SentinelName);
    }

    private static void Info(CommandContext context, RequestArguments arguments) => InfoCommand.WriteSections(
        context, arguments,
        [("Server", WriteServerSection), ("Sentinel", (gateway, text) => WriteSentinelSection(gateway, InstancesOf(context), text))]);

    /// <summary>Omits what the client port reports about the machine, because the Sentinel port needs no password.</summary>
    private static void WriteServerSection(GatewayContext gateway, StringBuilder text)
    {
        InfoCommand.Field(text, "redis_version", InfoCommand.RedisVersion);
        InfoCommand.Field(text, "akkakv_version", gateway.Settings.ProductVersion);
        InfoCommand.Field(text, "redis_mode", "sentinel");
        InfoCommand.Field(text, "run_id", gateway.Run.Id);
        InfoCommand.Field(text, "tcp_port", gateway.Sentinel.Endpoint!.Port);
        InfoCommand.Field(text, "uptime_in_seconds", (long)gateway.Run.Uptime.TotalSeconds);
    }

    private static void WriteSentinelSection(GatewayContext gateway, SentinelInstances instances, StringBuilder text)
    {
        InfoCommand.Field(text, "sentinel_masters", 1);
        InfoCommand.Field(text, "sentinel_tilt", 0);
        InfoCommand.Field(text, "master0", $"name={gateway.Settings.SentinelName},status={(instances.HasPrimary ? "ok" : "odown")},"
            + $"address={SentinelInstances.NameOf(instances.Primary)},slaves={instances.ReplicaCount},sentinels={instances.SentinelCount}");
    }

    private static void WriteList(ReplyWriter replies, IEnumerable<(string Name, string Value)[]> instances)
    {
        var all = instances.ToList();
        replies.Array(all.Count);
        foreach (var fields in all)
            WriteFields(replies, fields);
    }

    private static void WriteFields(ReplyWriter replies, (string Name, string Value)[] fields)
    {
        replies.Map(fields.Length);
        foreach (var (name, value) in fields)
            replies.Field(name, value);
    }
}
