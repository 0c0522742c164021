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
    /// <summary>Consumes the reply to the replicated commands, and writes it merged with the replies of the local ones.</summary>
    public void Write(scoped ref ReadOnlySpan<byte> replies, ReplyWriter writer)
    {
        if (replies.StartsWith("-"u8) || replies.StartsWith("*-"u8))
        {
            ReplyTranscoder.Copy(ref replies, writer); // The transaction was not executed.
            return;
        }

        replies = replies[(replies.IndexOf((byte)'\n') + 1)..];
        writer.Array(count);
        var (begin, next) = (writer.Length, 0);
        for (var index = 0; index < count; index++)
        {
            var mark = writer.Length;
            if (next < locals.Count && locals[next].Index == index)
                locals[next].Command.Run(context, locals[next++].Arguments);
            else
                ReplyTranscoder.Copy(ref replies, writer);

            if (writer.Length - begin <= context.Gateway.Settings.ReplyBytesMax)
                continue;
            writer.Truncate(mark);
            writer.Error(StatusErrors.ReplyTooLarge);
        }
    }
}
