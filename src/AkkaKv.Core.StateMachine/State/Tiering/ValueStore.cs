namespace AkkaKv.Core.State;

/// <summary>Reads the cold values of one server, and keeps the most recent ones for repeated lookups and promotion. Thread-safe.</summary>
/// <param name="cacheBytesMax">The memory of the kept values. The last one is kept in any case.</param>
internal sealed class ValueStore(IDataFiles files, IValueReaders readers, long cacheBytesMax)
{
    /// <summary>The most accesses that wait for <see cref="TryTakeAccessed"/>. Further ones promote nothing.</summary>
    private const int AccessesMax = 4096;

    /// <summary>The most values that are read ahead at once, and the longest. Nobody has reserved memory for them.</summary>
    private const int PrefetchesMax = 64;
    private const int PrefetchedBytesMax = 32 * 1024;

    private readonly Lock _lock = new();
    private readonly Dictionary<ValueAddress, ValueLoad> _cache = [];
    private readonly Dictionary<ValueAddress, ValueLoad> _kept = [];
    private readonly Queue<ValueAddress> _oldestFirst = new();
    private readonly Queue<ColdItem> _accessed = new();

    /// <summary>The largest value that waits for promotion. The next load may push it out of the cache, however busy it is.</summary>
    private (ColdItem Item, Item Value)? _largestAccessed;
    private volatile LoadedValues? _forEntry;
    private volatile bool _awaitsCheckpoint;
    private long _cacheBytes;
    private long _reads;
    private long _misses;
    private long _rewrites;
    private long _rewrittenBytes;
    private long _checkpoints;
    private long _unannouncedLoads;
    private int _runningReads;
    private int _prefetches;
    private int _retries;
    private long _retryPeriods;
    private int _probes;

    public IDataFiles Files => files;

    public IValueReaders Readers => readers;

    public DamagedValues Damage { get; } = new();

    /// <summary>True to let values of any length become cold, although short ones save no memory. Only tests set it.</summary>
    public bool SeparatesShortValues { get; init; }

    /// <summary>The values of the entry that is being applied. They must not change while they are set here.</summary>
    public LoadedValues? ForEntry
    {
        get => _forEntry;
        set => _forEntry = value;
    }

    /// <summary>True while memory is short until a checkpoint has written the dirty values, so that it must not be throttled.</summary>
    public bool AwaitsCheckpoint
    {
        get => _awaitsCheckpoint;
        set => _awaitsCheckpoint = value;
    }

    /// <summary>The number of values that have been read from the disk.</summary>
    public long Reads => Volatile.Read(ref _reads);

    /// <summary>The part of <see cref="Reads"/> that has not ended.</summary>
    public int RunningReads => Volatile.Read(ref _runningReads);

    /// <summary>While some work waits for a failed read to be repeated, a number that identifies that period; otherwise null.</summary>
    public long? RetryPeriod => Volatile.Read(ref _retries) > 0 ? Volatile.Read(ref _retryPeriods) : null;

    /// <summary>The number of lookups that may have waited for the disk, because their value was not loaded in advance.</summary>
    public long UnannouncedLoads => Volatile.Read(ref _unannouncedLoads);

    /// <summary>The part of <see cref="Reads"/> that commands which only read have caused.</summary>
    public long Misses => Volatile.Read(ref _misses);

    /// <summary>The cold values that writes have loaded and changed, each of which a checkpoint writes again in full.</summary>
    public long Rewrites => Volatile.Read(ref _rewrites);

    /// <summary>The size of the <see cref="Rewrites"/>.</summary>
    public long RewrittenBytes => Volatile.Read(ref _rewrittenBytes);

    public long CacheBytes => Volatile.Read(ref _cacheBytes);

    /// <summary>The number of calls of <see cref="OnCheckpointWritten"/>.</summary>
    public long Checkpoints => Volatile.Read(ref _checkpoints);

    /// <summary>Returns the size of the cache for a <c>max-memory</c>. A larger one would keep values beyond a young collection.</summary>
    public static long CacheBytesFor(long memoryBytes) => Math.Min(memoryBytes / 64, 2 * 1024 * 1024);

    public void CountMiss() => Interlocked.Increment(ref _misses);

    public void CountRewrite(ColdItem item)
    {
        Interlocked.Increment(ref _rewrites);
        Interlocked.Add(ref _rewrittenBytes, item.SnapshotBytes);
    }

    public void OnCheckpointWritten() => Interlocked.Increment(ref _checkpoints);

    /// <summary>Returns a value for a command, from memory or else from the disk.</summary>
    /// <inheritdoc cref="Read(ColdItem)" path="/exception"/>
    public Item Load(ColdItem item)
    {
        if (ForEntry?.ValueAt(item.Address) is { } value) return value;
        Interlocked.Increment(ref _unannouncedLoads);
        var load = Share(item);
        load.Run();
        OnAccessed(item, load.Value);
        return load.Value ?? (load.Failure!.IsDamage ? throw load.Failure : Read(item));
    }

    /// <summary>Returns the load of a value if it has succeeded and is still kept; otherwise null.</summary>
    public ValueLoad? FindLoaded(ColdItem item)
    {
        lock (_lock)
        {
            if (_cache.GetValueOrDefault(item.Address) is not { Value: not null } load) return null;
            OnAccessed(item, load.Value);
            return load;
        }
    }

    /// <summary>Returns the load of a value, which the caller must run. One that has failed is replaced.</summary>
    public ValueLoad Share(ColdItem item)
    {
        lock (_lock)
        {
            if (_kept.GetValueOrDefault(item.Address) is { Failure: null } kept) return kept;
            if (!_cache.TryGetValue(item.Address, out var load)) MakeRoomFor(item);
            return load is { Failure: null } ? load : _cache[item.Address] = new ValueLoad(item);
        }
    }

    /// <summary>Has a value stay in memory from its next load until it is released.</summary>
    public void Keep(ColdItem item)
    {
        if (ForEntry?.ValueAt(item.Address) is not null) return;
        lock (_lock) _kept[item.Address] = Share(item);
    }

    public void Release(ValueAddress kept)
    {
        lock (_lock) _kept.Remove(kept);
    }

    public void ReleaseKept()
    {
        lock (_lock) _kept.Clear();
    }

    /// <summary>Empties the cache, because no value is cold any longer.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            _cache.Clear();
            _oldestFirst.Clear();
            _accessed.Clear();
            (_largestAccessed, _cacheBytes) = (null, 0);
        }
    }

    /// <summary>Starts to load a value that a command is about to need, unless the disk is busy.</summary>
    public void Prefetch(ColdItem item)
    {
        if (item.MemoryBytes > PrefetchedBytesMax || Volatile.Read(ref _prefetches) >= PrefetchesMax) return;
        if (Share(item) is not { Value: null } load) return;
        Interlocked.Increment(ref _prefetches);
        readers.Start(Run, isForLog: false);

        void Run()
        {
            load.Run(isMiss: true);
            Interlocked.Decrement(ref _prefetches);
        }
    }

    /// <summary>Makes a loaded value a candidate for promotion.</summary>
    public void OnAccessed(ColdItem item, Item? value)
    {
        if (value is null) return;
        lock (_lock)
        {
            if (item.MemoryBytes > (_largestAccessed?.Item.MemoryBytes ?? PrefetchedBytesMax)) _largestAccessed = (item, value);
            if (_accessed.Count < AccessesMax) _accessed.Enqueue(item);
        }
    }

    /// <summary>Reads a value from the disk, for work that cannot start over. It waits for an error to pass.</summary>
    /// <exception cref="ColdValueException">The value is damaged, its file is gone, or the error has lasted too long.</exception>
    public Item Read(ColdItem item) => Read(item, waits: true);

    /// <summary>Like <see cref="Read(ColdItem)"/>, but fails at once on an error that may pass.</summary>
    public Item ReadWithoutWaiting(ColdItem item) => Read(item, waits: false);

    /// <summary>Repeats a failed read that nobody waits for, so it is no stall. Returns null if it fails, and lists any damage.</summary>
    public Item? TryReadAgain(ColdItem item)
    {
        try
        {
            return Decode(item, isRetry: true);
        }
        catch (ColdValueException)
        {
            return null;
        }
    }

    /// <summary>Returns the next item that was loaded, with its usage before that, unless its value has been forgotten since.</summary>
    public (ColdItem Item, Item Value)? TryTakeAccessed()
    {
        lock (_lock)
        {
            while (_accessed.TryDequeue(out var item))
                if (_cache.GetValueOrDefault(item.Address)?.Value is { } value) return (item, value);
            (var largest, _largestAccessed) = (_largestAccessed, null);
            return largest;
        }
    }

    private Item Read(ColdItem item, bool waits)
    {
        Interlocked.Increment(ref _reads);
        Interlocked.Increment(ref _runningReads);
        try
        {
            return Decode(item, isRetry: false);
        }
        catch (ColdValueException failure) when (waits || failure.IsDamage)
        {
            return Retry(item);
        }
        catch (ColdValueException)
        {
            if (Interlocked.Exchange(ref _probes, 1) == 0) readers.Start(() => Probe(item), isForLog: false);
            throw;
        }
        finally
        {
            Interlocked.Decrement(ref _runningReads);
        }
    }

    private Item Retry(ColdItem item)
    {
        if (Interlocked.Increment(ref _retries) == 1) Interlocked.Increment(ref _retryPeriods);
        try
        {
            return Decode(item, isRetry: true);
        }
        finally
        {
            Interlocked.Decrement(ref _retries);
        }
    }

    /// <summary>Finds out whether an error that nobody waits for is damage, so that the value is repaired. One runs at a time.</summary>
    private void Probe(ColdItem item)
    {
        TryReadAgain(item);
        Volatile.Write(ref _probes, 0);
    }

    private Item Decode(ColdItem item, bool isRetry)
    {
        var (file, start) = item.Address;
        if (!files.TryRetain(file.Id)) throw new ColdValueException(item, "the data has been replaced", isDamage: false);
        try
        {
            return ValueBuilder.Build(item, (offset, bytes) => files.Read(file.Id, offset, bytes, isRetry), start, file.End);
        }
        catch (SnapshotDamagedException damage)
        {
            if (isRetry) Damage.Add(item);
            throw new ColdValueException(item, damage.Reason, isDamage: true);
        }
        catch (IOException failure)
        {
            throw new ColdValueException(item, failure.Message, isDamage: false);
        }
        finally
        {
            files.Release(file.Id);
        }
    }

    private void MakeRoomFor(ColdItem item)
    {
        _cacheBytes += ValueLoad.BytesOf(item);
        while (_cacheBytes > cacheBytesMax && _oldestFirst.TryDequeue(out var oldest) && _cache.Remove(oldest, out var forgotten))
            _cacheBytes -= ValueLoad.BytesOf(forgotten.Item);
        _oldestFirst.Enqueue(item.Address);
    }
}
