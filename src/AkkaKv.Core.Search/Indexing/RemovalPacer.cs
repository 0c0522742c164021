using AkkaKv.Core.Modules;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Limits the indexed keys that a round expires and evicts (rule R34). The indexes keep each removed document until they have purged it,
/// so a round takes only as many as their backlog has room for.
/// </summary>
internal sealed class RemovalPacer
{
    /// <summary>Later writes wait for a hash that loses fields, so a round has only an entry's allowance divided by this number.</summary>
    private const int FieldsDivisor = 16;

    /// <summary>The counters of the <see cref="IndexCharges"/> at the previous round.</summary>
    private (long AddedWeight, long GrowingWrites) _last;

    /// <inheritdoc cref="DerivedState.LimitRemovals"/>
    /// <remarks>The previous round must have been applied.</remarks>
    public void Trim(KeyValueState state, List<Item> expired, int expiredIn, List<(Item Item, int Database)> evicted)
    {
        var (charges, last) = (state.Indexes.Charges, _last);
        _last = (charges.AddedWeight, charges.GrowingWrites);
        if (state.TableOf(0)?.Observer is PrefixRouter router && expired.Count + evicted.Count > 0)
        {
            // Removals within the allowance add nothing to the IndexDebt. The limit grows by what clients have written since the last
            // round, so that removals keep up with writes.
            var weight = charges.Allowance + Math.Max(0, charges.AddedWeight - last.AddedWeight);
            var writes = charges.GrowingWrites - last.GrowingWrites;
            new Round(router, state.Indexes.FreeBytesForRemovals, weight, charges.Allowance / FieldsDivisor, writes)
                .Trim(expiredIn == 0 ? expired : [], evicted, state.ExpiryTime);
        }
    }

    /// <summary>The remaining limits of a round. The last document may exceed them, so that one of any size can be removed.</summary>
    /// <param name="bytes">The free memory of the backlog.</param>
    /// <param name="weight">The <see cref="IndexingWeight"/> of the documents that may be removed.</param>
    /// <param name="fieldWeight">The same for the hashes that may lose fields.</param>
    /// <param name="writes">The number of further hashes that may lose fields, which costs as much as writing those did.</param>
    private sealed class Round(PrefixRouter router, long bytes, long weight, long fieldWeight, long writes)
    {
        public void Trim(List<Item> expired, List<(Item Item, int Database)> evicted, long expiryTime)
        {
            expired.RemoveAll(item => !TryTake(item, isWhole: item.IsExpired(expiryTime)));

            // The keys behind a postponed one wait too. Otherwise the keys without an index would be evicted in its place.
            var end = evicted.FindIndex(key => key.Database == 0 && !TryTake(key.Item, isWhole: true));
            if (end >= 0) evicted.RemoveRange(end, evicted.Count - end);
        }

        private bool TryTake(Item item, bool isWhole)
        {
            var (indexes, itemWeight) = router.WeightOf(item);
            if (indexes == 0) return true;
            if (bytes <= 0 || (isWhole ? weight <= 0 : writes <= 0 && fieldWeight <= 0)) return false;
            bytes -= indexes * (KeyQueue.BytesOf(item) + (2 * KeyQueue.PlaceBytes));
            if (isWhole) weight -= itemWeight;
            else if (--writes < 0) fieldWeight -= itemWeight;
            return true;
        }
    }
}
