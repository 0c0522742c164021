using System.Collections.Immutable;
using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Access;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands;

/// <summary>COMMAND and its subcommands, which expose the command table to consoles and client libraries.</summary>
internal static class CommandCommand
{
    private static readonly (CommandFlags Flag, byte[] Name)[] FlagNames =
    [
        (CommandFlags.Write, "write"u8.ToArray()),
        (CommandFlags.ReadOnly, "readonly"u8.ToArray()),
        (CommandFlags.DenyOutOfMemory, "denyoom"u8.ToArray()),
        (CommandFlags.Admin, "admin"u8.ToArray()),
        (CommandFlags.PubSub, "pubsub"u8.ToArray()),
        (CommandFlags.NoScript, "noscript"u8.ToArray()),
        (CommandFlags.Loading, "loading"u8.ToArray()),
        (CommandFlags.Stale, "stale"u8.ToArray()),
        (CommandFlags.Fast, "fast"u8.ToArray()),
        (CommandFlags.NoAuth, "no_auth"u8.ToArray()),
        (CommandFlags.NoMulti, "no_multi"u8.ToArray()),
        (CommandFlags.Blocking, "blocking"u8.ToArray()),
        (CommandFlags.MovableKeys, "movablekeys"u8.ToArray()),
    ];

    public static void Run(CommandContext session, RequestArguments arguments)
    {
        var replies = session.Replies;
        var subcommand = arguments.Count > 1 ? arguments[1] : "INFO"u8;
        if (ArgumentText.Is(subcommand, "COUNT"u8) && arguments.Count == 2)
        {
            replies.Integer(CommandTable.All.Length);
        }
        else if (ArgumentText.Is(subcommand, "INFO"u8))
        {
            Info(session, arguments);
        }
        else if (ArgumentText.Is(subcommand, "DOCS"u8))
        {
            Docs(session, arguments);
        }
        else if (ArgumentText.Is(subcommand, "LIST"u8))
        {
            List(replies, arguments);
        }
        else if (ArgumentText.Is(subcommand, "GETKEYS"u8) && arguments.Count > 2)
        {
            GetKeys(replies, arguments);
        }
        else if (ArgumentText.Is(subcommand, "HELP"u8))
        {
            replies.Lines(
                "COMMAND [COUNT | DOCS [name ...] | INFO [name ...] | LIST [FILTERBY PATTERN|ACLCAT value] | GETKEYS command [arg ...]]");
        }
        else
        {
            replies.Error(Errors.UnknownSubcommand(arguments, "command", "COUNT", "GETKEYS"));
        }
    }

    private static void List(ReplyWriter replies, RequestArguments arguments)
    {
        var isFiltered = arguments.Count == 5 && ArgumentText.Is(arguments[2], "FILTERBY"u8);
        var filter = isFiltered ? ArgumentText.Decode(arguments[3]).ToUpperInvariant() : "";
        if (arguments.Count > 2 && filter is not ("PATTERN" or "MODULE" or "ACLCAT"))
        {
            replies.Error(Errors.Syntax);
            return;
        }

        var category = Categories.All;
        if (filter == "MODULE"
            || (filter == "ACLCAT" && !AccessCommands.CategoryNames.TryGetValue(ArgumentText.Decode(arguments[4]), out category)))
        {
            category = Categories.None; // There are no modules.
        }

        var names = new List<string>();
        foreach (var entry in CommandTable.All.SelectMany(command => SubcommandsOf(command).Prepend(command)))
        {
            if ((entry.Categories & category) != 0
                && (filter != "PATTERN" || Glob.IsMatch(arguments[4], Encoding.ASCII.GetBytes(entry.Name))))
            {
                names.Add(entry.Name);
            }
        }

        replies.Lines([.. names]);
    }

    /// <summary>Looks up a command, or a subcommand written as <c>parent|name</c>.</summary>
    private static CommandSpec? Find(ReadOnlySpan<byte> name)
    {
        var bar = name.IndexOf((byte)'|');
        if (bar >= 0)
            return CommandTable.Find(name[..bar]) is LocalCommand parent ? Subcommands.Find(parent, name[(bar + 1)..]) : null;
        return CommandTable.Find(name) is { } command && !command.Is(CommandFlags.Unlisted) ? command : null;
    }

    private static ImmutableArray<CommandSpec> SubcommandsOf(CommandSpec command) => (command as LocalCommand)?.Subcommands ?? [];

    private static void Info(CommandContext session, RequestArguments arguments)
    {
        var replies = session.Replies;
        if (arguments.Count <= 2)
        {
            replies.Array(CommandTable.All.Length);
            foreach (var command in CommandTable.All)
                Info(replies, command);
            return;
        }

        replies.Array(arguments.Count - 2);
        for (var i = 2; i < arguments.Count && !session.IsReplyTooLarge; i++)
        {
            if (Find(arguments[i]) is { } command)
                Info(replies, command);
            else
                replies.NullArray();
        }
    }

    private static void Info(ReplyWriter replies, CommandSpec command)
    {
        replies.Array(10);
        replies.Bulk(command.Name);
        replies.Integer(command.Arity);
        var flags = command.Flags | (command.Keys.StoreFrom > 0 ? CommandFlags.MovableKeys : CommandFlags.None);
        replies.Set(FlagNames.Count(flag => (flags & flag.Flag) != 0));
        foreach (var (flag, name) in FlagNames)
        {
            if ((flags & flag) != 0)
                replies.SimpleString(name);
        }

        var keys = command.Is(CommandFlags.MovableKeys) ? KeySpec.None : command.Keys;
        replies.Integer(keys.First);
        replies.Integer(keys.Last);
        replies.Integer(keys.Step);
        var categories = AccessCommands.CategoryNames.Where(category => (command.Categories & category.Value) != 0).ToList();
        replies.Set(categories.Count);
        foreach (var (name, _) in categories)
            replies.SimpleString(Encoding.ASCII.GetBytes($"@{name}"));
        replies.Array(0); // Tips.
        replies.Array(0); // Key specifications.
        var subcommands = SubcommandsOf(command);
        replies.Array(subcommands.Length);
        foreach (var subcommand in subcommands)
            Info(replies, subcommand);
    }

    private static void Docs(CommandContext session, RequestArguments arguments)
    {
        var replies = session.Replies;
        if (arguments.Count == 2)
        {
            replies.Map(CommandTable.All.Length);
            foreach (var command in CommandTable.All)
                Docs(replies, command);
            return;
        }

        // Duplicate names are removed, or a short request could produce a kilobyte of reply per repetition.
        var known = new HashSet<CommandSpec>();
        for (var i = 2; i < arguments.Count; i++)
        {
            if (Find(arguments[i]) is { } command)
                known.Add(command);
        }

        replies.Map(known.Count);
        foreach (var command in CommandTable.All.Where(known.Contains))
            Docs(replies, command);
    }

    private static void Docs(ReplyWriter replies, CommandSpec command)
    {
        var tokens = command.Syntax.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var subcommands = SubcommandsOf(command);
        replies.Bulk(command.Name);
        replies.Map(3 + (tokens.Length == 0 ? 0 : 1) + (subcommands.IsEmpty ? 0 : 1));
        replies.Bulk("summary"u8);
        replies.Bulk(command.Summary);
        replies.Bulk("since"u8);
        replies.Bulk("1.0.0"u8);
        replies.Bulk("group"u8);
        replies.Bulk(command.Group);
        if (!subcommands.IsEmpty)
        {
            replies.Bulk("subcommands"u8);
            replies.Map(subcommands.Length);
            foreach (var subcommand in subcommands)
                Docs(replies, subcommand);
        }

        if (tokens.Length == 0)
            return;

        replies.Bulk("arguments"u8);
        replies.Array(tokens.Length);
        foreach (var token in tokens)
        {
            replies.Map(3);
            replies.Bulk("name"u8);
            replies.Bulk(token);
            replies.Bulk("type"u8);
            replies.Bulk("string"u8);
            replies.Bulk("display_text"u8);
            replies.Bulk(token);
        }
    }

    private static void GetKeys(ReplyWriter replies, RequestArguments arguments)
    {
        var request = arguments.From(2);
        if (CommandTable.Find(request) is not { } command || command.Is(CommandFlags.Unlisted))
        {
            replies.Error("ERR Invalid command specified");
            return;
        }

        if (!command.Accepts(request.Count))
        {
            replies.Error("ERR Invalid number of arguments specified for command");
            return;
        }

        var keys = command.Keys;
        var (first, last) = (keys.FirstIn(request), keys.LastIn(request));
        if (first == 0 || last < first)
        {
            if (first > 0 && command.Group == "scripting")
                replies.Array(0); // A script may have no keys.
            else
                replies.Error("ERR The command has no key arguments");
            return;
        }

        var target = keys.DestinationIn(request);
        replies.Array(((last - first) / keys.Step) + (target > 0 ? 2 : 1));
        if (target > 0 && target < first)
            replies.Bulk(request[target]);
        for (var i = first; i <= last; i += keys.Step)
            replies.Bulk(request[i]);
        if (target > first)
            replies.Bulk(request[target]);
    }
}
