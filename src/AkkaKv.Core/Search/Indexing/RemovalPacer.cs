using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Limits the indexed keys that one round expires, and those that it evicts, because later writes wait for their indexing (rule R34). The
/// limit doubles while the indexes keep up, and is halved when they do not. A round may also remove as many documents as clients have
/// written since the last.
/// </summary>
internal sealed class RemovalPacer
{
    private const int KeysMin = 16;

    private int _keysMax;
    private bool _hasPostponed;

    /// <summary>The counters as of the last round.</summary>
    private long _growingWrites;
    private long _laggingEntries;

    /// <summary>Takes the keys that must wait for a later round out of the lists. The previous round must have been applied.</summary>
    /// <param name="expired">Keys of the database <paramref name="expiredIn"/>.</param>
    /// <param name="evicted">Keys in the order in which the policy wants them evicted.</param>
    public void Trim(KeyValueState state, List<Item> expired, int expiredIn, List<(Item Item, int Database)> evicted)
    {
        var (limit, count) = (NextLimit(state.Indexes), expired.Count + evicted.Count);
        var left = limit;
        expired.RemoveAll(item => IsIndexed(state, item, expiredIn) && --left < 0);

        // The keys behind a postponed one wait too. Otherwise the keys without an index would be evicted in its place.
        left = limit;
        var end = evicted.FindIndex(key => IsIndexed(state, key.Item, key.Database) && --left < 0);
        if (end >= 0) evicted.RemoveRange(end, evicted.Count - end);
        _hasPostponed = expired.Count + evicted.Count < count;
    }

    private long NextLimit(IndexMaintainer indexes)
    {
        var (writes, hasLagged) = (indexes.Ledger.GrowingWrites - _growingWrites, indexes.LaggingEntries != _laggingEntries);
        (_growingWrites, _laggingEntries) = (indexes.Ledger.GrowingWrites, indexes.LaggingEntries);
        _keysMax = _hasPostponed ? Math.Clamp(hasLagged ? _keysMax / 2 : 2 * _keysMax, KeysMin, Limits.ExpiriesPerRound) : KeysMin;
        return _keysMax + Math.Max(0, writes);
    }

    private static bool IsIndexed(KeyValueState state, Item item, int database) =>
        state.TableOf(database)?.Observer is PrefixRouter router && router.IsIndexed(item);
}
