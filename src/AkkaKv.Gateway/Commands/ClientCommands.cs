using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands;

/// <summary>The CLIENT subcommands, except those for client-side caching.</summary>
internal static class ClientCommands
{
    private const CommandFlags BaseFlags = CommandFlags.NoScript | CommandFlags.Loading | CommandFlags.Stale;
    private const CommandFlags AdminFlags = BaseFlags | CommandFlags.Admin;

    /// <summary>With more clients than this, a scan of all of them takes over a millisecond and runs on the thread pool.</summary>
    private const int InlineScanClientsMax = 500;
    private const string TooLong = "ERR client names and attributes cannot be longer than 1024 bytes";

    private const string Unblocked = "UNBLOCKED client unblocked via CLIENT UNBLOCK";

    public static readonly LocalCommand[] Commands =
    [
        new("connection", "CLIENT|ID", "Returns the ID of this connection.", BaseFlags,
            static (context, _) => context.Replies.Integer(context.Client.Id)),
        new("connection", "CLIENT|GETNAME", "Returns the name of this connection.", BaseFlags, GetName),
        new("connection", "CLIENT|SETNAME connection-name", "Sets the name of this connection.", BaseFlags,
            static (context, arguments) => context.ReplyOkOrError(SetName(context, arguments[2]))),
        new("connection", "CLIENT|SETINFO LIB-NAME|LIB-VER value", "Sets the name or version of the client library.", BaseFlags,
            static (context, arguments) => context.ReplyOkOrError(SetInfo(context.Client, arguments[2], arguments[3]))),
        new("connection", "CLIENT|INFO", "Describes this connection.", BaseFlags,
            static (context, _) => context.Replies.Verbatim(ClientDescription.Of(context.Client))),
        new("connection", "CLIENT|LIST [filter value ...]", "Describes the connections to this server.",
            AdminFlags | CommandFlags.IteratesKeys, List, HasManyClients),
        new("connection", "CLIENT|KILL ip:port|filter [value ...]", "Closes connections to this server.",
            AdminFlags, Kill, HasManyClients),
        new("connection", "CLIENT|PAUSE timeout [WRITE|ALL]", "Pauses this server's clients for a time in milliseconds.", AdminFlags,
            static (context, arguments) => context.ReplyOkOrError(Pause(context.Gateway.Clients, arguments))),
        new("connection", "CLIENT|UNPAUSE", "Resumes paused clients.", AdminFlags, Unpause),
        new("connection", "CLIENT|UNBLOCK client-id [TIMEOUT|ERROR]", "Unblocks a blocked client.", AdminFlags, Unblock),
        new("connection", "CLIENT|NO-EVICT ON|OFF", "Sets whether this client is spared when clients are evicted.", AdminFlags,
            static (context, arguments) => context.ReplyOkOrError(ReadSwitch(arguments[2], on => context.Client.NoEvict = on))),
        new("connection", "CLIENT|NO-TOUCH ON|OFF", "Sets whether this client's reads update LRU and LFU data.", BaseFlags,
            static (context, arguments) => context.ReplyOkOrError(ReadSwitch(arguments[2], on => context.Client.NoTouch = on))),
        new("connection", "CLIENT|REPLY ON|OFF|SKIP", "Sets whether the server replies to this client.", BaseFlags, Reply),
        new("connection", "CLIENT|CAPA capability [capability ...]", "Accepted for compatibility; has no effect.", BaseFlags,
            static (context, _) => context.Replies.Ok()),
    ];

    /// <summary>Returns true for a subcommand of CLIENT.</summary>
    public static bool Contains(CommandSpec command) => command.Name.StartsWith("client|", StringComparison.Ordinal);

    /// <summary>Sets the client's name. Returns an error if the name is invalid, otherwise null.</summary>
    public static string? SetName(CommandContext context, ReadOnlySpan<byte> name)
    {
        if (name.ContainsAnyExceptInRange((byte)'!', (byte)'~'))
            return "ERR Client names cannot contain spaces, newlines or special characters.";
        if (name.Length > BoundedText.NameBytesMax)
            return TooLong; // Bounds the memory per client and the size of CLIENT LIST.

        context.Client.Name = BoundedText.Name(name);
        return null;
    }

    private static bool HasManyClients(CommandContext context, RequestArguments arguments) =>
        context.Gateway.Clients.Count > InlineScanClientsMax;

    private static void GetName(CommandContext context, RequestArguments arguments)
    {
        if (context.Client.Name.Length == 0)
            context.Replies.Null();
        else
            context.Replies.Bulk(context.Client.Name);
    }

    private static string? SetInfo(ClientState client, ReadOnlySpan<byte> attribute, ReadOnlySpan<byte> value)
    {
        if (value.ContainsAnyExceptInRange((byte)'!', (byte)'~'))
            return $"ERR {BoundedText.Name(attribute)} cannot contain spaces, newlines or special characters.";
        if (value.Length > BoundedText.NameBytesMax)
            return TooLong;
        if (Ascii.EqualsIgnoreCase(attribute, "LIB-NAME"u8))
            client.LibraryName = BoundedText.Name(value);
        else if (Ascii.EqualsIgnoreCase(attribute, "LIB-VER"u8))
            client.LibraryVersion = BoundedText.Name(value);
        else
            return $"ERR Unrecognized option '{BoundedText.Name(attribute)}'";
        return null;
    }

    private static string? ReadSwitch(ReadOnlySpan<byte> argument, Action<bool> set)
    {
        var on = Ascii.EqualsIgnoreCase(argument, "ON"u8);
        if (!on && !Ascii.EqualsIgnoreCase(argument, "OFF"u8))
            return Errors.Syntax;
        set(on);
        return null;
    }

    private static void List(CommandContext context, RequestArguments arguments)
    {
        if (ClientFilter.Read(context, arguments, out var filter) is { } error)
        {
            context.Replies.Error(error);
            return;
        }

        // One string for all clients would take several times the memory of the reply.
        var clients = Find(context, filter.Matches).OrderBy(static other => other.Id);
        context.Replies.Verbatim([.. clients.Select(static other => Encoding.UTF8.GetBytes(ClientDescription.Of(other)))]);
    }

    private static void Kill(CommandContext context, RequestArguments arguments)
    {
        if (arguments.Count == 3)
        {
            var address = BoundedText.Name(arguments[2]);
            context.ReplyOkOrError(End(context, other => other.Address == address) > 0 ? null : "ERR No such client");
        }
        else if (ClientFilter.Read(context, arguments, out var filter) is { } error)
        {
            context.Replies.Error(error);
        }
        else
        {
            context.Replies.Integer(End(context, filter.Matches));
        }
    }

    private static IEnumerable<ClientState> Find(CommandContext context, Func<ClientState, bool> matches) =>
        context.Gateway.Clients.All.Where(other => !other.Connection.IsDisconnected && matches(other));

    private static int End(CommandContext context, Func<ClientState, bool> matches)
    {
        var killed = 0;
        foreach (var other in Find(context, matches))
        {
            killed++;
            if (other == context.Client)
                context.Client.Close(); // The client still gets this reply.
            else
                other.Abort();
        }

        return killed;
    }

    private static string? Pause(ClientRegistry clients, RequestArguments arguments)
    {
        if (arguments.Count > 4)
            return Errors.Syntax;
        var isAll = arguments.Count == 3 || arguments.Is(3, "ALL"u8);
        if (!isAll && !arguments.Is(3, "WRITE"u8))
            return "ERR CLIENT PAUSE mode must be WRITE or ALL";
        if (!RespNumber.TryParse(arguments[2], out var milliseconds))
            return "ERR timeout is not an integer or out of range";
        if (milliseconds < 0)
            return "ERR timeout is negative";
        clients.Pause(milliseconds, isAll);
        return null;
    }

    private static void Unpause(CommandContext context, RequestArguments arguments)
    {
        context.Gateway.Clients.Unpause();
        context.Replies.Ok();
    }

    private static void Unblock(CommandContext context, RequestArguments arguments)
    {
        var withError = arguments.Count == 4 && arguments.Is(3, "ERROR"u8);
        if (!RespNumber.TryParse(arguments[2], out var id))
            context.Replies.Error(Errors.NotAnInteger);
        else if (arguments.Count > 4 || (arguments.Count == 4 && !withError && !arguments.Is(3, "TIMEOUT"u8)))
            context.Replies.Error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
        else
            context.Replies.Integer(context.Gateway.Clients.Find(id)?.Blocking.Unblock(withError ? Unblocked : null) == true ? 1 : 0);
    }

    private static void Reply(CommandContext context, RequestArguments arguments)
    {
        var client = context.Client;
        if (arguments.Is(2, "ON"u8))
        {
            client.EnableReplies();
            context.Replies.Ok();
        }
        else if (arguments.Is(2, "OFF"u8))
        {
            client.AreRepliesOff = true;
        }
        else if (arguments.Is(2, "SKIP"u8))
        {
            client.SkipsNext = !client.AreRepliesOff;
        }
        else
        {
            context.Replies.Error(Errors.Syntax);
        }
    }
}
