namespace AkkaKv.Differential;

/// <summary>Compares how the two servers declare the commands that both have. Cluster clients, proxies and ACLs rely on that.</summary>
internal static class CommandDeclarations
{
    /// <summary>The COMMAND flags that both servers have. The others concern modes that only one of them supports.</summary>
    private static readonly string[] SharedFlags =
        ["write", "readonly", "denyoom", "admin", "pubsub", "noscript", "loading", "stale", "fast", "no_auth", "blocking", "movablekeys"];

    /// <summary>Returns the differences that declarations.txt does not list, and the listed ones that no longer exist.</summary>
    /// <remarks>A module declares only the arity, the flags and the positions of keys.</remarks>
    /// <param name="skippedGroups">The groups of AkkaKv's commands that are left out.</param>
    public static List<string> Compare(Connection redis, Connection akkaKv, IReadOnlyCollection<string> skippedGroups)
    {
        var (expected, actual) = (Read(redis, []), Read(akkaKv, skippedGroups));
        var found = actual.SelectMany(command => expected.TryGetValue(command.Key, out var theirs)
            ? command.Value.Zip(theirs).Where(static pair => pair.First != pair.Second)
                .Where(pair => !theirs.Contains("group module") || pair.First.Split(' ') is ["arity" or "flags" or "keys", ..])
                .Select(pair => $"{command.Key}: {pair.First} (Redis: {pair.Second})")
            : command.Key.Split('|') is [var container, _] && !expected.ContainsKey(container) ? []
            : [$"{command.Key}: not in Redis"]).ToList();
        Console.WriteLine($"{actual.Count} declarations of commands compared");

        using var list = new StreamReader(typeof(CommandDeclarations).Assembly.GetManifestResourceStream("declarations.txt")!);
        var known = list.ReadToEnd().Split('\n').Where(static line => line is not ("" or ['#', ..])).ToList();
        return
        [
            .. found.Except(known).Order(StringComparer.Ordinal).Select(static line => $"Not in declarations.txt: {line}"),
            .. known.Except(found).Select(static line => $"No longer a difference, so remove it from declarations.txt: {line}"),
        ];
    }

    /// <summary>Returns the group of each command and subcommand.</summary>
    public static Dictionary<string, string> GroupsOf(Connection server)
    {
        var groups = new Dictionary<string, string>();
        AddGroups(server.Send("COMMAND", "DOCS"), groups);
        return groups;
    }

    /// <summary>Returns the properties of each command and subcommand other than HELP, in a fixed order.</summary>
    private static Dictionary<string, string[]> Read(Connection server, IReadOnlyCollection<string> skippedGroups)
    {
        var groups = GroupsOf(server);
        var commands = server.Send("COMMAND").Items!.SelectMany(static info => info[9].Items!.Prepend(info))
            .Where(info => !info[0].Text.EndsWith("|help", StringComparison.Ordinal) && !skippedGroups.Contains(groups[info[0].Text]));
        return commands.ToDictionary(static info => info[0].Text.ToLowerInvariant(), info => new[]
        {
            $"arity {info[1].Text}",
            $"flags {Join(Texts(info[2]).Intersect(SharedFlags))}",
            $"keys {info[3].Text} {info[4].Text} {info[5].Text}",
            $"categories {Join(Texts(info[6]))}",
            $"group {groups[info[0].Text]}",
            $"tips {Join(Texts(info[7]))}",
            $"key flags {string.Join(' ', KeyFlagsIn(info))}",
            $"key searches {string.Join(' ', KeySearchesIn(info))}",
        });
    }

    /// <summary>Returns the sorted flags of each key specification. They also determine the permissions that a user needs.</summary>
    private static IEnumerable<string> KeyFlagsIn(Reply info) =>
        info[8].Items!.Select(static spec => Join(Texts(Fields(spec)["flags"])).Replace(' ', ','));

    private static IEnumerable<string> KeySearchesIn(Reply info) =>
        info[8].Items!.Select(Fields).Select(static spec => $"{spec["begin_search"]}{spec["find_keys"]}");

    private static void AddGroups(Reply docs, Dictionary<string, string> groups)
    {
        foreach (var command in docs.Items!.Chunk(2))
        {
            var fields = Fields(command[1]);
            groups[command[0].Text] = fields["group"].Text;
            if (fields.TryGetValue("subcommands", out var subcommands)) AddGroups(subcommands, groups);
        }
    }

    private static Dictionary<string, Reply> Fields(Reply map) =>
        map.Items!.Chunk(2).ToDictionary(static pair => pair[0].Text, static pair => pair[1]);

    private static IEnumerable<string> Texts(Reply array) => array.Items!.Select(static item => item.Text);

    private static string Join(IEnumerable<string> words) => string.Join(' ', words.Order(StringComparer.Ordinal).DefaultIfEmpty("none"));
}
