using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Shards;

/// <summary>One client's command while the <see cref="DefinitionForwarder"/> executes it. Used on the loop's thread.</summary>
internal sealed class ForwardedChange(CommandContext context)
{
    private Task<RespValue?>? _reply;

    /// <summary>Returns the error for a request that must not be sent to shard 0; otherwise null.</summary>
    public string? Validate(Operation operation, RequestArguments arguments) =>
        context.Gateway.Validate(operation, arguments) ?? (operation is ScriptLoad ? null : context.Gateway.Definitions.Refusal);

    /// <summary>Sends the request. The connection gets <see cref="ClientSignals.Resume"/> when the wait is over.</summary>
    public void Start(Operation operation, RequestArguments arguments)
    {
        var connection = context.Client.Connection;
        _reply = context.Gateway.Definitions.ExecuteAsync(operation, arguments);
        _reply.ConfigureAwait(false).GetAwaiter().OnCompleted(() => connection.Signal(ClientSignals.Resume));
    }

    /// <summary>Writes the reply. Returns false if there is none, because the client's own shard executes the command.</summary>
    public bool TryWriteReply()
    {
        var reply = _reply!.GetAwaiter().GetResult();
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
