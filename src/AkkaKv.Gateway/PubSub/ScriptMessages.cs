using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// Passes the messages that scripts publish from the replica's thread to this server's clients, in log order. The limits of a command bound
/// the messages of one entry, which are always kept or dropped together. The log cannot wait for their delivery, so they are dropped if the
/// backlog is full, and their subscribers are disconnected.
/// </summary>
/// <param name="publisher">A <see cref="PublicationActor"/>.</param>
internal sealed class ScriptMessages(Channels channels, CrossShardMessages otherShards, ICanTell publisher) : IScriptSubscribers
{
    /// <summary>The size at which a backlog is full. Large entries have their own, so that one cannot displace all others.</summary>
    private const long BacklogBytesMax = 64 * 1024 * 1024;
    private const long SmallEntryBytesMax = 16 * 1024 * 1024;

    /// <summary>If more channels than this have lost messages, all subscribers are disconnected.</summary>
    private const int LostChannelsMax = 16;

    private readonly WaitingConnections _waiting = new();
    private readonly HashSet<byte[]> _lostChannels = new(ByteArrayComparer.Instance);
    private readonly TableCharge _smallBacklog = new(channels.Memory, BacklogBytesMax);
    private readonly TableCharge _largeBacklog = new(channels.Memory, BacklogBytesMax);

    /// <summary>The indexes of the last entries that were applied, passed to the publisher, and delivered by it.</summary>
    private long _applied;
    private long _queued;
    private long _delivered;

    /// <summary>1 if the publisher wants to know of the next applied entry.</summary>
    private int _isAwaited;

    /// <summary>The messages of one entry, for the publisher.</summary>
    public sealed record Batch(LogIndex Index, ScriptMessage[] Messages, long Bytes);

    /// <summary>Tells the publisher that an entry was applied, or that messages were dropped.</summary>
    public sealed record Progress
    {
        public static readonly Progress Instance = new();
    }

    public bool HasSubscribers(bool isSharded, ReadOnlySpan<byte> channel) => isSharded
        ? channels[ChannelKind.Shard].Find(channel) is not null
        : channels[ChannelKind.Pattern].Names > 0 || channels[ChannelKind.Channel].Find(channel) is not null;

    public void OnPublished(LogIndex index, ReadOnlySpan<ScriptMessage> messages)
    {
        otherShards.Forward(messages);
        var bytes = 0L;
        foreach (var message in messages)
            bytes += Channels.EstimateBytes(message.Channel, message.Content);

        if (!BacklogFor(bytes).HasRoomFor(1))
        {
            Lose(messages);
            return;
        }

        BacklogFor(bytes).Add(bytes);
        Volatile.Write(ref _queued, index.Value);
        publisher.Tell(new Batch(index, messages.ToArray(), bytes), ActorRefs.NoSender);
    }

    public void OnApplied(LogIndex index)
    {
        Interlocked.Exchange(ref _applied, index.Value);
        if (Volatile.Read(ref _isAwaited) == 1 && Interlocked.Exchange(ref _isAwaited, 0) == 1)
            publisher.Tell(Progress.Instance, ActorRefs.NoSender);
    }

    /// <summary>
    /// Returns true if the messages of all entries up to an index are queued for their subscribers. Otherwise the publisher gets a
    /// <see cref="Batch"/> or <see cref="Progress"/> when that may have changed. Callable from any thread.
    /// </summary>
    /// <param name="connection">Is then woken too; may be null.</param>
    public bool IsDelivered(LogIndex index, IClientConnection? connection = null)
    {
        if (HasDelivered(index))
            return true;
        if (connection is not null)
            _waiting.Add(connection);
        Interlocked.Exchange(ref _isAwaited, 1);
        return HasDelivered(index);
    }

    /// <summary>Delivers the messages of an entry. Runs in the publisher actor.</summary>
    public void Deliver(Batch batch)
    {
        BacklogFor(batch.Bytes).Add(-batch.Bytes);
        foreach (var message in batch.Messages)
            channels.Publish(message.IsSharded ? ChannelKind.Shard : ChannelKind.Channel, message.Channel, message.Content);
        Volatile.Write(ref _delivered, batch.Index.Value);
    }

    /// <summary>Wakes the clients that wait for <see cref="IsDelivered"/>. Runs in the publisher actor.</summary>
    public void WakeClients() => _waiting.WakeAll();

    /// <summary>Disconnects the subscribers that have missed messages, before they get later ones. Runs in the publisher actor.</summary>
    public void ReportLosses()
    {
        byte[][] lost;
        lock (_lostChannels)
        {
            if (_lostChannels.Count == 0)
                return;
            // The empty prefix matches every channel.
            lost = _lostChannels.Count > LostChannelsMax ? [[]] : [.. _lostChannels];
            _lostChannels.Clear();
        }

        foreach (var channel in lost)
            channels.DisconnectSubscribers(channel);
    }

    private bool HasDelivered(LogIndex index) =>
        Volatile.Read(ref _applied) >= index.Value && Math.Min(index.Value, Volatile.Read(ref _queued)) <= Volatile.Read(ref _delivered);

    private TableCharge BacklogFor(long entryBytes) => entryBytes <= SmallEntryBytesMax ? _smallBacklog : _largeBacklog;

    private void Lose(ReadOnlySpan<ScriptMessage> messages)
    {
        lock (_lostChannels)
        {
            if (_lostChannels.Count == 0)
                publisher.Tell(Progress.Instance, ActorRefs.NoSender);
            for (var i = 0; i < messages.Length && _lostChannels.Count <= LostChannelsMax; i++)
                _lostChannels.Add(messages[i].Channel);
        }
    }
}
