using System.Globalization;
using System.Text;
using AkkaKv.Core.Modules;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>A connection or pub/sub command that scripts may call. For clients, the gateway implements these.</summary>
internal sealed class ConnectionCommand : CommandSpec
{
    /// <summary>
    /// A message is copied several times. This cost keeps a script from publishing more than a server can deliver before the next script
    /// runs.
    /// </summary>
    private const int WorkPerMessageByte = 4;

    /// <summary>Commands whose results depend on the server or the connection.</summary>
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
        .. NotForScripts.Split(' ').Select(static name => NotAllowed("server", name, FeatureLevel.Initial)),
        NotAllowed("server", "member", FeatureLevel.V4),
        .. "bgerase psync replconf sync".Split(' ').Select(static name => NotAllowed("server", name, FeatureLevel.V8)),
        .. ModuleTable.All.SelectMany(static module => module.CreateConnectionCommands()),
    ];

    private readonly Handler _run;

    private ConnectionCommand(string group, string line, CommandFlags flags, Handler run)
        : base(group, line, "", flags, KeySpec.None) => _run = run;

    private delegate void Handler(RequestArguments arguments, ScriptContext context, ReplyWriter reply);

    /// <summary>Below this feature level, scripts do not know the command.</summary>
    private int Level { get; init; } = FeatureLevel.Initial;

    /// <summary>Creates a command that scripts know from a feature level on, but may not call.</summary>
    public static ConnectionCommand NotAllowed(string group, string name, int level) =>
        new(group, name, CommandFlags.NoScript, ThrowNotAllowed) { Level = level };

    /// <summary>Returns the command that a request names, or null.</summary>
    public static ConnectionCommand? Find(RequestArguments arguments, Features features)
    {
        foreach (var command in All)
            if (Ascii.EqualsIgnoreCase(arguments[0], command.Name) && command.Level <= features.Level) return command;
        return null;
    }

    /// <summary>Returns the error for an invalid request with a valid arity; otherwise null.</summary>
    public string? Validate(RequestArguments arguments) =>
        Name == "select" ? DatabaseIndex.Check(arguments, 1)
        : Is(CommandFlags.PubSub) && arguments[1].Length > Limits.KeyBytesMax ? Errors.TooLong("channel", Limits.KeyBytesMax)
        : null;

    /// <summary>Executes a valid request.</summary>
    /// <returns>Its cost, in the units of <see cref="CommandBudget.Work"/>.</returns>
    public long Run(RequestArguments arguments, ScriptContext context, ReplyWriter reply)
    {
        _run(arguments, context, reply);
        return Is(CommandFlags.PubSub) ? CostOfMessage(arguments[1], arguments[2]) : 0;
    }

    /// <summary>Returns the cost of publishing a message, in the units of <see cref="CommandBudget.Work"/>.</summary>
    public static long CostOfMessage(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content) =>
        Limits.ElementWriteBytes + (WorkPerMessageByte * ((long)channel.Length + content.Length));

    private static void ThrowNotAllowed(RequestArguments arguments, ScriptContext context, ReplyWriter reply) =>
        throw new InvariantException("A script called a command that is not allowed in scripts.");

    private static void Time(RequestArguments arguments, ScriptContext context, ReplyWriter reply)
    {
        var time = context.Time ??= context.Apply?.NextScriptTime(context.IsAcquisition) ?? context.Now * 1000;
        reply.Array(2);
        reply.Bulk((time / 1_000_000).ToString(CultureInfo.InvariantCulture));
        reply.Bulk((time % 1_000_000).ToString(CultureInfo.InvariantCulture));
    }

    private static void Ping(RequestArguments arguments, ScriptContext context, ReplyWriter reply)
    {
        if (arguments.Count == 1) reply.SimpleString("PONG"u8);
        else if (arguments.Count == 2) reply.Bulk(arguments[1]);
        else reply.Error(Errors.WrongNumberOfArguments("ping"));
    }

    private static void Select(RequestArguments arguments, ScriptContext context, ReplyWriter reply)
    {
        context.Database = RespNumber.TryParse(arguments[1], out var database) ? (int)database : 0;
        reply.Ok();
    }

    /// <summary>Subscribers differ between servers, so the reply is the count that the client's server logged with the script.</summary>
    private static void Publish(RequestArguments arguments, ScriptContext context, ReplyWriter reply)
    {
        var isSharded = arguments.Is(0, "SPUBLISH"u8);
        context.Apply!.Databases.Notifier.Publish(isSharded, arguments[1], arguments[2], isInDeployment: context.Apply.Shard is not null);
        reply.Integer(context.Subscribers?.Of(arguments[1], isSharded) ?? 0);
    }
}
