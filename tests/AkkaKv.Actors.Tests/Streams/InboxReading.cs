using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors.Tests.Streams;

internal static class InboxReading
{
    /// <summary>Reads all complete frames.</summary>
    /// <returns>The number of bytes consumed.</returns>
    public static int ReadAll(this Inbox inbox, ReadOnlySpan<byte> bytes, List<PeerMessage>? into = null, List<byte[]>? broadcasts = null)
    {
        var total = 0;
        while (inbox.TryRead(bytes[total..], out var used, out var to, out var message))
        {
            total += used;
            if (message is not { } whole)
                continue;
            if (to == Part.Gateway)
                broadcasts?.Add(whole.ToArray());
            else if (PeerMessageCodec.Decode(whole, new ReplicaId(2)) is { } known)
                into?.Add(known);
        }

        return total;
    }
}
