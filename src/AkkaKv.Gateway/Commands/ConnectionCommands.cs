using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Commands.Introspection;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands;

/// <summary>The connection commands: PING, HELLO, AUTH, SELECT and others.</summary>
internal static class ConnectionCommands
{
    private const CommandFlags BaseFlags = CommandFlags.Loading | CommandFlags.Stale | CommandFlags.Fast;
    private const CommandFlags HandshakeFlags = BaseFlags | CommandFlags.NoScript | CommandFlags.NoAuth;
    private const CommandFlags TeardownFlags = HandshakeFlags | CommandFlags.WhileSubscribed | CommandFlags.Immediate;

    /// <summary>Replaces the error of a failed login, after which clients would not retry.</summary>
    private const string UsersUnknown =
        "LOADING the login failed, but this server is not up to date with its cluster, and may not know the user or password yet";

    private static readonly User DummyUser = new("");

    public static readonly LocalCommand[] Commands =
    [
        new("connection", "PING [message]", "Returns PONG, or the message.", CommandFlags.Fast | CommandFlags.WhileSubscribed, Ping),
        new("connection", "ECHO message", "Returns the message.", BaseFlags, Echo),
        new("connection", "HELLO [protover [AUTH username password] [SETNAME clientname]]", "Performs the handshake: RESP2 or RESP3.",
            HandshakeFlags, Hello),
        new("connection", "AUTH [username] password", "Authenticates the connection.", HandshakeFlags,
            static (context, arguments) => context.ReplyOkOrError(Auth(context, arguments))),
        new("connection", "SELECT index", "Selects one of the 16 databases.", BaseFlags, Select),
        new("connection", "QUIT [argument ...]", "Closes the connection.", TeardownFlags, Quit),
        new("connection", "RESET", "Resets the state of the connection.", TeardownFlags, Reset, PubSubCommands.HasManySubscriptions),
    ];

    private static void Ping(CommandContext context, RequestArguments arguments)
    {
        var message = arguments.Count == 2 ? arguments[1] : default;
        if (arguments.Count > 2)
        {
            context.Replies.Error(Errors.WrongNumberOfArguments("ping"));
        }
        else if (!context.Gateway.UsersMonitor.HasCaughtUp && AsksForReadiness(context.Client))
        {
            // Only after a start. Clients also send PING as a keep-alive, and an error during an election would end their connections.
            context.Replies.Error(StatusErrors.For(ReplyStatus.Loading, context.View));
        }
        else if (context.Client.IsSubscriber)
        {
            context.Replies.Array(2);
            context.Replies.Bulk("pong"u8);
            context.Replies.Bulk(message);
        }
        else if (arguments.Count == 2)
        {
            context.Replies.Bulk(message);
        }
        else
        {
            context.Replies.SimpleString("PONG"u8);
        }
    }

    /// <summary>
    /// Returns false if a PING only tests the connection. Sentinel and subscriptions work before the data is loaded, and the embedding
    /// application has already waited for its server.
    /// </summary>
    private static bool AsksForReadiness(ClientState client) =>
        client is { IsSentinel: false, IsSubscriberOrMonitor: false, IsInProcess: false };

    /// <summary>
    /// StackExchange.Redis ends its handshake with ECHO. Without the error, it would return at once to a server that has just disconnected
    /// it for being cut off.
    /// </summary>
    private static void Echo(CommandContext context, RequestArguments arguments)
    {
        context.Gateway.Sentinel.Multiplexers.OnEcho(context.Client, arguments[1]);
        if (context.Gateway.Sentinel is { IsCutOff: true } && !context.Client.IsSentinel)
            context.Replies.Error("MASTERDOWN this server is not ready, or not in contact with a majority; connect to another server");
        else
            context.Replies.Bulk(arguments[1]);
    }

    private static void Hello(CommandContext context, RequestArguments arguments)
    {
        var replies = context.Replies;
        var version = context.Client.IsResp3 ? 3L : 2L;
        if (Negotiate(context, arguments, ref version) is { } error)
        {
            replies.Error(error);
            return;
        }

        context.Client.IsResp3 = replies.IsResp3 = version == 3;
        var isSentinel = context.Client.IsSentinel;
        replies.Map(isSentinel ? 6 : 7);
        replies.Field("server", "redis");
        replies.Field("version", InfoCommand.RedisVersion);
        replies.Field("proto", version);
        replies.Field("id", context.Client.Id);
        replies.Field("mode", isSentinel ? "sentinel" : context.Gateway.Topology.IsClusterMode ? "cluster" : "standalone");
        if (!isSentinel)
            replies.Field("role", ReportedRole.InClusterMode(context.Gateway.Topology) is null ? "master" : "replica");
        replies.Bulk("modules"u8);
        if (isSentinel)
            replies.Array(0);
        else
            Modules.WriteList(replies);
    }

    /// <summary>Reads the version and applies the options of HELLO. Returns an error, or null.</summary>
    private static string? Negotiate(CommandContext context, RequestArguments arguments, ref long version)
    {
        if (arguments.Count > 1 && !RespNumber.TryParse(arguments[1], out version))
            return "ERR Protocol version is not an integer or out of range";
        if (version is not (2 or 3))
            return "NOPROTO unsupported protocol version";

        var name = -1; // If an option is repeated, the last one wins.
        var user = -1;
        for (var i = 2; i < arguments.Count; i++)
        {
            if (arguments.Is(i, "AUTH"u8) && i + 2 < arguments.Count)
            {
                user = i + 1;
                i += 2;
            }
            else if (arguments.Is(i, "SETNAME"u8) && i + 1 < arguments.Count)
            {
                name = ++i;
            }
            else
            {
                return $"ERR Syntax error in HELLO option '{BoundedText.Name(arguments[i])}'";
            }
        }

        if (user > 0 && Authenticate(context, arguments[user], arguments[user + 1]) is { } error)
            return error;
        if (context.Client.Authentication.IsPending)
        {
            return "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH "
                + "<user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time";
        }

        return name < 0 ? null : ClientCommands.SetName(context, arguments[name]);
    }

    private static string? Auth(CommandContext context, RequestArguments arguments)
    {
        if (arguments.Count > 2)
            return arguments.Count == 3 ? Authenticate(context, arguments[1], arguments[2]) : Errors.Syntax;
        if (!context.Gateway.UsersMonitor.Users.Find(User.DefaultName)!.NeedsNoPassword)
            return Authenticate(context, "default"u8, arguments[1]);
        return MayLackUsers(context)
            ? UsersUnknown
            : "ERR AUTH <password> called without any password configured for the default user. "
                + "Are you sure your configuration is correct?";
    }

    /// <summary>Checks a password. An unknown user takes the same time, so that timing does not reveal user names.</summary>
    private static string? Authenticate(CommandContext context, ReadOnlySpan<byte> user, ReadOnlySpan<byte> password)
    {
        var name = BoundedText.Latin1(user, BoundedText.NameBytesMax);
        var known = context.Gateway.UsersMonitor.Users.Find(name);
        if ((known ?? DummyUser).IsPassword(password) && known is not null)
        {
            context.Client.Authentication.LogIn(known, password);
            return null;
        }

        context.Gateway.Denials.Add(null, name, context);
        return MayLackUsers(context) ? UsersUnknown : "WRONGPASS invalid username-password pair or user is disabled.";
    }

    /// <summary>An empty server that knows of no store has only the users of its configuration, and will not learn of others.</summary>
    private static bool MayLackUsers(CommandContext context) => context.Client.Authentication.IsProvisional
        && context.View.Status is { Stage: StoreStage.Loading or StoreStage.Initialized } or { Leader: not null };

    private static void Select(CommandContext context, RequestArguments arguments)
    {
        var error = DatabaseIndex.Check(arguments, 1);
        if (error is null)
            context.Client.Database = int.Parse(arguments[1], CultureInfo.InvariantCulture);
        context.ReplyOkOrError(error);
    }

    private static void Quit(CommandContext context, RequestArguments arguments)
    {
        context.Replies.Ok();
        context.Client.Close();
    }

    private static void Reset(CommandContext context, RequestArguments arguments)
    {
        context.Client.Reset(context.Replies);
        context.Client.Authentication.LogOut(context.Now);
        context.Replies.SimpleString("RESET"u8);
    }
}
