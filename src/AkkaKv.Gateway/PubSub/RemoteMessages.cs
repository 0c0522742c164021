using AkkaKv.Core;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// Delivers the messages that other servers broadcast. After <see cref="PublicationKind.AfterEntry"/> they are held until this server has
/// delivered the script messages of that entry, for at most <see cref="GatewaySettings.PeerMessageWait"/>. Used in the publisher actor.
/// </summary>
internal sealed class RemoteMessages(GatewaySettings settings, ClientMemory clientMemory, Channels channels, ScriptMessages scriptMessages)
{
    /// <summary>Beyond this size the oldest messages are delivered out of order, which is better than losing them.</summary>
    private const long HeldBytesMax = 32 * 1024 * 1024;

    private readonly Queue<Held> _held = new();
    private readonly TableCharge _charge = new(clientMemory, HeldBytesMax);

    /// <summary>The entry that messages must follow from now on, and when the wait for it ends.</summary>
    private (LogIndex Entry, long Until) _after;

    public bool IsHolding => _held.Count > 0;

    public void HoldUntilAfter(LogIndex entry, long now)
    {
        if (entry > _after.Entry || now >= _after.Until)
            _after = (entry, Deadline.After(now, settings.PeerMessageWait));
    }

    public void Add(ChannelKind kind, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content, long now)
    {
        if (!IsHolding && (channels.IsEmpty || IsDue(_after, now)))
        {
            channels.Publish(kind, channel, content);
            return;
        }

        var held = new Held(_after, kind, channel.ToArray(), content.ToArray());
        _held.Enqueue(held);
        _charge.Add(held.Bytes);
    }

    /// <summary>Delivers the messages that need not be held any longer.</summary>
    /// <param name="nextEntry">The entry whose script messages are about to be delivered, if any. They must not overtake these.</param>
    public void Release(long now, LogIndex nextEntry = default)
    {
        while (_held.TryPeek(out var held) && (held.After.Entry < nextEntry || !_charge.HasRoomFor(0) || IsDue(held.After, now)))
        {
            _held.Dequeue();
            _charge.Add(-held.Bytes);
            channels.Publish(held.Kind, held.Channel, held.Content);
        }
    }

    private bool IsDue((LogIndex Entry, long Until) after, long now) =>
        now >= after.Until || scriptMessages.IsDelivered(after.Entry);

    private readonly record struct Held((LogIndex Entry, long Until) After, ChannelKind Kind, byte[] Channel, byte[] Content)
    {
        public long Bytes => Channels.EstimateBytes(Channel, Content);
    }
}
