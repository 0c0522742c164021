using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations;

/// <content>Removing keys.</content>
internal ref partial struct Execution
{
    /// <summary>The recent removals. Available in the log and in reads of the whole store.</summary>
    public readonly RemovalHistory Removals => _apply?.Databases.Removals ?? _read.State!.Removals;

    /// <summary>Returns the hash by which <see cref="Removals"/> knows a key.</summary>
    public readonly ulong HashOf(ReadOnlySpan<byte> key) => _store?.Table.Hash(key) ?? _read.State!.HashOf(key);

    /// <summary>Returns true if an expiry has taken effect, in the log or in a read of the whole map.</summary>
    public readonly bool HasExpired(long expireAt) => expireAt <= (_read.State?.ExpiryTime ?? ExpiryTime);

    /// <summary>Removes a key if it exists.</summary>
    /// <param name="item">The key's item.</param>
    /// <param name="name">The keyspace event, if it is not <c>del</c>.</param>
    public readonly void Remove(Item? item, string? name = null)
    {
        if (item is null) return;
        _store!.Remove(item);
        if (_events is not null) Notify(item.Key, name is null ? KeyEvent.Deleted : new KeyEvent(name, KeyEvents.Generic), null);
    }

    /// <summary>Removes a key or its expired fields, provided that the key still has this version and its expiry has passed.</summary>
    public bool Expire(ReadOnlySpan<byte> key, long version)
    {
        if (FindVersion(key, version) is not { } item || item.DueAt > ExpiryTime) return false;
        if (item.IsExpired(ExpiryTime)) _store!.Expire(item, ExpiryTime);
        else Sweep((CollectionItem)item);
        return true;
    }

    /// <summary>Evicts a key, provided that it still has this version.</summary>
    public readonly bool Evict(ReadOnlySpan<byte> key, long version)
    {
        if (FindVersion(key, version) is not { } item) return false;
        _store!.Evicted++;
        _store.EvictedBytes += item.MemoryBytes;
        _store.Remove(item);
        if (_events is not null) Notify(key, KeyEvent.Evicted, null);
        return true;
    }

    /// <summary>Removes expired fields. No client can observe that, so the item keeps its version.</summary>
    private void Sweep(CollectionItem item)
    {
        var hash = HashValue.Of(item.Elements, item.Index, ExpiryTime).Sweep(Limits.FieldsPerSweep, out var removed);
        _charged += removed * Limits.ElementWriteBytes;
        _store!.ExpiredFields += removed;
        _store.Put(item, new CollectionItem(item.KeyArray, item.Hash, item.Type, hash.Elements, hash.Index, item.Version, item.ExpireAt));
        if (_events is not null) Notify(item.Key, KeyEvent.FieldsExpired, item.Type);
    }

    /// <summary>Removes all keys of the current database.</summary>
    public void Clear()
    {
        _charged += _store!.Clear();
        _events?.AddAll(Database);
    }

    /// <summary>Removes all keys of all databases.</summary>
    public void ClearAll()
    {
        _charged += _apply!.Databases.Clear();
        _apply.Databases.NotifyAll();
    }

    public readonly void Swap(int one, int other)
    {
        _apply!.Databases.Swap(one, other);
        _events?.AddAll(one);
        _events?.AddAll(other);
    }

    /// <summary>
    /// Finds an item by version. An ordinary lookup would also remove an expired item of another version. A key that has moved to another
    /// shard is dropped instead, because that shard raises its events.
    /// </summary>
    private readonly Item? FindVersion(ReadOnlySpan<byte> key, long version)
    {
        var item = _store!.Table.Find(key, _store.Table.Hash(key));
        if (item is null || Shard?.IsLeftover(key) != true) return item?.Version.Value == version ? item : null;
        _store.Drop(item);
        return null;
    }
}
