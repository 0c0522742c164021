using System.Buffers.Binary;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors.Tests.Streams;

/// <summary>Creates numbered messages, so that a test can check which ones arrived.</summary>
internal static class NumberedMessages
{
    /// <summary>Returns a message that is sized and prioritized like a heartbeat.</summary>
    public static PeerMessage Small(ReplicaId from, int number) => new(from, Part.Leader, new Message.Revoke(default, number));

    /// <summary>Returns a bulk message.</summary>
    /// <param name="from">The sender.</param>
    /// <param name="number">The message's number.</param>
    /// <param name="bytes">The payload size, at least 4.</param>
    public static PeerMessage Bulk(ReplicaId from, int number, int bytes)
    {
        var chunk = new byte[bytes];
        BinaryPrimitives.WriteInt32LittleEndian(chunk, number);
        return new PeerMessage(from, Part.Replica, new Message.SnapshotChunk(default, 0, default, 0, 0, chunk, default, default));
    }

    /// <summary>Returns a message that forwards these bytes, and writes its number into them.</summary>
    public static PeerMessage Forward(ReplicaId from, int number, Memory<byte> requests)
    {
        BinaryPrimitives.WriteInt32LittleEndian(requests.Span, number);
        return new PeerMessage(from, Part.Replica, new Message.Forward(default, requests, SkipDeduplication: false));
    }

    public static int NumberOf(PeerMessage message) => message.Message switch
    {
        Message.Revoke small => (int)small.Revocation,
        Message.SnapshotChunk bulk => BinaryPrimitives.ReadInt32LittleEndian(bulk.Bytes.Span),
        Message.Forward forward => BinaryPrimitives.ReadInt32LittleEndian(forward.Requests.Span),
        var other => throw new InvalidOperationException($"{other} has no number."),
    };
}
