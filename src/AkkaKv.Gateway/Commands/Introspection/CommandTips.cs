using AkkaKv.Core.Operations;

namespace AkkaKv.Gateway.Commands.Introspection;

/// <summary>The tips of COMMAND INFO, by which cluster clients and proxies distribute a request and combine the replies.</summary>
internal static class CommandTips
{
    public static string[] Of(CommandSpec command)
    {
        var (request, response) = PoliciesOf(command);
        string?[] tips =
        [
            request is null ? null : "request_policy:" + request, response is null ? null : "response_policy:" + response,
            OutputOf(command),
        ];
        return [.. tips.OfType<string>()];
    }

    private static (string? Request, string? Response) PoliciesOf(CommandSpec command) => command.Name switch
    {
        // The keys can be divided among the shards.
        "del" or "unlink" or "exists" or "touch" => ("multi_shard", "agg_sum"),
        "mset" or "msetex" => ("multi_shard", "all_succeeded"),
        "mget" => ("multi_shard", null),

        // The command covers one shard. A change of functions reaches all shards from any, and may be repeated.
        "dbsize" => ("all_shards", "agg_sum"),
        "keys" => ("all_shards", null),
        "scan" => ("special", "special"),
        "wait" or "waitaof" => ("all_shards", "agg_min"),
        "script|exists" => ("all_shards", "agg_logical_and"),
        "script|kill" or "function|kill" => ("all_shards", "one_succeeded"),
        "flushall" or "flushdb" or "ping" or "memory|purge" or "function|load" or "function|delete" or "function|flush"
            or "function|restore" => ("all_shards", "all_succeeded"),
        "randomkey" or "info" or "function|stats" or "memory|doctor" or "memory|malloc-stats" or "memory|stats" =>
            ("all_shards", "special"),

        // The command covers one server, or does so in Redis.
        "slowlog|get" => ("all_nodes", null),
        "slowlog|len" or "latency|reset" => ("all_nodes", "agg_sum"),
        "acl|setuser" or "acl|deluser" or "acl|save" or "client|setinfo" or "client|setname" or "config|set" or "config|resetstat"
            or "config|rewrite" or "script|load" or "script|flush" or "slowlog|reset" => ("all_nodes", "all_succeeded"),
        not "latency|help" when command.Parent == "latency" => ("all_nodes", "special"),
        _ => (null, null),
    };

    private static string? OutputOf(CommandSpec command) => command.Name switch
    {
        "keys" or "hgetall" or "hkeys" or "hvals" or "smembers" or "sdiff" or "sinter" or "sunion" or "function|list" or "module|list"
            or "command" or "command|docs" or "command|info" or "command|list" => "nondeterministic_output_order",
        _ when IsRandomOrTimed(command) || DescribesServer(command) => "nondeterministic_output",
        _ => null,
    };

    private static bool IsRandomOrTimed(CommandSpec command) => command.Name is "spop" or "srandmember" or "hrandfield" or "zrandmember"
        or "hscan" or "sscan" or "zscan" or "ttl" or "pttl" or "httl" or "hpttl" or "time" or "dump" or "xadd" or "xtrim" or "xclaim"
        or "xautoclaim" or "xpending" or "xinfo|consumers";

    private static bool DescribesServer(CommandSpec command) => PoliciesOf(command).Response == "special"
        || (command.Parent == "object" && command.Keys.First > 0)
        || command.Name is "lastsave" or "client|info" or "client|list" or "slowlog|get" or "slowlog|len" or "cluster|getkeysinslot"
            or "cluster|info" or "cluster|myshardid" or "cluster|nodes" or "cluster|replicas" or "cluster|shards" or "cluster|slaves"
            or "cluster|slots";
}
