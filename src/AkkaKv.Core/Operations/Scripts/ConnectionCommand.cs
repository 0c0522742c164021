using System.Globalization;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>A command that scripts may say and that is about no data: for clients it is the gateway's.</summary>
internal sealed class ConnectionCommand : Declaration
{
    /// <summary>
    /// It is copied several times on its way. One script may publish no more than a server can tell its clients before the next one runs.
    /// </summary>
    private const int WorkOfMessageByte = 4;

    /// <summary>What they are about is not the same for all servers.</summary>
    private const string NotForScripts = "acl asking auth backup bgrewriteaof bgsave client cluster command config debug discard exec "
        + "function hello info lastsave latency lolwut memory module monitor multi psubscribe pubsub punsubscribe quit readonly readwrite "
        + "reset role save script sentinel slowlog ssubscribe subscribe sunsubscribe unsubscribe unwatch wait waitaof watch";

    private static readonly ConnectionCommand[] All =
    [
        new("server", "TIME", CommandFlags.Fast, Time),
        new("connection", "PING [message]", CommandFlags.Fast, Ping),
        new("connection", "ECHO message", CommandFlags.Fast, static (arguments, _, reply) => reply.Bulk(arguments[1])),
        new("connection", "SELECT index", CommandFlags.Fast, Select),
        new("pubsub", "PUBLISH channel message", CommandFlags.PubSub | CommandFlags.Fast, Publish) { Channels = ChannelUse.First },
        new("pubsub", "SPUBLISH shardchannel message", CommandFlags.PubSub | CommandFlags.Fast, Publish) { Channels = ChannelUse.First },
        .. NotForScripts.Split(' ').Select(static name => new ConnectionCommand("server", name, CommandFlags.NoScript, NotRun)),
    ];

    private readonly Handler _run;

    private ConnectionCommand(string group, string line, CommandFlags flags, Handler run)
        : base(group, line, "", flags, KeyPlaces.None) => _run = run;

    private delegate void Handler(RequestArguments arguments, ScriptLoan loan, ReplyWriter reply);

    /// <summary>Null when there is no such command.</summary>
    public static ConnectionCommand? Find(RequestArguments arguments)
    {
        foreach (var command in All)
            if (Ascii.EqualsIgnoreCase(arguments[0], command.Name)) return command;
        return null;
    }

    /// <summary>Why a request with as many arguments as there must be cannot be tried; null when it can.</summary>
    public string? Objection(RequestArguments arguments) =>
        Name == "select" ? DatabaseIndex.Check(arguments, 1)
        : Is(CommandFlags.PubSub) && arguments[1].Length > Limits.KeyBytesMax ? Errors.TooLong("channel", Limits.KeyBytesMax)
        : null;

    /// <summary>Carries out a request to which there is no objection.</summary>
    /// <returns>What it took, in bytes of a new value.</returns>
    public long Run(RequestArguments arguments, ScriptLoan loan, ReplyWriter reply)
    {
        _run(arguments, loan, reply);
        if (!Is(CommandFlags.PubSub)) return 0;
        return Limits.ElementWriteBytes + (WorkOfMessageByte * ((long)arguments[1].Length + arguments[2].Length));
    }

    private static void NotRun(RequestArguments arguments, ScriptLoan loan, ReplyWriter reply) =>
        throw new InvariantException("A script says what it may not.");

    private static void Time(RequestArguments arguments, ScriptLoan loan, ReplyWriter reply)
    {
        reply.Array(2);
        reply.Bulk((loan.Now / 1000).ToString(CultureInfo.InvariantCulture));
        reply.Bulk((loan.Now % 1000 * 1000).ToString(CultureInfo.InvariantCulture));
    }

    private static void Ping(RequestArguments arguments, ScriptLoan loan, ReplyWriter reply)
    {
        if (arguments.Count == 1) reply.SimpleString("PONG"u8);
        else if (arguments.Count == 2) reply.Bulk(arguments[1]);
        else reply.Error(Errors.WrongNumberOfArguments("ping"));
    }

    private static void Select(RequestArguments arguments, ScriptLoan loan, ReplyWriter reply)
    {
        loan.Database = RespNumber.TryParse(arguments[1], out var database) ? (int)database : 0;
        reply.Ok();
    }

    /// <summary>Subscribers differ between servers, so the reply is the count that the client's server logged with the script.</summary>
    private static void Publish(RequestArguments arguments, ScriptLoan loan, ReplyWriter reply)
    {
        var isSharded = arguments.Is(0, "SPUBLISH"u8);
        loan.Databases!.Notes.Publish(isSharded, arguments[1], arguments[2]);
        reply.Integer(loan.Subscribers?.Of(arguments[1], isSharded) ?? 0);
    }
}
