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
        if (IsListed(old) != IsListed(item)) _all = IsListed(item) ? _all.Add(item!.Key.ToArray()) : _all.Remove(old!.Key.ToArray());
    }

    private static bool IsListed(Item? item) =>
        item is CollectionItem { Index: IVectorCollection, ElementCount: > GraphRules.ScannedElementsMax };
}
