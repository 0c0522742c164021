using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors;

/// <summary>A protocol message in transit between servers. Several recipients can share one instance, so that it is encoded once.</summary>
/// <param name="from">The sending server.</param>
/// <param name="sender">Whether that server's replica or leader sent the message.</param>
/// <param name="message">The protocol message.</param>
internal sealed class PeerMessage(ReplicaId from, Part sender, Message message)
{
    private const int ShortBytesMax = 32 * 1024;

    private WireBytes _encoded;

    /// <summary>The sending server.</summary>
    public ReplicaId From { get; } = from;

    /// <summary>Whether the sending server's replica or leader sent the message.</summary>
    public Part Sender { get; } = sender;

    public Message Message { get; } = message;

    /// <summary>The cached encoding. Only for use on the replication thread.</summary>
    internal WireBytes Encoded => _encoded.Length == 0 ? _encoded = PeerMessageCodec.Encode(this) : _encoded;

    /// <summary>
    /// Whether the message uses the bulk lane, which preserves order: an entry that overtook its predecessor would have to be
    /// retransmitted. Forwarded requests need no order, so short ones may overtake a large value.
    /// </summary>
    internal bool IsBulk => Message is Message.Replicate or Message.Fetched or Message.SnapshotChunk or StoreMessage.KeysRead
        or StoreMessage.RequestValue or StoreMessage.ValueFound or Message.Forward { Requests.Length: > ShortBytesMax };

    /// <inheritdoc/>
    public override string ToString() => $"{From} {Sender}: {Message}";
}
