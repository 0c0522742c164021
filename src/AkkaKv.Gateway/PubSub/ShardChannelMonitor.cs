using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// Ends the subscriptions to shard channels whose slot has left this shard. As in Redis Cluster, the client receives
/// <c>sunsubscribe</c>, and subscribes again at the new owner.
/// </summary>
internal sealed class ShardChannelMonitor(IReplicaView view, Channels channels) : IChangeListener
{
    private ShardState? _checked;

    public bool IsListening => channels[ChannelKind.Shard].Names > 0 && view.State.Shard is not null;

    /// <summary>No single key matters. A release of slots reports all databases as replaced, which every listener receives.</summary>
    public bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent) => false;

    public void OnApplied(LogIndex index, ReadOnlySpan<KeyChange> changes) => Check();

    public void OnReplaced() => Check();

    /// <summary>
    /// Notifies the affected clients if the shard's state has changed. Callable from any thread. The gateway also calls it periodically,
    /// because the feed does not report every change of the shard's state.
    /// </summary>
    public void Check()
    {
        var shard = view.State.Shard;
        if (!ReferenceEquals(Interlocked.Exchange(ref _checked, shard), shard) && IsListening)
            ThreadPool.QueueUserWorkItem(static monitor => monitor.NotifySubscribers(), this, preferLocal: false);
    }

    /// <summary>Called after a client has subscribed, because the slot may have left since the command was admitted.</summary>
    public void OnSubscribed(ClientState client, ReadOnlySpan<byte> channel)
    {
        if (IsElsewhere(channel))
            Notify(client);
    }

    /// <summary>Unsubscribes a client that was notified. Runs on the thread that owns its processor.</summary>
    public void Unsubscribe(ClientState client, Subscriptions subscriptions)
    {
        subscriptions.HasLostSlots = false;
        Interlocked.MemoryBarrier(); // A later change of the state sets the flag again.
        using var writer = new ReplyWriter(256) { IsResp3 = true };
        foreach (var channel in subscriptions.Names(ChannelKind.Shard).Where(name => IsElsewhere(name)))
        {
            subscriptions.Remove(ChannelKind.Shard, channel);
            writer.Truncate(0);
            writer.Push(3);
            writer.Bulk("sunsubscribe");
            writer.Bulk(channel);
            writer.Integer(subscriptions.ConfirmationCount(ChannelKind.Shard));
            channels.Send([client], new ClientMessage(writer));
        }
    }

    private static void Notify(ClientState client)
    {
        client.Subscriptions?.HasLostSlots = true;
        client.Connection.Signal(ClientSignals.Message);
    }

    private bool IsElsewhere(ReadOnlySpan<byte> channel) => view.State.Shard?.Owns(HashSlot.Of(channel)) == false;

    private void NotifySubscribers()
    {
        foreach (var subscribers in channels[ChannelKind.Shard].All.Where(set => IsElsewhere(set.Name)))
            Array.ForEach(subscribers.Members, Notify);
    }
}
