using System.Security.Cryptography;
using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Access;

/// <summary>The ACL subcommands. Changes go through the log and apply to all servers.</summary>
internal static class AccessCommands
{
    private const CommandFlags BaseFlags = CommandFlags.Loading | CommandFlags.Stale;
    private const CommandFlags AdminFlags = BaseFlags | CommandFlags.Admin | CommandFlags.NoScript;
    private const int GeneratedBitsMax = 4096;

    private const string NoFile = "ERR This server is not configured to use an ACL file; set users-file";

    private static readonly string InvalidBits =
        $"ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to {GeneratedBitsMax}";

    /// <summary>The ACL categories by name, in Redis's order.</summary>
    public static readonly OrderedDictionary<string, Categories> CategoryNames = new(
        Enum.GetValues<Categories>().Where(static category => category is not (Categories.None or Categories.All)).OrderBy(
            static category => (int)category)
            .Select(static category => KeyValuePair.Create(category.ToString().ToLowerInvariant(), category)),
        StringComparer.OrdinalIgnoreCase);

    public static readonly LocalCommand[] Commands =
    [
        new("server", "ACL|SETUSER username [rule ...]", "Creates or modifies a user.", AdminFlags,
            static (context, arguments) => context.Replies.Error(UnknownCommand(arguments) ?? Errors.Syntax))
        { Compose = SetUser },
        new("server", "ACL|DELUSER username [username ...]", "Deletes users and disconnects their clients.", AdminFlags,
            static (_, _) => { })
        { Compose = static (context, arguments) => new("acl|deluser", [ConfiguredUsers(context), .. From(arguments, 2)]) },
        new("server", "ACL|LOAD", "Replaces all users with those in this server's ACL file.", AdminFlags,
            ReportLoadError) { Compose = Load },
        new("server", "ACL|SAVE", "Writes all users to this server's ACL file.", AdminFlags,
            static (context, _) => context.ReplyOkOrError(WriteFile(context)), isSlow: static (_, _) => true),
        new("server", "ACL|GETUSER username", "Returns the rules of a user.", AdminFlags, GetUser),
        new("server", "ACL|LIST", "Returns the rules of all users.", AdminFlags,
            static (context, _) => WriteLines(context, context.Gateway.UsersMonitor.Users.Users.Select(static user => user.ToString()))),
        new("server", "ACL|USERS", "Returns the names of all users.", AdminFlags,
            static (context, _) => WriteLines(context, context.Gateway.UsersMonitor.Users.Users.Select(static user => user.Name))),
        new("server", "ACL|LOG [count|RESET]", "Returns this server's recent access denials.", AdminFlags, WithOneOption(Log)),
        new("server", "ACL|DRYRUN username command [arg ...]", "Checks whether a user may run a command.", AdminFlags, DryRun),
        new("server", "ACL|WHOAMI", "Returns the user name of this connection.", BaseFlags | CommandFlags.NoScript,
            static (context, _) => context.Replies.Bulk(Encoding.Latin1.GetBytes(context.Client.User!.Name))),
        new("server", "ACL|CAT [category]", "Lists the ACL categories, or the commands in one.", BaseFlags | CommandFlags.NoScript,
            WithOneOption(ListCategories)),
        new("server", "ACL|GENPASS [bits]", "Generates a random password.", BaseFlags | CommandFlags.NoScript,
            WithOneOption(GeneratePassword)),
    ];

    /// <summary>Translates CONFIG SET requirepass into ACL SETUSER for the default user.</summary>
    public static ComposedRequest SetPassword(CommandContext context, ReadOnlySpan<byte> password) => new(
        "acl|setuser", ConfiguredUsers(context), User.DefaultName, "resetpass",
        password.IsEmpty ? "nopass" : "#" + User.HashOf(password));

    /// <summary>Refuses a request with more than one argument after the subcommand.</summary>
    private static LocalHandler WithOneOption(LocalHandler handler) => (context, arguments) =>
    {
        if (arguments.Count > 3)
            context.Replies.Error(Errors.SubcommandSyntax(arguments, "ACL"));
        else
            handler(context, arguments);
    };

    private static string ConfiguredUsers(CommandContext context) => ArgumentOf(context, context.Settings.Users);

    private static string ArgumentOf(CommandContext context, UserList users) =>
        BoundedText.Latin1(UserArgument.Encode(users, context.View.State.Features), BoundedText.BytesMax);

    private static string[] From(RequestArguments arguments, int index)
    {
        var texts = new string[arguments.Count - index];
        for (var i = 0; i < texts.Length; i++)
            texts[i] = BoundedText.Latin1(arguments[index + i], LocalCommand.ComposedBytesMax);
        return texts;
    }

    private static ComposedRequest? SetUser(CommandContext context, RequestArguments arguments) => UnknownCommand(arguments) is not null
        ? null
        : new("acl|setuser", [ConfiguredUsers(context), .. From(arguments, 2).Select(User.WithoutPassword)]);

    /// <summary>Returns an error if a rule names an unknown command. A misspelled rule could leave a command allowed by accident.</summary>
    private static string? UnknownCommand(RequestArguments arguments)
    {
        foreach (var rule in From(arguments, 3))
        {
            foreach (var token in rule.Trim('(', ')').Split(' '))
            {
                if (token is not (['+' or '-', not '@', ..] or ['+' or '-']))
                    continue;
                if (token.Count('|') > 1 && CommandRule.Parse(token[..token.LastIndexOf('|')]) is { } parent
                    && CommandTable.AllWithSubcommands.Any(command => command.Name == parent.Name))
                {
                    return $"ERR Error in ACL SETUSER modifier '{token}': Allowing first-arg of a subcommand is not supported";
                }

                if (CommandRule.Parse(token) is not { } known || !CommandTable.IsKnown(known))
                    return $"ERR Error in ACL SETUSER modifier '{token}': Unknown command or category name in ACL";
            }
        }

        return null;
    }

    private static ComposedRequest? Load(CommandContext context, RequestArguments arguments) =>
        ReadFile(context, out var users) is null ? new("acl|load", ArgumentOf(context, users)) : null;

    private static void ReportLoadError(CommandContext context, RequestArguments arguments) =>
        context.Replies.Error(ReadFile(context, out _) ?? Errors.Syntax);

    private static string? ReadFile(CommandContext context, out UserList users)
    {
        users = UserList.Open;
        if (context.Settings.UsersFile is not { } file)
            return NoFile;
        try
        {
            var text = new FileInfo(file).Length > UserList.TextBytesMax ? "?" : AclFile.Read(file).Text;
            return UserList.Read(text, out users) is { } problem ? $"ERR {file}: {problem}" : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"ERR {failure.Message}";
        }
    }

    private static string? WriteFile(CommandContext context)
    {
        if (context.Settings.UsersFile is not { } file)
            return NoFile;
        if (AclFile.Format(context.Gateway.UsersMonitor.Users, out var text) is { } problem)
            return $"ERR {file} was not changed: {problem}";
        try
        {
            var next = file + ".new";
            File.WriteAllText(next, text, Encoding.Latin1);
            File.Move(next, file, overwrite: true);
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"ERR {failure.Message}";
        }
    }

    private static void GetUser(CommandContext context, RequestArguments arguments)
    {
        var replies = context.Replies;
        if (context.Gateway.UsersMonitor.Users.Find(BoundedText.Latin1(arguments[2], UserList.TextBytesMax)) is not { } user)
        {
            replies.Null();
            return;
        }

        replies.Map(6);
        replies.Bulk("flags"u8);
        replies.Set(user.NeedsNoPassword ? 2 : 1);
        replies.Bulk(user.IsEnabled ? "on"u8 : "off"u8);
        if (user.NeedsNoPassword)
            replies.Bulk("nopass"u8);
        replies.Bulk("passwords"u8);
        WriteLines(context, user.Passwords);
        Describe(replies, user.Selectors[0]);
        replies.Bulk("selectors"u8);
        replies.Array(user.Selectors.Length - 1);
        foreach (var selector in user.Selectors.AsSpan()[1..])
        {
            replies.Map(3);
            Describe(replies, selector);
        }
    }

    private static void Describe(ReplyWriter replies, Selector selector)
    {
        replies.Bulk("commands"u8);
        replies.Bulk(Encoding.Latin1.GetBytes(selector.CommandsText));
        replies.Bulk("keys"u8);
        replies.Bulk(Encoding.Latin1.GetBytes(selector.KeysText));
        replies.Bulk("channels"u8);
        replies.Bulk(Encoding.Latin1.GetBytes(selector.ChannelsText));
    }

    private static void WriteLines(CommandContext context, IEnumerable<string> lines)
    {
        var all = lines.ToArray();
        context.Replies.Array(all.Length);
        foreach (var line in all)
            context.Replies.Bulk(Encoding.Latin1.GetBytes(line));
    }

    private static void Log(CommandContext context, RequestArguments arguments)
    {
        var count = 10L;
        if (arguments.Count == 3 && arguments.Is(2, "RESET"u8))
        {
            context.Gateway.Denials.Clear();
            context.Replies.Ok();
            return;
        }

        if (arguments.Count == 3 && (!RespNumber.TryParse(arguments[2], out count) || count < 0))
        {
            context.Replies.Error(Errors.NotAnInteger);
            return;
        }

        var entries = context.Gateway.Denials.Take(count);
        context.Replies.Array(entries.Length);
        foreach (var entry in entries)
            Describe(context.Replies, entry, context.View.UnixMicroseconds / 1000);
    }

    private static void Describe(ReplyWriter replies, DenialLog.DenialEntry entry, long now)
    {
        replies.Map(10);
        replies.Field("count", entry.Count);
        replies.Field("reason", entry.Reason);
        replies.Field("context", entry.Context);
        replies.Field("object", entry.Name);
        replies.Field("username", entry.User);
        replies.Bulk("age-seconds"u8);
        replies.Double((now - entry.Updated) / 1000.0);
        replies.Field("client-info", entry.Client);
        replies.Field("entry-id", entry.Id);
        replies.Field("timestamp-created", entry.Created);
        replies.Field("timestamp-last-updated", entry.Updated);
    }

    private static void DryRun(CommandContext context, RequestArguments arguments)
    {
        var request = arguments.From(3);
        if (context.Gateway.UsersMonitor.Users.Find(BoundedText.Latin1(arguments[2], UserList.TextBytesMax)) is not { } user)
            context.Replies.Error($"ERR User '{BoundedText.Quote(arguments[2])}' not found");
        else if (CommandTable.Find(request) is not { } command)
            context.Replies.Error($"ERR Command '{BoundedText.Quote(request[0])}' not found");
        else if (!command.Accepts(request.Count))
            context.Replies.Error(Errors.WrongNumberOfArguments(command.Name));
        else if (user.Authorize(command, request) is { } denial)
            context.Replies.Bulk(denial.ToText(user.Name));
        else
            context.Replies.Ok();
    }

    private static void ListCategories(CommandContext context, RequestArguments arguments)
    {
        var commands = CommandTable.AllWithSubcommands;
        if (arguments.Count == 2)
            WriteLines(context, CategoryNames.Keys);
        else if (CategoryNames.TryGetValue(BoundedText.Name(arguments[2]), out var category))
            WriteLines(context, commands.Where(command => (command.Categories & category) != 0).Select(static command => command.Name));
        else
            context.Replies.Error($"ERR Unknown category '{BoundedText.Quote(arguments[2])}'");
    }

    private static void GeneratePassword(CommandContext context, RequestArguments arguments)
    {
        var bits = 256L;
        if (arguments.Count == 3 && (!RespNumber.TryParse(arguments[2], out bits) || bits is <= 0 or > GeneratedBitsMax))
            context.Replies.Error(InvalidBits);
        else
            context.Replies.Bulk(RandomNumberGenerator.GetHexString((int)((bits + 3) / 4), lowercase: true));
    }
}
