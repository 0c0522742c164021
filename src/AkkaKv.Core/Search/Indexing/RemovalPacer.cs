using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Limits the indexed keys that a round expires, and those that it evicts, because later writes wait for their indexing (rule R34). The
/// limit doubles while the indexes keep up, and is halved when they do not. Beyond it, a round may undo as much as clients have written
/// since the last. A new leader creates its own, so that what was written before does not count.
/// </summary>
internal sealed class RemovalPacer(IndexMaintainer start)
{
    private const int KeysMin = 16;

    private int _keysMax;
    private bool _hasPostponed;
    private Counters _last = new(start);

    /// <summary>Takes the keys that must wait for a later round out of the lists. The previous round must have been applied.</summary>
    /// <param name="expired">Keys of the database <paramref name="expiredIn"/> that have expired, or have expired fields.</param>
    /// <param name="evicted">Keys in the order in which the policy wants them evicted.</param>
    public void Trim(KeyValueState state, List<Item> expired, int expiredIn, List<(Item Item, int Database)> evicted)
    {
        var (now, count) = (new Counters(state.Indexes), expired.Count + evicted.Count);
        var hasLagged = now.LaggingEntries != _last.LaggingEntries;
        _keysMax = _hasPostponed ? Math.Clamp(hasLagged ? _keysMax / 2 : 2 * _keysMax, KeysMin, Limits.ExpiriesPerRound) : KeysMin;
        var expiry = new Allowance(_keysMax, now.AddedWeight - _last.AddedWeight, now.GrowingWrites - _last.GrowingWrites);
        var eviction = expiry;
        _last = now;
        expired.RemoveAll(item => !expiry.TryTake(WeightOf(item, state.TableOf(expiredIn)), item.IsExpired(state.ExpiryTime)));

        // The keys behind a postponed one wait too. Otherwise the keys without an index would be evicted in its place.
        var end = evicted.FindIndex(key => !eviction.TryTake(WeightOf(key.Item, state.TableOf(key.Database)), isWhole: true));
        if (end >= 0) evicted.RemoveRange(end, evicted.Count - end);
        _hasPostponed = expired.Count + evicted.Count < count;
    }

    private static long WeightOf(Item item, KeyTable? table) => table?.Observer is PrefixRouter router ? router.WeightOf(item) : 0;

    private readonly record struct Counters(long AddedWeight, long GrowingWrites, long LaggingEntries)
    {
        public Counters(IndexMaintainer indexes)
            : this(indexes.Ledger.AddedWeight, indexes.Ledger.GrowingWrites, indexes.LaggingEntries)
        {
        }
    }

    /// <summary>What is left of a round.</summary>
    /// <param name="keys">The number of documents of any size.</param>
    /// <param name="addedWeight">The <see cref="IndexingWeight"/> of further documents that may be removed.</param>
    /// <param name="writes">The number of further hashes that may lose fields, which costs as much as writing those did.</param>
    private struct Allowance(int keys, long addedWeight, long writes)
    {
        /// <param name="weight">The weight of the key; 0 if no index has it.</param>
        /// <param name="isWhole">False if only fields of the key are removed.</param>
        public bool TryTake(long weight, bool isWhole) =>
            weight == 0 || (!isWhole && --writes >= 0) || --keys >= 0 || (isWhole && (addedWeight -= weight) >= 0);
    }
}
