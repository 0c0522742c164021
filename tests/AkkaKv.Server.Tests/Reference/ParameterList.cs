using AkkaKv.Gateway.Commands;

namespace AkkaKv.Server.Tests.Reference;

/// <summary>Lists the parameters of CONFIG GET. Names, defaults and scopes come from the server, and most meanings from here.</summary>
internal static class ParameterList
{
    private const string Threshold = "Changes only what `OBJECT ENCODING` reports.";
    private const string NoEffect = "Is stored, and has no effect.";
    private const string OnlyDefault = "Accepts only its default.";
    private const string Quorum = "The other voters that a write needs.";

    /// <summary>The meaning of each parameter, and the setting that gives its initial value, if one does.</summary>
    private static readonly Dictionary<string, (string Meaning, string? Setting)> Descriptions = new()
    {
        ["aclfile"] = ("The file of `ACL LOAD` and `ACL SAVE`.", "users-file"),
        ["bind"] = ("The address that the client port binds.", "bind-host"),
        ["client-output-buffer-limit"] = ("The unread output at which a client is disconnected.", "client-output-buffer-limit"),
        ["cluster-enabled"] = ("`yes` in cluster mode.", "redis-cluster"),
        ["dir"] = ("The full path of the data directory.", "data-directory"),
        ["hash-max-listpack-entries"] = (Threshold, null),
        ["hash-max-listpack-value"] = (Threshold, null),
        ["hll-sparse-max-bytes"] = (NoEffect, null),
        ["io-threads"] = ("The number of threads that serve connections.", "client-threads"),
        ["latency-monitor-threshold"] = ("`LATENCY` records events of at least this many milliseconds; 0 for none.", null),
        ["list-compress-depth"] = (NoEffect, null),
        ["list-max-listpack-size"] = (Threshold, null),
        ["maxclients"] = ("The maximum number of client connections.", "max-clients"),
        ["maxmemory"] = ("The memory limit for data. It can be lowered, but not raised above the setting.", "max-memory"),
        ["maxmemory-policy"] = ("What happens at the memory limit. `default` returns to the setting.", "max-memory-policy"),
        ["min-replicas-to-write"] = (Quorum, "servers"),
        ["min-slaves-to-write"] = (Quorum, "servers"),
        ["notify-keyspace-events"] = ("The keyspace notifications to publish, as Redis's flags.", "notify-keyspace-events"),
        ["port"] = ("This server's `client-port`.", "servers"),
        ["proto-max-bulk-len"] = ("The maximum length of an argument in bytes.", "max-value-size"),
        ["requirepass"] = ("The default user's password, which `CONFIG GET` hides. Set it in a call of its own.", "requirepass"),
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
        ["slowlog-log-slower-than"] = ("`SLOWLOG` records commands of at least this many microseconds; -1 for none.", null),
        ["slowlog-max-len"] = ("The number of entries that `SLOWLOG` keeps.", null),
        ["stream-node-max-bytes"] = (NoEffect, null),
        ["stream-node-max-entries"] = (NoEffect, null),
        ["tcp-keepalive"] = ("The idle seconds before TCP keepalive probes on new connections; 0 for no probes.", null),
        ["timeout"] = ("The idle seconds after which a client is disconnected; 0 for never.", "client-idle-timeout"),
        ["zset-max-listpack-entries"] = (Threshold, null),
        ["zset-max-listpack-value"] = (Threshold, null),
    };

    public static IEnumerable<string> Write(IReadOnlyDictionary<string, string> defaults)
    {
        var parameters = ConfigParameter.All.Where(static parameter => parameter.Name != parameter.Setting?.Alias)
            .OrderBy(static parameter => parameter.Name, StringComparer.Ordinal).ToList();
        var mismatched = parameters.Where(static one => !IsConstant(one)).Select(static one => one.Name).ToHashSet();
        mismatched.SymmetricExceptWith(Descriptions.Keys);
        Assert.True(mismatched.Count == 0, $"Add or remove the descriptions in {nameof(ParameterList)}: {string.Join(", ", mismatched)}");

        // The parameters with one reason and one value share a row.
        return Markdown.Table(
            ["Parameter", "Default", "`CONFIG SET` changes", "Meaning"],
            parameters.GroupBy(parameter => (parameter.Reason ?? parameter.Name, defaults[parameter.Name]))
                .Select(group => RowOf([.. group], defaults[group.First().Name])));
    }

    /// <summary>The meaning of such a parameter is the reason that the server gives.</summary>
    private static bool IsConstant(ConfigParameter parameter) => parameter.Reason is not null && !Descriptions.ContainsKey(parameter.Name);

    private static string[] RowOf(ConfigParameter[] parameters, string value)
    {
        var first = parameters[0];
        var (meaning, setting) = IsConstant(first)
            ? ($"{char.ToUpperInvariant(first.Reason![0])}{first.Reason[1..]}.", null)
            : Descriptions[first.Name];
        return
        [
            Markdown.Code([.. parameters.Select(static parameter => parameter.Name).Append(first.Setting?.Alias).OfType<string>()]),
            setting is null ? Markdown.Code(value == "" ? "\"\"" : value) : $"from `{setting}`",
            ScopeOf(first), meaning,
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
