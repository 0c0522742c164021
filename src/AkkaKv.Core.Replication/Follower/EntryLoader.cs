using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>Where an entry can be applied without the replica's thread waiting for the disk.</summary>
internal enum EntryValues
{
    /// <summary>On the replica's thread, because all that it reads is in memory.</summary>
    Resident,

    /// <summary>Nowhere yet: its values are being loaded.</summary>
    Loading,

    /// <summary>On another thread, because it may read further cold values.</summary>
    Unknown,
}

/// <summary>Loads the cold values of the next entry before it is applied (rule R38).</summary>
internal sealed class EntryLoader(ReplicationSettings settings, Ready ready)
{
    /// <summary>The most bytes that are loaded in advance. A small heap allows half of a command's memory.</summary>
    private const long BytesMax = 32 * 1024 * 1024;

    private readonly NamedValues _named = new(settings.Operations);
    private LoadedValues? _values;

    /// <summary>True from an <see cref="Effect.LoadValues"/> until its result.</summary>
    public bool IsLoading { get; set; }

    /// <summary>Called before each attempt to apply an entry. Unless that must wait, <see cref="EndEntry"/> follows.</summary>
    public EntryValues Prepare(Entry entry, KeyValueState state)
    {
        if (!state.HasColdValues) return EntryValues.Resident;
        var store = state.Residency!.Values;
        var bytesMax = Math.Min(BytesMax, settings.Heap.Limit.CommandBytes / 2);
        var isComplete = _named.Collect(entry, state, _values ??= new LoadedValues(store), bytesMax);

        // The entry may not need an unreadable value after all, or another attempt may succeed.
        if (_values.Failure is not null) return EntryValues.Unknown;
        if (_values.IsIncomplete)
        {
            IsLoading = true;
            ready.Effects.Add(new Effect.LoadValues(_values));
            return EntryValues.Loading;
        }

        if (_values.Bytes > 0) (store.ForEntry, _values) = (_values, null);
        return isComplete && !state.Derived.ReadsValues ? EntryValues.Resident : EntryValues.Unknown;
    }

    /// <summary>Lets go of the values, after their entry or when the state is replaced.</summary>
    public void EndEntry(KeyValueState state)
    {
        state.Residency?.Values.ForEntry = null;
        if (_values is { Bytes: > 0 }) _values = null;
    }
}
