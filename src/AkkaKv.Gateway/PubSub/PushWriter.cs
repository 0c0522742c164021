using AkkaKv.Core;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Gateway.Tracking;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// Moves one client's push messages (pub/sub, invalidations and MONITOR lines) from its queue into its output. Messages go between replies,
/// never inside one. Used on the loop's thread.
/// </summary>
internal sealed class PushWriter(Channels channels, ClientState client)
{
    /// <summary>A larger message is sent from its shared buffer instead of being copied for each receiver.</summary>
    private const int CopiedBytesMax = 16 * 1024;

    /// <summary>The large message at the end of the output, if any.</summary>
    public ClientMessage? Borrowed { get; private set; }

    /// <summary>The bytes of the output that belong to a shared message. They must be sent before anything else is written.</summary>
    public int BorrowedBytes => Borrowed?.Body.Length ?? 0;

    /// <summary>Appends messages until the output reaches a size.</summary>
    public void Write(ReplyWriter output, int outputBytesMax)
    {
        Invariant.Holds(Borrowed is null);
        while (output.Length < outputBytesMax && client.Messages!.Take() is { } message)
        {
            if (message.Bytes > CopiedBytesMax)
            {
                Borrowed = message;
                message.WriteTypeByte(output);
                output.RawBorrowed(message.Body);
                return;
            }

            message.CopyTo(output);
            channels.Release(message);
        }
    }

    /// <summary>
    /// Appends all queued invalidations for a RESP3 client. If they exceed a size, they stay queued, and one for all keys covers them.
    /// </summary>
    public void WriteInvalidations(ReplyWriter output, int bytesMax)
    {
        var bytes = client.Messages!.InvalidationBytes;
        if (bytes > bytesMax)
        {
            TrackedKeys.AllKeysPush.CopyTo(output);
            return;
        }

        while (bytes > 0 && client.Messages.Take() is { } message)
        {
            bytes -= message.WireBytes;
            message.CopyTo(output);
            channels.Release(message);
        }
    }

    /// <summary>Releases the shared message and those who wait for the output, once that has been sent or will never be.</summary>
    public void Release()
    {
        client.Messages?.OnSent();
        ReleaseBorrowed();
    }

    /// <summary>Releases the shared message. If it is still unsent, it counts as the client's own output from now on.</summary>
    public void ReleaseBorrowed()
    {
        if (Borrowed is not null)
            channels.Release(Borrowed);
        Borrowed = null;
    }
}
