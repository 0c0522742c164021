using AkkaKv.Core.Access;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.PubSub;

/// <summary>The kinds of subscriptions. Shard channels have their own namespace, and in cluster mode a hash slot.</summary>
internal enum ChannelKind : byte
{
    Channel = 0,
    Pattern,
    Shard,
}

/// <summary>The subscriptions of one client. Only its processor changes them; other threads read the counts.</summary>
internal sealed class Subscriptions(Channels channels, ClientState client)
{
    /// <summary>The estimated memory of a subscription, excluding its name.</summary>
    public const int EntryBytes = 256;

    private readonly Dictionary<byte[], SubscriberSet<ClientState>>[] _subscriberSets =
        [New(), New(), New()];
    private long _bytes;
    private volatile bool _hasLostSlots;

    /// <summary>True if the slot of a shard channel may have left this shard. Any thread may set it.</summary>
    public bool HasLostSlots
    {
        get => _hasLostSlots;
        set => _hasLostSlots = value;
    }

    /// <summary>The bytes that the subscriptions hold.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Returns the count in a subscription confirmation: channels and patterns together, or shard channels alone.</summary>
    public int ConfirmationCount(ChannelKind kind) =>
        kind == ChannelKind.Shard ? Count(kind) : Count(ChannelKind.Channel) + Count(ChannelKind.Pattern);

    public int Count(ChannelKind kind) => _subscriberSets[(int)kind].Count;

    public int Total => ConfirmationCount(ChannelKind.Channel) + ConfirmationCount(ChannelKind.Shard);

    public bool Contains(ChannelKind kind, ReadOnlySpan<byte> name) => channels[kind].Find(name)?.Has(client) == true;

    public byte[][] Names(ChannelKind kind) => [.. _subscriberSets[(int)kind].Keys];

    /// <summary>Returns true if a user's permissions allow all of the subscriptions.</summary>
    public bool AreAllowed(User user) => user.IsUnrestricted || Enum.GetValues<ChannelKind>().All(
        kind => _subscriberSets[(int)kind].Keys.All(name => user.MaySubscribe(name, isPattern: kind == ChannelKind.Pattern)));

    /// <summary>Subscribes to a name, unless the client already does.</summary>
    public void Add(ChannelKind kind, ReadOnlySpan<byte> name)
    {
        var subscriberSets = _subscriberSets[(int)kind];
        var byName = subscriberSets.GetAlternateLookup<ReadOnlySpan<byte>>();
        if (byName.ContainsKey(name))
            return;

        var subscribers = channels[kind].Join(name, client);
        subscriberSets[subscribers.Name] = subscribers;
        Volatile.Write(ref _bytes, _bytes + EntryBytes + name.Length);
    }

    public void Remove(ChannelKind kind, ReadOnlySpan<byte> name)
    {
        if (!_subscriberSets[(int)kind].GetAlternateLookup<ReadOnlySpan<byte>>().Remove(name, out _, out var subscribers))
            return;
        channels[kind].Leave(subscribers, client);
        _subscriberSets[(int)kind].ShrinkIfSparse();
        Volatile.Write(ref _bytes, _bytes - EntryBytes - name.Length);
    }

    /// <summary>Removes all subscriptions.</summary>
    public void Clear()
    {
        foreach (var kind in Enum.GetValues<ChannelKind>())
        {
            foreach (var subscribers in _subscriberSets[(int)kind].Values)
                channels[kind].Leave(subscribers, client);
            _subscriberSets[(int)kind].Clear();
            _subscriberSets[(int)kind].ShrinkIfSparse();
        }

        Volatile.Write(ref _bytes, 0);
    }

    private static Dictionary<byte[], SubscriberSet<ClientState>> New() => new(ByteArrayComparer.Instance);
}
