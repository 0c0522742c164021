using AkkaKv.Resp;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// Moves one client's push messages (pub/sub, invalidations and MONITOR lines) from its queue into its output. Messages go between replies,
/// never inside one. Used on the loop's thread.
/// </summary>
internal sealed class PushWriter(Channels channels)
{
    /// <summary>A larger message is sent from its shared buffer instead of being copied for each receiver.</summary>
    private const int CopiedBytesMax = 16 * 1024;

    /// <summary>The large message at the end of the output, if any.</summary>
    public ClientMessage? Borrowed { get; private set; }

    /// <summary>The bytes of the output that belong to a shared message. They must be sent before anything else is written.</summary>
    public int BorrowedBytes => Borrowed?.Body.Length ?? 0;

    /// <summary>Appends messages until the output reaches a size.</summary>
    public void Write(MessageQueue messages, ReplyWriter output, int outputBytesMax)
    {
        while (output.Length < outputBytesMax && messages.Take() is { } message)
        {
            message.WriteTypeByte(output);
            if (message.Bytes > CopiedBytesMax)
            {
                Borrowed = message;
                output.RawBorrowed(message.Body);
                return;
            }

            output.Raw(message.Body.Span);
            channels.Release(message);
        }
    }

    /// <summary>Releases the shared message, once the output has been sent or will never be.</summary>
    public void Release()
    {
        if (Borrowed is not null)
            channels.Release(Borrowed);
        Borrowed = null;
    }
}
