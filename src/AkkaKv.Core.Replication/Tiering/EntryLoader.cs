using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>Where an entry can be applied without the replica's thread waiting for the disk.</summary>
internal enum EntryValues
{
    /// <summary>On the replica's thread, because all that it reads is in memory.</summary>
    Resident,

    /// <summary>Nowhere yet: its values are being loaded or repaired.</summary>
    Loading,

    /// <summary>On another thread, because it may read further cold values.</summary>
    Unknown,
}

/// <summary>Loads the cold values of the next entry before it is applied (rule R38).</summary>
internal sealed class EntryLoader(ReplicationSettings settings, StoreRules rules, IClock clock, Ready ready)
{
    /// <summary>The most bytes that are loaded in advance. A small heap allows half of a command's memory.</summary>
    private const long BytesMax = 32 * 1024 * 1024;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>How long an entry waits for a read error to pass or to count as damage, and then for <see cref="ValueRepair"/>.</summary>
    private static readonly TimeSpan ErrorPatience = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan RepairPatience = TimeSpan.FromSeconds(3);

    private readonly NamedValues _named = new(settings.Operations);
    private LoadedValues? _values;

    /// <summary>What the next entry waits for, and the end of that wait.</summary>
    private (ulong Hash, bool IsDamage, Instant Until)? _unreadable;

    /// <summary>The time of the next attempt; never during an <see cref="StoreEffect.LoadValues"/>, and null if no entry waits.</summary>
    public Instant? WaitsUntil { get; private set; }

    /// <summary>Since when the next entry has waited for unreadable values; otherwise null.</summary>
    public Instant? FailingSince { get; private set; }

    public void OnLoaded() => WaitsUntil = null;

    /// <summary>Called before each attempt to apply an entry. Unless that must wait, <see cref="EndEntry"/> follows.</summary>
    public EntryValues Prepare(Entry entry, KeyValueState state)
    {
        WaitsUntil = null;
        if (!state.HasColdValues) return EntryValues.Resident;
        var store = state.Residency!.Values;
        var bytesMax = Math.Min(BytesMax, settings.Heap.Limit.CommandBytes / 2);
        var isComplete = _named.Collect(entry, state, _values ??= new LoadedValues(store), bytesMax);

        // The entry may not need an unreadable value after all.
        if (_values.Failure is { } failure) return TryWaitFor(failure) ? EntryValues.Loading : EntryValues.Unknown;
        if (_values.IsIncomplete)
        {
            WaitsUntil = Instant.Never;
            ready.Effects.Add(new StoreEffect.LoadValues(_values));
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
        (_unreadable, FailingSince) = (null, null);
    }

    /// <summary>
    /// Only a server that has not applied the entry still has the value. If all servers meet damage, the last one to do so is repaired
    /// that way, and then has a state for the others.
    /// </summary>
    private bool TryWaitFor(ColdValueException failure)
    {
        var now = clock.Now;
        FailingSince ??= now;
        if (_unreadable is not { } known || known.Hash != failure.Item.Hash || known.IsDamage != failure.IsDamage)
            _unreadable = (failure.Item.Hash, failure.IsDamage, now + (failure.IsDamage ? RepairPatience : ErrorPatience));
        if (!rules.WaitsForRepair || now >= _unreadable.Value.Until) return false;
        _values!.ForgetFailures();
        WaitsUntil = now + RetryInterval;
        return true;
    }
}
