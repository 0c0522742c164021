using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Transactions;

/// <summary>
/// Builds the EXEC reply of a transaction that contains local commands. They run at their position in the reply, and only if the replicated
/// commands were executed.
/// </summary>
/// <param name="context">The context in which the local commands run.</param>
/// <param name="count">The number of commands, local and replicated.</param>
/// <param name="locals">The local commands.</param>
internal sealed class TransactionReply(CommandContext context, int count, IReadOnlyList<QueuedCommand> locals)
{
    /// <summary>Returns false if a transaction's reply is an error or nil.</summary>
    public static bool IsExecuted(ReadOnlySpan<byte> reply) => reply.StartsWith("*"u8) && !reply.StartsWith("*-"u8);

    /// <summary>Consumes the reply to the replicated commands, and writes it merged with the replies of the local ones.</summary>
    public void Write(scoped ref ReadOnlySpan<byte> replies, ReplyWriter writer)
    {
        if (!IsExecuted(replies))
        {
            ReplyTranscoder.Copy(ref replies, writer);
            return;
        }

        replies = replies[(replies.IndexOf((byte)'\n') + 1)..];
        writer.Array(count);
        var localBytes = 0;
        var next = 0;
        var bytesMax = context.Settings.LocalReplyBytesMax;
        for (var index = 0; index < count; index++)
        {
            if (next == locals.Count || locals[next].Index != index)
            {
                ReplyTranscoder.Copy(ref replies, writer); // The transaction's budget has limited these replies.
                continue;
            }

            context.BeginReply();
            var local = locals[next++];
            local.Command.Run(context, local.Arguments);

            // A command with an effect has a short reply, and ERR would say that it was not executed.
            var fits = context.ReplyBytes <= bytesMax - localBytes && context.Client.Memory.TryHold(context.ReplyMemoryBytes);
            if (context.TryHoldLocalReply() && (fits || context.ReplyBytes <= StatusErrors.LocalReplyTooLarge.Length))
            {
                localBytes += context.ReplyBytes;
                continue;
            }

            context.DiscardReply();
            writer.Error(StatusErrors.LocalReplyTooLarge);
        }
    }
}
