namespace AkkaKv.Core;

/// <summary>
/// A message from the gateway of one server to the gateways of all others. The actors forward it without reading it. Messages arrive in
/// order, but are dropped if a server is unreachable or too slow.
/// </summary>
/// <param name="bytes">The immutable payload, in a format that only gateways know.</param>
/// <param name="onSent">Called once, on any thread, when the next message may be sent. It must be fast and must not throw.</param>
internal sealed class Broadcast(ReadOnlyMemory<byte> bytes, Action onSent)
{
    private const int QueuedBytesMax = 64 * 1024 * 1024;

    public ReadOnlyMemory<byte> Bytes { get; } = bytes;

    /// <summary>
    /// Returns the bytes of messages that may be queued for one server. Further ones are dropped, so gateways send less ahead.
    /// </summary>
    public static long QueuedBytesMaxIn(HeapTable heap) => Math.Min(QueuedBytesMax, heap.LimitOf(HeapShare.Log));

    public void OnSent() => onSent();
}

/// <summary>Asks a server's replica to forward the broadcasts of other gateways to the sender.</summary>
internal sealed record SubscribeToBroadcasts;
