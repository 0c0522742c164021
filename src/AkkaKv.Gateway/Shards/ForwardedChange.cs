using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Search;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Shards;

/// <summary>One client's command while the <see cref="DefinitionForwarder"/> executes it. Used on the loop's thread.</summary>
internal sealed class ForwardedChange(CommandContext context, RequestLimits limits, DefinitionForwarder definitions)
{
    public const string InTransactionError =
        "ERR a change of users, functions, scripts or indexes applies to all shards, and so is not allowed inside a transaction";

    private RespValue? _reply;

    /// <summary>Returns the error for a request that must not be sent to shard 0; otherwise null.</summary>
    public string? Validate(Operation operation, RequestArguments arguments) =>
        limits.Validate(operation, arguments)
        ?? SearchCommands.CheckDatabase(operation, context.Client.Database)
        ?? (operation is ScriptLoad ? null : DefinitionCoordinator.FindRefusal(context.View.State.Shard));

    /// <summary>Sends the request. The connection gets <see cref="ClientSignals.Resume"/> when the wait is over.</summary>
    public void Start(Operation operation, RequestArguments arguments)
    {
        var request = operation is DefinitionCommand change && context.Client.User is { IsUnrestricted: false } user
            ? DefinitionChanges.AsUser(change, arguments, user)
            : new OwnedRequest(arguments);
        definitions.Begin(request, reply =>
        {
            _reply = reply;
            context.Client.Connection.Signal(ClientSignals.Resume);
        });
    }

    /// <summary>Writes the reply. Returns false if there is none, because the client's own shard executes the command.</summary>
    public bool TryWriteReply()
    {
        var reply = _reply;
        _reply = null;
        switch (reply?.Kind)
        {
            case null:
                return false;
            case RespKind.Error:
                context.Replies.Raw([(byte)'-', .. reply.Bytes.Span, .. "\r\n"u8]);
                break;
            case RespKind.Integer:
                context.Replies.Integer(reply.Integer);
                break;
            case RespKind.SimpleString:
                context.Replies.SimpleString(reply.Bytes.Span);
                break;
            default:
                context.Replies.Bulk(reply.Bytes.Span);
                break;
        }

        return true;
    }
}
