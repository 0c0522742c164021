namespace AkkaKv.Core.State;

/// <summary>
/// The separate values that the current entry has used last (rule R38). The cold ones stay loaded, so that a script does not read them for
/// each call. Which values are listed does not depend on which are cold.
/// </summary>
internal sealed class RecentValues
{
    private readonly Dictionary<ValueIdentity, bool> _isCounted = [];
    private ValueStore? _store;
    private long _bytes;

    /// <summary>True once values have been let go, so that any further one may be read for a second time.</summary>
    public bool HasOverflowed { get; private set; }

    /// <summary>Lists a value, and returns false if it is listed already.</summary>
    /// <param name="bytesMax">If the other values have this size, they are let go.</param>
    public bool TryAdd(KeyTable table, Item item, long bytesMax)
    {
        if (_isCounted.ContainsKey(ValueIdentity.Of(table, item))) return false;
        if (_bytes >= bytesMax)
        {
            Clear();
            HasOverflowed = true;
        }

        _isCounted[ValueIdentity.Of(table, item)] = false;
        _bytes += ValueLoad.BytesOf(item);
        if (item is ColdItem cold) (_store = cold.Address.File.Store).Keep(cold);
        return true;
    }

    /// <summary>Returns true once for each copy of a value that may have been loaded.</summary>
    public bool TryCount(ValueIdentity value)
    {
        if (_isCounted.TryGetValue(value, out var isCounted)) _isCounted[value] = true;
        return !isCounted;
    }

    public void Clear()
    {
        _isCounted.Clear();
        _store?.ReleaseKept();
        (_store, _bytes, HasOverflowed) = (null, 0, false);
    }
}

/// <summary>Identifies a value from before the current entry.</summary>
internal readonly record struct ValueIdentity(KeyTable Table, ulong Hash)
{
    public static ValueIdentity Of(KeyTable table, Item item) => new(table, item.Hash);
}
