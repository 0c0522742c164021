using System.Text;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Cli;

/// <summary>The server's command documentation (COMMAND DOCS), used for completion, hints and help.</summary>
internal sealed class CommandReference
{
    private readonly SortedDictionary<string, (string Syntax, string Summary, string Group)> _commands = new(StringComparer.Ordinal);

    public bool IsEmpty => _commands.Count == 0;

    /// <summary>The names of the groups as help topics, such as <c>@json</c>.</summary>
    private IEnumerable<string> Groups =>
        _commands.Values.Select(static command => $"@{command.Group}").Distinct().Order(StringComparer.Ordinal);

    /// <summary>
    /// Loads a COMMAND DOCS reply, and ignores any other reply. Subcommands are stored under names such as <c>xgroup create</c>.
    /// </summary>
    public void Load(RespValue docs)
    {
        for (var i = 0; i + 1 < docs.Items.Count; i += 2)
        {
            var fields = docs.Items[i + 1];
            _commands[docs.Items[i].Text.ToLowerInvariant().Replace('|', ' ')] =
                (FormatArguments(fields, ' '), fields.Field("summary")?.Text ?? "", fields.Field("group")?.Text ?? "");
            if (fields.Field("subcommands") is { } subcommands)
                Load(subcommands);
        }
    }

    /// <summary>Returns the commands or help topics that start with the typed text, in the same letter case.</summary>
    public IReadOnlyList<string> Complete(string typed)
    {
        var isUpper = typed.Length > 0 && char.IsAsciiLetterUpper(typed[0]);
        var names = typed.StartsWith("help ", StringComparison.OrdinalIgnoreCase)
            ? _commands.Keys.Concat(Groups).Select(static topic => $"help {topic}")
            : _commands.Keys.Append("help").Append(":time").Append(":server");
        return
        [
            .. names
                .Where(name => name.StartsWith(typed, StringComparison.OrdinalIgnoreCase))
                .Order(StringComparer.Ordinal)
                .Select(name => isUpper ? name.ToUpperInvariant() : name),
        ];
    }

    /// <summary>Returns the arguments that may follow the typed text; empty if the command is unknown or complete.</summary>
    public string Hint(string typed)
    {
        var tokens = typed.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (tokens.Length == 0)
            return "";
        var length = tokens.Length > 1 && _commands.ContainsKey($"{tokens[0]} {tokens[1]}".ToLowerInvariant()) ? 2 : 1;
        if (!_commands.TryGetValue(string.Join(' ', tokens.Take(length)).ToLowerInvariant(), out var command))
            return "";

        var given = tokens.Length - length;
        var expected = command.Syntax.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (given >= expected.Length)
            return "";
        return (typed.EndsWith(' ') ? "" : " ") + string.Join(' ', expected.Skip(given));
    }

    /// <summary>Returns the help for a command or a group, or a list of all commands if <paramref name="name"/> is null.</summary>
    public string Help(string? name)
    {
        if (name is ['@', .. var groupName])
        {
            var members = _commands.Where(command => command.Value.Group.Equals(groupName, StringComparison.OrdinalIgnoreCase)).ToList();
            return members.Count > 0
                ? string.Join('\n', members.Select(command => Help(command.Key)))
                : $"Unknown group '{name}'. The groups are: {string.Join(' ', Groups)}";
        }

        if (name is not null)
        {
            return _commands.TryGetValue(name.ToLowerInvariant(), out var command)
                ? $"{name.ToUpperInvariant()} {command.Syntax}\n  {command.Summary}"
                : $"Unknown command '{name}'. Type 'help' for a list.";
        }

        var text = new StringBuilder();
        foreach (var group in _commands.GroupBy(command => command.Value.Group))
        {
            text.Append(group.Key).Append(":\n");
            var width = Math.Max(13, group.Max(static command => command.Key.Length));
            foreach (var (command, (_, summary, _)) in group)
                text.Append("  ").Append(command.ToUpperInvariant().PadRight(width)).Append(' ').Append(summary).Append('\n');
        }

        text.Append("console:\n  help COMMAND  Shows a command's arguments.\n  help @GROUP   Shows the commands of a group.\n");
        text.Append("  :time         Shows or hides timings.\n");
        return text.Append("  :server       Shows the current server.\n  exit          Exits the console.").ToString();
    }

    private static string FormatArguments(RespValue parent, char separator) =>
        string.Join(separator, parent.Field("arguments")?.Items.Select(FormatArgument) ?? []);

    /// <summary>Formats one structured argument, with brackets if it is optional and an ellipsis if it may be repeated.</summary>
    private static string FormatArgument(RespValue argument)
    {
        var value = argument.Field("type")?.Text switch
        {
            "pure-token" => "",
            "oneof" => FormatArguments(argument, '|'),
            "block" => FormatArguments(argument, ' '),
            _ => (argument.Field("display_text") ?? argument.Field("name"))?.Text,
        };
        var text = $"{argument.Field("token")?.Text} {value}".Trim();
        var repeated = Has("multiple_token") ? text : value;
        if (Has("multiple"))
            text += Has("optional") && repeated == text ? " ..." : $" [{repeated} ...]";
        return Has("optional") ? $"[{text}]" : text;

        bool Has(string flag) => argument.Field("flags")?.Items.Any(item => item.Text == flag) == true;
    }
}
