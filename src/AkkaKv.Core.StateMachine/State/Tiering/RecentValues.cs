namespace AkkaKv.Core.State;

/// <summary>
/// The separate values that the current entry has read (rule R38). The cold ones stay loaded, so that a script does not read them for each
/// call. Which values are listed does not depend on which are cold.
/// </summary>
internal sealed class RecentValues
{
    private readonly Dictionary<ValueIdentity, Listed> _values = [];
    private ValueStore? _store;

    /// <summary>The memory of the listed values, as if all were cold.</summary>
    public long Bytes { get; private set; }

    /// <summary>True once values have been let go, so that any further one may be read for a second time.</summary>
    public bool HasOverflowed { get; private set; }

    public bool Contains(ValueIdentity value) => _values.ContainsKey(value);

    /// <summary>Lists a value, and returns false if it is listed already.</summary>
    public bool TryAdd(KeyTable table, Item item)
    {
        var cold = item as ColdItem;
        if (!_values.TryAdd(ValueIdentity.Of(table, item), new Listed(ValueLoad.BytesOf(item), cold?.Address))) return false;
        Bytes += ValueLoad.BytesOf(item);
        if (cold is not null) (_store = cold.Address.File.Store).Keep(cold);
        return true;
    }

    /// <summary>Returns the memory of a listed value once for each copy that may have been loaded, and otherwise 0.</summary>
    public long Count(ValueIdentity value)
    {
        if (!_values.TryGetValue(value, out var listed) || listed.IsCounted) return 0;
        _values[value] = listed with { IsCounted = true };
        return listed.Bytes;
    }

    /// <summary>Lets go of a value that its key no longer has.</summary>
    public void Remove(ValueIdentity value)
    {
        if (!_values.Remove(value, out var listed)) return;
        Bytes -= listed.Bytes;
        if (listed.Address is { } address) _store!.Release(address);
    }

    /// <summary>Lets go of all values, although the entry may need them again.</summary>
    public void Overflow()
    {
        if (_values.Count == 0) return;
        Clear();
        HasOverflowed = true;
    }

    public void Clear()
    {
        _values.Clear();
        _store?.ReleaseKept();
        (_store, Bytes, HasOverflowed) = (null, 0, false);
    }

    /// <param name="Address">Null if the value is resident on this server.</param>
    private readonly record struct Listed(long Bytes, ValueAddress? Address, bool IsCounted = false);
}

/// <summary>Identifies a value from before the current entry.</summary>
internal readonly record struct ValueIdentity(KeyTable Table, ulong Hash)
{
    public static ValueIdentity Of(KeyTable table, Item item) => new(table, item.Hash);
}
