using System.Text.Json;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;

namespace AkkaKv.Gateway.Tests.Commands;

/// <summary>Tests the command table, and compares it with Valkey's command descriptions when they are available.</summary>
public sealed class CommandTableTests
{
    private const string UnknownToValkey = "(unknown)";

    /// <summary>The known differences from Valkey's descriptions, each with its reason.</summary>
    private static readonly Dictionary<string, string> Deviations = new()
    {
        ["put: (unknown)"] = "an etcd user's name for SET",
        ["delex: (unknown)"] = "Redis 8.4 has it: clients release locks by it",
        ["delifeq: (unknown)"] = "Valkey 9 has it",
        ["increx: (unknown)"] = "Redis 8.8 has it",
        ["digest: (unknown)"] = "Redis 8.4 has it",
        ["msetex: (unknown)"] = "Redis 8.4 has it",
        ["backup: (unknown)"] = "a backup is a file in Redis",
        ["backup|begin: (unknown)"] = "a backup is a file in Redis",
        ["backup|next: (unknown)"] = "a backup is a file in Redis",
        ["shard: (unknown)"] = "shards are managed through the log, not by gossip",
        ["shard|create: (unknown)"] = "shards are managed through the log, not by gossip",
        ["shard|add: (unknown)"] = "shards are managed through the log, not by gossip",
        ["shard|join: (unknown)"] = "shards are managed through the log, not by gossip",
        ["shard|rebalance: (unknown)"] = "shards are managed through the log, not by gossip",
        ["shard|remove: (unknown)"] = "shards are managed through the log, not by gossip",
        ["shard|move: (unknown)"] = "shards are managed through the log, not by gossip",
        ["shard|state: (unknown)"] = "the subcommands discover a deployment with it",
        ["member: (unknown)"] = "the servers are a consensus group",
        ["member|roster: (unknown)"] = "the servers are a consensus group",
        ["member|init: (unknown)"] = "the servers are a consensus group",
        ["member|list: (unknown)"] = "the servers are a consensus group",
        ["member|change: (unknown)"] = "the servers are a consensus group",
        ["stage: (unknown)"] = "restores and imports use it",
        ["stage|begin: (unknown)"] = "restores and imports use it",
        ["stage|append: (unknown)"] = "restores and imports use it",
        ["stage|commit: (unknown)"] = "restores and imports use it",
        ["stage|renew: (unknown)"] = "restores and imports use it",
        ["stage|crossslot: (unknown)"] = "imports use it",
        ["stage|end: (unknown)"] = "restores and imports use it",
        ["hexpire: (unknown)"] = "Redis 7.4 has it, and Valkey 9",
        ["hpexpire: (unknown)"] = "Redis 7.4 has it, and Valkey 9",
        ["hexpireat: (unknown)"] = "Redis 7.4 has it, and Valkey 9",
        ["hpexpireat: (unknown)"] = "Redis 7.4 has it, and Valkey 9",
        ["hpersist: (unknown)"] = "Redis 7.4 has it, and Valkey 9",
        ["httl: (unknown)"] = "Redis 7.4 has it, and Valkey 9",
        ["hpttl: (unknown)"] = "Redis 7.4 has it, and Valkey 9",
        ["hexpiretime: (unknown)"] = "Redis 7.4 has it, and Valkey 9",
        ["hpexpiretime: (unknown)"] = "Redis 7.4 has it, and Valkey 9",
        ["hgetdel: (unknown)"] = "Redis 8 has it",
        ["hgetex: (unknown)"] = "Redis 8 has it",
        ["hsetex: (unknown)"] = "Redis 8 has it",
        ["xackdel: (unknown)"] = "Redis 8.2 has it",
        ["xdelex: (unknown)"] = "Redis 8.2 has it",
        ["sort: categories Keyspace, Write, Slow, Dangerous"] = "it is a keyspace command; Valkey also lists three types",
        ["sort_ro: categories Keyspace, Read, Slow, Dangerous"] = "it is a keyspace command; Valkey also lists three types",
        ["xreadgroup: permissions Both"] = "it updates the consumer group",
        ["pubsub: flags loading pubsub stale"] = "one spec covers all subcommands",
        ["wait: categories Slow, Connection"] = "it waits for servers, not for keys",
        ["waitaof: categories Slow, Connection"] = "it waits for servers, not for keys",
        ["spublish: keys 0 0 0"] = "a channel is not a key",
        ["ssubscribe: keys 0 0 0"] = "a channel is not a key",
        ["sunsubscribe: keys 0 0 0"] = "a channel is not a key",
        ["pubsub: categories PubSub, Slow"] = "one spec covers all subcommands",
        ["object: permissions None"] = "one spec covers all subcommands",
        ["object: categories Keyspace, Read, Slow"] = "one spec covers all subcommands",
        ["object: flags readonly"] = "one spec covers all subcommands",
        ["object: keys 2 2 1"] = "one spec covers all subcommands",
        ["eval: flags noscript write"] = "it goes through the log",
        ["evalsha: flags noscript write"] = "it goes through the log",
        ["fcall: flags noscript write"] = "it goes through the log",
        ["eval_ro: flags noscript readonly"] = "it never reads stale data",
        ["evalsha_ro: flags noscript readonly"] = "it never reads stale data",
        ["fcall_ro: flags noscript readonly"] = "it never reads stale data",
        ["script|load: flags denyoom noscript write"] = "it goes through the log",
        [$"script|limit: {UnknownToValkey}"] = "it sets the work limit of scripts",
        ["script|flush: flags noscript write"] = "it goes through the log",
        ["script|exists: flags noscript readonly"] = "scripts are a part of the data",
        ["script|show: flags noscript readonly"] = "scripts are a part of the data",
        ["function|list: flags noscript readonly"] = "scripts are a part of the data",
        ["function|stats: flags noscript readonly"] = "scripts are a part of the data",
        ["function|dump: flags noscript readonly"] = "scripts are a part of the data",
        ["script|load: categories Write, Slow, Scripting"] = "scripts are a part of the data",
        ["script|flush: categories Write, Slow, Scripting"] = "scripts are a part of the data",
        ["script|exists: categories Read, Slow, Scripting"] = "scripts are a part of the data",
        ["script|show: categories Read, Slow, Scripting"] = "scripts are a part of the data",
        ["function|list: categories Read, Slow, Scripting"] = "scripts are a part of the data",
        ["function|stats: categories Read, Slow, Scripting"] = "scripts are a part of the data",
        ["function|dump: categories Read, Slow, Scripting"] = "scripts are a part of the data",
    };

    /// <summary>The COMMAND flags that both servers have. The remaining flags concern modes that only one of them supports.</summary>
    private static readonly Dictionary<string, CommandFlags> Flags = new()
    {
        ["WRITE"] = CommandFlags.Write,
        ["READONLY"] = CommandFlags.ReadOnly,
        ["DENYOOM"] = CommandFlags.DenyOutOfMemory,
        ["ADMIN"] = CommandFlags.Admin,
        ["PUBSUB"] = CommandFlags.PubSub,
        ["NOSCRIPT"] = CommandFlags.NoScript,
        ["LOADING"] = CommandFlags.Loading,
        ["STALE"] = CommandFlags.Stale,
        ["FAST"] = CommandFlags.Fast,
        ["NO_AUTH"] = CommandFlags.NoAuth,
    };

    [Fact]
    public void Commands_are_declared_as_Valkey_declares_them()
    {
        if (FindDescriptions() is not { } folder)
            return; // Valkey's descriptions are not part of the repository.

        var found = CommandTable.AllWithSubcommands.SelectMany(command => Differences(folder, command)).ToArray();
        string[] wrong = [.. found.Except(Deviations.Keys), .. Deviations.Keys.Except(found).Select(static gone => $"no longer: {gone}")];
        Assert.True(wrong.Length == 0, string.Join('\n', wrong));
    }

    [Theory]
    [InlineData("GET key", 2)]
    [InlineData("TIME", 1)]
    [InlineData("SET key value [NX|XX] [EX seconds]", -3)]
    [InlineData("AUTH [username] password", -2)]
    [InlineData("HELLO [protover [AUTH username password] [SETNAME clientname]]", -1)]
    public void Arity_is_derived_from_the_syntax_line(string line, int arity) =>
        Assert.Equal(arity, new LocalCommand("", line, "", CommandFlags.None, static (_, _) => { }).Arity);

    [Fact]
    public void Every_command_has_a_summary() =>
        Assert.All(CommandTable.AllWithSubcommands, command => Assert.NotEmpty(command.Summary));

    private static List<string> Differences(string folder, CommandSpec command)
    {
        var file = Path.Combine(folder, $"{command.Name.Replace('|', '-')}.json");
        if (!File.Exists(file))
            return [$"{command.Name}: {UnknownToValkey}"];

        using var json = JsonDocument.Parse(File.ReadAllBytes(file));
        var theirs = json.RootElement.GetProperty(command.Name.Split('|')[^1].ToUpperInvariant());
        return Describe(command).Except(Describe(theirs)).Select(difference => $"{command.Name}: {difference}").ToList();
    }

    private static string[] Describe(CommandSpec command) =>
    [
        $"arity {command.Arity}",
        $"group {command.Group}",
        $"flags {FormatFlags(Flags.Where(flag => command.Is(flag.Value)).Select(flag => flag.Key))}",
        command is LocalCommand { Subcommands.IsEmpty: false } ? "rows" : $"categories {command.Categories}",
        $"permissions {PermissionsOf(command)}",
        command.Keys is { CountAt: > 0 } or { Keyword: not null }
            ? "keys 0 0 0"
            : $"keys {command.Keys.First} {command.Keys.Last} {command.Keys.Step}",
    ];

    private static string[] Describe(JsonElement command)
    {
        string[] flags = [.. StringsOf(command, "command_flags")];
        return
        [
            $"arity {command.GetProperty("arity").GetInt32()}",
            $"group {command.GetProperty("group").GetString()!.Replace('_', '-')}",
            $"flags {FormatFlags(flags.Where(Flags.ContainsKey))}",
            "rows", // Each subcommand has its own categories.
            $"categories {CategoriesOf(command, flags)}",
            $"permissions {PermissionsOf(command)}",
            $"keys {KeysOf(command)}",
        ];
    }

    private static IEnumerable<string> StringsOf(JsonElement element, string property) =>
        element.TryGetProperty(property, out var array) ? array.EnumerateArray().Select(static item => item.GetString()!) : [];

    /// <summary>Returns the ACL categories of a Valkey command, including those that its flags imply.</summary>
    private static Categories CategoriesOf(JsonElement command, string[] flags)
    {
        var categories = StringsOf(command, "acl_categories").Aggregate(
            Categories.None, static (all, name) => all | Enum.Parse<Categories>(name, ignoreCase: true));
        (string Flag, Categories Category)[] implied =
        [
            ("WRITE", Categories.Write), ("READONLY", Categories.Read), ("ADMIN", Categories.Admin | Categories.Dangerous),
            ("PUBSUB", Categories.PubSub), ("BLOCKING", Categories.Blocking), ("FAST", Categories.Fast),
        ];
        categories = implied.Where(pair => flags.Contains(pair.Flag)).Aggregate(categories, static (all, pair) => all | pair.Category);
        return (categories & Categories.Fast) != 0 ? categories : categories | Categories.Slow;
    }

    /// <summary>Returns the distinct key permissions that a Valkey command requires.</summary>
    private static string PermissionsOf(JsonElement command)
    {
        if (!command.TryGetProperty("key_specs", out var specs))
            return "";
        return Join(specs.EnumerateArray().Where(static keys => !StringsOf(keys, "flags").Contains("NOT_KEY")).Select(static keys =>
        {
            var flags = StringsOf(keys, "flags").ToArray();
            return (flags.Contains("ACCESS") ? KeyRights.Read : 0)
                | (flags.Intersect(["INSERT", "UPDATE", "DELETE"]).Any() ? KeyRights.Write : 0);
        }));
    }

    private static string PermissionsOf(CommandSpec command)
    {
        if (command.Keys.First == 0)
            return "";
        var hasTarget = command.Keys.Destination > 0 || command.Keys.StoreFrom > 0;
        var (first, last) =
            (command.PermissionsFor(true, false, command.Permissions), command.PermissionsFor(false, true, command.Permissions));
        return Join(hasTarget ? [first, last, KeyRights.Write] : [first, last]);
    }

    private static string Join(IEnumerable<KeyRights> permissions) => string.Join(' ', permissions.Distinct().Order());

    /// <summary>Returns the first key, last key and step across all key specifications, as COMMAND reports them.</summary>
    private static string KeysOf(JsonElement command)
    {
        if (!command.TryGetProperty("key_specs", out var specs))
            return "0 0 0";

        var (first, last, step) = (int.MaxValue, 0, 1);
        foreach (var specification in specs.EnumerateArray())
        {
            if (!specification.GetProperty("begin_search").TryGetProperty("index", out var index))
                continue; // The key follows a keyword.
            var begin = index.GetProperty("pos").GetInt32();
            if (!specification.GetProperty("find_keys").TryGetProperty("range", out var range))
                return "0 0 0"; // The number of keys is an argument.
            var end = range.GetProperty("lastkey").GetInt32();
            first = Math.Min(first, begin);
            last = end < 0 ? end : Math.Max(last, begin + end);
            step = range.GetProperty("step").GetInt32();
        }

        return last == 0 ? "0 0 0" : $"{first} {last} {step}";
    }

    private static string FormatFlags(IEnumerable<string> flags) =>
        string.Join(' ', flags.Order(StringComparer.Ordinal)).ToLowerInvariant();

    private static string? FindDescriptions()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "AkkaKv.sln")))
            folder = folder.Parent;
        var descriptions = Path.Combine(folder?.Parent?.FullName ?? "", "shared", "valkey-commands");
        return Directory.Exists(descriptions) ? descriptions : null;
    }
}
