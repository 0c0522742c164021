using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.RedisTypes.Keys;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Access;
using AkkaKv.Gateway.Cluster;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Search;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>The checks that every request passes before it is routed: name, arity, feature level, permissions, mode and slot.</summary>
internal sealed class CommandValidator(CommandContext context, ServerTopology topology, DenialLog denials)
{
    /// <summary>The bytes of a name and of its arguments that the error for an unknown command repeats.</summary>
    private const int ShownBytesMax = 128;

    /// <summary>Returns the error that rejects a request, or null if there is none.</summary>
    /// <param name="shard">Null if the store is not part of a deployment.</param>
    /// <param name="isInline">True if the request was a line of text.</param>
    /// <param name="logsDenial">False if a rejected request will be checked again, so that ACL LOG counts it once.</param>
    public string? Validate(CommandSpec command, RequestArguments arguments, ShardState? shard, bool isInline, bool logsDenial)
    {
        var client = context.Client;
        if (command == CommandTable.Unknown || (SearchCommands.IsShardRequest(command) && !client.IsInProcess))
            return RejectUnknown(client, arguments);
        if (!command.Accepts(arguments.Count))
            return Errors.WrongNumberOfArguments(command.Name);
        if (command is LocalCommand { Subcommands.IsEmpty: false } parent && Subcommands.Validate(parent, arguments) is { } error)
            return error;
        if (command is LocalCommand { Compose: not null } && BytesOf(arguments) > LocalCommand.ComposedBytesMax)
            return $"ERR the arguments of '{command.Name}' are longer than the {LocalCommand.ComposedBytesMax} bytes allowed";
        if (command is Operation { Level: > 1 } newer and not KeysInSlot && newer.Level > context.View.State.Level)
            return Errors.NotYetSupported(command.Name);
        if (client.User is not { IsUnrestricted: true } && CheckPermissions(command, arguments, logsDenial) is { } rejection)
            return rejection;
        if (client.IsSubscriber && !command.Is(CommandFlags.WhileSubscribed))
        {
            return $"ERR Can't execute '{command.Name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed "
                + "in this context";
        }

        // An HTTP upload that is sent to this port by mistake also starts with PUT.
        if (command == CommandTable.Put && isInline && arguments.Count == 3 && arguments[2].StartsWith("HTTP/"u8))
            return RejectUnknown(client, arguments);
        return topology.IsClusterMode && !client.IsSentinel ? CheckSlot(command, arguments, shard) : null;
    }

    private string? CheckSlot(CommandSpec command, RequestArguments arguments, ShardState? shard)
    {
        var client = context.Client;
        var error = CommandRouter.Locate(command, arguments, shard, client.MayCrossSlots, out var slot);
        if (slot is not null && client is { IsInTransaction: true, MayCrossSlots: false })
            client.Transaction!.AddSlot(slot.Value);

        // Scripts and staging can write keys that they do not name, and the log must not depend on a server's setting. The backup
        // of a store without slots could be mistaken for that of the shard it replaces, and its empty index for the deployment's.
        var needsSlots = slot is not null || command == CommandTable.BeginBackup || SearchCommands.SpansShards(command)
            || (command.Is(CommandFlags.Script | CommandFlags.Staging) && command is not ShardOperation);
        return error is null && shard is null && needsSlots && context.Settings.AwaitsDeployment
            ? StatusErrors.ForNoSlots(context.View)
            : error;
    }

    private string? CheckPermissions(CommandSpec command, RequestArguments arguments, bool logsDenial)
    {
        if (context.Client.IsSentinel)
            return null; // Its commands are open to anonymous clients, so a user must not be allowed less.
        if (context.Client.User is not { } user)
            return command.Is(CommandFlags.NoAuth) ? null : "NOAUTH Authentication required.";
        if (user.Authorize(command, arguments) is not { } denial)
            return null;
        if (logsDenial)
            denials.Add(denial, user.Name, context);
        return denial.ToError(user.Name);
    }

    /// <summary>Each argument counts one byte more, so that empty ones are limited too.</summary>
    private static long BytesOf(RequestArguments arguments)
    {
        var bytes = 0L;
        for (var i = 0; i < arguments.Count; i++)
            bytes += arguments[i].Length + 1;
        return bytes;
    }

    private static string RejectUnknown(ClientState client, RequestArguments arguments)
    {
        var name = arguments[0];
        if (name.SequenceEqual("POST"u8) || name.SequenceEqual("PUT"u8) || name.SequenceEqual("Host:"u8))
            client.Close(); // Cross-protocol attack: a browser is sending HTTP to this port.

        var shown = new StringBuilder();
        for (var i = 1; i < arguments.Count && shown.Length < ShownBytesMax; i++)
            shown.Append('\'').Append(Truncate(arguments[i], ShownBytesMax - shown.Length)).Append("' ");
        return $"ERR unknown command '{Truncate(name, ShownBytesMax)}', with args beginning with: {shown}";
    }

    private static string Truncate(ReadOnlySpan<byte> bytes, int bytesMax) =>
        BoundedText.Latin1(BoundedText.Prefix(bytes, bytesMax), ShownBytesMax);
}
