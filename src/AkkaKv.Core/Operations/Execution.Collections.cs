using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations;

/// <content>How collections are found and written.</content>
internal ref partial struct Execution
{
    /// <summary>The collection that a key holds, an empty one when it is absent; on false the error is answered.</summary>
    public readonly bool TryFind<T>(ReadOnlySpan<byte> key, out T value)
        where T : struct, ICollectionValue<T> => TryRead(Find(key), out value);

    /// <summary>The same as <see cref="TryFind"/> for a key that is to be written.</summary>
    public readonly bool TryAim<T>(ReadOnlySpan<byte> key, out Target target, out T value)
        where T : struct, ICollectionValue<T>
    {
        target = Aim(key);
        return TryRead(target.Item, out value);
    }

    /// <summary>
    /// The same for a command that changes single elements of this one key, and needs nothing of the old collection afterwards. What it
    /// changes by the writer it has to <see cref="Write{T}"/>.
    /// </summary>
    public readonly bool TryAim<T>(ReadOnlySpan<byte> key, out Target target, out T value, out TreeWriter writer)
        where T : struct, ICollectionValue<T>
    {
        target = Aim(key);
        writer = _store!.WriterFor(target);
        return TryRead(target.Item, out value);
    }

    /// <summary>Gives a key a collection, or takes the key away when that is empty. The expiry stays.</summary>
    /// <param name="target">The key.</param>
    /// <param name="value">What was made of its collection. It has no tree of another key's: that is for <see cref="Replace"/>.</param>
    /// <param name="elements">How many elements were written or removed; nothing happens when none was.</param>
    public void Write<T>(scoped in Target target, T value, long elements)
        where T : struct, ICollectionValue<T>
    {
        _made += elements * Limits.ElementWriteBytes;
        if (elements == 0) return;
        var item = target.Item as CollectionItem;
        var expireAt = item?.ExpireAt ?? Item.NoExpiry;
        if (!value.IsEmpty) _store!.Write(target, T.Type, value.Elements, value.Index, Index, expireAt, isChange: true);
        else _databases!.Writer.TurnTo(null);
        if (_notes is not null && (item is not null || !value.IsEmpty)) Tell(target, value.IsEmpty ? null : T.Type);
        if (value.IsEmpty) Remove(item);
    }

    /// <summary>
    /// Gives a key a collection in place of whatever it holds; an empty one takes the key away, and so does an expiry that has passed.
    /// </summary>
    public void Replace<T>(scoped in Target target, T value, long expireAt = Item.NoExpiry)
        where T : struct, ICollectionValue<T>
    {
        _made += value.Elements.Bytes;
        if (value.IsEmpty || expireAt <= ExpiryTime)
        {
            Remove(target.Item);
            return;
        }

        _store!.Write(target, T.Type, value.Elements, value.Index, Index, expireAt, isChange: false);
        if (_notes is null) return;
        TellOverwritten(target, T.Type);
        Tell(target, T.Type);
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
