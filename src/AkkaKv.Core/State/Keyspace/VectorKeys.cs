using System.Collections.Immutable;
using AkkaKv.Core.Search;

namespace AkkaKv.Core.State;

/// <summary>Lists the keys of a table whose collections have enough vectors for a graph.</summary>
internal sealed class VectorKeys
{
    private volatile ImmutableSortedSet<byte[]> _all = ImmutableSortedSet.Create(KeyComparer.Sorter);

    /// <summary>The keys. Each stays the same array for as long as it is listed. For any thread.</summary>
    public ImmutableSortedSet<byte[]> All => _all;

    /// <summary>Records a write. An item is null if the key is absent.</summary>
    public void OnChange(Item? old, Item? item)
    {
        // The old item cannot tell whether it was listed, because a write in place has changed its count.
        if ((AsVectors(item) ?? AsVectors(old))?.KeyArray is not { } key) return;
        var isLarge = AsVectors(item)?.ElementCount > GraphRules.ScannedElementsMax;
        if (isLarge != _all.Contains(key)) _all = isLarge ? _all.Add([.. key]) : _all.Remove(key);
    }

    private static CollectionItem? AsVectors(Item? item) => item is CollectionItem { Index: IVectorCollection } vectors ? vectors : null;
}
