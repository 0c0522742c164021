using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations;

/// <content>Reading and writing collections.</content>
internal ref partial struct Execution
{
    /// <summary>
    /// Gets the collection of a key, or an empty one if the key is absent. For another type, it replies WRONGTYPE and returns false.
    /// </summary>
    public readonly bool TryFind<T>(ReadOnlySpan<byte> key, out T value)
        where T : struct, ICollectionValue<T> => TryRead(Find(key), out value);

    /// <summary>Gets the collection of a key that the command will write, like <see cref="TryFind"/>.</summary>
    public readonly bool TryLookupForWrite<T>(ReadOnlySpan<byte> key, out WriteTarget target, out T value)
        where T : struct, ICollectionValue<T>
    {
        target = LookupForWrite(key);
        return TryRead(target.Item, out value);
    }

    /// <summary>
    /// Gets the collection of a key with a writer that changes single elements in place. The old value must not be used afterwards, and
    /// every change must be stored with <see cref="Write{T}"/>.
    /// </summary>
    public readonly bool TryLookupForWrite<T>(ReadOnlySpan<byte> key, out WriteTarget target, out T value, out TreeWriter writer)
        where T : struct, ICollectionValue<T>
    {
        target = LookupForWrite(key);
        writer = _store!.WriterFor(target);
        return TryRead(target.Item, out value);
    }

    /// <summary>Stores a changed collection and keeps the key's expiry. An empty collection removes the key.</summary>
    /// <param name="target">The key.</param>
    /// <param name="value">
    /// A value derived from the key's own collection. One that may share a tree with another key needs <see cref="Replace{T}"/>.
    /// </param>
    /// <param name="elements">The number of elements that were written or removed; 0 changes nothing.</param>
    public void Write<T>(scoped in WriteTarget target, T value, long elements)
        where T : struct, ICollectionValue<T>
    {
        _charged += elements * Limits.ElementWriteBytes;
        if (elements == 0) return;
        var item = target.Item as CollectionItem;
        var expireAt = item?.ExpireAt ?? Item.NoExpiry;
        if (!value.IsEmpty) _store!.Write(target, T.Type, value.Elements, value.Index, Index, expireAt, isChange: true);
        else _apply!.Databases.Writer.SetItem(null);
        if (_events is not null && (item is not null || !value.IsEmpty)) Notify(target, value.IsEmpty ? null : T.Type);
        if (value.IsEmpty) Remove(item);
    }

    /// <summary>Replaces the value of a key with a collection. An empty collection, or an expiry in the past, removes the key.</summary>
    public void Replace<T>(scoped in WriteTarget target, T value, long expireAt = Item.NoExpiry)
        where T : struct, ICollectionValue<T> => Replace(target, T.Type, value.Elements, value.Index, value.IsEmpty, expireAt);

    /// <inheritdoc cref="Replace{T}"/>
    public void Replace(scoped in WriteTarget target, ItemType type, Tree elements, ICollectionIndex? index, bool isEmpty, long expireAt)
    {
        _charged += elements.Bytes;
        if (isEmpty || expireAt <= ExpiryTime)
        {
            Remove(target.Item);
            return;
        }

        _store!.Write(target, type, elements, index, Index, expireAt, isChange: false);
        if (_events is null) return;
        NotifyOverwritten(target, type);
        Notify(target, type);
    }

    private readonly bool TryRead<T>(Item? item, out T value)
        where T : struct, ICollectionValue<T>
    {
        var collection = item as CollectionItem;
        value = T.Of(collection?.Elements ?? default, collection?.Index, ExpiryTime);
        if (item is null || collection?.Type == T.Type) return true;
        Reply.Error(Errors.WrongType);
        return false;
    }
}
