using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Limits the indexed keys in a round of expiry, because later writes wait for their indexing (rule R34). The limit doubles while the
/// indexes keep up, and is halved when they do not. A round may also remove as many documents as clients have written since the last.
/// </summary>
internal sealed class ExpiryPacer
{
    private const int KeysMin = 16;

    private int _keysMax;
    private bool _hasPostponed;

    /// <summary>The counters as of the last round.</summary>
    private long _growingWrites;
    private long _laggingEntries;

    /// <summary>Removes the keys that must wait for a later round. The previous round must have been applied.</summary>
    public void Trim(List<Item> expired, KeyTable table, IndexMaintainer indexes)
    {
        var (writes, hasLagged) = (indexes.Ledger.GrowingWrites - _growingWrites, indexes.LaggingEntries != _laggingEntries);
        (_growingWrites, _laggingEntries) = (indexes.Ledger.GrowingWrites, indexes.LaggingEntries);
        if (_hasPostponed) _keysMax = Math.Clamp(hasLagged ? _keysMax / 2 : 2 * _keysMax, KeysMin, Limits.ExpiriesPerRound);
        else _keysMax = KeysMin;
        _hasPostponed = table.Observer is PrefixRouter router && Postpone(expired, router, _keysMax + Math.Max(0, writes)) > 0;
    }

    /// <summary>Leaves only so many indexed keys in the list. Returns the number of those that it has removed.</summary>
    private static int Postpone(List<Item> expired, PrefixRouter router, long keysLeft) =>
        expired.RemoveAll(item => router.IndexesOf(item.Key).Exists(index => index.Definition.KeyType == item.Type) && --keysLeft < 0);
}
