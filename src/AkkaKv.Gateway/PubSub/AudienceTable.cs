using System.Collections.Concurrent;

namespace AkkaKv.Gateway.PubSub;

/// <summary>Subscriber sets by name. Callable from any thread; lookups take no lock.</summary>
internal sealed class AudienceTable<T>
    where T : class
{
    /// <summary>The estimated memory of one member of a set.</summary>
    private const int MemberBytes = 64;

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<byte[], Audience<T>> _audiences = new(Gateway.Bytes.Comparer);
    private readonly ConcurrentDictionary<byte[], Audience<T>>.AlternateLookup<ReadOnlySpan<byte>> _byName;
    private int _count;
    private int _members;
    private long _bytes;

    public AudienceTable() => _byName = _audiences.GetAlternateLookup<ReadOnlySpan<byte>>();

    /// <summary>The number of names that have subscribers.</summary>
    public int Names => Volatile.Read(ref _count);

    /// <summary>The number of subscriptions: each subscriber counts once per name.</summary>
    public int Members => Volatile.Read(ref _members);

    /// <summary>The estimated memory of the table.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>All sets, in no particular order. The table may change during enumeration.</summary>
    public IEnumerable<Audience<T>> All => _audiences.Select(static pair => pair.Value);

    /// <summary>Returns the subscribers of a name; null if there are none.</summary>
    public Audience<T>? Find(ReadOnlySpan<byte> name) => Names > 0 && _byName.TryGetValue(name, out var audience) ? audience : null;

    /// <summary>Subscribes a member to a name, and returns that name's set.</summary>
    public Audience<T> Join(ReadOnlySpan<byte> name, T member)
    {
        lock (_lock)
        {
            if (!_byName.TryGetValue(name, out var audience))
            {
                audience = new Audience<T>(name.ToArray());
                _audiences[audience.Name] = audience;
                Count(audience, 1);
            }

            if (audience.Add(member))
                CountMembers(1);
            return audience;
        }
    }

    /// <summary>Removes and returns a whole set, which gains no members afterwards. Returns null if the name has none.</summary>
    public Audience<T>? Take(ReadOnlySpan<byte> name)
    {
        lock (_lock)
        {
            if (!_byName.TryRemove(name, out _, out var audience))
                return null;
            Count(audience, -1);
            CountMembers(-audience.Count);
            return audience;
        }
    }

    public void Leave(Audience<T> audience, T member)
    {
        lock (_lock)
        {
            var isThere = _audiences.TryGetValue(audience.Name, out var present) && present == audience;
            if (!audience.Remove(member) || !isThere)
                return;
            CountMembers(-1);
            if (audience.Count == 0 && _audiences.TryRemove(audience.Name, out _))
                Count(audience, -1);
        }
    }

    private void Count(Audience<T> audience, int change)
    {
        Volatile.Write(ref _count, _count + change);
        CountBytes(change * (Subscriptions.EntryBytes + audience.Name.Length));
    }

    private void CountMembers(int change)
    {
        Volatile.Write(ref _members, _members + change);
        CountBytes(MemberBytes * (long)change);
    }

    private void CountBytes(long change) => Volatile.Write(ref _bytes, _bytes + change);
}
