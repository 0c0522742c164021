namespace AkkaKv.Core;

/// <summary>
/// What the gateway of one server says to those of all others: the actors carry it and do not read it. It arrives in the order in which it
/// was said, or not at all when a server cannot be reached or does not keep up.
/// </summary>
/// <param name="bytes">In a form that gateways alone know; nobody writes to this memory any more.</param>
/// <param name="onSent">Called once, on any thread, when the next one may follow: it is quick and does not throw.</param>
public sealed class Broadcast(ReadOnlyMemory<byte> bytes, Action onSent)
{
    public ReadOnlyMemory<byte> Bytes { get; } = bytes;

    public void OnSent() => onSent();
}

/// <summary>Says to a server's replica that whoever sends this wants to hear what other gateways say.</summary>
public sealed record SubscribeToBroadcasts;
