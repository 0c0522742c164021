namespace AkkaKv.Core.State;

/// <summary>
/// The cold values of one read or one entry, for a thread that must not wait for the disk. An attempt collects those that are missing.
/// They are then loaded together, and the next attempt looks its keys up again. Used by one thread at a time.
/// </summary>
/// <param name="isScan">True for values that are needed only once. They are neither cached nor promoted.</param>
internal sealed class LoadedValues(ValueStore store, bool isScan = false)
{
    /// <summary>One batch occupies at most this many readers.</summary>
    private const int ParallelMax = 8;

    /// <summary>A value that is missing has no load yet.</summary>
    private readonly Dictionary<ValueAddress, ValueLoad?> _loads = [];
    private readonly List<ColdItem> _missing = [];
    private volatile bool _isCancelled;
    private int _pending;

    /// <summary>The number of values that <see cref="Load"/> has yet to read. Nothing else may be used until it is 0.</summary>
    public int Pending => Volatile.Read(ref _pending);

    /// <summary>The memory of all values, including the missing ones.</summary>
    public long Bytes { get; private set; }

    /// <summary>True if an attempt has lacked a value, so that its result must be discarded.</summary>
    public bool IsIncomplete => _missing.Count > 0 || Failure is not null;

    /// <summary>Why a value that an attempt has needed again cannot be read; otherwise null.</summary>
    public ColdValueException? Failure { get; private set; }

    /// <summary>Returns an item like <see cref="ColdItem.Load"/>; null if its value is missing.</summary>
    public Item? Find(ColdItem item, ItemAccess access)
    {
        if (!_loads.TryGetValue(item.Address, out var load))
        {
            _loads[item.Address] = load = store.FindLoaded(item);
            Bytes += ValueLoad.BytesOf(item);
            if (load is null) _missing.Add(item);
        }

        Failure ??= load?.Failure;
        return load?.Value is { } value ? item.With(value, access) : null;
    }

    /// <summary>Returns a value that has been loaded, or null.</summary>
    public Item? ValueAt(ValueAddress address) => _loads.GetValueOrDefault(address)?.Value;

    /// <summary>Lets the next attempt read the values again that have failed.</summary>
    public void ForgetFailures()
    {
        Failure = null;
        foreach (var (address, load) in _loads)
            if (load?.Failure is not null && _loads.Remove(address)) Bytes -= ValueLoad.BytesOf(load.Item);
    }

    /// <summary>Skips the reads that have not begun, because nobody waits for them.</summary>
    public void Cancel() => _isCancelled = true;

    /// <summary>Starts to load the missing values, of which there must be some. The callback runs on another thread.</summary>
    /// <inheritdoc cref="IValueReaders.Start" path="/param"/>
    public void Load(bool isForLog, Action onLoaded)
    {
        var loads = _missing.ConvertAll(item => _loads[item.Address] = isScan ? new ValueLoad(item) : store.Share(item));
        _missing.Clear();
        _pending = loads.Count;
        var taken = 0;
        for (var i = 0; i < Math.Min(ParallelMax, loads.Count); i++) store.Readers.Start(RunNext, isForLog);

        // Each value goes to the end of the queue, so that a large batch does not hold up the others.
        void RunNext()
        {
            if (_isCancelled) return;
            var number = Interlocked.Increment(ref taken) - 1;
            loads[number].Run(isMiss: !isForLog && !isScan);
            if (!isScan) store.OnAccessed(loads[number].Item, loads[number].Value);
            if (number + ParallelMax < loads.Count) store.Readers.Start(RunNext, isForLog);
            if (Interlocked.Decrement(ref _pending) == 0) onLoaded();
        }
    }
}
