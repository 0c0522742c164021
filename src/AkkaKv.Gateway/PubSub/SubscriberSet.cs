using AkkaKv.Gateway.Memory;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// The subscribers of one channel, pattern or key. Optimized for a single member, because there may be a million such sets.
/// </summary>
internal sealed class SubscriberSet<T>(byte[] name)
    where T : class
{
    private readonly Lock _lock = new();
    private T? _single;
    private HashSet<T>? _many;

    /// <summary>The cached result of <see cref="Members"/>; null after a change.</summary>
    private volatile T[]? _members;

    public byte[] Name => name;

    public int Count
    {
        get
        {
            lock (_lock)
                return _many?.Count ?? (_single is null ? 0 : 1);
        }
    }

    /// <summary>A snapshot of the members. The array is shared and must not be modified.</summary>
    public T[] Members
    {
        get
        {
            if (_members is { } members)
                return members;
            lock (_lock)
                return _members = _many is not null ? [.. _many] : _single is null ? [] : [_single];
        }
    }

    public bool Has(T member)
    {
        lock (_lock)
            return _many?.Contains(member) ?? (_single == member);
    }

    /// <summary>Adds a member. Returns false if it is already present.</summary>
    public bool Add(T member)
    {
        lock (_lock)
        {
            if (_many is null && _single == member)
                return false;
            if (_single is null && _many is null)
                _single = member;
            else if (!(_many ??= [_single!]).Add(member))
                return false;
            _members = null;
            return true;
        }
    }

    /// <summary>Removes a member. Returns false if it is not present.</summary>
    public bool Remove(T member)
    {
        lock (_lock)
        {
            if (_many is not null ? !_many.Remove(member) : _single != member)
                return false;
            _many?.ShrinkIfSparse();
            _single = null;
            _members = null;
            return true;
        }
    }
}
