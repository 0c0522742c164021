using System.Text;
using Akka.Actor;
using AkkaKv.Core;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// Publishes keyspace notifications in log order. Every server notifies its own clients, wherever the change originated. A subscriber
/// misses nothing while it is connected: if this server has to drop notifications, it disconnects the subscriber.
/// </summary>
internal sealed class KeyspaceNotifier(RuntimeSettings settings, Channels channels, ICanTell publisher)
    : ChangeRelay(channels.Memory, publisher)
{
    public override bool IsListening =>
        settings.NotifiedEvents is { OfKeys: true } or { OfEvents: true }
        && channels[ChannelKind.Channel].Names + channels[ChannelKind.Pattern].Names > 0;

    public override bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent) =>
        (keyEvent.Kind & settings.NotifiedEvents.Kinds) != 0;

    /// <summary>Publishes a <c>keymiss</c> event. Callable from any thread.</summary>
    public void OnMissed(int database, ReadOnlySpan<byte> key)
    {
        if (IsListening)
            Relay([new KeyChange(database, key.ToArray(), new KeyEvent("keymiss", KeyEvents.Missed), null)]);
    }

    protected override void Publish(KeyChange[] changes)
    {
        var events = settings.NotifiedEvents;
        foreach (var change in changes)
        {
            if (change.Key is not { } key)
                continue; // Redis has no notification for FLUSHDB or SWAPDB.
            var name = change.Event.Name;
            if (events.OfKeys)
            {
                byte[] channel = [.. Encoding.ASCII.GetBytes($"__keyspace@{change.Database}__:"), .. key];
                channels.Publish(ChannelKind.Channel, channel, Encoding.ASCII.GetBytes(name));
            }

            if (events.OfEvents)
                channels.Publish(ChannelKind.Channel, Encoding.ASCII.GetBytes($"__keyevent@{change.Database}__:{name}"), key);
        }
    }

    protected override void PublishGap() => channels.DisconnectSubscribers("__key"u8);
}
