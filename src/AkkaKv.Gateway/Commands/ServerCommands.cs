using System.Globalization;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands;

/// <summary>The server commands, and the cluster and Sentinel commands that client libraries probe for.</summary>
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
            isDone: static (_, arguments, _) => !ArgumentText.Is(arguments[1], "SLEEP"u8) || GetSleepMilliseconds(arguments) is null or 0)
        {
            GetTimeout = GetSleepMilliseconds,
        },
        new("server", "LOLWUT [VERSION version]", "Displays a drawing and the version.", CommandFlags.ReadOnly | CommandFlags.Fast, Draw),
        new("server", "ROLE", "Returns the role master: every server accepts writes.",
            BaseFlags | CommandFlags.NoScript | CommandFlags.Fast, Role) { Categories = Categories.Admin | Categories.Dangerous },
        new("server", "TIME", "Returns this server's clock: Unix seconds and microseconds.", BaseFlags | CommandFlags.Fast, Time),
        new("server", "LASTSAVE", "Returns the current time: acknowledged writes are already on disk.", BaseFlags | CommandFlags.Fast,
            LastSave) { Categories = Categories.Admin | Categories.Dangerous },
        new("server", "SAVE", "Does nothing: acknowledged writes are already on disk.", AdminFlags | CommandFlags.NoMulti,
            static (session, _) => session.Replies.Ok()),
        new("server", "BGSAVE [SCHEDULE]", "Does nothing: acknowledged writes are already on disk.", AdminFlags,
            static (session, _) => session.Replies.SimpleString("Background saving started"u8)),
        new("server", "BGREWRITEAOF", "Does nothing: the log is compacted automatically.", AdminFlags,
            static (session, _) => session.Replies.SimpleString("Background append only file rewriting started"u8)),
        new("server", "MODULE|LIST", "Returns an empty list: there are no modules.", AdminFlags, static (session, _) =>
            session.Replies.Array(0)),
        new("cluster", "CLUSTER INFO|HELP [argument ...]", "Reports that cluster mode is off: every server serves all keys.",
            CommandFlags.None, Cluster),
        new("cluster", "ASKING", "", CommandFlags.Unlisted,
            static (session, _) => session.Replies.Error("ERR This instance has cluster support disabled")),
        new("sentinel", "SENTINEL subcommand [argument ...]", "", CommandFlags.Unlisted,
            static (session, arguments) => session.Replies.Error(UnknownNoSentinel(arguments))),
    ];

    private static void Debug(CommandContext session, RequestArguments arguments) => session.ReplyOkOrError(
        !ArgumentText.Is(arguments[1], "SLEEP"u8) || arguments.Count != 3 ? Errors.SubcommandSyntax(arguments, "DEBUG")
        : GetSleepMilliseconds(arguments) is null ? Errors.NotAFloat
        : null);

    /// <summary>Returns the duration of DEBUG SLEEP in milliseconds; null if it is invalid.</summary>
    private static long? GetSleepMilliseconds(RequestArguments arguments) =>
        double.TryParse(arguments[arguments.Count - 1], CultureInfo.InvariantCulture, out var seconds) && seconds is >= 0 and < 1e9
            ? (long)(seconds * 1000)
            : null;

    private static void Draw(CommandContext session, RequestArguments arguments) => session.Replies.Verbatim(
        "  o---o---o\n   \\ / \\ /\n    o---o    three agree, one answers\n     \\ /\n      o\n\n"
        + $"Redis ver. {InfoCommand.RedisVersion}, AkkaKv {session.Gateway.Settings.ProductVersion}\n");

    private static void Role(CommandContext session, RequestArguments arguments)
    {
        session.Replies.Array(3);
        session.Replies.Bulk("master"u8);
        session.Replies.Integer(session.Gateway.View.Status.Commit.Value);
        session.Replies.Array(0);
    }

    private static void Time(CommandContext session, RequestArguments arguments)
    {
        var now = session.Gateway.View.UnixMicroseconds;
        session.Replies.Array(2);
        session.Replies.Bulk((now / 1_000_000).ToString(CultureInfo.InvariantCulture));
        session.Replies.Bulk((now % 1_000_000).ToString(CultureInfo.InvariantCulture));
    }

    private static void LastSave(CommandContext session, RequestArguments arguments) =>
        session.Replies.Integer(session.Gateway.View.UnixMicroseconds / 1_000_000);

    private static void Cluster(CommandContext session, RequestArguments arguments)
    {
        if (ArgumentText.Is(arguments[1], "INFO"u8))
            session.Replies.Verbatim("cluster_enabled:0\r\ncluster_state:ok\r\ncluster_slots_assigned:0\r\ncluster_known_nodes:1\r\n");
        else
            session.Replies.Error("ERR This instance has cluster support disabled");
    }

    private static string UnknownNoSentinel(RequestArguments arguments) =>
        $"ERR unknown command 'SENTINEL', with args beginning with: '{ArgumentText.Decode(arguments[1])}' ";
}
