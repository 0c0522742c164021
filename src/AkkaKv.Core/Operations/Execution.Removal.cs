using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations;

/// <content>How keys go.</content>
internal ref partial struct Execution
{
    /// <summary>Recent removals, in the log or in a read of the whole map.</summary>
    public readonly RemovalHistory Removals => _databases?.Removals ?? _state!.Removals;

    /// <summary>Returns the hash by which <see cref="Removals"/> knows a key.</summary>
    public readonly ulong HashOf(ReadOnlySpan<byte> key) => _store?.Table.Hash(key) ?? _state!.HashOf(key);

    /// <summary>Returns true if an expiry has taken effect, in the log or in a read of the whole map.</summary>
    public readonly bool HasExpired(long expireAt) => expireAt <= (_state?.ExpiryTime ?? ExpiryTime);

    /// <summary>Removes a key, if it is there.</summary>
    /// <param name="item">What it holds.</param>
    /// <param name="name">What that is in Redis's words, where it is no deletion.</param>
    public readonly void Remove(Item? item, string? name = null)
    {
        if (item is null) return;
        _store!.Remove(item);
        if (_notes is not null) Tell(item.Key, name is null ? KeyEvent.Deleted : new KeyEvent(name, KeyEvents.Generic), null);
    }

    /// <summary>Removes a key as it was meant: not if it was written since, nor before its time.</summary>
    public bool Expire(ReadOnlySpan<byte> key, long version)
    {
        if (FindVersion(key, version) is not { } item || item.DueAt > ExpiryTime) return false;
        if (item.IsExpired(ExpiryTime)) _store!.Expire(item, ExpiryTime);
        else Sweep((CollectionItem)item);
        return true;
    }

    /// <summary>Removes a key to make room, if it was not written since.</summary>
    public readonly bool Evict(ReadOnlySpan<byte> key, long version)
    {
        if (FindVersion(key, version) is not { } item) return false;
        _store!.Evicted++;
        _store.Remove(item);
        if (_notes is not null) Tell(key, KeyEvent.Evicted, null);
        return true;
    }

    /// <summary>Removes fields that are gone, which nobody can see: the item keeps its version.</summary>
    private void Sweep(CollectionItem item)
    {
        var hash = HashValue.Of(item.Elements, item.Index, ExpiryTime).Sweep(Limits.FieldsPerSweep, out var removed);
        _made += removed * Limits.ElementWriteBytes;
        _store!.ExpiredFields += removed;
        _store.Put(item, new CollectionItem(item.KeyArray, item.Hash, item.Type, hash.Elements, hash.Index, item.Version, item.ExpireAt));
        if (_notes is not null) Tell(item.Key, KeyEvent.FieldsExpired, item.Type);
    }

    /// <summary>Removes all keys of the database.</summary>
    public void Clear()
    {
        _made += _store!.Clear();
        _notes?.AddAll(Database);
    }

    /// <summary>Removes all keys there are.</summary>
    public void ClearAll()
    {
        _made += _databases!.Clear();
        for (var database = 0; _notes is not null && database < Limits.DatabasesMax; database++) _notes.AddAll(database);
    }

    public readonly void Swap(int one, int other)
    {
        _databases!.Swap(one, other);
        _notes?.AddAll(one);
        _notes?.AddAll(other);
    }

    /// <summary>Not by Aim: that would also remove an item that is not the one that was meant.</summary>
    private readonly Item? FindVersion(ReadOnlySpan<byte> key, long version)
    {
        var item = _store!.Table.Find(key, _store.Table.Hash(key));
        return item?.Version.Value == version ? item : null;
    }
}
