namespace AkkaKv.Gateway.Memory;

/// <summary>Frees the space of removed entries, which are no longer charged.</summary>
internal static class SparseCollections
{
    /// <summary>A smaller collection is not worth shrinking, and would soon grow again.</summary>
    private const int CapacityMin = 16;

    public static void ShrinkIfSparse<TKey, TValue>(this Dictionary<TKey, TValue> dictionary)
        where TKey : notnull
    {
        if (IsSparse(dictionary.Count, dictionary.Capacity))
            dictionary.TrimExcess();
    }

    public static void ShrinkIfSparse<T>(this HashSet<T> set)
    {
        if (IsSparse(set.Count, set.Capacity))
            set.TrimExcess();
    }

    private static bool IsSparse(int count, int capacity) => capacity > CapacityMin && count < capacity / 4;
}
