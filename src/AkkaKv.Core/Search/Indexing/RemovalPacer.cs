using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Limits the indexed keys that a round of expiry and eviction removes, because later writes wait for their indexing (rule R34). The limit
/// doubles while the indexes keep up, and is halved when they do not. Beyond it, a round may remove as much as clients have added since the
/// last. A new leader creates its own, so that what was written before does not count.
/// </summary>
internal sealed class RemovalPacer(IndexMaintainer start)
{
    private const int KeysMin = 16;

    private int _keysMax;
    private bool _hasPostponed;

    /// <summary>What the current round may still remove: keys, and then an <see cref="IndexingWeight"/>.</summary>
    private int _keysLeft;
    private long _weightLeft;

    /// <summary>The counters as of the last round.</summary>
    private long _addedWeight = start.Ledger.AddedWeight;
    private long _laggingEntries = start.LaggingEntries;

    /// <summary>Takes the keys that must wait for a later round out of the lists. The previous round must have been applied.</summary>
    /// <param name="expired">Keys of the database <paramref name="expiredIn"/>.</param>
    /// <param name="evicted">Keys in the order in which the policy wants them evicted.</param>
    public void Trim(KeyValueState state, List<Item> expired, int expiredIn, List<(Item Item, int Database)> evicted)
    {
        BeginRound(state.Indexes);
        _hasPostponed = expired.RemoveAll(item => !TryTake(item, state.TableOf(expiredIn))) > 0;

        // No key is evicted in place of a postponed one, be that expired or just older.
        var end = _hasPostponed ? 0 : evicted.FindIndex(key => !TryTake(key.Item, state.TableOf(key.Database)));
        if (end < 0) return;
        evicted.RemoveRange(end, evicted.Count - end);
        _hasPostponed = true;
    }

    private void BeginRound(IndexMaintainer indexes)
    {
        var hasLagged = indexes.LaggingEntries != _laggingEntries;
        _keysMax = _hasPostponed ? Math.Clamp(hasLagged ? _keysMax / 2 : 2 * _keysMax, KeysMin, Limits.ExpiriesPerRound) : KeysMin;
        (_keysLeft, _weightLeft) = (_keysMax, indexes.Ledger.AddedWeight - _addedWeight);
        (_addedWeight, _laggingEntries) = (indexes.Ledger.AddedWeight, indexes.LaggingEntries);
    }

    /// <summary>Returns true if this round may remove a key.</summary>
    private bool TryTake(Item item, KeyTable? table)
    {
        var weight = table?.Observer is PrefixRouter router ? router.WeightOf(item) : 0;
        return weight == 0 || --_keysLeft >= 0 || (_weightLeft -= weight) >= 0;
    }
}
