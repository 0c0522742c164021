using System.Text.Json;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;

namespace AkkaKv.Gateway.Tests;

/// <summary>What clients may send, compared with Valkey's own description of its commands where that is at hand.</summary>
public sealed class CommandTableTests
{
    private const string NotOfValkey = "(unknown)";

    /// <summary>Where a command here is declared otherwise, and why.</summary>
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
        ["sort: categories Keyspace, Write, Slow, Dangerous"] = "it is one of keys; Valkey lists it with three types, too",
        ["sort_ro: categories Keyspace, Read, Slow, Dangerous"] = "it is one of keys; Valkey lists it with three types, too",
        ["xreadgroup: rights Both"] = "it changes what the group has had",
        ["pubsub: flags loading pubsub stale"] = "one declaration stands for all subcommands",
        ["wait: categories Slow, Connection"] = "it waits for servers, not for keys",
        ["waitaof: categories Slow, Connection"] = "it waits for servers, not for keys",
        ["spublish: keys 0 0 0"] = "a channel is no key",
        ["ssubscribe: keys 0 0 0"] = "a channel is no key",
        ["sunsubscribe: keys 0 0 0"] = "a channel is no key",
        ["pubsub: categories PubSub, Slow"] = "one declaration stands for all subcommands",
        ["object: rights None"] = "one declaration stands for all subcommands",
        ["object: categories Keyspace, Read, Slow"] = "one declaration stands for all subcommands",
        ["object: flags readonly"] = "one declaration stands for all subcommands",
        ["object: keys 2 2 1"] = "one declaration stands for all subcommands",
        ["eval: flags noscript write"] = "it goes through the log",
        ["evalsha: flags noscript write"] = "it goes through the log",
        ["fcall: flags noscript write"] = "it goes through the log",
        ["eval_ro: flags noscript readonly"] = "never on old data",
        ["evalsha_ro: flags noscript readonly"] = "never on old data",
        ["fcall_ro: flags noscript readonly"] = "never on old data",
        ["script|load: flags denyoom noscript write"] = "it goes through the log",
        [$"script|limit: {NotOfValkey}"] = "scripts end by themselves here",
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

    /// <summary>What COMMAND says and both know; the others are about modes that only one of them has.</summary>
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
            return; // They are no part of the repository.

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
    public void The_arity_follows_from_the_line(string line, int arity) =>
        Assert.Equal(arity, new LocalCommand("", line, "", CommandFlags.None, static (_, _) => { }).Arity);

    [Fact]
    public void Everything_that_is_listed_says_what_it_does() =>
        Assert.All(CommandTable.AllWithSubcommands, command => Assert.NotEmpty(command.Summary));

    private static List<string> Differences(string folder, CommandSpec command)
    {
        var file = Path.Combine(folder, $"{command.Name.Replace('|', '-')}.json");
        if (!File.Exists(file))
            return [$"{command.Name}: {NotOfValkey}"];

        using var json = JsonDocument.Parse(File.ReadAllBytes(file));
        var theirs = json.RootElement.GetProperty(command.Name.Split('|')[^1].ToUpperInvariant());
        return Describe(command).Except(Describe(theirs)).Select(difference => $"{command.Name}: {difference}").ToList();
    }

    private static string[] Describe(CommandSpec command) =>
    [
        $"arity {command.Arity}",
        $"group {command.Group}",
        $"flags {Words(Flags.Where(flag => command.Is(flag.Value)).Select(flag => flag.Key))}",
        command is LocalCommand { Subcommands.IsEmpty: false } ? "rows" : $"categories {command.Categories}",
        $"rights {RightsOf(command)}",
        command.Keys is { CountAt: > 0 } or { Keyword: not null }
            ? "keys 0 0 0"
            : $"keys {command.Keys.First} {command.Keys.Last} {command.Keys.Step}",
    ];

    private static string[] Describe(JsonElement command)
    {
        string[] flags = [.. WordsOf(command, "command_flags")];
        return
        [
            $"arity {command.GetProperty("arity").GetInt32()}",
            $"group {command.GetProperty("group").GetString()!.Replace('_', '-')}",
            $"flags {Words(flags.Where(Flags.ContainsKey))}",
            "rows", // Each has its own categories.
            $"categories {CategoriesOf(command, flags)}",
            $"rights {RightsOf(command)}",
            $"keys {KeysOf(command)}",
        ];
    }

    private static IEnumerable<string> WordsOf(JsonElement element, string property) =>
        element.TryGetProperty(property, out var words) ? words.EnumerateArray().Select(static word => word.GetString()!) : [];

    /// <summary>What Valkey's users are allowed by: some follow from flags.</summary>
    private static Categories CategoriesOf(JsonElement command, string[] flags)
    {
        var categories = WordsOf(command, "acl_categories").Aggregate(
            Categories.None, static (all, name) => all | Enum.Parse<Categories>(name, ignoreCase: true));
        (string Flag, Categories Category)[] implied =
        [
            ("WRITE", Categories.Write), ("READONLY", Categories.Read), ("ADMIN", Categories.Admin | Categories.Dangerous),
            ("PUBSUB", Categories.PubSub), ("BLOCKING", Categories.Blocking), ("FAST", Categories.Fast),
        ];
        categories = implied.Where(pair => flags.Contains(pair.Flag)).Aggregate(categories, static (all, pair) => all | pair.Category);
        return (categories & Categories.Fast) != 0 ? categories : categories | Categories.Slow;
    }

    /// <summary>What is done with keys, each once.</summary>
    private static string RightsOf(JsonElement command)
    {
        if (!command.TryGetProperty("key_specs", out var specifications))
            return "";
        return Join(specifications.EnumerateArray().Where(static keys => !WordsOf(keys, "flags").Contains("NOT_KEY")).Select(static keys =>
        {
            var flags = WordsOf(keys, "flags").ToArray();
            return (flags.Contains("ACCESS") ? KeyPermissions.Read : 0)
                | (flags.Intersect(["INSERT", "UPDATE", "DELETE"]).Any() ? KeyPermissions.Write : 0);
        }));
    }

    private static string RightsOf(CommandSpec command)
    {
        if (command.Keys.First == 0)
            return "";
        var hasTarget = command.Keys.Destination > 0 || command.Keys.StoreFrom > 0;
        var (first, last) =
            (command.PermissionsFor(true, false, command.Permissions), command.PermissionsFor(false, true, command.Permissions));
        return Join(hasTarget ? [first, last, KeyPermissions.Write] : [first, last]);
    }

    private static string Join(IEnumerable<KeyPermissions> rights) => string.Join(' ', rights.Distinct().Order());

    /// <summary>From the first key that any specification names to the last, as COMMAND says it.</summary>
    private static string KeysOf(JsonElement command)
    {
        if (!command.TryGetProperty("key_specs", out var specifications))
            return "0 0 0";

        var (first, last, step) = (int.MaxValue, 0, 1);
        foreach (var specification in specifications.EnumerateArray())
        {
            if (!specification.GetProperty("begin_search").TryGetProperty("index", out var index))
                continue; // It stands behind a word.
            var begin = index.GetProperty("pos").GetInt32();
            if (!specification.GetProperty("find_keys").TryGetProperty("range", out var range))
                return "0 0 0"; // The client says how many there are.
            var end = range.GetProperty("lastkey").GetInt32();
            first = Math.Min(first, begin);
            last = end < 0 ? end : Math.Max(last, begin + end);
            step = range.GetProperty("step").GetInt32();
        }

        return last == 0 ? "0 0 0" : $"{first} {last} {step}";
    }

    private static string Words(IEnumerable<string> flags) => string.Join(' ', flags.Order(StringComparer.Ordinal)).ToLowerInvariant();

    private static string? FindDescriptions()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "AkkaKv.sln")))
            folder = folder.Parent;
        var descriptions = Path.Combine(folder?.Parent?.FullName ?? "", "shared", "valkey-commands");
        return Directory.Exists(descriptions) ? descriptions : null;
    }
}
