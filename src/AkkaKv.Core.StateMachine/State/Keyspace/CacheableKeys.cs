using System.Collections.Immutable;
using AkkaKv.Core.Modules;

namespace AkkaKv.Core.State;

/// <summary>The index of a collection for which a module keeps an <see cref="ILocalCache"/> once it is large.</summary>
internal interface ICacheableCollection
{
    long UncachedElementsMax { get; }
}

/// <summary>Lists the keys of a table whose collections are large enough for an <see cref="ILocalCache"/>.</summary>
internal sealed class CacheableKeys
{
    private volatile ImmutableSortedSet<byte[]> _all = ImmutableSortedSet.Create(KeyComparer.Sorter);

    /// <summary>The keys. Each stays the same array for as long as it is listed. For any thread.</summary>
    public ImmutableSortedSet<byte[]> All => _all;

    /// <summary>Records a write. An item is null if the key is absent.</summary>
    public void OnChange(Item? old, Item? item)
    {
        // The old item cannot tell whether it was listed, because a write in place has changed its count.
        if ((AsCacheable(item) ?? AsCacheable(old))?.KeyArray is not { } key) return;
        var isLarge = item is CollectionItem { Index: ICacheableCollection index } && item.ElementCount > index.UncachedElementsMax;
        if (isLarge != _all.Contains(key)) _all = isLarge ? _all.Add([.. key]) : _all.Remove(key);
    }

    private static CollectionItem? AsCacheable(Item? item) => item is CollectionItem { Index: ICacheableCollection } found ? found : null;
}
