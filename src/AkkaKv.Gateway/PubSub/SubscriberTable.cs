using System.Collections.Concurrent;

namespace AkkaKv.Gateway.PubSub;

/// <summary>Subscriber sets by name. Callable from any thread; lookups take no lock.</summary>
internal sealed class SubscriberTable<T>
    where T : class
{
    /// <summary>The estimated memory of one member of a set.</summary>
    private const int MemberBytes = 64;

    /// <summary>The most names for which an empty table retains its buckets.</summary>
    private const int RetainedNamesMax = 1024;

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<byte[], SubscriberSet<T>> _subscriberSets = new(Gateway.ByteArrayComparer.Instance);
    private readonly ConcurrentDictionary<byte[], SubscriberSet<T>>.AlternateLookup<ReadOnlySpan<byte>> _byName;
    private int _count;
    private int _members;
    private long _bytes;
    private bool _hasGrown;

    public SubscriberTable() => _byName = _subscriberSets.GetAlternateLookup<ReadOnlySpan<byte>>();

    /// <summary>The number of names that have subscribers.</summary>
    public int Names => Volatile.Read(ref _count);

    /// <summary>The number of subscriptions: each subscriber counts once per name.</summary>
    public int Members => Volatile.Read(ref _members);

    /// <summary>The estimated memory of the table.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>The total length of the names; approximate while the table changes.</summary>
    public long NameBytes => Bytes - ((long)Names * Subscriptions.EntryBytes) - ((long)Members * MemberBytes);

    /// <summary>All sets, in no particular order. The table may change during enumeration.</summary>
    public IEnumerable<SubscriberSet<T>> All => _subscriberSets.Select(static pair => pair.Value);

    /// <summary>Returns the subscribers of a name; null if there are none.</summary>
    public SubscriberSet<T>? Find(ReadOnlySpan<byte> name) =>
        Names > 0 && _byName.TryGetValue(name, out var subscribers) ? subscribers : null;

    /// <summary>Subscribes a member to a name, and returns that name's set.</summary>
    public SubscriberSet<T> Join(ReadOnlySpan<byte> name, T member)
    {
        lock (_lock)
        {
            if (!_byName.TryGetValue(name, out var subscribers))
            {
                subscribers = new SubscriberSet<T>(name.ToArray());
                _subscriberSets[subscribers.Name] = subscribers;
                Count(subscribers, 1);
            }

            if (subscribers.Add(member))
                CountMembers(1);
            return subscribers;
        }
    }

    /// <summary>Removes and returns a whole set, which gains no members afterwards. Returns null if the name has none.</summary>
    public SubscriberSet<T>? Take(ReadOnlySpan<byte> name)
    {
        lock (_lock)
        {
            if (!_byName.TryGetValue(name, out var subscribers))
                return null;
            Remove(subscribers);
            CountMembers(-subscribers.Count);
            return subscribers;
        }
    }

    public void Leave(SubscriberSet<T> subscribers, T member)
    {
        lock (_lock)
        {
            var isCurrent = _subscriberSets.TryGetValue(subscribers.Name, out var present) && present == subscribers;
            if (!subscribers.Remove(member) || !isCurrent)
                return;
            CountMembers(-1);
            if (subscribers.Count == 0)
                Remove(subscribers);
        }
    }

    private void Remove(SubscriberSet<T> subscribers)
    {
        // The dictionary keeps the buckets of its largest size until it is cleared, and clearing an empty one does nothing.
        if (_count == 1 && _hasGrown)
            _subscriberSets.Clear();
        else
            _subscriberSets.TryRemove(subscribers.Name, out _);
        Count(subscribers, -1);
    }

    private void Count(SubscriberSet<T> subscribers, int change)
    {
        Volatile.Write(ref _count, _count + change);
        CountBytes(change * (Subscriptions.EntryBytes + subscribers.Name.Length));
        _hasGrown = _count > RetainedNamesMax || (_hasGrown && _count > 0);
    }

    private void CountMembers(int change)
    {
        Volatile.Write(ref _members, _members + change);
        CountBytes(MemberBytes * (long)change);
    }

    private void CountBytes(long change) => Volatile.Write(ref _bytes, _bytes + change);
}
