using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Shortens a round of expiry whose keys are indexed, because later writes wait for its indexing (rule R34). A round may also remove as
/// much as clients have written since the last one, so that expiry keeps up with them.
/// </summary>
internal sealed class ExpiryPacer
{
    /// <summary>The <see cref="IndexLedger.WrittenWeight"/> at the last round.</summary>
    private long _written;

    /// <summary>Cuts off the keys that must wait for a later round. At least one remains.</summary>
    public void Trim(List<Item> expired, KeyTable table, IndexMaintainer indexes)
    {
        var weightLeft = (indexes.Pace.EntryWork / IndexReader.IndexingCost) + Math.Max(0, indexes.Ledger.WrittenWeight - _written);
        _written = indexes.Ledger.WrittenWeight;
        if (expired.Count == 0 || table.Observer is not PrefixRouter router) return;
        var count = 0;
        do weightLeft -= WeightOf(expired[count++].Key, table, router);
        while (count < expired.Count && weightLeft > 0);
        expired.RemoveRange(count, expired.Count - count);
    }

    private static long WeightOf(ReadOnlySpan<byte> key, KeyTable table, PrefixRouter router)
    {
        var indexes = router.IndexesOf(key);
        if (indexes.Count == 0 || table.Find(key, table.Hash(key), ItemAccess.View) is not { } item) return 0;
        return indexes.Sum(index => index.Definition.KeyType == item.Type ? index.Weight.WorstOfDocument(item.MemoryBytes) : 0);
    }
}
