using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Access;
using AkkaKv.Gateway.Commands.Introspection;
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

    public static void Run(CommandContext context, RequestArguments arguments)
    {
        var replies = context.Replies;
        if (arguments.Count == 1 || arguments.Is(1, "INFO"u8))
            Info(context, arguments);
        else if (arguments.Is(1, "COUNT"u8) && arguments.Count == 2)
            replies.Integer(CommandTable.All.Length);
        else if (arguments.Is(1, "DOCS"u8))
            Docs(replies, arguments);
        else if (arguments.Is(1, "LIST"u8))
            List(replies, arguments);
        else if (arguments.Is(1, "GETKEYS"u8) && arguments.Count > 2)
            CommandKeys.Write(replies, arguments.From(2), withFlags: false);
        else if (arguments.Is(1, "GETKEYSANDFLAGS"u8) && arguments.Count > 2)
            CommandKeys.Write(replies, arguments.From(2), withFlags: true);
        else if (arguments.Is(1, "HELP"u8))
            replies.Lines(Subcommands.HelpFor(CommandCatalog.Find("command"u8)!));
        else
            replies.Error(Errors.UnknownSubcommand(arguments, "command", "COUNT", "GETKEYS", "GETKEYSANDFLAGS"));
    }

    private static void List(ReplyWriter replies, RequestArguments arguments)
    {
        var isFiltered = arguments.Count == 5 && arguments.Is(2, "FILTERBY"u8);
        var filter = isFiltered ? BoundedText.Name(arguments[3]).ToUpperInvariant() : "";
        if (arguments.Count > 2 && filter is not ("PATTERN" or "MODULE" or "ACLCAT"))
        {
            replies.Error(Errors.Syntax);
            return;
        }

        var operand = isFiltered ? BoundedText.Name(arguments[4]) : "";
        var category = filter == "ACLCAT" ? AccessCommands.CategoryNames.GetValueOrDefault(operand) : Categories.All;
        var names = new List<string>();
        foreach (var entry in CommandCatalog.All)
        {
            if ((entry.Categories & category) != 0 && (filter != "MODULE" || Modules.Has(operand, entry))
                && (filter != "PATTERN" || Glob.IsMatch(arguments[4], Encoding.ASCII.GetBytes(entry.Name))))
            {
                names.Add(entry.Name);
            }
        }

        replies.Lines([.. names]);
    }

    private static void Info(CommandContext context, RequestArguments arguments)
    {
        var replies = context.Replies;
        if (arguments.Count <= 2)
        {
            replies.Array(CommandTable.All.Length);
            foreach (var command in CommandTable.All)
                Info(replies, command);
            return;
        }

        replies.Array(arguments.Count - 2);
        for (var i = 2; i < arguments.Count && context.TryHoldLocalReply(); i++)
        {
            if (CommandCatalog.Find(arguments[i]) is { } command)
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

        var keys = KeySpecifications.PositionsOf(command);
        replies.Integer(keys.First);
        replies.Integer(keys.Last);
        replies.Integer(keys.Step);
        var categories = AccessCommands.CategoryNames.Where(category => (command.Categories & category.Value) != 0).ToList();
        replies.Set(categories.Count);
        foreach (var (name, _) in categories)
            replies.SimpleString(Encoding.ASCII.GetBytes($"@{name}"));
        var tips = CommandTips.Of(command);
        replies.Set(tips.Length);
        Array.ForEach(tips, tip => replies.Bulk(tip));
        KeySpecifications.Write(replies, command);
        var subcommands = CommandCatalog.SubcommandsOf(command);
        replies.Array(subcommands.Length);
        foreach (var subcommand in subcommands)
            Info(replies, subcommand);
    }

    private static void Docs(ReplyWriter replies, RequestArguments arguments)
    {
        // Duplicate names are removed, or a short request could produce a kilobyte of reply per repetition.
        var named = new HashSet<CommandSpec>();
        for (var i = 2; i < arguments.Count; i++)
        {
            if (CommandCatalog.Find(arguments[i]) is { } command)
                named.Add(command);
        }

        CommandDocs.Write(replies, arguments.Count == 2 ? CommandTable.All : [.. CommandCatalog.All.Where(named.Contains)]);
    }
}
