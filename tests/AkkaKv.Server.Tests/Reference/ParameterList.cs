using AkkaKv.Gateway.Commands;

namespace AkkaKv.Server.Tests.Reference;

/// <summary>Lists the parameters of CONFIG GET. Names, defaults and scopes come from the server, and meanings from here.</summary>
internal static class ParameterList
{
    private const string Threshold = "Changes only what `OBJECT ENCODING` reports.";
    private const string NoEffect = "Is stored, and has no effect.";
    private const string OnlyDefault = "Accepts only its default.";
    private const string Durable = "Every write is on disk before its reply.";
    private const string Writable = "Every server accepts writes.";

    /// <summary>The meaning of each parameter, and the setting that gives its initial value, if one does.</summary>
    private static readonly Dictionary<string, (string Meaning, string? Setting)> Descriptions = new()
    {
        ["appendfsync"] = (Durable, null),
        ["appendonly"] = (Durable, null),
        ["bind"] = ("The address that the client port binds.", "bind-host"),
        ["client-output-buffer-limit"] = ("The unread output at which a client is disconnected.", "client-output-buffer-limit"),
        ["cluster-enabled"] = ("`yes` in cluster mode.", "redis-cluster"),
        ["databases"] = ("The number of databases.", null),
        ["hash-max-listpack-entries"] = (Threshold, null),
        ["hash-max-listpack-value"] = (Threshold, null),
        ["hll-sparse-max-bytes"] = (NoEffect, null),
        ["latency-monitor-threshold"] = ("`LATENCY` records events of at least this many milliseconds; 0 for none.", null),
        ["latency-tracking"] = ("Latency statistics are always collected.", null),
        ["lfu-decay-time"] = ("Has no effect: access counts halve about every 15 minutes.", null),
        ["list-compress-depth"] = (NoEffect, null),
        ["list-max-listpack-size"] = (Threshold, null),
        ["maxclients"] = ("The maximum number of client connections.", "max-clients"),
        ["maxmemory"] = ("The memory limit for data. It can be lowered, but not raised above the setting.", "max-memory"),
        ["maxmemory-policy"] = ("What happens at the memory limit. `default` returns to the setting.", "max-memory-policy"),
        ["notify-keyspace-events"] = ("The keyspace notifications to publish, as Redis's flags.", "notify-keyspace-events"),
        ["port"] = ("This server's `client-port`.", "servers"),
        ["proto-max-bulk-len"] = ("The maximum length of an argument in bytes.", "max-value-size"),
        ["replica-read-only"] = (Writable, null),
        ["requirepass"] = ("The default user's password, which `CONFIG GET` hides. Set it in a call of its own.", "requirepass"),
        ["save"] = (Durable, null),
        ["search-bm25std-tanh-factor"] = (OnlyDefault, null),
        ["search-cursor-max-idle"] = (OnlyDefault, null),
        ["search-default-dialect"] = ("The dialect of a query without `DIALECT`.", null),
        ["search-default-scorer"] = (OnlyDefault, null),
        ["search-max-aggregate-results"] = (NoEffect, null),
        ["search-max-prefix-expansions"] = (NoEffect, null),
        ["search-max-search-results"] = (NoEffect, null),
        ["search-min-prefix"] = (NoEffect, null),
        ["search-min-stem-len"] = (OnlyDefault, null),
        ["search-multi-text-slop"] = (OnlyDefault, null),
        ["search-on-oom"] = (NoEffect, null),
        ["search-on-timeout"] = (NoEffect, null),
        ["search-timeout"] = (NoEffect, null),
        ["search-workers"] = (NoEffect, null),
        ["set-max-intset-entries"] = (Threshold, null),
        ["set-max-listpack-entries"] = (Threshold, null),
        ["set-max-listpack-value"] = (Threshold, null),
        ["slave-read-only"] = (Writable, null),
        ["slowlog-log-slower-than"] = ("`SLOWLOG` records commands of at least this many microseconds; -1 for none.", null),
        ["slowlog-max-len"] = ("The number of entries that `SLOWLOG` keeps.", null),
        ["stream-node-max-bytes"] = (NoEffect, null),
        ["stream-node-max-entries"] = (NoEffect, null),
        ["tcp-keepalive"] = ("The idle seconds before TCP keepalive probes on new connections; 0 for no probes.", null),
        ["timeout"] = ("The idle seconds after which a client is disconnected; 0 for never.", "client-idle-timeout"),
        ["tracking-table-max-keys"] = ("The number of keys that `CLIENT TRACKING` remembers; beyond it, keys are invalidated early.", null),
        ["zset-max-listpack-entries"] = (Threshold, null),
        ["zset-max-listpack-value"] = (Threshold, null),
    };

    public static IEnumerable<string> Write(IReadOnlyDictionary<string, string> defaults)
    {
        var parameters = ConfigParameter.All.Where(static parameter => parameter.Name != parameter.Setting?.Alias)
            .OrderBy(static parameter => parameter.Name, StringComparer.Ordinal).ToList();
        var mismatched = parameters.Select(static parameter => parameter.Name).ToHashSet();
        mismatched.SymmetricExceptWith(Descriptions.Keys);
        Assert.True(mismatched.Count == 0, $"Add or remove the descriptions in {nameof(ParameterList)}: {string.Join(", ", mismatched)}");

        return Markdown.Table(
            ["Parameter", "Default", "`CONFIG SET` changes", "Meaning"],
            parameters.Select(parameter => RowOf(parameter, defaults[parameter.Name])));
    }

    private static string[] RowOf(ConfigParameter parameter, string value)
    {
        var (meaning, setting) = Descriptions[parameter.Name];
        return
        [
            parameter.Setting?.Alias is { } alias ? Markdown.Code(parameter.Name, alias) : Markdown.Code(parameter.Name),
            setting is null ? Markdown.Code(value == "" ? "\"\"" : value) : $"from `{setting}`",
            ScopeOf(parameter), meaning,
        ];
    }

    private static string ScopeOf(ConfigParameter parameter) => parameter switch
    {
        { Setting: not null } or { Name: "requirepass" } => "all servers, durably",
        { Name: "notify-keyspace-events" } => "all servers, until all have stopped",
        { Set: not null } => "one server, until it stops",
        _ => "nothing",
    };
}
