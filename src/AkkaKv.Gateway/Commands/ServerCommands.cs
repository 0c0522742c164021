using System.Globalization;
using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands.Introspection;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands;

/// <summary>The server commands, and the Sentinel command that client libraries probe for.</summary>
internal static class ServerCommands
{
    private const CommandFlags BaseFlags = CommandFlags.Loading | CommandFlags.Stale;
    private const CommandFlags AdminFlags = CommandFlags.Admin | CommandFlags.NoScript;

    public static readonly LocalCommand[] Commands =
    [
        new("server", "COMMAND [COUNT|DOCS|INFO|LIST|GETKEYS|GETKEYSANDFLAGS|HELP [argument ...]]", "Describes the commands.",
            BaseFlags, CommandCommand.Run) { Categories = Categories.Connection },
        new("server", "INFO [section ...]", "Returns server statistics.", BaseFlags | CommandFlags.Dangerous, InfoCommand.Run,
            InfoCommand.IsExpensive),
        new("server", "DEBUG subcommand [argument ...]", "Supports only DEBUG SLEEP, which blocks just this client.",
            BaseFlags | CommandFlags.Admin | CommandFlags.NoScript | CommandFlags.NoMulti, Debug,
            isDone: static (_, arguments, _) => !arguments.Is(1, "SLEEP"u8) || GetSleepMilliseconds(arguments) is null or 0)
        {
            GetTimeout = GetSleepMilliseconds,
        },
        new("server", "LOLWUT [VERSION version]", "Displays a drawing and the version.", CommandFlags.ReadOnly | CommandFlags.Fast, Draw),
        new("server", "ROLE", "Returns the role that Sentinel or CLUSTER NODES announces. Every server accepts writes.",
            BaseFlags | CommandFlags.NoScript | CommandFlags.Fast, Role) { Categories = Categories.Admin | Categories.Dangerous },
        new("server", "TIME", "Returns the cluster's time: Unix seconds and microseconds.", BaseFlags | CommandFlags.Fast, Time),
        new("server", "LASTSAVE", "Returns the current time: acknowledged writes are already on disk.", BaseFlags | CommandFlags.Fast,
            LastSave) { Categories = Categories.Admin | Categories.Dangerous },
        new("server", "SAVE", "Does nothing: acknowledged writes are already on disk.", AdminFlags | CommandFlags.NoMulti,
            static (context, _) => Save(context, "OK"u8)),
        new("server", "BGSAVE [SCHEDULE]", "Does nothing: acknowledged writes are already on disk.", AdminFlags,
            static (context, _) => Save(context, "Background saving started"u8)),
        new("server", "BGREWRITEAOF", "Has this server write a snapshot now, which shortens its log.", AdminFlags, Compact),
        new("server", "BGERASE", "Has this server remove deleted values from all its files.", AdminFlags, Erase),
        new("server", "MODULE|LIST", "Returns the modules of Redis whose commands are built in.", AdminFlags,
            static (context, _) => Modules.WriteList(context.Replies)),
        new("sentinel", "SENTINEL subcommand [argument ...]", "", CommandFlags.Unlisted,
            static (context, arguments) => context.Replies.Error(UnknownNoSentinel(arguments))),
    ];

    private static void Debug(CommandContext context, RequestArguments arguments) => context.ReplyOkOrError(
        !arguments.Is(1, "SLEEP"u8) || arguments.Count != 3 ? Errors.SubcommandSyntax(arguments, "DEBUG")
        : GetSleepMilliseconds(arguments) is null ? Errors.NotAFloat
        : null);

    /// <summary>Returns the duration of DEBUG SLEEP in milliseconds; null if it is invalid.</summary>
    private static long? GetSleepMilliseconds(RequestArguments arguments) =>
        double.TryParse(arguments[arguments.Count - 1], CultureInfo.InvariantCulture, out var seconds) && seconds is >= 0 and < 1e9
            ? (long)(seconds * 1000)
            : null;

    private static void Draw(CommandContext context, RequestArguments arguments) => context.Replies.Verbatim(
        "  o---o---o\n   \\ / \\ /\n    o---o    three agree, one answers\n     \\ /\n      o\n\n"
        + $"Redis ver. {InfoCommand.RedisVersion}, AkkaKv {context.Settings.ProductVersion}\n");

    private static void Role(CommandContext context, RequestArguments arguments)
    {
        if (ReportedRole.ForRole(context) is { } primary)
        {
            context.Replies.Array(5);
            context.Replies.Bulk("slave"u8);
            context.Replies.Bulk(ServerListing.HostFor(primary.ClientHost, context.Client.LocalHost));
            context.Replies.Integer(primary.ClientPort);
            context.Replies.Bulk("connected"u8);
            context.Replies.Integer(context.View.Status.Commit.Value);
            return;
        }

        context.Replies.Array(3);
        context.Replies.Bulk("master"u8);
        context.Replies.Integer(context.View.Status.Commit.Value);
        context.Replies.Array(0);
    }

    private static void Time(CommandContext context, RequestArguments arguments)
    {
        var now = context.View.UnixMicroseconds;
        context.Replies.Array(2);
        context.Replies.Bulk((now / 1_000_000).ToString(CultureInfo.InvariantCulture));
        context.Replies.Bulk((now % 1_000_000).ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Resets <c>rdb_changes_since_last_save</c>, for which backup scripts wait.</summary>
    private static void Save(CommandContext context, ReadOnlySpan<byte> reply)
    {
        // A write gets its reply just before the applied index shows it.
        context.Gateway.Backups.SavedIndex = context.View.State.LastLogIndex.Value;
        context.Replies.SimpleString(reply);
    }

    private static void Compact(CommandContext context, RequestArguments arguments)
    {
        context.Gateway.Compactions.Add();
        context.Gateway.KeyValue.Tell(new CompactLog(context.Gateway.Compactions), ActorRefs.NoSender);
        context.Replies.SimpleString("Background append only file rewriting started"u8);
    }

    private static void Erase(CommandContext context, RequestArguments arguments)
    {
        // Values that have left memory are in files that only a checkpoint can clean.
        if (!context.View.State.Features.HasCheckpoints)
        {
            context.Replies.Error("ERR BGERASE needs feature level 7: finish the upgrade of all servers first");
            return;
        }

        context.Gateway.Erasures.Add();
        context.Gateway.KeyValue.Tell(new EraseDeleted(context.Gateway.Erasures), ActorRefs.NoSender);
        context.Replies.SimpleString("Background erasure started"u8);
    }

    private static void LastSave(CommandContext context, RequestArguments arguments) =>
        context.Replies.Integer(context.View.UnixMicroseconds / 1_000_000);

    private static string UnknownNoSentinel(RequestArguments arguments) =>
        $"ERR unknown command 'SENTINEL', with args beginning with: '{BoundedText.Name(arguments[1])}' ";
}
